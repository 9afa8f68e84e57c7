// The CPU time that `pictl apply`, and then one edit, cost the busiest node of three: `npm run bench -- apply`.
//
// Each house goes to a new mesh: 40 devices and 20 rules with the latest release and with today's programs, then ten times as many.
import { join } from "node:path";
import { bundleDirectory } from "../../scripts/processes.ts";
import { buildRelease } from "../compatibility/build-release.ts";
import { latestRelease } from "../compatibility/releases.ts";
import { withCleanup } from "../support/peer-process.ts";
import { measureApply } from "./apply/measure.ts";

const DEVICES = 40;

/** @returns the CPU times of the busiest node */
async function measure(
  name: string,
  bundle: string,
  devices: number,
): Promise<{ readonly applySeconds: number; readonly editMs: number }> {
  const { cpuSeconds, editCpuMs, wallSeconds } = await withCleanup((cleanup) =>
    measureApply(cleanup, bundle, devices),
  );
  const times = cpuSeconds.map((seconds) => seconds.toFixed(2)).join(", ");
  console.log(`${name}, ${devices} devices: ${times} s of CPU time; done after ${wallSeconds.toFixed(1)} s`);
  console.log(`  One edit: ${editCpuMs.map((ms) => ms.toFixed(1)).join(", ")} ms of CPU time`);
  return { applySeconds: Math.max(...cpuSeconds), editMs: Math.max(...editCpuMs) };
}

const { tree } = await buildRelease(latestRelease);
const released = await measure("The latest release", join(tree, "dist"), DEVICES);
const house = await measure("This version", bundleDirectory, DEVICES);
const tenfold = await measure("This version", bundleDirectory, 10 * DEVICES);
console.log(
  `This version needs ${(house.applySeconds / released.applySeconds).toFixed(2)} times the release's CPU time`,
);
console.log(
  [
    `apply cpu_s=${house.applySeconds.toFixed(2)}`,
    `tenfold_ratio=${(tenfold.applySeconds / house.applySeconds).toFixed(1)}`,
    `edit_ms=${house.editMs.toFixed(1)}`,
    `edit_tenfold_ratio=${(tenfold.editMs / house.editMs).toFixed(1)}`,
  ].join(" "),
);
