// What only real circuits have: libp2p's timers, buffers and limits. The relay contract covers the rest.
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { silentLogger } from "@pi-controller/runtime";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { type Circuit, RESERVATION_MS } from "../relay/ports.ts";
import { createTestPeer, type TestPeer } from "../testing/libp2p-peer.ts";
import { KEEP_ALIVE_INTERVAL_MS, PeerLink } from "./peer-link.ts";

const MEGABYTE = 1024 * 1024;
const OPTIONS = { timeoutMs: 30_000 };

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** @param relay a peer to connect to */
async function startPeer(
  relay?: TestPeer,
  options: Parameters<typeof createTestPeer>[0] = {},
): Promise<TestPeer> {
  const peer = await createTestPeer({ ...options, networkKey: new Uint8Array(32).fill(1) });
  peer.network.handle("test.drop", async () => new Uint8Array());
  await peer.network.start(new AbortController().signal);
  onTestFinished(() => peer.network.stop());
  if (relay === undefined) return peer;
  await peer.network.dial({ addresses: relay.network.status().addresses }, OPTIONS.timeoutMs);
  return peer;
}

async function startChain() {
  const relay = await startPeer();
  const [origin, target] = [await startPeer(relay), await startPeer(relay)];
  const reserve = (peer = target) => peer.circuits.reserve(relay.network.self);
  const dial = (peer = target) => origin.circuits.dial(relay.network.self, peer.network.self);
  /** Advances in steps, and lets the pings be answered in between. */
  async function passTime(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += KEEP_ALIVE_INTERVAL_MS) {
      await vi.advanceTimersByTimeAsync(KEEP_ALIVE_INTERVAL_MS);
      for (const { network } of [origin, target]) {
        await network.request(relay.network.self, "test.drop", new Uint8Array(), OPTIONS);
        await relay.network.request(network.self, "test.drop", new Uint8Array(), OPTIONS);
      }
    }
  }
  return { relay, origin, target, reserve, dial, passTime };
}

function send(circuit: Circuit, bytes = 0): Promise<Uint8Array> {
  return circuit.request("test.drop", new Uint8Array(bytes), OPTIONS);
}

/** libp2p times its reservations with `AbortSignal.timeout`, which fake timers do not reach by themselves. */
function fakeTimers(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"], shouldAdvanceTime: true, advanceTimeDelta: 1 });
  vi.spyOn(AbortSignal, "timeout").mockImplementation((delayMs) => {
    const timeout = new AbortController();
    setTimeout(() => timeout.abort(), delayMs);
    return timeout.signal;
  });
}

it("a circuit stays open after its relay reservation has expired", async () => {
  fakeTimers();
  const { reserve, dial, passTime } = await startChain();
  await reserve();
  const circuit = await dial();
  for (let passedMs = 0; passedMs < 3 * RESERVATION_MS; passedMs += KEEP_ALIVE_INTERVAL_MS) {
    await passTime(KEEP_ALIVE_INTERVAL_MS);
    await send(circuit);
  }
  await expect(dial()).rejects.toThrow("NO_RESERVATION");
});

it("keeps a reservation for its whole time each time that it is made", async () => {
  fakeTimers();
  const { reserve, dial, passTime } = await startChain();
  for (let count = 0; count < 3; count++) {
    await reserve();
    await passTime(RESERVATION_MS - 2 * KEEP_ALIVE_INTERVAL_MS);
  }
  await expect(send(await dial())).resolves.toHaveLength(0);
});

it("keeps no copy of what it has relayed", async () => {
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("gc") as () => void;
  const heldBytes = () => {
    collectGarbage();
    return process.memoryUsage().arrayBuffers;
  };
  const { reserve, dial } = await startChain();
  await reserve();
  const circuit = await dial();
  const limit = heldBytes() + 8 * MEGABYTE;
  for (let count = 0; count < 6; count++) await send(circuit, 4 * MEGABYTE);
  await expect.poll(heldBytes, { interval: 500, timeout: 10_000 }).toBeLessThan(limit);
});

it("carries more circuits through one relay than libp2p's default limits allow", async () => {
  const { relay, reserve, dial } = await startChain();
  const circuits: Circuit[] = [];
  for (let count = 0; count < 35; count++) {
    const target = await startPeer(relay);
    await reserve(target);
    circuits.push(await dial(target));
  }
  await expect(Promise.all(circuits.map((circuit) => send(circuit)))).resolves.toHaveLength(35);
});

it.each([-5, 5])("relays through a member whose clock is off by %i hours", async (hours) => {
  // libp2p dates a reservation with `Date.now()` at the relay, and compares it with `new Date()` at the target.
  const now = Date.now;
  vi.spyOn(Date, "now").mockImplementation(() => now() + hours * 3_600_000);
  const { relay, dial } = await startChain();
  const debug = vi.fn();
  const target = await startPeer(relay, { logger: { ...silentLogger, debug } });
  await target.circuits.reserve(relay.network.self);
  expect(debug).not.toHaveBeenCalledWith(expect.anything(), expect.stringContaining("at a relay"));
  await expect(send(await dial(target))).resolves.toHaveLength(0);
});

it("counts only direct connections towards the limit on direct connections", async () => {
  const { relay, origin, target, reserve, dial } = await startChain();
  const hub = await startPeer(relay, { maxConnections: 2 });
  await reserve(target);
  await hub.circuits.dial(relay.network.self, target.network.self);
  await reserve(hub);
  await dial(hub);
  const outcomes: string[] = [];
  for (const { network } of [origin, await startPeer()]) {
    const { addresses } = hub.network.status();
    outcomes.push((await network.dial({ addresses }, OPTIONS.timeoutMs)).outcome);
  }
  expect(outcomes).toEqual(["connected", "unreachable"]);
});

it("gives up a dial as soon as the relay falls silent", async () => {
  const { reserve, dial } = await startChain();
  await reserve();
  vi.spyOn(PeerLink.prototype, "isSilent", "get").mockReturnValue(true);
  // Keeps the circuit's setup from finishing.
  vi.spyOn(PeerLink.prototype, "caller").mockImplementation(function (this: PeerLink) {
    return new Promise((_, reject) =>
      this.connection.addEventListener("close", () => reject(new Error("closed"))),
    );
  });
  await expect(dial()).rejects.toMatchObject({ code: "UNAVAILABLE" });
});
