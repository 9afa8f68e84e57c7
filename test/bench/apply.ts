// The CPU time that `pictl apply` costs the busiest node of three: `npm run bench -- apply`.
//
// Each house goes to a new mesh: 40 devices and 20 rules with the latest release and with today's programs, then ten times as many.
import { join } from "node:path";
import { bundleDirectory } from "../../scripts/processes.ts";
import { buildRelease } from "../compatibility/build-release.ts";
import { latestRelease } from "../compatibility/releases.ts";
import { withCleanup } from "../support/peer-process.ts";
import { measureApply } from "./apply/measure.ts";

const DEVICES = 40;

/** @returns the CPU time of the busiest node, in seconds */
async function measure(name: string, bundle: string, devices: number): Promise<number> {
  const { cpuSeconds, wallSeconds } = await withCleanup((cleanup) => measureApply(cleanup, bundle, devices));
  const times = cpuSeconds.map((seconds) => seconds.toFixed(2)).join(", ");
  console.log(`${name}, ${devices} devices: ${times} s of CPU time; done after ${wallSeconds.toFixed(1)} s`);
  return Math.max(...cpuSeconds);
}

const { tree } = await buildRelease(latestRelease);
const released = await measure("The latest release", join(tree, "dist"), DEVICES);
const house = await measure("This version", bundleDirectory, DEVICES);
const tenfold = await measure("This version", bundleDirectory, 10 * DEVICES);
console.log(`This version needs ${(house / released).toFixed(2)} times the release's CPU time`);
console.log(`apply cpu_s=${house.toFixed(2)} tenfold_ratio=${(tenfold / house).toFixed(1)}`);
