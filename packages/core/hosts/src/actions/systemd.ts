import type { RootAccess } from "../root-access.ts";
import { runChecked } from "./run-checked.ts";

export const UNIT_FOLDER = "/etc/systemd/system";
export const UNIT_MARK = "# Written by Pi-Controller, which also removes it.";

/** systemd kills what does not stop after 90 s. */
export const STOP_WITHIN_MS = 120_000;

/** Stops a unit, has it start no more, and removes it. */
export async function removeUnit(access: RootAccess, unit: string): Promise<void> {
  const path = `${UNIT_FOLDER}/${unit}`;
  if (!(await access.exists(path))) return;
  await runChecked(access, "systemctl", ["disable", "--now", unit], { timeoutMs: STOP_WITHIN_MS });
  await access.remove(path);
}

/** Has systemd read the units again, and one of them start with the machine. */
export async function enableUnit(access: RootAccess, unit: string): Promise<void> {
  await runChecked(access, "systemctl", ["daemon-reload"]);
  await runChecked(access, "systemctl", ["enable", unit]);
}

/** Does not wait until it runs. */
export async function startUnit(access: RootAccess, unit: string): Promise<void> {
  await runChecked(access, "systemctl", ["start", "--no-block", unit]);
}
