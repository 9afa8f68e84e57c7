// Uses a mesh in every way that must survive the loss of a node. Each way has its own client, so that none helps another to move.
// It prints "ready", takes the lines "fault" and "end", and then prints a `FailoverReport`.
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { holdReservation } from "@pi-controller/client";
import { createFailoverClient } from "@pi-controller/client/failover";
import { meshMethods } from "@pi-controller/client/procedures";

export interface FailoverTask {
  readonly baseUrl: string;
  /** The node that has the pins, and the device `lamp`. */
  readonly node: string;
  readonly bridgePort: number;
}

export interface FailoverReport {
  /** The slowest call of each kind. */
  readonly slowestMs: Record<string, number>;
  readonly failures: string[];
  readonly eventIds: { readonly stream: string[]; readonly watch: string[] };
  /** Of the pin that was switched on and then off right after the fault. */
  lastLevel?: string | null;
}

const PAUSE_MS = 200;
const LEASE_MS = 5_000;
const PIGPIO_WRITE = 4;

const { baseUrl, bridgePort, node } = JSON.parse(process.argv[2] ?? "") as FailoverTask;
const report: FailoverReport = { slowestMs: {}, failures: [], eventIds: { stream: [], watch: [] } };
const ended = new AbortController();
const newClient = () => createFailoverClient({ baseUrl, credentials: { bearer: process.env.TOKEN ?? "" } });
const fail = (kind: string) => (error: unknown) => void report.failures.push(`${kind}: ${String(error)}`);

function hold(resource: string, client = newClient()) {
  const terms = { node, resource, mode: { kind: "output" }, ttlMs: LEASE_MS } as const;
  return holdReservation(client, terms, { onLost: fail(`the lease of ${resource}`) });
}

async function timed(kind: string, call: () => Promise<unknown>): Promise<void> {
  const startedMs = performance.now();
  await call().catch(fail(kind));
  report.slowestMs[kind] = Math.max(report.slowestMs[kind] ?? 0, Math.round(performance.now() - startedMs));
}

async function repeat(kind: string, call: (level: "high" | "low") => Promise<unknown>): Promise<void> {
  for (let count = 0; !ended.signal.aborted; count++) {
    await timed(kind, () => call(count % 2 === 0 ? "high" : "low"));
    await delay(PAUSE_MS);
  }
}

async function watchEvents(onStarted: () => void): Promise<void> {
  const events = meshMethods(newClient()).events.watch({}, { onPosition: onStarted });
  for await (const { id } of events) report.eventIds.watch.push(id);
}

const pins = await Promise.all([hold("GPIO17"), hold("GPIO18"), hold("GPIO19")]);
const [written, channelled, latched] = pins;
const [channel, idleChannel] = [newClient().gpio.connect(node), newClient().gpio.connect(node)];
const [locks, devices] = [meshMethods(newClient()).locks, meshMethods(newClient()).devices];
const bridge = connect({ host: "127.0.0.1", port: bridgePort });

async function writeThroughBridge(level: "high" | "low"): Promise<void> {
  bridge.write(new Uint8Array(Uint32Array.of(PIGPIO_WRITE, 22, level === "high" ? 1 : 0, 0).buffer));
  const [answer] = (await once(bridge, "data")) as [Buffer];
  if (answer.readInt32LE(12) !== 0) throw new Error(`pigpio's error ${answer.readInt32LE(12)}`);
}

async function toggleLamp(level: "high" | "low"): Promise<void> {
  const { values } = await devices.set({ name: "lamp", value: "toggle" });
  if (Object.values(values)[0] !== (level === "high" ? 1 : 0))
    throw new Error("A toggle was lost, or ran twice");
}

await Promise.all([
  new Promise<void>((resolve) => void watchEvents(resolve).catch(fail("watch"))),
  new Promise<void>((resolve) => {
    const onEvent = ({ id }: { readonly id: string }) => report.eventIds.stream.push(id);
    newClient().events.stream({ onEvent, onStatus: ({ state }) => state === "live" && resolve() });
  }),
  channel.read(channelled.view),
  idleChannel.read(latched.view),
  devices.set({ name: "lamp", value: "off" }),
  writeThroughBridge("low"),
]);
const { lease, name } = await locks.acquire({ name: `sdk-${process.pid}`, ttlMs: LEASE_MS });
const running = [
  repeat("pin", (level) => written.write({ level })),
  repeat("channel", (level) => channel.write(channelled.view, { level })),
  repeat("device", toggleLamp),
  repeat("lock", () => locks.renew({ name, lease })),
  repeat("bridge", writeThroughBridge),
];
console.log("ready");

for await (const line of createInterface({ input: process.stdin })) {
  if (line === "end") break;
  for (const level of ["high", "low"] as const)
    await timed("idle channel", () => idleChannel.write(latched.view, { level }));
}
ended.abort();
await Promise.all(running);
report.lastLevel = (await idleChannel.read(latched.view)).level;
await Promise.all(pins.map((pin) => pin.release().catch(fail("release"))));
process.stdout.write(`${JSON.stringify(report)}\n`, () => process.exit(0));
