// How soon all peers detect that one is down, compared with Serf: `npm run bench -- detect`. With `--busy`: how often live
// members are declared down while a build loads the machine.
//
// Both clusters run at once on loopback, one process per member, and are tested in turns. Each member prints its state
// changes, which are timed on arrival here: see MemberProcess.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { seededRandom } from "@pi-controller/runtime";
import { bundleDirectory } from "../../scripts/processes.ts";
import { median, quantile } from "../support/statistics.ts";
import { underBuildLoad } from "./detect/build-load.ts";
import type { Cluster } from "./detect/cluster.ts";
import type { MemberProcess } from "./detect/member-process.ts";
import { PeerCluster } from "./detect/peer-cluster.ts";
import { stallOneOfEach, timeKill, timeStop } from "./detect/rounds.ts";
import { SerfCluster } from "./detect/serf-cluster.ts";

/** Starting the clusters loads the machine, and a peer counts as busy for up to this long afterwards. */
const SETTLE_MS = 30_000;

const { values: flags } = parseArgs({
  options: {
    nodes: { type: "string", default: "20" },
    /** Defaults to 10, or to 2 with `--busy`. */
    rounds: { type: "string" },
    busy: { type: "boolean", default: false },
    stalls: { type: "string", default: "10" },
    /** The peer program; it must accept the peer's flags. */
    program: { type: "string", default: join(bundleDirectory, "peer.mjs") },
    "without-serf": { type: "boolean", default: false },
    seed: { type: "string", default: String(Date.now() % 2 ** 31) },
  },
});
const rounds = Number(flags.rounds ?? (flags.busy ? 2 : 10));
const random = seededRandom(Number(flags.seed));
const directory = mkdtempSync(join(tmpdir(), "pi-controller-detect-"));
const peers = new PeerCluster(flags.program, directory);
const serf = new SerfCluster();
const clusters: readonly Cluster[] = flags["without-serf"] ? [peers] : [peers, serf];

const kills = new Map<Cluster, number[]>(clusters.map((cluster) => [cluster, []]));
const stops = new Map<Cluster, number[]>(clusters.map((cluster) => [cluster, []]));
const falseDeaths = new Map<Cluster, number>(clusters.map((cluster) => [cluster, 0]));

try {
  console.log(`${flags.nodes} members each, seed ${flags.seed}`);
  for (const cluster of clusters) {
    const startedMs = performance.now();
    await cluster.start(Number(flags.nodes));
    console.log(`${cluster.name}: all see each other after ${Math.round(performance.now() - startedMs)} ms`);
  }
  await sleep(SETTLE_MS);
  await (flags.busy ? underBuildLoad(directory, random, measure) : measure());
  report();
} finally {
  await Promise.all(clusters.map((cluster) => cluster.stop()));
  rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
}

/** Under load, the first stall coincides with the load's start. Kills come last, because restarts are a load too. */
async function measure(): Promise<void> {
  for (let stall = 1; stall <= Number(flags.stalls); stall++) {
    const stallMs = performance.now();
    await stallOneOfEach(clusters);
    countFalseDeaths(stallMs);
    const counts = clusters.map((cluster) => `${cluster.name} ${falseDeaths.get(cluster)}`);
    console.log(`stall ${stall}, false verdicts so far: ${counts.join(", ")}`);
    printReasons(peers, stallMs);
  }
  await timeRounds("SIGSTOP", timeStop, stops);
  await timeRounds("SIGKILL", timeKill, kills);
}

async function timeRounds(
  signal: string,
  time: typeof timeStop,
  times: Map<Cluster, number[]>,
): Promise<void> {
  for (let round = 1; round <= rounds; round++) {
    for (const cluster of clusters) {
      const startMs = performance.now();
      const victim = cluster.nextVictim();
      const tookMs = await time(cluster, victim, random);
      countFalseDeaths(startMs, victim);
      times.get(cluster)?.push(tookMs);
      console.log(`round ${round}, ${cluster.name}: ${signal} ${tookMs.toFixed(0)} ms`);
      printReasons(cluster, startMs);
    }
  }
}

/** Counts in both clusters, because each also runs during the other's rounds. */
function countFalseDeaths(startMs: number, victim?: MemberProcess): void {
  for (const [cluster, count] of falseDeaths) {
    falseDeaths.set(cluster, count + cluster.falseVerdictsSince(startMs, victim));
  }
}

function printReasons(cluster: Cluster, startMs: number): void {
  for (const line of cluster.reasonsSince(startMs)) console.log(`  ${line}`);
}

function report(): void {
  const figure = (times: Map<Cluster, number[]>, cluster: Cluster, share: number) =>
    quantile(times.get(cluster) ?? [], share);
  for (const cluster of clusters) {
    const line = (name: string, times: Map<Cluster, number[]>) =>
      `${name} p50 ${median(times.get(cluster) ?? []).toFixed(0)} ms, p99 ${figure(times, cluster, 0.99).toFixed(0)} ms`;
    console.log(`${cluster.name}: ${line("SIGKILL", kills)}; ${line("SIGSTOP", stops)}`);
  }
  const ratio = (share: number) => (figure(stops, peers, share) / figure(stops, serf, share)).toFixed(3);
  console.log(
    [
      "detect",
      `sigkill_p99_ms=${figure(kills, peers, 0.99).toFixed(0)}`,
      `sigkill_p50_ms=${figure(kills, peers, 0.5).toFixed(0)}`,
      `sigstop_p50_ratio=${ratio(0.5)}`,
      `sigstop_p99_ratio=${ratio(0.99)}`,
      `false=${falseDeaths.get(peers) ?? 0}`,
      `serf_false=${falseDeaths.get(serf) ?? "unmeasured"}`,
    ].join(" "),
  );
}
