import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { copyFile, cp, mkdir, readdir, rm, symlink } from "node:fs/promises";
import { join, resolve } from "node:path";
import { errorCode } from "@pi-controller/runtime";
import { BOOT_EPOCH, ownedFileOf } from "./data-directory.ts";

/** An in-memory file system that every Linux has. */
const MEMORY = "/dev/shm";

/** A data directory in memory, for as long as the disk cannot be written. */
export interface MemoryDirectory {
  readonly path: string;
  /** Removes the copy, after saving what later starts need to the disk, if that is writable. */
  close(): Promise<void>;
}

/**
 * Copies a peer's data into memory, so that it can start on an unwritable disk. Large files, and files that the peer
 * does not own, are linked instead.
 *
 * @param directory the data directory on the disk
 */
export async function memoryDirectory(directory: string): Promise<MemoryDirectory> {
  const source = resolve(directory);
  const path = join(MEMORY, `${prefixOf(source)}${process.pid}`);
  await rm(path, { recursive: true, force: true });
  await mkdir(path, { mode: 0o700 });
  for (const name of await readdir(source)) {
    // Without this file, the run gets a boot epoch above every one that is on the disk.
    if (name === BOOT_EPOCH) continue;
    const file = ownedFileOf(name);
    const isCopied =
      file !== undefined && !(file.isLarge && file.name === name) && !name.includes(".damaged-");
    if (isCopied) await cp(join(source, name), join(path, name), { recursive: true, dereference: true });
    else await symlink(join(source, name), join(path, name));
  }
  return {
    path,
    async close() {
      await copyFile(join(path, BOOT_EPOCH), join(source, BOOT_EPOCH)).catch(() => undefined);
      await rm(path, { recursive: true, force: true });
    },
  };
}

/** Removes the copies that killed peers left behind, because they contain private keys. */
export async function removeLeftCopies(directory: string): Promise<void> {
  const prefix = prefixOf(resolve(directory));
  const names = existsSync(MEMORY) ? await readdir(MEMORY) : [];
  for (const name of names) {
    if (!name.startsWith(prefix) || isRunning(Number(name.slice(prefix.length)))) continue;
    await rm(join(MEMORY, name), { recursive: true, force: true });
  }
}

function prefixOf(source: string): string {
  return `pi-controller-${createHash("sha256").update(source).digest("hex").slice(0, 16)}-`;
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return errorCode(error) === "EPERM";
  }
}
