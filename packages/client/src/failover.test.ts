import { listOperations } from "@pi-controller/operations/contract";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Failover, failoverFetch, hostClock, NodeDirectory } from "./failover/index.ts";
import { createFailoverClient } from "./failover.ts";
import type { ClientFetch, ClientRequest } from "./fetch-types.ts";
import { definitions } from "./procedures.ts";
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
  | "stalls"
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
  readonly headers: Record<string, string>[] = [];
  readonly sawToken = new Set<string>();

  readonly fetch: ClientFetch = async ({ origin, pathname }, { headers, signal }) => {
    const fault = this.faults.get(origin);
    const isProbe = pathname.endsWith("/api/v2/session");
    if (fault === "refuses") throw socketError("connect");
    if (!isProbe) this.reached.push(origin);
    if (!isProbe) this.headers.push(headers);
    if ("authorization" in headers) this.sawToken.add(origin);
    if (fault === "resets") throw socketError("read");
    if (fault === "hangs" || (fault === "is slow" && !isProbe))
      await new Promise((_resolve, reject) => signal.addEventListener("abort", reject));
    if (fault === "stalls") await new Promise((resolve) => setTimeout(resolve, 5_000));
    signal.throwIfAborted();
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
    expect(await change()).toMatch(/may or may not|No response|status 502/);
    expect([await change(), mesh.reached]).toEqual(["ok", [A, B]]);
  },
);

it("loses no change to a node that lost power while the client was idle", async () => {
  const { mesh, change } = await afterFault("hangs");
  await vi.advanceTimersByTimeAsync(60_000);
  expect([await change(), mesh.reached]).toEqual(["ok", [B]]);
});

it("waits for a change that cannot be repeated, even after leaving its busy node", async () => {
  const { change, mesh, read } = await afterFault("stalls");
  expect([await change(), await read(), mesh.reached]).toEqual(["ok", "ok", [A, B]]);
});

it("reads from another node a second after its own has fallen silent", async () => {
  const { read } = await afterFault("hangs");
  expect(await read(1_100)).toBe("ok");
});

/** Sends requests without a client, which would want real answers. */
function senderTo(fetch: ClientFetch) {
  const options = { credentials, givenUrls: [A], learnedUrls: [B], probeTimeoutMs: 3_000 };
  const directory = new NodeDirectory({ clock: hostClock, fetch }, options);
  const send = failoverFetch(fetch, new Failover({ clock: hostClock, directory }, A));
  return (method: string, path: string, body: string | null = null) =>
    send(new URL(A + path), {
      method,
      body,
      headers: {},
      signal: new AbortController().signal,
    } as ClientRequest);
}

it("repeats only reads, renewals, releases, stops and the changes that nodes fence", async () => {
  const repeated: string[] = [];
  for (const { http, name } of definitions) {
    if (http === undefined || http.method === "GET") continue;
    const mesh = new FakeMesh();
    mesh.faults.set(A, "resets");
    const sent = senderTo(mesh.fetch)(http.method, http.path.replace(/\{\w+\}/g, "x"));
    if ((await outcomeOf(sent)) === "ok") repeated.push(name);
  }
  const fenced = definitions.flatMap((each) => ("isFenced" in each ? each.name : []));
  const harmless = [
    "locks.release",
    "locks.renew",
    "pins.release",
    "pins.renew",
    "pins.stop",
    "pins.stop-all",
  ];
  expect(repeated.toSorted()).toEqual([...fenced, ...harmless].toSorted());
});

it("repeats a write with the same idempotency key and a higher epoch", async () => {
  const mesh = new FakeMesh();
  mesh.faults.set(A, "hangs");
  await outcomeOf(senderTo(mesh.fetch)("PUT", "/api/v2/pins/led"));
  const [first] = mesh.headers;
  const later = first?.["client-epoch"]?.replace(/\.0$/, ".1");
  expect(mesh.headers).toEqual([
    { "idempotency-key": expect.any(String), "client-epoch": expect.stringMatching(/\.0$/) },
    { ...first, "client-epoch": later },
  ]);
});

it.for(["PUT /api/v2/pins/led", "POST /api/v2/pins/batch"])(
  "repeats a waiting %s before a later write",
  async (first) => {
    const [method, path] = first.split(" ");
    const mesh = new FakeMesh();
    mesh.faults.set(A, "hangs");
    const landed: unknown[] = [];
    const send = senderTo(async (url, request) => {
      const response = await mesh.fetch(url, request);
      if (request.body === "on") await new Promise((resolve) => setTimeout(resolve, 100));
      if (request.body !== null) landed.push(request.body);
      return response;
    });
    await outcomeOf(
      Promise.all([send(method ?? "", path ?? "", "on"), send("PUT", "/api/v2/pins/led", "off")]),
    );
    expect(landed).toEqual(["on", "off"]);
  },
);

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

it("moves an idle stream within two seconds", async () => {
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
  await vi.advanceTimersByTimeAsync(2_000);
  expect(hosts).toEqual(["10.0.0.1", "10.0.0.2"]);
});
