import { randomUUID } from "node:crypto";
import { lstatSync } from "node:fs";
import { copyFile, link, readdir, readFile, rm, unlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ifThere, makeDirectory, syncPath, writePrivateFile } from "@pi-controller/runtime";
import type { ManagedFile } from "@pi-controller/schema";
import { makeRoomForCopy } from "./damaged-copies.ts";

/** Port: the text of one state file. Methods reject with the disk's errors. */
export interface StoredText {
  /** False only if the file is known not to exist. */
  exists(): boolean;
  /** @returns undefined if the file does not exist */
  read(): Promise<string | undefined>;
  /** Replaces the file atomically and durably. */
  write(text: string): Promise<void>;
  /** Like `write`, but keeps the text in memory if the disk refuses it. Only files that spill have it. */
  writeOrSpill?(text: string): Promise<void>;
  /** Rejects if `write` would. Changes nothing. */
  checkWritable(text: string): Promise<void>;
  remove(): Promise<void>;
  /** Keeps the present bytes under the file's name plus `suffix`. */
  copyAside(suffix: string): Promise<void>;
}

/** Port: where a node keeps its state files. */
export interface StateDisk {
  open(file: ManagedFile): StoredText;
  /** @param directory relative to the data directory, like the paths that are returned */
  list(directory: string): Promise<readonly string[]>;
}

/** State files in a real directory. None of them spills. */
export function directoryDisk(root: string): StateDisk {
  return {
    open: ({ name }) => textAt(root, name),
    async list(directory) {
      const names = (await ifThere(readdir(join(root, directory)))) ?? [];
      return names.map((name) => join(directory, name));
    },
  };
}

/** @param name the file's path below `root` */
export function textAt(root: string, name: string): StoredText {
  const path = join(root, name);
  const makeParent = (): void => {
    if (dirname(name) !== ".") makeDirectory(dirname(path), 0o700);
  };
  return {
    exists: () => mayExist(path),
    read: () => ifThere(readFile(path, "utf8")),
    async write(text) {
      makeParent();
      await writePrivateFile(path, text);
    },
    async checkWritable(text) {
      makeParent();
      // A full or read-only disk refuses this even without a sync.
      const temporary = `${path}.${randomUUID()}`;
      try {
        await writeFile(temporary, text, { mode: 0o600 });
      } finally {
        await rm(temporary, { force: true });
      }
    },
    async remove() {
      if (!mayExist(path)) return;
      await unlink(path);
      await syncPath(dirname(path));
    },
    copyAside: (suffix) => copyAside(path, path + suffix),
  };
}

function mayExist(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    // Reading it will report the error.
    return true;
  }
}

/** The original stays until it is replaced, so that a power cut cannot lose its readable entries. */
async function copyAside(path: string, target: string): Promise<void> {
  if (!mayExist(path)) return;
  await makeRoomForCopy(path);
  // A hard link needs no free space, but not every file system has them.
  await link(path, target).catch(() => copyFile(path, target).then(() => syncPath(target)));
}
