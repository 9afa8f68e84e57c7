// How well the simulated network predicts the time that real peers take to notice a lost one:
// `npm run bench -- detect-simulated`, as root. The medians should differ by at most 10 %, beyond what chance explains.
import { parseArgs } from "node:util";
import { pick, seededRandom } from "@pi-controller/runtime";
import { nodeOf } from "../support/acts.ts";
import { startMeshOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { type Cleanup, withCleanup } from "../support/peer-process.ts";
import { median, quantile } from "../support/statistics.ts";
import {
  type Detection,
  detectReal,
  detectSimulated,
  type Loss,
  linkOf,
  type RealMember,
  roundTripsOf,
} from "./detect/detection.ts";
import { LatenessProbe } from "./detect/lateness.ts";

const ROUND_TRIPS_MS = 6_000;
/** Chance hardly ever exceeds this many standard errors. */
const CHANCES = 3;
/** The ratio of a median's standard error to a mean's: sqrt(pi / 2) for a normal distribution. */
const MEDIAN_ERROR = 1.2533;
const LOSSES: readonly Loss[] = ["stop", "cut"];

const { values: flags } = parseArgs({
  options: {
    nodes: { type: "string", default: "8" },
    rounds: { type: "string", default: "4" },
    simulations: { type: "string", default: "60" },
    seed: { type: "string", default: "1" },
  },
});
const [nodes, rounds, firstSeed] = [Number(flags.nodes), Number(flags.rounds), Number(flags.seed)];

const { real, roundTripsMs, waits } = await withCleanup(measureRealPeers);
const link = linkOf(roundTripsMs);
console.log(`Round trip ${figures(roundTripsMs)}: ${JSON.stringify(link)}.`);
const perSecond = (1_000 * waits.lateMs.length) / waits.durationMs;
console.log(`Late ${figures(waits.lateMs)}, ${perSecond.toFixed(1)} times a second.`);

const differences: number[] = [];
const unexplained: number[] = [];
for (const loss of LOSSES) {
  const simulated: Detection[][] = [];
  for (let seed = firstSeed; seed < firstSeed + Number(flags.simulations); seed++) {
    simulated.push(await detectSimulated({ members: nodes, seed, link, waits }, loss));
  }
  for (const what of ["suspectMs", "deadMs", "silenceMs"] as const) {
    const times = (all: readonly Detection[][]) => all.flat().map((detection) => detection[what]);
    const [measured, predicted] = [times(real[loss]), times(simulated)];
    const difference = Math.abs(median(predicted) - median(measured)) / median(measured);
    // Observers of one failure are correlated. Only the rounds are independent, since the probes' phase varies between
    // them.
    const chance =
      what === "silenceMs" ? 0 : CHANCES * standardError(simulated.map((round) => median(times([round]))));
    console.log(`${loss}, ${what}: real ${figures(measured)}, simulated ${figures(predicted)}`);
    console.log(`  ${percent(difference)} % apart, of which ${percent(chance)} % may be chance`);
    differences.push(difference);
    unexplained.push(difference - chance);
  }
}
const worst = (shares: readonly number[]) => percent(Math.max(0, ...shares));
console.log(
  `detect-simulated difference_percent=${worst(differences)} beyond_chance_percent=${worst(unexplained)}`,
);

async function measureRealPeers(cleanup: Cleanup) {
  const random = seededRandom(firstSeed);
  const ethernet = new Ethernet();
  cleanup.add(() => ethernet.remove());
  const names = Array.from({ length: nodes }, (_, index) => `pi-${index}`);
  const hosts = new Map(names.map((name) => [name, ethernet.addHost(name)]));
  const members: RealMember[] = [];
  for (const peer of await startMeshOn(cleanup, hosts, { meshName: "detection" })) {
    members.push({ peer, host: hosts.get(peer.name) as Host, id: await nodeOf(peer) });
  }
  const detections: Record<Loss, Detection[][]> = { stop: [], cut: [] };
  const roundTrips = await roundTripsOf(members, ROUND_TRIPS_MS);
  const probe = new LatenessProbe();
  cleanup.add(() => probe.stop());
  for (let round = 0; round < rounds; round++) {
    for (const loss of LOSSES) {
      const victim = pick(random, members) as RealMember;
      detections[loss].push(await detectReal(members, victim, loss, random.next()));
    }
  }
  return { real: detections, roundTripsMs: roundTrips, waits: probe.waits };
}

/** Relative standard error of the median of the real rounds, given the variance of these samples. */
function standardError(samples: readonly number[]): number {
  const mean = samples.reduce((sum, ms) => sum + ms, 0) / samples.length;
  const variance = samples.reduce((sum, ms) => sum + (ms - mean) ** 2, 0) / samples.length;
  return (MEDIAN_ERROR * Math.sqrt(variance / rounds)) / mean;
}

function figures(values: readonly number[]): string {
  const at = (share: number) => quantile(values, share).toFixed(1);
  return `${at(0.1)}, ${at(0.5)}, ${at(0.9)} ms (p10, median, p90 of ${values.length})`;
}

function percent(share: number): string {
  return (100 * share).toFixed(1);
}
