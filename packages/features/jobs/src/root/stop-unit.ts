import { type RootAccess, runChecked, STOP_WITHIN_MS } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { type RunPlaces, unitFileOf } from "./places.ts";

/** An exit code of `systemctl stop`. */
const UNIT_NOT_LOADED = 5;

/** Stops a unit, and has systemd forget it. @returns how it had ended, such as `watchdog` */
export async function stopUnit(access: RootAccess, places: RunPlaces): Promise<string> {
  const unit = (await access.read(places.unitNameFile)) ?? places.unit;
  if (!(await access.exists(unitFileOf(unit)))) return "";
  const { exitCode, stderr } = await access.run("systemctl", ["stop", unit], { timeoutMs: STOP_WITHIN_MS });
  if (exitCode === UNIT_NOT_LOADED) return "";
  if (exitCode !== 0) throw new MeshError("INTERNAL", `Could not stop ${unit}: ${stderr.trim()}`);
  const result = await runChecked(access, "systemctl", ["show", "--value", "--property=Result", unit]);
  await access.run("systemctl", ["reset-failed", unit]);
  return result.trim();
}
