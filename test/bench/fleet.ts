// Real peers in network namespaces, beside as many agents of Serf: `npm run bench -- fleet [--peers 100] [--at-once 4] [--minutes 15]`.
//
// They join with one token, idle with a lamp each, answer an emergency stop, and come back after a power cut. All share this machine's
// cores, so times are pessimistic, while CPU times and counts carry over to real Pis. `--keep DIRECTORY` leaves their data, logs and login there.
import { mkdtempSync, rmSync } from "node:fs";
import { parseArgs } from "node:util";
import type { StopList } from "@pi-controller/pins/contract";
import { capabilities } from "../capabilities.ts";
import { Ethernet } from "../support/namespaces.ts";
import { withCleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";
import { SerfCluster } from "./detect/serf-cluster.ts";
import { idleCost, meanCpuSeconds } from "./fleet/costs.ts";
import { Fleet } from "./fleet/fleet.ts";
import type { FleetPeer } from "./fleet/fleet-peer.ts";
import { isolateThisProgram } from "./house/isolation.ts";

const { values: flags } = parseArgs({
  options: {
    peers: { type: "string", default: "100" },
    "at-once": { type: "string", default: "4" },
    minutes: { type: "string", default: "15" },
    keep: { type: "string" },
  },
});
const withinMs = Number(flags.minutes) * 60_000;
const figures: string[] = [];

function record(key: string, value: number, digits = 0): void {
  figures.push(`${key}=${value.toFixed(digits)}`);
  console.log(figures.at(-1));
}

/** @returns the seconds from `startedMs` until all members see each other; NaN if they do not in time */
async function secondsToConverge(fleet: Fleet, startedMs: number): Promise<number> {
  return (await fleet.converges(withinMs)) ? (performance.now() - startedMs) / 1000 : Number.NaN;
}

async function measureForming(fleet: Fleet): Promise<void> {
  const startedMs = performance.now();
  await fleet.form(Number(flags.peers), Number(flags["at-once"]), withinMs);
  record("peers", fleet.members.length);
  record("form_s", await secondsToConverge(fleet, startedMs));
  record("join_cpu_s", meanCpuSeconds(fleet.members), 1);
}

/** Looks first, because an earlier attempt may have taken effect although it timed out. */
async function ensureLamp(fleet: Fleet, peer: FleetPeer): Promise<unknown> {
  const name = `lamp-${peer.name}`;
  const { items } = await fleet.send<{ items: unknown[] }>(peer, "GET", `/devices?name=${name}`);
  if (items.length > 0) return items;
  const { node } = await fleet.send<{ node: string }>(peer, "GET", "/session");
  return fleet.send(peer, "POST", "/devices", { name, node, kind: "switch", gpio: 17 });
}

async function measureIdling(fleet: Fleet): Promise<void> {
  for (const peer of fleet.members) await waitFor(`${peer.name} has a lamp`, () => ensureLamp(fleet, peer));
  const { cpuPct, anonMb } = await idleCost(fleet.members);
  record("idle_cpu_pct", cpuPct, 2);
  record("anon_mb", anonMb);
}

/** Only the asked peer is polled, which answers from its memory. */
async function measureStop(fleet: Fleet, asked: FleetPeer): Promise<void> {
  const ask = (method: string, input?: object) => fleet.send<StopList>(asked, method, "/pin-stops", input);
  // Opens the connection, as a page has.
  await ask("GET");
  const startedMs = Date.now();
  const { unconfirmed } = await ask("POST", {});
  if (unconfirmed.length > 0)
    await waitFor("all confirm", async () => (await ask("GET")).unconfirmed.length === 0, { withinMs });
  const confirmedMs = Date.now();
  record("stop_s", (Math.max(...fleet.members.map((peer) => peer.stoppedAtMs())) - startedMs) / 1000, 2);
  record("confirmed_s", (confirmedMs - startedMs) / 1000, 2);
  record("unconfirmed", unconfirmed.length);
}

async function measurePowerCut(fleet: Fleet): Promise<void> {
  await fleet.kill();
  const startedMs = performance.now();
  for (const peer of fleet.members) peer.start();
  record("return_s", await secondsToConverge(fleet, startedMs));
  record("return_cpu_s", meanCpuSeconds(fleet.members), 1);
}

/** @returns how many peers joined */
function measurePeers(): Promise<number> {
  return withCleanup(async (cleanup) => {
    // In memory, because each Pi has a card of its own.
    const directory = flags.keep ?? mkdtempSync("/dev/shm/fleet-");
    if (flags.keep === undefined) cleanup.add(() => rmSync(directory, { recursive: true }));
    const ethernet = new Ethernet();
    cleanup.add(() => ethernet.remove());
    ethernet.addThisProcess();
    const fleet = new Fleet(ethernet, directory);
    cleanup.add(() => fleet.kill());
    await measureForming(fleet);
    await measureIdling(fleet);
    await measureStop(fleet, fleet.members.at(-1) as FleetPeer);
    record("suspicions", fleet.count("suspect"));
    record("false", fleet.count("dead"));
    await measurePowerCut(fleet);
    return fleet.members.length;
  });
}

function measureSerf(size: number): Promise<void> {
  return withCleanup(async (cleanup) => {
    const serf = new SerfCluster();
    cleanup.add(() => serf.stop());
    await serf.start(size);
    const agents = [...serf.members.values()];
    record("serf_join_cpu_s", meanCpuSeconds(agents), 2);
    const { cpuPct, anonMb } = await idleCost(agents);
    record("serf_idle_cpu_pct", cpuPct, 2);
    record("serf_anon_mb", anonMb);
    record("serf_false", serf.falseVerdictsSince(0));
  });
}

isolateThisProgram();
const size = await measurePeers();
if (capabilities.serf.missing === undefined) await measureSerf(size);
console.log(`fleet ${figures.join(" ")}`);
