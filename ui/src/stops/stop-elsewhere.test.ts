import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { stopAnywhere } from "./stop-elsewhere.ts";

const OTHER = { id: "node-b", name: "pi-b", url: "https://pi-b.local:8080/nodes" };
const STOPS = { mesh: [], nodes: [], unconfirmed: [], unprotected: [] };

describe("an emergency stop from a page", () => {
  const requested: string[] = [];
  const stopThrough = (call: () => Promise<never>) =>
    stopAnywhere({ call }, [OTHER], "pass", { node: null, reason: "smoke" }, 2);

  beforeEach(() => {
    requested.length = 0;
    vi.useFakeTimers();
    vi.stubGlobal("fetch", async (url: unknown) => {
      requested.push(String(url));
      return Response.json(STOPS);
    });
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.unstubAllGlobals();
  });

  it("goes to another node without any wait if its own peer refuses connections", async () => {
    await stopThrough(() => Promise.reject(new MeshError("UNAVAILABLE", "The connection was refused")));
    expect(requested).toEqual(["https://pi-b.local:8080/api/v2/pin-stops"]);
  });

  it("goes to another node after 600 ms if its own peer does not respond", async () => {
    const stopped = stopThrough(() => new Promise<never>(() => undefined));
    await vi.advanceTimersByTimeAsync(599);
    expect(requested).toEqual([]);
    await vi.advanceTimersByTimeAsync(1);
    expect(await stopped).toEqual(STOPS);
  });
});

describe("an emergency stop whose own peer does not respond", () => {
  const names = "abcdefgh".split("");
  const others = names.map((name) => ({ id: name, name, url: `https://${name}/nodes` }));
  const never = () => new Promise<never>(() => undefined);
  const refuse = () => Promise.reject(new TypeError("Failed to fetch"));
  const after = async (delayMs: number, stops: object = STOPS) => {
    await new Promise((resolve) => setTimeout(resolve, delayMs));
    return Response.json(stops);
  };

  /** @returns the nodes that have been sent the stop */
  function stop(meshSize: number, answer: (node: string, isStop: boolean) => Promise<Response>): string[] {
    const asked: string[] = [];
    vi.stubGlobal("fetch", (url: unknown) => {
      const { hostname, pathname } = new URL(String(url));
      const isStop = pathname.endsWith("pin-stops");
      if (isStop) asked.push(hostname);
      return answer(hostname, isStop);
    });
    void stopAnywhere({ call: never }, others, "pass", { node: null, reason: "smoke" }, meshSize);
    return asked;
  }

  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => {
    vi.useRealTimers();
    vi.unstubAllGlobals();
  });

  it("goes through all other nodes at once in a small mesh", async () => {
    const asked = stop(9, never);
    await vi.advanceTimersByTimeAsync(600);
    expect(asked).toEqual(names);
  });

  it("goes through only two nodes of a large mesh that is slow", async () => {
    const asked = stop(100, (_, isStop) => after(isStop ? 4_000 : 10));
    await vi.advanceTimersByTimeAsync(60_000);
    expect(asked).toEqual(["a", "b"]);
  });

  it.each([
    ["hang", never],
    ["refuse connections", refuse],
  ])("reaches the only working node of a large mesh at once while the others %s", async (_, fail) => {
    const asked = stop(100, (node) => (node === "h" ? after(10) : fail()));
    await vi.advanceTimersByTimeAsync(610);
    expect(asked).toContain("h");
  });

  it("goes through two more nodes of a large mesh after five seconds without an answer", async () => {
    const asked = stop(100, (_, isStop) => (isStop ? never() : after(10)));
    await vi.advanceTimersByTimeAsync(5_610);
    expect(asked).toEqual(["a", "b", "c", "d"]);
  });

  it("goes to the nodes of a large mesh after five seconds if none answers the probe", async () => {
    const asked = stop(100, (_, isStop) => (isStop ? after(10) : never()));
    await vi.advanceTimersByTimeAsync(5_600);
    expect(asked).toEqual(["a", "b"]);
  });

  it("also goes to a node that the answering one could not reach", async () => {
    const asked = stop(100, () => after(10, { ...STOPS, unconfirmed: ["g"] }));
    await vi.advanceTimersByTimeAsync(700);
    expect(asked).toEqual(["a", "b", "g"]);
  });
});
