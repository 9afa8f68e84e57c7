import type { RootAccess } from "../root-access.ts";
import { runChecked } from "./run-checked.ts";

export const UNIT_FOLDER = "/etc/systemd/system";
export const UNIT_MARK = "# Written by Pi-Controller, which also removes it.";

/** Longer than the 90 s after which systemd kills a unit that does not stop. */
export const STOP_WITHIN_MS = 120_000;

/** Stops, disables and removes a unit. */
export async function removeUnit(access: RootAccess, unit: string): Promise<void> {
  const path = `${UNIT_FOLDER}/${unit}`;
  if (!(await access.exists(path))) return;
  await runChecked(access, "systemctl", ["disable", "--now", unit], { timeoutMs: STOP_WITHIN_MS });
  await access.remove(path);
}

/** Reloads systemd's units, and enables one to start at boot. */
export async function enableUnit(access: RootAccess, unit: string): Promise<void> {
  await runChecked(access, "systemctl", ["daemon-reload"]);
  await runChecked(access, "systemctl", ["enable", unit]);
}

/** Does not wait until it runs. */
export async function startUnit(access: RootAccess, unit: string): Promise<void> {
  await runChecked(access, "systemctl", ["start", "--no-block", unit]);
}
