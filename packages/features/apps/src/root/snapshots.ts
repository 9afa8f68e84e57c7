// An app's backups, as snapshots in a restic repository.
import { runChecked } from "@pi-controller/hosts";
import { type Clock, errorCode, errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { KUBERNETES_SHARE } from "../mounts/checks.ts";
import { type AppData, escapeGlob, flush, LONG, type Part, skippedPaths } from "./app-data.ts";
import { type FolderSize, measureParts } from "./folder-sizes.ts";
import { isNearlyFull, withTemporaryJson } from "./full-disk.ts";
import { isInScratch, type KeptLabel, type KeptSummary, keep, mountsBesides, withScratch } from "./kept.ts";
import { forgetAndPrune, isKeeperFull } from "./pruning.ts";
import { FULL_DISK_RAW_LINKS_LENGTH, findRawLinks, MAX_RAW_LINKS_LENGTH } from "./raw-links.ts";
import { INCOMPLETE, listSnapshots, type Restic, savedSnapshot } from "./restic.ts";
import { backupsToKeep, findLosses } from "./retention.ts";
import {
  descriptionFile,
  extractPart,
  type OpenBackup,
  openBackup,
  restoredSize,
  type SavedApp,
  sizeInBackup,
} from "./snapshot-contents.ts";
import { type Backup, backupsAmong, type ListedBackup, type Loss, listed, tagsOf } from "./snapshot-tags.ts";
import { lackOfRoom, type PartSize, requireRoomFor, scratchFor } from "./stores.ts";

/** The app may be stopped for this long, plus twice the time of the first pass. restic would wait far longer for a lost keeper. */
const STOPPED_MS = 120_000;

export interface BackupRequest extends SavedApp, Pick<ListedBackup, "node" | "revision"> {
  readonly app: string;
  readonly isNew: boolean;
  readonly keep: number;
  /** Takes the current data for whole, however little is left. */
  readonly releaseLastGood?: boolean | undefined;
  /** The number of a store's objects. They share one file, so they count as files when vanished data is looked for. */
  readonly objects?: number | undefined;
}

export interface BackupResult {
  /** The new one first, and then by age. */
  readonly backups: readonly ListedBackup[];
  /** Why old backups could not be removed. */
  readonly problem: string | null;
  /** Why no backup was made. It is returned rather than thrown if the list may have changed. */
  readonly failure?: string;
  /** The data that the first backup lacks. */
  readonly losses?: readonly Loss[];
  /** Why this node could not restore the new backup. */
  readonly lackOfRoom?: string | undefined;
}

interface BackupComponents {
  readonly clock: Clock;
  readonly data: AppData;
  readonly restic: Restic;
}

/** Backs up an app's data consistently, and removes those that have expired. A running app runs again afterwards, whatever fails. */
export async function backUp(components: BackupComponents, request: BackupRequest): Promise<BackupResult> {
  const { restic } = components;
  if (request.isNew) await restic(["init"]);
  const all = request.isNew ? [] : backupsAmong(await listSnapshots(restic));
  const earlier = backupsToKeep(all, request.keep);
  // Lowering `keep` must free a full keeper. If this fails, it is tried again after the backup.
  const surplus = idsExcept(all, earlier);
  if (surplus.length > 0) await forgetAndPrune(restic, surplus);
  try {
    return await addBackup(components, request, earlier);
  } catch (error) {
    if (surplus.length === 0 && !isKeeperFull(error)) throw error;
    const snapshots = await listSnapshots(restic).catch(() => undefined);
    if (snapshots === undefined) throw error;
    const backups = backupsAmong(snapshots);
    // After other failures, the next attempt continues with the data that has already arrived.
    const problem = isKeeperFull(error) ? await forgetAndPrune(restic, idsExcept(snapshots, backups)) : null;
    return {
      backups: backups.map(listed),
      problem,
      failure: errorMessage(error),
      losses: backups[0]?.losses ?? [],
    };
  }
}

async function addBackup(
  components: BackupComponents,
  request: BackupRequest,
  earlier: readonly Backup[],
): Promise<BackupResult> {
  const { data, restic } = components;
  const { releaseLastGood, keep, node, revision } = request;
  const { saved, sizes } = await saveParts(components, request, earlier[0]);
  const losses = releaseLastGood === true ? [] : findLosses({ revision, sizes }, earlier);
  await restic(["tag", `--set=${tagsOf({ losses, node, revision, sizes }).join(",")}`, saved]);
  const snapshots = await listSnapshots(restic);
  const [made] = backupsAmong(snapshots.filter(({ original }) => original?.startsWith(saved)));
  if (made === undefined) throw new MeshError("DATA_LOSS", "The repository does not list the new backup");
  // Not restic's `--keep-last`, which would remove the new backup if the clock was once ahead.
  const kept = backupsToKeep([made, ...earlier], keep);
  const surplus = idsExcept(snapshots, kept);
  const problem = surplus.length === 0 ? null : await forgetAndPrune(restic, surplus);
  const size = await restoredSize(restic);
  const needs = sizes.map((each) => ({ name: each.part, bytes: each[size] }));
  return {
    backups: kept.map(listed),
    problem,
    losses,
    lackOfRoom: await lackOfRoom(data, needs).catch(errorMessage),
  };
}

function idsExcept(all: readonly { readonly id: string }[], kept: readonly Backup[]): string[] {
  return all.map(({ id }) => id).filter((id) => !kept.some((each) => id.startsWith(each.id)));
}

async function saveParts(
  components: BackupComponents,
  { app, bundle, objects, record }: BackupRequest,
  last: Backup | undefined,
): Promise<{ saved: string; sizes: FolderSize[] }> {
  const { data } = components;
  const parts = await data.parts("backup");
  const paths = parts.map(({ path }) => path);
  const skipped = await skippedPaths(parts);
  const excludes = skipped.map((path) => `--exclude=${escapeGlob(path)}`);
  const command = ["backup", "--json", `--host=${app}`, ...excludes, descriptionFile(data), ...paths];
  const untouched = await mountsBesides(data, parts);
  const room = (await isNearlyFull(data.folder)) ? FULL_DISK_RAW_LINKS_LENGTH : MAX_RAW_LINKS_LENGTH;
  const rawLinks = await findRawLinks(paths, skipped, room);
  const description = { path: descriptionFile(data), value: { record, bundle, parts, untouched, rawLinks } };
  return withTemporaryJson(data.access, description, async () => {
    const saved = await takeSnapshot(components, command, paths);
    // Both come afterwards, so that they notice data that vanishes during the backup.
    await data.requirePresent?.();
    const sizes = await measureParts(parts, last?.sizes);
    return { saved, sizes: sizes.map((size) => ({ ...size, files: objects ?? size.files })) };
  });
}

/** Saves most data while the app runs, and stops it only for what has changed meanwhile. @returns the snapshot's id */
async function takeSnapshot(
  { clock, data, restic }: BackupComponents,
  command: readonly string[],
  paths: readonly string[],
): Promise<string> {
  const { access } = data;
  if (!(await data.isRunning())) return savedSnapshot(await restic(command));
  // Writing to a memory-mapped page changes a file's times only if that page was clean, so restic could take a changed database
  // for unchanged. After the flush, every file that is written gets a new ctime at least once, and is touched below.
  const since = `@${Math.floor(clock.now() / 1_000) - 2}`;
  await flush(access, ...paths);
  const startedMs = clock.monotonic();
  const parent = savedSnapshot(await restic(command, { tolerated: INCOMPLETE }));
  const timeoutMs = Math.ceil(STOPPED_MS + 2 * (clock.monotonic() - startedMs));
  try {
    await data.stop();
    const touch = ["-exec", "touch", "-a", "--no-create", "--no-dereference", "{}", "+"];
    await runChecked(access, "find", [...paths, "-type", "f", "-newerct", since, ...touch], LONG);
    return savedSnapshot(await restic([...command, `--parent=${parent}`], { timeoutMs }));
  } finally {
    await data.resume();
  }
}

/** Restores a backup into scratch space and verifies it. Without room for that, it reads and verifies the whole repository. */
export async function tryRestore(data: AppData, restic: Restic, snapshot: string): Promise<SavedApp> {
  const opened = await openBackup(data, restic, snapshot);
  const isRestored = await withScratch(data, async () => {
    // restic fills small holes even with `--sparse`, and an unattended trial must never fill the disk.
    const lack = await lackOfRoom(data, await needsOf(restic, opened, "fullBytes"), KUBERNETES_SHARE);
    if (lack === undefined) await extract(data, restic, opened);
    return lack === undefined;
  }).catch((error: unknown) => {
    // A full disk has no room even for the empty scratch folder.
    if (errorCode(error) === "ENOSPC") return false;
    throw error;
  });
  if (!isRestored) await restic(["check", "--no-lock", "--read-data"]);
  return { bundle: opened.bundle, record: opened.record };
}

/**
 * Restores a backup as kept data, each part on its own disk, and leaves the current data alone.
 *
 * @param snapshot undefined for the newest
 * @throws MeshError NOT_FOUND, RESOURCE_EXHAUSTED, DATA_LOSS; restic's errors
 */
export function restore(
  data: AppData,
  restic: Restic,
  snapshot: string | undefined,
  {
    spareShare,
    withoutHostData,
    ...label
  }: KeptLabel & { readonly spareShare?: number; readonly withoutHostData?: boolean | undefined },
): Promise<
  SavedApp & { readonly backup: ListedBackup; readonly kept: KeptSummary; readonly parts: readonly string[] }
> {
  return withScratch(data, async () => {
    const whole = await openBackup(data, restic, snapshot);
    const needs: PartSize[] = [];
    for (const need of await needsOf(restic, whole, await restoredSize(restic))) {
      const isOptional = withoutHostData === true && /^(?:host|external)\//.test(need.name);
      if (!isOptional || (await lackOfRoom(data, [need]).catch(errorMessage)) === undefined) needs.push(need);
    }
    await requireRoomFor(data, needs, spareShare);
    const parts = needs.map(({ name }) => name);
    const opened = { ...whole, parts: whole.parts.filter(({ name }) => parts.includes(name)) };
    const kept = await keep(data, await extract(data, restic, opened), {
      ...label,
      untouched: whole.untouched,
    });
    return { record: opened.record, bundle: opened.bundle, backup: listed(opened.backup), kept, parts };
  });
}

async function needsOf(
  restic: Restic,
  { backup, parts }: OpenBackup,
  size: "bytes" | "fullBytes",
): Promise<PartSize[]> {
  const needs = [];
  for (const part of parts)
    needs.push({ name: part.name, bytes: (await sizeInBackup(restic, backup, part))?.[size] ?? 0 });
  return needs;
}

async function extract(
  data: AppData,
  restic: Restic,
  { backup, parts, rawLinks }: OpenBackup,
): Promise<Part[]> {
  const extracted: Part[] = [];
  for (const part of parts) {
    const path = await extractPart(
      restic,
      { id: backup.id, part, rawLinks },
      await scratchFor(data, part.name),
    );
    if (!(await isInScratch(data, path))) throw new MeshError("DATA_LOSS", `The backup lacks ${part.name}`);
    extracted.push({ ...part, path });
  }
  return extracted;
}
