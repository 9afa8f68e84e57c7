import { readFile, realpath, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { ifThere } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { wrongField } from "../copy-target.ts";
import { configuredMountPoints, isWithin, type Mount, mountOf } from "./mounts.ts";

/** Directories that hold only mount points. The systemd unit lets the peer write below them. */
export const DRIVE_DIRECTORIES = ["/mnt", "/media"];
/** The types of file system that depend on a server. */
const SHARE_TYPES = /^(?:nfs|cifs|smb|fuse|autofs)/;

/** The drives that this node remembers. */
export interface KnownDrives {
  /** Where this folder's drive was mounted when the folder was last used. */
  readonly lastMountPoint?: string | undefined;
  /** The mount points of the drives that hold any of the node's targets. */
  readonly mountPoints?: readonly string[];
}

/**
 * Finds the drive that holds a folder, which need not exist yet. An unmounted drive leaves an ordinary directory
 * behind, so a drive is required wherever one was seen before, is listed in `/etc/fstab`, or is customary.
 *
 * @returns the drive's mount point; undefined for a folder on the system disk
 * @throws MeshError UNAVAILABLE if the drive is not mounted; errors of the file system
 */
export async function requireDrive(
  folder: string,
  { lastMountPoint, mountPoints = [] }: KnownDrives,
): Promise<string | undefined> {
  if (lastMountPoint !== undefined && !(await isMountPoint(lastMountPoint)))
    throw notMounted(`at ${lastMountPoint}`);
  const path = await resolveLinks(folder);
  const mountPoint = await mountPointOf(path);
  const missing = [...mountPoints, ...configuredMountPoints(await readTable("/etc/fstab"))].find(
    (expected) => isWithin(path, expected) && !isWithin(mountPoint, expected),
  );
  if (missing !== undefined) throw notMounted(`at ${missing}`);
  if (DRIVE_DIRECTORIES.some((directory) => isWithin(path, directory) && !isWithin(mountPoint, directory))) {
    throw notMounted(`at or above ${path}`);
  }
  if ((await findMount(path))?.root.includes("/systemd-private-") === true) {
    throw wrongField(
      "place",
      "must not be in /tmp or /var/tmp, which systemd empties when the service stops",
    );
  }
  return mountPoint === "/" ? undefined : mountPoint;
}

/** The mount that holds a folder, as this process sees it; undefined on systems other than Linux. */
export async function findMount(folder: string): Promise<Mount | undefined> {
  return mountOf(await resolveLinks(folder), await readTable("/proc/self/mountinfo"));
}

/** The mount point of the network share that holds a folder. It follows no links, and so never waits for the share. */
export async function shareOf(folder: string): Promise<string | undefined> {
  const mount = mountOf(folder, await readTable("/proc/self/mountinfo"));
  return mount !== undefined && SHARE_TYPES.test(mount.type) ? mount.mountPoint : undefined;
}

export function notMounted(where: string): MeshError {
  return new MeshError("UNAVAILABLE", `The drive is not mounted: nothing is mounted ${where}`);
}

/** Like `realpath`, but keeps the end of the path that does not exist or cannot be entered. */
export async function resolveLinks(path: string): Promise<string> {
  return realpath(path).catch(async () => join(await resolveLinks(dirname(path)), basename(path)));
}

async function mountPointOf(path: string): Promise<string> {
  return path === "/" || (await isMountPoint(path)) ? path : mountPointOf(dirname(path));
}

/** Compares devices, because the mount table also lists the bind mounts of systemd's sandbox. */
async function isMountPoint(path: string): Promise<boolean> {
  const directory = await ifThere(stat(path));
  return directory !== undefined && directory.dev !== (await stat(dirname(path))).dev;
}

/** A container may have no fstab, and other systems have no /proc. */
async function readTable(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => "");
}
