import { listOperations } from "@pi-controller/operations/contract";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Failover, failoverFetch, hostClock, NodeDirectory } from "./failover/index.ts";
import { createFailoverClient } from "./failover.ts";
import type { ClientFetch, ClientRequest } from "./fetch-types.ts";
import { memberStatus } from "./testing/member-status.ts";

const [A, B, C] = ["https://10.0.0.1", "https://10.0.0.2", "https://10.0.0.3"] as const;
const credentials = { bearer: "secret" };
const STRANGER = `${memberStatus.node.slice(0, -1)}P`;

type Fault =
  | "refuses"
  | "resets"
  | "hangs"
  | "breaks off"
  | "answers 502"
  | "is slow"
  | "has left"
  | "is a stranger"
  | "rejects the token";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function socketError(syscall: string): Error {
  return new TypeError("fetch failed", {
    cause: Object.assign(new Error(), { code: "EHOSTUNREACH", syscall }),
  });
}

/** Nodes behind a fake `fetch`. */
class FakeMesh {
  announced: readonly string[] = [A, B];
  readonly faults = new Map<string, Fault>();
  /** The nodes that requests have reached, apart from probes. */
  readonly reached: string[] = [];
  readonly sawToken = new Set<string>();

  readonly fetch: ClientFetch = async ({ origin, pathname }, { headers, signal }) => {
    const fault = this.faults.get(origin);
    const isProbe = pathname.endsWith("/api/v2/session");
    if (fault === "refuses") throw socketError("connect");
    if (!isProbe) this.reached.push(origin);
    if ("authorization" in headers) this.sawToken.add(origin);
    if (fault === "resets") throw socketError("read");
    if (fault === "hangs" || (fault === "is slow" && !isProbe))
      await new Promise((_resolve, reject) => signal.addEventListener("abort", reject));
    const status = fault === "answers 502" ? 502 : fault === "has left" && !isProbe ? 503 : 200;
    const body = JSON.stringify(isProbe ? this.#status(fault) : { items: [], nextCursor: null, total: 0 });
    return {
      ok: status === 200,
      status,
      headers: new Headers({ "content-type": "application/json" }),
      body: null,
      text: () => (fault === "breaks off" ? Promise.reject(socketError("read")) : Promise.resolve(body)),
    };
  };

  #status(fault: Fault | undefined): object {
    return {
      ...memberStatus,
      nodes: this.announced.map((url) => ({
        id: memberStatus.node,
        name: "pi",
        state: "alive",
        apiUrls: [url],
      })),
      ...(fault === "has left" && { state: "unclaimed" }),
      ...(fault === "is a stranger" && { node: STRANGER }),
      ...(fault === "rejects the token" && { principal: null }),
    };
  }
}

/** Lets time pass until a call ends. @returns "ok", or the error's message */
async function outcomeOf(call: Promise<unknown>): Promise<string> {
  const outcome = call.then(
    () => "ok",
    (error: Error) => error.message,
  );
  await vi.runAllTimersAsync();
  return outcome;
}

function callsTo({ fetch }: FakeMesh, fallbackUrls: readonly string[] = []) {
  const client = createFailoverClient({ baseUrl: A, credentials, fallbackUrls, fetch });
  return {
    client,
    read: (timeoutMs = 10_000) => outcomeOf(client.call(listOperations, {}, { timeoutMs })),
    change: () => outcomeOf(client.relay({ method: "POST", path: "/toggle", headers: {} })),
  };
}

/** A client that has made one request to A before the fault. */
async function afterFault(fault: Fault, announced: readonly string[] = [A, B]) {
  const mesh = Object.assign(new FakeMesh(), { announced });
  const calls = callsTo(mesh);
  expect(await calls.read()).toBe("ok");
  mesh.reached.length = 0;
  mesh.faults.set(A, fault);
  return { mesh, ...calls };
}

it.each(["refuses", "resets", "hangs", "breaks off", "answers 502", "has left"] as const)(
  "reads from another node when its own %s",
  async (fault) => {
    const { mesh, read } = await afterFault(fault);
    expect([await read(), mesh.reached.at(-1)]).toEqual(["ok", B]);
  },
);

it("stays with a node that is slow but up", async () => {
  const { mesh, read } = await afterFault("is slow");
  await read();
  expect(mesh.reached).toEqual([A]);
});

it("sends a change to another node if the connection was never made", async () => {
  const { mesh, change } = await afterFault("refuses");
  expect([await change(), mesh.reached]).toEqual(["ok", [B]]);
});

