// What a peer costs in meshes of 10, 100 and 1,000: `npm run bench -- scale [--peers 10,100,500] [--heap-mb 7500]`.
// Memory and time grow with the square of the size, because every peer keeps the records of all others.
//
// Whole peers run in one process on a virtual clock; what is below them, sockets and disks, is simulated (see
// test/simulation). Each mesh is a process of its own. It begins with disks on which everybody has everything: a thousand
// machines that meet for the first time are no steady state. Bytes are those of messages, with what libp2p was measured
// to add. CPU time is of this machine, and without the verification of signatures, which are counted instead. Peers
// share equal records in memory; the memory of one peer includes a copy of them.
//
// Writes what it measured into test/bench/scale/results.md and results.svg.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { arch, cpus } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Measurements } from "./scale/measurements.ts";
import { plotOf } from "./scale/plot.ts";
import { bytesOf, tableOf } from "./scale/table.ts";

const directory = join(import.meta.dirname, "scale");
/** Peers allocate much that is soon garbage. */
const YOUNG_MB = 64;
/** Different peers write, are killed and lose power. */
const MIN_PEERS = 4;

const { values: flags } = parseArgs({
  options: {
    peers: { type: "string", default: "10,100,1000" },
    "heap-mb": { type: "string", default: "18000" },
  },
});
const sizes = flags.peers.split(",").map(Number);
if (sizes.length < 2 || !sizes.every((size) => Number.isInteger(size) && size >= MIN_PEERS)) {
  throw new RangeError(
    `--peers ${flags.peers}: expected two or more sizes of at least ${MIN_PEERS}, such as 10,100`,
  );
}
const measured: Measurements[] = [];
for (const size of sizes) {
  measured.push(measure(size));
  // The largest mesh takes long, so show what is known so far.
  console.log(`${tableOf(measured)}\n`);
}
writeFileSync(join(directory, "results.md"), resultsOf(measured));
writeFileSync(join(directory, "results.svg"), plotOf(measured, lines()));
console.log(summaryOf(...(measured.slice(-2) as [Measurements, Measurements])));

/** Each ratio is a cost's growth divided by that of log N, so at most 1 means logarithmic or better. */
function summaryOf(small: Measurements, large: Measurements): string {
  const { peers } = large;
  const ratio = (costOf: (one: Measurements) => number) =>
    (costOf(large) / costOf(small) / (Math.log(peers) / Math.log(small.peers))).toFixed(3);
  return [
    "scale",
    `membership_ratio=${ratio(({ rates }) => rates.membership.bytes)}`,
    `metrics_kbps_${peers}=${(large.rates.metrics.bytes / 1_000).toFixed(2)}`,
    `memory_mb_${peers}=${large.memoryMb.toFixed(2)}`,
    `traffic_ratio=${ratio(bytesOf)}`,
    `cpu_ratio=${ratio(({ cpuMsPerNodeSecond }) => cpuMsPerNodeSecond)}`,
  ].join(" ");
}

function measure(size: number): Measurements {
  const options = [
    "--expose-gc",
    `--max-old-space-size=${flags["heap-mb"]}`,
    `--max-semi-space-size=${YOUNG_MB}`,
  ];
  const child = spawnSync(process.execPath, [...options, join(directory, "measure.ts"), String(size)], {
    stdio: ["ignore", "pipe", "inherit"],
    encoding: "utf8",
  });
  if (child.status !== 0)
    throw new Error(`Measuring ${size} peers ended with ${child.status ?? child.signal}`);
  return JSON.parse(child.stdout) as Measurements;
}

function lines() {
  const kb = (valueOf: (one: Measurements) => number) => (one: Measurements) => valueOf(one) / 1_000;
  return [
    { name: "all traffic, kB/s a peer", colour: "#111111", valueOf: kb(bytesOf) },
    {
      name: "membership, kB/s",
      colour: "#1b6ca8",
      valueOf: kb(({ rates }: Measurements) => rates.membership.bytes),
    },
    {
      name: "metrics, kB/s",
      colour: "#c2571a",
      valueOf: kb(({ rates }: Measurements) => rates.metrics.bytes),
    },
    {
      name: "documents, kB/s",
      colour: "#2e7d32",
      valueOf: kb(({ rates }: Measurements) => rates.documents.bytes),
    },
    { name: "connections a peer", colour: "#7b3fa0", valueOf: (one: Measurements) => one.connectionsMean },
    { name: "memory, MB a peer", colour: "#b0203a", valueOf: (one: Measurements) => one.memoryMb },
  ];
}

function resultsOf(all: readonly Measurements[]): string {
  const model = cpus()[0]?.model ?? "unknown";
  return `# What a peer costs in meshes of different sizes

Written by \`npm run bench -- scale\`: whole peers on a virtual clock, links of 1 to 2 ms, watched for ${all.map(({ steadySeconds }) => steadySeconds).join(", ")} simulated seconds in a
steady state. Bytes are sent and received together, with what libp2p adds. CPU time is of one core of a ${model.trim()} (${arch()}), Node
${process.version}, without the verification of signatures.

![Growth with the number of peers](results.svg)

The dashed line is what grows as the number of peers does.

${tableOf(all)}
`;
}
