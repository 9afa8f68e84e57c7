import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "@pi-controller/runtime";
import { waitFor } from "../../support/wait.ts";
import type { Cluster } from "./cluster.ts";
import type { MemberProcess } from "./member-process.ts";

const DETECT_WITHIN_MS = 60_000;
const STALL_SECONDS = 2;
/** A verdict this long after a stall is not caused by it. */
const AFTER_STALL_MS = 3_000;

/** SIGKILL until all others know. @returns ms; the member runs again afterwards */
export async function timeKill(cluster: Cluster, victim: MemberProcess, random: Random): Promise<number> {
  const tookMs = await timeSignal(cluster, victim, "SIGKILL", random);
  await cluster.restart(victim);
  await cluster.converged();
  return tookMs;
}

/** Sends SIGSTOP and waits until all others declare it down. @returns ms; the member is resumed afterwards */
export async function timeStop(cluster: Cluster, victim: MemberProcess, random: Random): Promise<number> {
  const tookMs = await timeSignal(cluster, victim, "SIGSTOP", random);
  victim.signal("SIGCONT");
  await cluster.converged();
  return tookMs;
}

/** Stops one member of each cluster for two seconds, all at the same moment, and waits for any verdicts. */
export async function stallOneOfEach(clusters: readonly Cluster[]): Promise<void> {
  await Promise.all(clusters.map((cluster) => cluster.nextVictim().stall(STALL_SECONDS)));
  await sleep(AFTER_STALL_MS);
  for (const cluster of clusters) await cluster.converged();
}

async function timeSignal(
  cluster: Cluster,
  victim: MemberProcess,
  signal: NodeJS.Signals,
  random: Random,
): Promise<number> {
  // Randomize the start relative to the probe schedule.
  await sleep(random.next() * 1_000);
  const others = cluster.othersThan(victim);
  const startMs = performance.now();
  victim.signal(signal);
  const times = () => others.map((other) => other.sawDeadAtMs(victim, startMs));
  await waitFor(
    `all of ${cluster.name} know that ${victim.name} is gone`,
    () => times().every((atMs) => atMs !== undefined),
    { withinMs: DETECT_WITHIN_MS, everyMs: 20 },
  );
  return Math.max(...times().map((atMs) => (atMs ?? Number.NaN) - startMs));
}
