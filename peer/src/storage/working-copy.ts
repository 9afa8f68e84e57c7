// A copy of the data directory in memory, from which a peer runs while its disk cannot be written.

import { cp, lstat, mkdir, readdir, readFile, realpath, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { spareNameOf } from "@pi-controller/feature/state";
import { ifThere, type Logger, writePrivateFile } from "@pi-controller/runtime";
import { isManaged } from "@pi-controller/schema";
import * as z from "zod";
import { BOOT_EPOCH, DOCUMENTS, OWNED_FILES, ownedFileOf, UNSAVED_LOGOUTS } from "./data-directory.ts";
import { checkpointDatabases, findDatabases, WAL } from "./databases.ts";
import type { MemoryDirectory } from "./memory-directory.ts";

const COPY = "copy";
/** Lists the files as they were copied. A copy without it is incomplete. */
const BASELINE = "baseline.json";

const listingSchema = z.record(z.string(), z.object({ mtimeMs: z.number(), size: z.number() }));
/** By path. */
type Listing = z.infer<typeof listingSchema>;

const baselineSchema = z.object({
  copy: listingSchema,
  /** The disk's databases and documents. A write-back changes them itself, so it leaves a marker here until it ends. */
  disk: listingSchema.or(z.literal("writing back")),
});
type Baseline = z.infer<typeof baselineSchema>;

export interface ChangedFile {
  /** Relative to the data directory. */
  readonly name: string;
  readonly source: string;
  readonly size: number;
}

export interface Changes {
  readonly written: readonly ChangedFile[];
  readonly deleted: readonly string[];
}

/**
 * Continues with the copy of an earlier run unless it is stale, or makes one. Large files, and files that the peer does not
 * own, are linked instead.
 *
 * @returns the path of the copy
 */
export async function openWorkingCopy(memory: MemoryDirectory, logger: Logger): Promise<string> {
  await discardStaleCopy(memory, logger);
  const root = await memory.ensure();
  const path = join(root, COPY);
  if ((await readBaseline(root)) !== undefined) return path;
  const disk = await listStores(memory.dataDir);
  await rm(path, { recursive: true, force: true });
  await mkdir(path, { mode: 0o700 });
  const unreadable = await unreadableStateFiles(memory.dataDir);
  for (const name of await readdir(memory.dataDir)) {
    // Without this file, the run gets a boot epoch above every one that is on the disk.
    if (name === BOOT_EPOCH) continue;
    const [source, target] = [join(memory.dataDir, name), join(path, name)];
    const file = ownedFileOf(name);
    const isLarge = file?.name === name && !isManaged(file) && file.isLarge;
    const isCopied = file !== undefined && !isLarge && !name.includes(".damaged-");
    if (isCopied) await copyEntry(source, target, unreadable);
    else await symlink(source, target);
  }
  await writeBaseline(root, { copy: await listFiles(path), disk });
  return path;
}

/** The paths of the unreadable files without which the peer can start. */
async function unreadableStateFiles(dataDir: string): Promise<string[]> {
  const paths: string[] = [];
  const managed = OWNED_FILES.filter(isManaged);
  const spares = managed.flatMap((file) => spareNameOf(file) ?? []);
  for (const name of [...managed.map((file) => file.name), ...spares, UNSAVED_LOGOUTS]) {
    const path = join(dataDir, name);
    await ifThere(readFile(path)).catch(() => paths.push(path));
  }
  return paths;
}

/** @param unreadable these paths are linked instead, so that their owners get the read error */
async function copyEntry(source: string, target: string, unreadable: readonly string[]): Promise<void> {
  async function filter(from: string, to: string): Promise<boolean> {
    if (!unreadable.includes(from)) return true;
    await symlink(from, to);
    return false;
  }
  const options = { recursive: true, dereference: true, preserveTimestamps: true, filter };
  await cp(source, target, options);
  // The log of a database that was moved to another disk is there too.
  if ((await lstat(source)).isSymbolicLink())
    await ifThere(cp((await realpath(source)) + WAL, target + WAL, options));
}

/** Removes the memory directory if the disk has changed since the copy was made, as after a restore or under another peer. */
export async function discardStaleCopy(memory: MemoryDirectory, logger: Logger): Promise<void> {
  const { dataDir, path: root } = memory;
  if (root === undefined) return;
  const before = (await readBaseline(root))?.disk;
  if (before === undefined || before === "writing back") return;
  if (isDeepStrictEqual(before, await listStores(dataDir))) return;
  logger.warn(
    { dataDir },
    "Discarding the changes that were kept in memory, because the data on the disk has changed since",
  );
  await invalidateCopy(root);
  await memory.remove();
}

/**
 * Checkpoints the databases on the disk and in the copy, if there is a copy, and then calls `write`. Changes that this makes to
 * the disk do not make the copy stale, even after a failure or a kill.
 *
 * @param root the memory directory
 */
export async function whileWritingBack(
  root: string,
  dataDir: string,
  write: () => Promise<void>,
): Promise<void> {
  const baseline = await readBaseline(root);
  if (baseline === undefined) return write();
  await writeBaseline(root, { ...baseline, disk: "writing back" });
  try {
    await checkpointDatabases(dataDir);
    await checkpointDatabases(join(root, COPY));
    await write();
  } catch (error) {
    await writeBaseline(root, { ...baseline, disk: await listStores(dataDir) });
    throw error;
  }
}

/** Lists the databases and documents. Unlike spill files and linked files, a diskless peer never changes them on the disk. */
async function listStores(dataDir: string): Promise<Listing> {
  const listing = await listFiles(dataDir, DOCUMENTS);
  for (const path of (await findDatabases(dataDir)).flatMap((database) => [database, database + WAL])) {
    const stats = await ifThere(lstat(path));
    // Merely reading a database can leave an empty log.
    if (stats !== undefined && stats.size > 0) listing[path] = { mtimeMs: stats.mtimeMs, size: stats.size };
  }
  return listing;
}

/** What has changed in the copy since it was made, or will at the next checkpoint. @param root the memory directory */
export async function changesOfCopy(root: string): Promise<Changes> {
  const before = (await readBaseline(root))?.copy;
  if (before === undefined) return { written: [], deleted: [] };
  const now = await listFiles(join(root, COPY));
  const isChanged = (name: string) => !isDeepStrictEqual(before[name], now[name]);
  const written = Object.entries(now)
    .filter(([name]) => isChanged(name) || name.endsWith(WAL) || (now[name + WAL]?.size ?? 0) > 0)
    .map(([name, { size }]) => ({ name, size, source: join(root, COPY, name) }));
  return { written, deleted: Object.keys(before).filter((name) => now[name] === undefined) };
}

/** Call it before removing the copy, so that the files of a half-removed one do not count as deleted by the peer. */
export async function invalidateCopy(root: string): Promise<void> {
  await rm(join(root, BASELINE), { force: true });
}

/** Lists the regular files below a directory, which may be missing or in use. Does not follow links. */
export async function listFiles(directory: string, below = ""): Promise<Listing> {
  const listing: Listing = {};
  for (const entry of (await ifThere(readdir(join(directory, below)))) ?? []) {
    const name = join(below, entry);
    const stats = await ifThere(lstat(join(directory, name)));
    if (stats?.isDirectory()) Object.assign(listing, await listFiles(directory, name));
    else if (stats?.isFile()) listing[name] = { mtimeMs: stats.mtimeMs, size: stats.size };
  }
  return listing;
}

async function readBaseline(root: string): Promise<Baseline | undefined> {
  const text = await ifThere(readFile(join(root, BASELINE), "utf8"));
  return text === undefined ? undefined : baselineSchema.parse(JSON.parse(text));
}

function writeBaseline(root: string, baseline: Baseline): Promise<void> {
  return writePrivateFile(join(root, BASELINE), JSON.stringify(baseline));
}
