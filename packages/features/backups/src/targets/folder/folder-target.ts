import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm, stat, statfs, writeFile } from "node:fs/promises";
import { dirname, isAbsolute } from "node:path";
import { pipeline } from "node:stream/promises";
import type { ByteRange, ListedFile } from "@pi-controller/hosts/ssh";
import { errorCode, ifThere, readAt, syncFile, syncPath } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type CopyTarget, wrongField } from "../copy-target.ts";
import { findMount, type KnownDrives, requireDrive } from "./drive.ts";
import { driveQueueOf } from "./drive-queue.ts";
import { folderError } from "./folder-errors.ts";
import { isShare } from "./mounts.ts";

const OWNER_ONLY = 0o600;
/** What copies of backups leave free, because the folder may be on a card that the system runs from. A small drive keeps a share. */
const RESERVE = { bytes: 256 * 1024 ** 2, share: 0.05 } as const;

type Content = Uint8Array | AsyncIterable<Uint8Array>;
/** Runs work as `DriveQueue.run` does, and explains the errors of the file system. */
type OnDrive = <T>(work: () => Promise<T>, bytes?: number) => Promise<T>;

/**
 * A folder on this machine, usually on a USB drive or a network share.
 *
 * @throws MeshError INVALID_ARGUMENT naming `place`; UNAVAILABLE if the drive is not mounted, or does not respond
 */
export async function folderTarget(folder: string, drives: KnownDrives = {}): Promise<CopyTarget> {
  if (!isAbsolute(folder)) throw wrongField("place", "must be an absolute path, such as /mnt/usb/backups");
  const closed = new AbortController();
  const { signal } = closed;
  const onDrive = await driveAccess(folder);
  const mountPoint = await onDrive(() => requireDrive(folder, drives));
  const mount = await onDrive(() => findMount(folder));
  // Not `join`, which would resolve `..` without regard to symbolic links.
  const pathOf = (name: string) => `${folder}/${name}`;
  const store = (name: string, bytes: number, content: () => Content, keepsReserve = false) =>
    onDrive(async () => {
      // The drive may have been unmounted since the previous file.
      await requireDrive(folder, { ...drives, lastMountPoint: mountPoint });
      await makeFolder(folder, { withParents: mountPoint !== undefined });
      await requireSpace(folder, bytes, keepsReserve);
      await makeFolder(dirname(pathOf(name)), { withParents: true });
      const temporary = pathOf(name.replace(/[^/]+$/, ".$&.new"));
      await writeAtomically(pathOf(name), { temporary, content, signal });
    }, bytes);
  return {
    folder,
    mountPoint,
    isShare: mount !== undefined && isShare(mount),
    write: (name, content) => store(name, content.length, () => content),
    writeFile: (name, { bytes, path }) => store(name, bytes, () => createReadStream(path), true),
    read: (name, range) =>
      onDrive(() => (range ? readRange(pathOf(name), range) : readFile(pathOf(name))), range?.bytes),
    async list(subfolder) {
      // An unmounted drive must not look like an empty one.
      await onDrive(() => requireDrive(folder, { ...drives, lastMountPoint: mountPoint }));
      return listFiles(pathOf(subfolder), onDrive);
    },
    space: () => onDrive(() => statfs(folder)),
    sizeOf: (name) => onDrive(async () => (await ifThere(stat(pathOf(name))))?.size),
    hashOf: (name, bytes) =>
      onDrive(async () => {
        const hash = createHash("sha256");
        await pipeline(createReadStream(pathOf(name)), hash, { signal });
        return hash.digest("hex");
      }, bytes),
    remove: (name) => onDrive(() => rm(pathOf(name), { force: true })),
    close: () => closed.abort(),
  };
}

async function driveAccess(folder: string): Promise<OnDrive> {
  const queue = await driveQueueOf(folder);
  const explain = async (error: unknown): Promise<never> => {
    throw error instanceof MeshError ? error : folderError(error, folder, await findMount(folder));
  };
  return (work, bytes) => queue.run(() => work().catch(explain), bytes);
}

async function readRange(path: string, { bytes, offset }: ByteRange): Promise<Uint8Array> {
  await using file = await open(path, "r");
  return await readAt(file, offset, bytes);
}

/**
 * Each call has its own deadline, because a repository may have many thousands of files. Avoids `readdir`'s option `recursive`,
 * with which Node calls `stat` on the main thread, where a hung share would freeze the whole peer.
 */
async function listFiles(folder: string, onDrive: OnDrive): Promise<readonly ListedFile[]> {
  const files: ListedFile[] = [];
  const visit = async (prefix: string): Promise<void> => {
    for (const name of (await onDrive(() => ifThere(readdir(`${folder}/${prefix}`)))) ?? []) {
      const path = prefix + name;
      const found = await onDrive(() => ifThere(stat(`${folder}/${path}`)));
      if (found?.isDirectory() === true) await visit(`${path}/`);
      else if (found?.isFile() === true) files.push({ path, bytes: found.size });
    }
  };
  await visit("");
  return files;
}

/** @param options.withParents false on the system disk, where a missing parent may be a missing drive */
async function makeFolder(folder: string, { withParents }: { readonly withParents: boolean }): Promise<void> {
  if ((await ifThere(stat(folder))) !== undefined) return;
  // Node's `recursive` never returns if a file system keeps answering ENOENT, as some do for a name that they forbid.
  if (withParents) await makeFolder(dirname(folder), { withParents });
  await mkdir(folder).catch((error: unknown) => {
    if (errorCode(error) !== "EEXIST") throw error;
  });
  await syncFolder(dirname(folder));
}

/** Keeps every retry from filling a full drive again. */
async function requireSpace(folder: string, bytes: number, keepsReserve: boolean): Promise<void> {
  const { bavail, bfree, blocks, bsize } = await statfs(folder);
  const reservedBytes = Math.min(RESERVE.bytes, blocks * bsize * RESERVE.share);
  const freeBytes = keepsReserve ? Math.max(0, bavail * bsize - reservedBytes) : bfree * bsize;
  // Some network file systems report no size at all.
  if (blocks === 0 || freeBytes >= bytes) return;
  const megabytes = (count: number) => `${(count / 1e6).toFixed(1)} MB`;
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `The drive that holds ${folder} is full: a file needs ${megabytes(bytes)}, and ${megabytes(freeBytes)} are free for backups`,
  );
}

/** Avoids `copyFile`, which also sets the file's mode. FAT, exFAT and NTFS refuse that to all but the drive's owner. */
async function writeAtomically(
  path: string,
  options: { readonly temporary: string; readonly content: () => Content; readonly signal: AbortSignal },
): Promise<void> {
  const { content, signal, temporary } = options;
  try {
    {
      await using file = await open(temporary, "w", OWNER_ONLY);
      await writeFile(file, content(), { signal });
      await syncFile(file);
    }
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw error;
  }
  await syncFolder(dirname(path));
}

/** Makes a new name durable, since people unplug drives without unmounting them. */
async function syncFolder(folder: string): Promise<void> {
  try {
    await syncPath(folder);
  } catch (error) {
    // Network shares often cannot sync a directory.
    if (!["EINVAL", "ENOTSUP", "ENOSYS", "EACCES"].includes(errorCode(error) ?? "")) throw error;
  }
}
