// Where the directories of jobs are kept, on machines with and without systemd.
import { execFile } from "node:child_process";
import { mkdir, rm, rmdir, stat, statfs } from "node:fs/promises";
import { join, resolve } from "node:path";
import { localAccess, type RootClient, type SourceFile } from "@pi-controller/hosts";
import { ifThere } from "@pi-controller/runtime";
import { packDirectory, unpackDirectory } from "../root/archives.ts";
import type { jobActions } from "../root/index.ts";
import { JOB_DIRECTORIES } from "../root/places.ts";
import { isJobUserId } from "../root/users.ts";
import { namesAfter } from "../runner/run-files.ts";
import { directoryKeySchema } from "../runner/run-spec.ts";

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** Port: this node's job directories, by key. */
export interface DirectoryStore {
  /** The path is the same on the node and inside a run. */
  pathOf(key: string): string;
  keys(): Promise<readonly string[]>;
  /** Ensures that the directory exists and that a run can write to it. Writes nothing if both are already true. */
  prepare(key: string, asRoot: boolean): Promise<void>;
  /** The disk space that it takes, in bytes. Slow if it has many files. */
  measure(key: string): Promise<number>;
  /** Whether a run has created anything in it. Cheap to call; it may stay true after the files were deleted. */
  isUsed(key: string): Promise<boolean>;
  remove(key: string, options: { readonly ifEmpty: boolean }): Promise<void>;
  /** See `packDirectory`. */
  pack(key: string): Promise<string | null>;
  /** See `unpackDirectory`. */
  unpack(key: string, archive: SourceFile): Promise<boolean>;
  /** The free and total space of the disk that holds the directories. Cheap to call. */
  space(): Promise<DiskSpace>;
}

/** For runs that are systemd units. Each directory belongs to its job's user, so only the root helper can look inside. */
export function sandboxedDirectories(root: RootClient<typeof jobActions>): DirectoryStore {
  const parent = parentDirectory(JOB_DIRECTORIES);
  return {
    ...parent,
    async prepare(key, asRoot) {
      const found = await ifThere(stat(parent.pathOf(key)));
      if (found === undefined || isJobUserId(found.uid) === asRoot)
        await root.prepareJobDirectory({ key, asRoot });
    },
    isUsed: (key) => wasWrittenTo(parent.pathOf(key)),
    measure: (key) => root.measureJobDirectory(key),
    remove: (key, { ifEmpty }) => root.removeJobDirectory({ key, ifEmpty }),
    pack: (key) => root.packJobDirectory(key),
    unpack: (key, archive) => root.unpackJobDirectory({ key, archive }),
  };
}

/**
 * For a directory that only root can list. A new entry changes its modification time, and chmod and chown do not. That time may
 * also go back, as `rsync -a` and `cp -a` set it to that of their source.
 */
export async function wasWrittenTo(path: string): Promise<boolean> {
  const found = await ifThere(stat(path));
  return found !== undefined && found.mtimeMs !== found.birthtimeMs;
}

/** For runs that are child processes, which all have the peer's user. @param directory created on first use */
export function plainDirectories(directory: string): DirectoryStore {
  const parent = parentDirectory(resolve(directory));
  return {
    ...parent,
    async prepare(key) {
      await mkdir(parent.pathOf(key), { recursive: true, mode: 0o700 });
    },
    isUsed: async (key) => (await namesAfter(parent.pathOf(key), "")).length > 0,
    measure: (key) =>
      new Promise((done) => {
        // du still prints the total if it fails, as when a run deletes a file meanwhile.
        execFile("du", ["-skx", parent.pathOf(key)], (_error, stdout) =>
          done((Number.parseInt(stdout, 10) || 0) * 1_024),
        );
      }),
    async remove(key, { ifEmpty }) {
      if (ifEmpty) await rmdir(parent.pathOf(key)).catch(() => undefined);
      else await rm(parent.pathOf(key), { recursive: true, force: true });
    },
    pack: (key) => packDirectory(localAccess(), parent.pathOf(key)),
    unpack: (key, archive) => unpackDirectory(localAccess(), parent.pathOf(key), archive),
  };
}

function parentDirectory(path: string): Pick<DirectoryStore, "keys" | "pathOf" | "space"> {
  return {
    pathOf: (key) => join(path, key),
    keys: async () =>
      (await namesAfter(path, "")).filter((key) => directoryKeySchema.safeParse(key).success).toSorted(),
    async space() {
      const { bavail, blocks, bsize } = await statfs(path);
      return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
    },
  };
}
