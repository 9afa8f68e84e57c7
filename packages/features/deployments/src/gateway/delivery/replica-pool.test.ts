import { VirtualClock } from "@pi-controller/runtime/testing";
import type { MembershipState } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { NotDelivered } from "../call.ts";
import { MAX_WAITING, type PoolCall, ReplicaPool } from "./replica-pool.ts";

/** Each replica is named after its node. */
function poolOf(...names: string[]) {
  const clock = new VirtualClock();
  const states: Record<string, MembershipState> = {};
  const pool = new ReplicaPool({ clock, createClient: ({ host }) => ({ host, close() {}, destroy() {} }) });
  const set = (...hosts: string[]) =>
    pool.setEndpoints(hosts.map((host) => ({ host, port: 80, nodeName: host })));
  set(...names);
  const { signal } = new AbortController();
  const run = (send = async (host: string) => host, changes: Partial<PoolCall> = {}) =>
    pool.run(
      { maxConcurrency: undefined, stateOf: (name) => states[name] ?? "alive", signal, ...changes },
      ({ host }) => send(host),
    );
  async function inTurn(count: number, send?: (host: string) => Promise<string>): Promise<string> {
    let hosts = "";
    while (hosts.length < count) hosts += await run(send);
    return hosts;
  }
  return { clock, inTurn, run, set, states };
}

const never = () => new Promise<string>(() => undefined);

it("rotates among idle replicas and skips a busy one", async () => {
  const { inTurn, run } = poolOf("a", "b", "c");
  expect(await inTurn(6)).toBe("abcabc");
  void run(never);
  expect(await inTurn(6)).not.toContain("a");
});

it("uses an unresponsive node only as a last resort, and never one that is down", async () => {
  const { inTurn, run, states } = poolOf("a", "b");
  states["a"] = "suspect";
  expect(await inTurn(2)).toBe("bb");
  states["b"] = "dead";
  expect(await inTurn(2)).toBe("aa");
  states["a"] = "dead";
  await expect(run()).rejects.toBeInstanceOf(NotDelivered);
});

it("tries another replica if one refuses the connection, and avoids that one for a while", async () => {
  const { clock, inTurn } = poolOf("a", "b");
  expect(
    await inTurn(1, async (host) => (host === "a" ? Promise.reject(new NotDelivered("No")) : host)),
  ).toBe("b");
  expect(await inTurn(2)).toBe("bb");
  await clock.advance(5_000);
  expect(await inTurn(2)).toContain("a");
});

it("queues calls beyond max_concurrency in order until a replica is available", async () => {
  const { run, set } = poolOf("a");
  const limit = { maxConcurrency: 1 };
  const first = Promise.withResolvers<string>();
  void run(() => first.promise, limit);
  const second = Promise.withResolvers<string>();
  void run((host) => {
    second.resolve(host);
    return never();
  }, limit);
  const third = run(undefined, limit);
  first.resolve("a");
  expect(await second.promise).toBe("a");
  set("a", "b");
  expect(await third).toBe("b");
});

it("limits the queue and frees the slot of a cancelled call", async () => {
  const { run, set } = poolOf("a");
  const limit = { maxConcurrency: 1 };
  const caller = new AbortController();
  for (let count = 0; count < MAX_WAITING; count++) run(never, limit).catch(() => undefined);
  const last = run(never, { ...limit, signal: caller.signal });
  await expect(run(never, limit)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  caller.abort(new Error("Gone"));
  await expect(last).rejects.toThrow("Gone");
  const next = run(never, limit);
  set();
  await expect(next).rejects.toThrow("no ready replica");
});