it.each(["resets", "hangs", "answers 502"] as const)(
  "moves only the next change when a node %s",
  async (fault) => {
    const { mesh, change } = await afterFault(fault);
    expect(await change()).toMatch(/may or may not|No response/);
    expect([await change(), mesh.reached]).toEqual(["ok", [A, B]]);
  },
);

it("loses no change to a node that lost power while the client was idle", async () => {
  const { mesh, change } = await afterFault("hangs");
  await vi.advanceTimersByTimeAsync(60_000);
  expect([await change(), mesh.reached]).toEqual(["ok", [B]]);
});

it("ends a waiting change when a read finds that its node is down", async () => {
  const { change, client } = await afterFault("hangs");
  void client.call(listOperations, {});
  expect(await change()).toContain("may or may not");
});

it("leaves a silent node although each call times out before a probe", async () => {
  const { read } = await afterFault("hangs");
  expect([await read(500), await read(500), await read(500)].at(-1)).toBe("ok");
});

it("starts at a fallback URL if the first node is down", async () => {
  const mesh = new FakeMesh();
  mesh.faults.set(A, "hangs");
  expect([await callsTo(mesh, [C]).change(), mesh.reached]).toEqual(["ok", [C]]);
});

it("learns of a node that joined later", async () => {
  const { mesh, read } = await afterFault("refuses");
  mesh.announced = [B, C];
  await vi.advanceTimersByTimeAsync(60_000);
  await read();
  mesh.faults.set(B, "refuses");
  expect([await read(), mesh.reached]).toEqual(["ok", [B, C]]);
});

it("names the last node when all are down", async () => {
  const { mesh, read } = await afterFault("refuses");
  await read();
  mesh.faults.set(B, "refuses");
  expect(await read()).toContain("10.0.0.2 cannot be reached");
});

it.each(["hangs", "has left", "rejects the token"] as const)("skips a replacement that %s", async (fault) => {
  const { mesh, read } = await afterFault("refuses", [A, B, C]);
  mesh.faults.set(B, fault);
  expect([await read(), mesh.reached]).toEqual(["ok", [C]]);
});

it("sends no token to another mesh's node at a member's address", async () => {
  const { mesh, read } = await afterFault("refuses");
  mesh.faults.set(B, "is a stranger");
  await read();
  expect([...mesh.sawToken]).toEqual([A]);
});

it.each(["http://10.0.0.2", "https://10.example.com", "https://203.0.113.1", "http://127.0.0.1", "nonsense"])(
  "sends no token to the announced URL %s",
  async (url) => {
    const { mesh, read } = await afterFault("refuses", [A, url]);
    await read();
    expect([...mesh.sawToken]).toEqual([A]);
  },
);

it.each(["http://10.0.0.2", "pi-b.local:8080", ""])("refuses the fallback URL '%s'", (url) => {
  expect(() => callsTo(new FakeMesh(), [url])).toThrow("fallbackUrls");
});

it("repeats a repeatable procedure, without the path of the first node's proxy", async () => {
  const mesh = new FakeMesh();
  mesh.faults.set(A, "hangs");
  const [clock, fetch] = [hostClock, vi.fn(mesh.fetch)];
  const options = { credentials, givenUrls: [`${A}/mesh`], learnedUrls: [B], probeTimeoutMs: 1_000 };
  const failover = new Failover(
    { clock, directory: new NodeDirectory({ clock, fetch }, options) },
    `${A}/mesh`,
  );
  const send = failoverFetch(fetch, failover, [{ http: { method: "POST", path: "/locks/{name}/renew" } }]);
  const request = { method: "POST", headers: {}, signal: new AbortController().signal } as ClientRequest;
  await outcomeOf(send(new URL(`${A}/mesh/locks/door/renew?a=1`), request));
  expect(fetch.mock.lastCall?.[0].href).toBe(`${B}/locks/door/renew?a=1`);
});

it("moves an open stream when a request finds that its node is down", async () => {
  const mesh = new FakeMesh();
  const hosts: string[] = [];
  class SilentSocket extends EventTarget {
    constructor(url: URL) {
      super();
      hosts.push(url.host);
      queueMicrotask(() => this.dispatchEvent(new Event("message")));
    }
    close(): void {}
  }
  const transport = { fetch: mesh.fetch, WebSocket: SilentSocket as unknown as typeof WebSocket };
  const client = createFailoverClient({ baseUrl: A, credentials, ...transport });
  client.events.stream({ onEvent: () => {} });
  await vi.advanceTimersByTimeAsync(1);
  mesh.faults.set(A, "hangs");
  void client.call(listOperations, {});
  await vi.advanceTimersByTimeAsync(6_000);
  expect(hosts).toEqual(["10.0.0.1", "10.0.0.2"]);
});
