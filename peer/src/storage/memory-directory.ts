import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { copyFile, cp, mkdir, readdir, rm, symlink } from "node:fs/promises";
import { join, resolve } from "node:path";
import { errorCode } from "@pi-controller/runtime";
import { BOOT_EPOCH, FILES, isKept } from "./data-directory.ts";

/** A file system in memory that each Linux has. */
const MEMORY = "/dev/shm";

/** A data directory in memory, for as long as the disk cannot be written. */
export interface MemoryDirectory {
  readonly path: string;
  /** Removes it; what later starts must know of this one goes to the disk, if that can be written. */
  close(): Promise<void>;
}

/**
 * Copies what a peer keeps into memory, so that it can start where the disk cannot be written. Large files, and what is
 * not the peer's, are seen where they are.
 *
 * @param directory the data directory on the disk
 */
export async function memoryDirectory(directory: string): Promise<MemoryDirectory> {
  const source = resolve(directory);
  const path = join(MEMORY, `${prefixOf(source)}${process.pid}`);
  await rm(path, { recursive: true, force: true });
  await mkdir(path, { mode: 0o700 });
  for (const name of await readdir(source)) {
    // Without it the start gets a number that is above those of all starts that are on the disk.
    if (name === BOOT_EPOCH) continue;
    const isCopied = isKept(name) && name !== FILES && !name.includes(".damaged-");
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

/** Removes the copies of a data directory that killed peers have left: there are keys in them. */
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
