import { statfs } from "node:fs/promises";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";

/** Copying gigabytes on an SD card takes hours. */
export const LONG = { timeoutMs: 24 * 3_600_000 };
/** What a copy must leave free, so that the node and its apps keep working. */
const RESERVED_BYTES = 200e6;
const PART_NAME = /^(?:project|volumes\/[a-z0-9][\w.-]{0,254})$/i;

/** One folder of an app's data. */
export interface Part {
  /** `project` or `volumes/NAME`. It is the same on every node. */
  readonly name: string;
  readonly path: string;
}

/** Port: an app's data on this node, and the containers that write to it. */
export interface AppData {
  readonly access: RootAccess;
  /** The app's own folder, which only root can enter. */
  readonly folder: string;
  /** Where data is set aside. */
  readonly kept: string;
  parts(): Promise<readonly Part[]>;
  /** Creates a part if necessary. @returns its path @throws MeshError ALREADY_EXISTS if it is not this app's */
  claim(name: string): Promise<string>;

  isRunning(): Promise<boolean>;
  stop(): Promise<void>;
  /** Starts the app again. Does nothing if the app may no longer run here. */
  resume(): Promise<void>;
}

export function isPartName(name: string): boolean {
  return PART_NAME.test(name);
}

/** The space that existing folders take, in bytes. */
export async function sizeOf(access: RootAccess, paths: readonly string[]): Promise<number> {
  // `du` fails if a file vanishes while it counts, but still prints the total.
  const { stdout } = await access.run(
    "du",
    ["--summarize", "--total", "--block-size=1", "--", ...paths],
    LONG,
  );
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
