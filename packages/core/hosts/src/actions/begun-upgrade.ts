import { MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { begunUpgradeSchema, type LastUpgrade, upgradeStages } from "../peer-types.ts";
import type { RootAccess, UnprivilegedAccess } from "../root-access.ts";
import { explainAptFailure } from "./apt-failure.ts";
import { runChecked } from "./run-checked.ts";
import { enableUnit, startUnit, UNIT_FOLDER } from "./systemd.ts";

/** Something that a machine upgrades by a unit of root's own, since the peer and the root helper are restarted on the way. */
export interface UpgradeKind {
  /** For people. */
  readonly what: string;
  /** Written by root alone, and read by everybody but for packages. `upgradeScript` lists what is in it. */
  readonly folder: string;
  readonly unit: string;
  readonly unitText: string;
  readonly script: string;
}

/** @returns null when none was ever begun */
export async function lastUpgrade(
  access: UnprivilegedAccess,
  { folder }: UpgradeKind,
): Promise<LastUpgrade | null> {
  const record = `${folder}/upgrade.json`;
  const text = await access.read(record);
  const stage = z.enum(upgradeStages).safeParse((await access.read(`${folder}/state`))?.trim());
  // Without a stage it was never begun.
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

/** @throws MeshError ABORTED while another one runs */
export async function checkNoneRuns(
  access: UnprivilegedAccess,
  upgrade: LastUpgrade | null,
  kind: UpgradeKind,
): Promise<void> {
  if (upgrade === null) return;
  if (upgrade.stage === "ready" ? await isWaiting(access, upgrade, kind) : !isUnderWay(upgrade)) return;
  throw new MeshError("ABORTED", `${kind.what} is already being upgraded on this machine`);
}

/** Whether it is ready, and nobody has asked yet to have it tried or taken back. */
async function isWaiting(
  access: UnprivilegedAccess,
  { stage }: LastUpgrade,
  { folder }: UpgradeKind,
): Promise<boolean> {
  const asked = [`${folder}/go`, `${folder}/undo`].map((path) => access.exists(path));
  return stage === "ready" && !(await Promise.all(asked)).includes(true);
}

/** One that is `ready` only waits: nothing that runs depends on it, and another one may take its place. */
export function isUnderWay({ stage }: LastUpgrade): boolean {
  return stage !== "ready" && stage !== "kept" && stage !== "returned";
}

/** Before what an earlier one might go back to is removed. */
export async function forgetUpgrade(access: RootAccess, { folder, unit }: UpgradeKind): Promise<void> {
  // It may still be ending, and would disable itself when the next one has begun. Before the first one there is none.
  await access.run("systemctl", ["stop", unit]);
  for (const name of ["state", "works", "undo", "reason", "go"]) await access.remove(`${folder}/${name}`);
}

/** Has the unit carry it out. From then on it goes on by itself, also after a power cut, and disables itself in the end. */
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

/** The new version shows that it works: it stays. @throws MeshError FAILED_PRECONDITION when it is too late */
export async function keepUpgrade(access: RootAccess, kind: UpgradeKind, id: string): Promise<void> {
  const upgrade = await lastUpgrade(access, kind);
  if (upgrade?.id !== id) throw new MeshError("FAILED_PRECONDITION", "This machine knows of no such upgrade");
  if (upgrade.stage === "kept") return;
  if (upgrade.stage !== "trying") {
    throw new MeshError("FAILED_PRECONDITION", `The upgrade to ${upgrade.to} cannot be kept now`);
  }
  await access.write(`${kind.folder}/works`, "", 0o644);
}

/** Has what is ready tried. Repeat it until that has begun. */
export async function tryUpgrade(access: RootAccess, kind: UpgradeKind, id: string): Promise<void> {
  const upgrade = await lastUpgrade(access, kind);
  if (upgrade?.id !== id) throw new MeshError("FAILED_PRECONDITION", "This machine knows of no such upgrade");
  if (upgrade.stage !== "ready") return;
  await stopWaiting(access, upgrade, kind);
  await access.write(`${kind.folder}/go`, "", 0o644);
  await startUnit(access, kind.unit);
}

/** Has the machine go back to what it had before an upgrade. Does nothing when it was never begun. */
export async function returnUpgrade(access: RootAccess, kind: UpgradeKind, id: string): Promise<void> {
  const upgrade = await lastUpgrade(access, kind);
  if (upgrade?.id !== id || upgrade.stage === "returned" || upgrade.stage === "returning") return;
  await stopWaiting(access, upgrade, kind);
  await access.write(`${kind.folder}/undo`, "The upgrade was rolled back\n", 0o644);
  await enableUnit(access, kind.unit);
  await startUnit(access, kind.unit);
}

/** The unit of one that is ready may still be ending: it would not be started again, nor see what is asked. */
async function stopWaiting(access: RootAccess, upgrade: LastUpgrade, kind: UpgradeKind): Promise<void> {
  if (await isWaiting(access, upgrade, kind)) await runChecked(access, "systemctl", ["stop", kind.unit]);
}
