import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { stopAnywhere } from "./stop-elsewhere.ts";

const OTHER = { id: "node-b", name: "pi-b", url: "https://pi-b.local:8080/nodes" };
const STOPS = { mesh: [], nodes: [], unconfirmed: [] };

describe("an emergency stop from a page", () => {
  const requested: string[] = [];
  const stopThrough = (call: () => Promise<never>) =>
    stopAnywhere({ call }, [OTHER], "pass", { node: null, reason: "smoke" });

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
    expect(requested).toEqual(["https://pi-b.local:8080/api/v1/gpio-stops"]);
  });

  it("goes to another node after 600 ms if its own peer does not respond", async () => {
    const stopped = stopThrough(() => new Promise<never>(() => undefined));
    await vi.advanceTimersByTimeAsync(599);
    expect(requested).toEqual([]);
    await vi.advanceTimersByTimeAsync(1);
    expect(await stopped).toEqual(STOPS);
  });
});
