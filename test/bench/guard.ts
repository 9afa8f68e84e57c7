// How soon outputs are safe when the peer dies or hangs, and how long its main thread stalls. Needs root.
import { parseArgs } from "node:util";
import { bundleDirectory } from "../../scripts/processes.ts";
import { withCleanup } from "../support/peer-process.ts";
import { GIVE_UP_MS, measureFaults } from "./guard/faults.ts";
import { countFalseTrips } from "./guard/soak.ts";
import { longestStalls } from "./guard/stalls.ts";
import { isolateThisProgram } from "./house/isolation.ts";

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "5" }, "soak-minutes": { type: "string" } },
});
const rounds = Number(values.rounds);
const soakMinutes = values["soak-minutes"] === undefined ? undefined : Number(values["soak-minutes"]);
if (!Number.isInteger(rounds) || rounds < 1) refuse("--rounds must be a whole number of at least 1");
if (soakMinutes !== undefined && !(soakMinutes > 0 && soakMinutes <= 1_000))
  refuse("--soak-minutes must be above 0 and at most 1000");

isolateThisProgram();
if (soakMinutes === undefined) console.log(await measure());
else {
  const trips = await withCleanup((cleanup) => countFalseTrips(cleanup, bundleDirectory, soakMinutes));
  console.log(`guard soak_minutes=${soakMinutes} false_trips=${trips}`);
  process.exitCode = trips === 0 ? 0 : 1;
}

/** @returns the line of figures */
async function measure(): Promise<string> {
  const faults = await measureFaults(bundleDirectory, rounds);
  const stalls = await withCleanup((cleanup) => longestStalls(cleanup, bundleDirectory));
  for (const { cpuMs, during, gcMs, wallMs } of stalls.slice(0, 3))
    console.log(
      `  stall of ${wallMs.toFixed(0)} ms (CPU ${cpuMs.toFixed(0)} ms, GC ${gcMs.toFixed(0)} ms) during ${during}`,
    );
  const ms = (value: number) => (Number.isFinite(value) ? value.toFixed(1) : `>${GIVE_UP_MS}`);
  return (
    `guard kill_ms=${ms(faults.killMs)} hang_ms=${ms(faults.hangMs)} pulse_error_ms=${ms(faults.pulseErrorMs)} ` +
    `stall_ms=${ms(stalls[0]?.wallMs ?? 0)} guard_mb=${faults.guardMb?.toFixed(2) ?? "none"}`
  );
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
