import { readdir, statfs } from "node:fs/promises";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import type { MountUse } from "../contract/index.ts";
import { RESERVED_BYTES } from "../mounts/checks.ts";

/** Copying gigabytes on an SD card takes hours. */
export const LONG = { timeoutMs: 24 * 3_600_000 };
/** The folder at a disk's mount point that has the apps' stores. */
export const STORES_NAME = ".pi-controller";
/** Entries at a mount point that are no app's data. */
export const DISK_ENTRIES: readonly string[] = [STORES_NAME, "lost+found"];
const PART_NAME = /^(?:project|host\/[^/]+|(?:volumes|external)\/[a-zA-Z0-9][\w.-]{0,254})(?:\/|$)/;

/** One folder of an app's data. */
export interface Part {
  /** `project`, `project/PATH`, `volumes/NAME`, `external/NAME` or `host/PATH`. It is the same on every node. */
  readonly name: string;
  readonly path: string;
  /** Relative paths inside it that do not belong to it, such as other mounts. */
  readonly excluded?: readonly string[];
}

export interface LiveMount extends Part {
  /** Whether it is neither a link nor a mount point. */
  readonly isPlain: boolean;
  /** Whether its contents must never be replaced. */
  readonly isProtected: boolean;
  /** Whether its data has vanished. */
  readonly isLost: boolean;
}

/** Port: an app's data on this node, and the containers that write to it. Data in plain folders needs no optional method. */
export interface AppData {
  readonly access: RootAccess;
  /** The app's own folder, which only root can enter. */
  readonly folder: string;
  /** Where data is set aside. */
  readonly kept: string;
  /** The existing folders that are copied for this use; by default for a backup. */
  parts(use?: MountUse): Promise<readonly Part[]>;
  /**
   * Creates a part if necessary.
   *
   * @param isTrusted whether this node itself has named it. Otherwise the installed revision must mount it
   * @returns its path
   * @throws MeshError ALREADY_EXISTS or DATA_LOSS if it is not this app's; and as `locate`
   */
  claim(name: string, isTrusted?: boolean): Promise<string>;
  /** The real path that a part has or would have here. @throws MeshError FAILED_PRECONDITION if its disk is missing */
  locate?(name: string): Promise<string>;
  /** Every mount, copied or not, with outer ones first. */
  mounts?(): Promise<readonly LiveMount[]>;
  /** The names of other running containers that can write to these parts. */
  writersOf?(parts: readonly Part[]): Promise<readonly string[]>;
  /** @throws MeshError FAILED_PRECONDITION if a disk is missing, or data has vanished */
  requirePresent?(): Promise<void>;
  /** Accepts the new contents of these mounts. @param origin.lost those that had already vanished in the copy */
  noteReplaced?(
    names: readonly string[],
    origin: { readonly isBackup: boolean; readonly lost: readonly string[] },
  ): Promise<void>;

  isRunning(): Promise<boolean>;
  stop(): Promise<void>;
  /** Starts the app again. Does nothing if the app may no longer run here. */
  resume(): Promise<void>;
}

export function isPartName(name: string): boolean {
  return PART_NAME.test(name) && isRelativePath(name);
}

/** Whether a path is normalized, and stays inside its folder. */
export function isRelativePath(path: string): boolean {
  return path.split("/").every((name) => !["", ".", ".."].includes(name) && !name.includes("\0"));
}

/** Makes the paths that lie inside a folder relative to it, and drops the others. */
export function pathsBelow(folder: string, paths: readonly string[]): string[] {
  return paths.filter((path) => path.startsWith(`${folder}/`)).map((path) => path.slice(folder.length + 1));
}

/** Makes a pattern for du, find, tar or restic that matches only this text. */
export function escapeGlob(text: string): string {
  return text.replaceAll(/[\\*?[\]]/g, "\\$&");
}

export async function liveMountsOf(data: AppData): Promise<readonly LiveMount[]> {
  if (data.mounts !== undefined) return data.mounts();
  return (await data.parts()).map((part) => ({ ...part, isPlain: true, isProtected: false, isLost: false }));
}

/** The absolute paths to skip when all these parts are read in one pass. None of them contains a part. */
export async function skippedPaths(parts: readonly Part[]): Promise<string[]> {
  const paths = parts.map(({ path }) => path);
  const expand = async (skipped: string): Promise<string[]> => {
    if (paths.includes(skipped)) return [];
    if (pathsBelow(skipped, paths).length === 0) return [skipped];
    return (await Promise.all((await readdir(skipped)).map((name) => expand(`${skipped}/${name}`)))).flat();
  };
  const all = parts.flatMap(({ excluded = [], path }) => excluded.map((each) => `${path}/${each}`));
  return [...new Set((await Promise.all(all.map(expand))).flat())];
}

/** The space that existing folders take, in bytes. */
export function sizeOf(access: RootAccess, paths: readonly string[]): Promise<number> {
  return diskUsage(access, ["--", ...paths], LONG);
}

/** The space that a part takes, in bytes. @throws MeshError DEADLINE_EXCEEDED */
export function sizeOfPart(access: RootAccess, { excluded = [], path }: Part, limit = LONG): Promise<number> {
  const flags = excluded.map((each) => `--exclude=${escapeGlob(`${path}/${each}`)}`);
  return diskUsage(access, [...flags, "--", path], limit);
}

async function diskUsage(access: RootAccess, args: readonly string[], limit: typeof LONG): Promise<number> {
  // `du` fails if a file vanishes while it counts, but still prints the total.
  const { stdout } = await access.run("du", ["--summarize", "--total", "--block-size=1", ...args], limit);
  return Number(/(\d+)\ttotal\n$/.exec(stdout)?.[1] ?? 0);
}

export async function hasRoomFor(folder: string, bytes: number): Promise<boolean> {
  const { bavail, bsize } = await statfs(folder);
  return bavail * bsize >= bytes + RESERVED_BYTES;
}

/** @throws MeshError RESOURCE_EXHAUSTED */
export async function requireRoom(folder: string, bytes: number): Promise<void> {
  if (await hasRoomFor(folder, bytes)) return;
  const megabytes = Math.ceil((bytes + RESERVED_BYTES) / 1e6);
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `This node needs ${megabytes} MB of free disk space for a copy of the app's data`,
  );
}

/** Writes out everything that is cached for the file systems of these paths. */
export async function flush(access: RootAccess, ...paths: readonly string[]): Promise<void> {
  await runChecked(access, "sync", ["--file-system", "--", ...paths], LONG);
}

/** Unlike `RootAccess.remove`, this has no time limit that matters, and stays out of anything that is mounted inside. */
export async function removeFolder(access: RootAccess, path: string): Promise<void> {
  await runChecked(access, "rm", ["--recursive", "--force", "--one-file-system", "--", path], LONG);
}
