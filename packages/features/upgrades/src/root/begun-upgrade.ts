import type { RootAccess, UnprivilegedAccess } from "@pi-controller/hosts";
import { enableUnit, explainAptFailure, runChecked, startUnit, UNIT_FOLDER } from "@pi-controller/hosts";
import { MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { begunUpgradeSchema, type LastUpgrade, upgradeStages } from "../contract/machine-state.ts";

/** A kind of upgrade. Each runs in its own systemd unit, because it restarts the peer and the root helper. */
export interface UpgradeKind {
  /** The name of this kind in messages. */
  readonly what: string;
  /** Writable only by root, and readable by everybody except for packages. `upgradeScript` lists its contents. */
  readonly folder: string;
  readonly unit: string;
  readonly unitText: string;
  readonly script: string;
}

/** @returns null if no upgrade was ever started */
export async function lastUpgrade(
  access: UnprivilegedAccess,
  { folder }: UpgradeKind,
): Promise<LastUpgrade | null> {
  const record = `${folder}/upgrade.json`;
  const text = await access.read(record);
  const stage = z.enum(upgradeStages).safeParse((await access.read(`${folder}/state`))?.trim());
  // Without a stage it was never started.
  if (text === undefined || !stage.success) return null;
  const reason = reasonOf((await access.read(`${folder}/reason`)) ?? "");
  const begun = parseInput(begunUpgradeSchema, JSON.parse(text), record);
  return { ...begun, stage: stage.data, reason };
}

/** The first line of the file says what failed. Any further lines are the output of apt or dpkg. */
function reasonOf(text: string): string | null {
  const [summary = "", ...output] = text.trim().split("\n");
  return summary === "" ? null : explainAptFailure(summary, output.join("\n"));
}

/** @throws MeshError ABORTED while another upgrade is running */
export async function checkNoneRuns(
  access: UnprivilegedAccess,
  upgrade: LastUpgrade | null,
  kind: UpgradeKind,
): Promise<void> {
  if (upgrade === null) return;
  if (upgrade.stage === "ready" ? await isWaiting(access, upgrade, kind) : !isUnderWay(upgrade)) return;
  throw new MeshError("ABORTED", `${kind.what} is already being upgraded on this machine`);
}

/** Whether it is ready, and neither a trial nor a rollback has been requested. */
async function isWaiting(
  access: UnprivilegedAccess,
  { stage }: LastUpgrade,
  { folder }: UpgradeKind,
): Promise<boolean> {
  const asked = [`${folder}/go`, `${folder}/undo`].map((path) => access.exists(path));
  return stage === "ready" && !(await Promise.all(asked)).includes(true);
}

/** An upgrade that is `ready` does not count: nothing depends on it yet, and another one may replace it. */
export function isUnderWay({ stage }: LastUpgrade): boolean {
  return stage !== "ready" && stage !== "kept" && stage !== "returned";
}

/** Clears the previous upgrade's state. Call it before removing what that upgrade could roll back to. */
export async function forgetUpgrade(access: RootAccess, { folder, unit }: UpgradeKind): Promise<void> {
  // The unit may still be finishing, and would disable itself after the next upgrade has started. It may not exist.
  await access.run("systemctl", ["stop", unit]);
  for (const name of ["state", "works", "undo", "reason", "go"]) await access.remove(`${folder}/${name}`);
}

/** Starts the unit that performs the upgrade. It resumes after a power cut, and disables itself when done. */
export async function beginUpgrade(
  access: RootAccess,
  kind: UpgradeKind,
  begun: z.infer<typeof begunUpgradeSchema>,
  withinMs: number,
): Promise<void> {
  const { folder, script, unit, unitText } = kind;
  await access.write(`${folder}/upgrade.json`, `${JSON.stringify(begun)}\n`, 0o644);
  await access.write(`${folder}/from`, `${begun.from}\n`, 0o644);
  await access.write(`${folder}/to`, `${begun.to}\n`, 0o644);
  await access.write(`${folder}/limit`, `${Math.ceil(withinMs / 1_000)}\n`, 0o644);
  await access.write(`${folder}/upgrade.sh`, script, 0o755);
  await access.write(`${UNIT_FOLDER}/${unit}`, unitText, 0o644);
  await enableUnit(access, unit);
  await access.write(`${folder}/state`, "installing\n", 0o644);
  await startUnit(access, unit);
}

/** Confirms the new version. @throws MeshError FAILED_PRECONDITION if it is too late */
export async function keepUpgrade(access: RootAccess, kind: UpgradeKind, id: string): Promise<void> {
  const upgrade = await lastUpgrade(access, kind);
  if (upgrade?.id !== id)
    throw new MeshError("FAILED_PRECONDITION", "The upgrade was not found on this machine");
  if (upgrade.stage === "kept") return;
  if (upgrade.stage !== "trying") {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The upgrade to ${upgrade.to} cannot be confirmed in its current state`,
    );
  }
  await access.write(`${kind.folder}/works`, "", 0o644);
}

/** Starts the trial of an upgrade that is ready. Repeat it until the trial has started. */
export async function tryUpgrade(access: RootAccess, kind: UpgradeKind, id: string): Promise<void> {
  const upgrade = await lastUpgrade(access, kind);
  if (upgrade?.id !== id)
    throw new MeshError("FAILED_PRECONDITION", "The upgrade was not found on this machine");
  if (upgrade.stage !== "ready") return;
  await stopWaiting(access, upgrade, kind);
  await access.write(`${kind.folder}/go`, "", 0o644);
  await startUnit(access, kind.unit);
}

/** Requests a rollback. Does nothing for an upgrade that was never started. */
export async function returnUpgrade(access: RootAccess, kind: UpgradeKind, id: string): Promise<void> {
  const upgrade = await lastUpgrade(access, kind);
  if (upgrade?.id !== id || upgrade.stage === "returned" || upgrade.stage === "returning") return;
  await stopWaiting(access, upgrade, kind);
  await access.write(`${kind.folder}/undo`, "The upgrade was rolled back\n", 0o644);
  await enableUnit(access, kind.unit);
  await startUnit(access, kind.unit);
}

/** The unit of a ready upgrade may still be finishing, in which case it would neither restart nor see the request. */
async function stopWaiting(access: RootAccess, upgrade: LastUpgrade, kind: UpgradeKind): Promise<void> {
  if (await isWaiting(access, upgrade, kind)) await runChecked(access, "systemctl", ["stop", kind.unit]);
}
