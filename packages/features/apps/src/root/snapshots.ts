// An app's backups, as snapshots in a restic repository.
import { readFile, stat } from "node:fs/promises";
import { runChecked } from "@pi-controller/hosts";
import { type Clock, errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { type AppData, flush, hasRoomFor, LONG, type Part, requireRoom, sizeOf } from "./app-data.ts";
import { writeJson } from "./json-files.ts";
import { isInScratch, type KeptLabel, type KeptSummary, keep, withScratch } from "./kept.ts";
import { forgetAndPrune, isKeeperFull } from "./pruning.ts";
import {
  canRestoreHoles,
  INCOMPLETE,
  listSnapshots,
  type Restic,
  type Snapshot,
  savedSnapshot,
} from "./restic.ts";

/** Only a snapshot with this tag is a backup. Others were taken while the app was writing, or lack files. */
const COMPLETE = "complete";
/** The app may be stopped for this long, plus twice the time of the first pass. restic would wait far longer for a lost keeper. */
const STOPPED_MS = 120_000;
const MAX_DESCRIPTION_BYTES = 512 * 1_024;

/** What a backup contains besides the data. The peer verifies both. */
export interface SavedApp {
  readonly record: unknown;
  readonly bundle: unknown;
}

export interface ListedBackup {
  readonly id: string;
  readonly at: string;
  readonly bytes: number;
  readonly node: string;
  readonly revision: number;
}

export interface BackupRequest extends SavedApp, Pick<ListedBackup, "node" | "revision"> {
  readonly app: string;
  readonly isNew: boolean;
  readonly keep: number;
}

export interface BackupResult {
  /** The new one first, and then by age. */
  readonly backups: readonly ListedBackup[];
  /** Why old backups could not be removed. */
  readonly problem: string | null;
  /** Why no backup was made. It is returned rather than thrown if the list may have changed. */
  readonly failure?: string;
}

interface BackupComponents {
  readonly clock: Clock;
  readonly data: AppData;
  readonly restic: Restic;
}

const descriptionSchema = z.object({
  record: z.unknown(),
  bundle: z.unknown(),
  parts: z.array(z.object({ name: z.string(), path: z.string() })),
});
const descriptionFile = ({ folder }: AppData): string => `${folder}/backup.json`;

/** Backs up an app's data consistently, and removes backups beyond `keep`. A running app runs again afterwards, whatever fails. */
export async function backUp(components: BackupComponents, request: BackupRequest): Promise<BackupResult> {
  const { restic } = components;
  if (request.isNew) await restic(["init"]);
  const earlier = request.isNew ? [] : (await listSnapshots(restic)).filter(isComplete);
  // Lowering `keep` must free a full keeper. If this fails, it is tried again after the backup.
  const surplus = earlier.slice(request.keep);
  if (surplus.length > 0) await forgetAndPrune(restic, surplus);
  try {
    return await addBackup(components, request);
  } catch (error) {
    if (surplus.length === 0 && !isKeeperFull(error)) throw error;
    const snapshots = await listSnapshots(restic).catch(() => Promise.reject(error));
    // After other failures, the next attempt continues with the data that has already arrived.
    const problem = isKeeperFull(error)
      ? await forgetAndPrune(
          restic,
          snapshots.filter((each) => !isComplete(each)),
        )
      : null;
    return { backups: snapshots.filter(isComplete).map(listed), problem, failure: errorMessage(error) };
  }
}

async function addBackup(
  { clock, data, restic }: BackupComponents,
  { app, bundle, keep, node, record, revision }: BackupRequest,
): Promise<BackupResult> {
  const { access } = data;
  const parts = await data.parts();
  const paths = parts.map(({ path }) => path);
  const command = ["backup", "--json", `--host=${app}`, descriptionFile(data), ...paths];
  await writeJson(access, descriptionFile(data), { record, bundle, parts });
  let saved: string;
  try {
    saved = await takeSnapshot({ clock, data, restic }, command, paths);
  } finally {
    await access.remove(descriptionFile(data));
  }
  const tags = [
    COMPLETE,
    `node=${node}`,
    `revision=${revision}`,
    `bytes=${await sizeOf(access, paths)}`,
    `length=${await lengthOf(data, paths)}`,
  ];
  await restic(["tag", `--set=${tags.join(",")}`, saved]);
  const snapshots = await listSnapshots(restic);
  const made = snapshots.find(({ original }) => original?.startsWith(saved));
  if (made === undefined) throw new MeshError("DATA_LOSS", "The repository does not list the new backup");
  // Not restic's `--keep-last`, which would remove the new backup if the clock was once ahead.
  const kept = [made, ...snapshots.filter((each) => each !== made && isComplete(each))].slice(0, keep);
  const surplus = snapshots.filter((each) => !kept.includes(each));
  const problem = surplus.length === 0 ? null : await forgetAndPrune(restic, surplus);
  return { backups: kept.map(listed), problem };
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
export function tryRestore(data: AppData, restic: Restic, snapshot: string): Promise<SavedApp> {
  return withScratch(data, async (scratch) => {
    const { backup, fullBytes } = await findBackup(restic, snapshot);
    // restic fills small holes even with `--sparse`, and an unattended trial must never fill the disk.
    const hasRoom = await hasRoomFor(scratch, fullBytes);
    if (!hasRoom) await restic(["check", "--no-lock", "--read-data"]);
    const only = hasRoom ? [] : [`--include=${descriptionFile(data)}`];
    const { bundle, record } = await extract({ data, restic, scratch }, backup, only);
    return { bundle, record };
  });
}

/**
 * Restores a backup as kept data, and leaves the current data alone.
 *
 * @param snapshot undefined for the newest
 * @throws MeshError NOT_FOUND, RESOURCE_EXHAUSTED, DATA_LOSS; restic's errors
 */
export function restore(
  data: AppData,
  restic: Restic,
  snapshot: string | undefined,
  label: KeptLabel,
): Promise<SavedApp & { readonly backup: ListedBackup; readonly kept: KeptSummary }> {
  return withScratch(data, async (scratch) => {
    const { backup, fullBytes } = await findBackup(restic, snapshot);
    await requireRoom(scratch, (await canRestoreHoles(restic)) ? backup.bytes : fullBytes);
    const { bundle, parts, record } = await extract({ data, restic, scratch }, backup, []);
    return { record, bundle, backup, kept: await keep(data, parts, label) };
  });
}

async function extract(
  { data, restic, scratch }: { readonly data: AppData; readonly restic: Restic; readonly scratch: string },
  { id }: ListedBackup,
  flags: readonly string[],
): Promise<SavedApp & { readonly parts: readonly Part[] }> {
  const root = `${scratch}/restored`;
  const sparse = (await canRestoreHoles(restic)) ? ["--sparse"] : [];
  await restic(["restore", id, ...sparse, "--no-lock", "--verify", `--target=${root}`, ...flags]);
  const file = root + descriptionFile(data);
  const found = (await isInScratch(data, file)) ? await stat(file) : undefined;
  if (found?.isFile() !== true || found.size > MAX_DESCRIPTION_BYTES)
    throw new MeshError("DATA_LOSS", "The snapshot is not a backup of this app");
  const { bundle, parts, record } = descriptionSchema.parse(JSON.parse(await readFile(file, "utf8")));
  return { record, bundle, parts: parts.map(({ name, path }) => ({ name, path: root + path })) };
}

/** The size of folders in bytes, including the holes in sparse files. */
async function lengthOf({ access }: AppData, paths: readonly string[]): Promise<number> {
  const { stdout } = await access.run("du", ["--summarize", "--total", "--bytes", "--", ...paths], LONG);
  return Number(/(\d+)\ttotal\n$/.exec(stdout)?.[1] ?? 0);
}

/** @returns the backup, and its size with all holes filled */
async function findBackup(
  restic: Restic,
  start: string | undefined,
): Promise<{ backup: ListedBackup; fullBytes: number }> {
  const found = (await listSnapshots(restic)).find(
    (each) => isComplete(each) && each.id.startsWith(start ?? ""),
  );
  if (found !== undefined)
    return {
      backup: listed(found),
      fullBytes: Math.max(listed(found).bytes, Number(tagOf(found, "length"))),
    };
  throw new MeshError(
    "NOT_FOUND",
    start === undefined ? "The repository has no backup yet" : `Backup ${start} not found`,
  );
}

function isComplete({ tags }: Snapshot): boolean {
  return tags?.includes(COMPLETE) === true;
}

function tagOf({ tags = [] }: Snapshot, name: string): string {
  return tags.find((each) => each.startsWith(`${name}=`))?.slice(name.length + 1) ?? "";
}

function listed(snapshot: Snapshot): ListedBackup {
  const { id, time } = snapshot;
  const tag = (name: string): string => tagOf(snapshot, name);
  return {
    id: id.slice(0, 12),
    at: new Date(time).toISOString(),
    bytes: Number(tag("bytes")),
    node: tag("node"),
    revision: Number(tag("revision")),
  };
}
