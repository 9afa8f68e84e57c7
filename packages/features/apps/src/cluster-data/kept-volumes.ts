// A keeper's part in the restores of volumes.
import type { PlannedStep } from "@pi-controller/operations";
import { fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { Keeper } from "../backup/keeper.ts";
import type { Loan } from "../backup/methods.ts";
import type { AppsComponents } from "../components.ts";
import { type deleteVolumeBackups, type findVolumeBackups, volumeNameSchema } from "../contract/index.ts";
import { repositoriesCollection } from "../records.ts";
import { BACKUPS_FOLDER } from "../root/places.ts";
import { restoreStep } from "./volume-messages.ts";

type Components = Pick<AppsComponents, "documents" | "nodes" | "ports"> & { readonly keeper: Keeper };

/** @throws MeshError PERMISSION_DENIED unless a signed step of the asking node restores a volume from this node */
export function lendVolume(
  { documents, keeper, nodes }: Components,
  { steps }: { readonly steps: readonly Pick<PlannedStep, "action" | "input">[] },
): Promise<Loan> {
  const step = restoreStep.input.safeParse(
    steps.find(({ action }) => action === restoreStep.name)?.input,
  ).data;
  // The right to change clusters must not open a Compose app's repository.
  const kept = step && documents.own.collection(repositoriesCollection).get(step.repository);
  if (step?.keeper !== nodes.self || kept?.app !== step.name || kept.volume === undefined)
    throw new MeshError("PERMISSION_DENIED", "That node is not restoring a volume from this one");
  return keeper.lend(step.repository);
}

export async function deleteKeptVolume(
  { documents, keeper }: Components,
  { name, repository }: z.output<typeof deleteVolumeBackups.input>,
): Promise<null> {
  for (const { app, id, volume } of documents.own.collection(repositoriesCollection).all())
    if (app === name && volume !== undefined && (repository ?? id) === id) await keeper.remove(id);
  return null;
}

/** Keeps all volumes' repositories in a place from now on. @throws MeshError NOT_FOUND; INVALID_ARGUMENT if the key opens none */
export async function adoptVolumes(
  { keeper, ports: { backups } }: Components,
  { kitKey: key, target }: z.output<typeof findVolumeBackups.input>,
): Promise<void> {
  if (key === undefined)
    throw fieldError("Cannot look for backups: kitKey", "kitKey", "enter it, or your password");
  const storage = await (target === undefined
    ? backups.openFolder(BACKUPS_FOLDER)
    : backups.openTarget(target));
  const files = await storage.list("apps").finally(() => storage.close());
  const names = new Set(
    files.flatMap(({ path }) => volumeNameSchema.safeParse(path.split("/")[0]).data ?? []),
  );
  if (names.size === 0) throw new MeshError("NOT_FOUND", "Found no backups of volumes there");
  const outcomes = await Promise.allSettled(
    [...names].map((name) => keeper.adopt(name, target ?? null, key)),
  );
  const failures = outcomes.filter((outcome) => outcome.status === "rejected");
  // Some may belong to another kit.
  if (failures.length === outcomes.length) throw failures[0]?.reason;
}
