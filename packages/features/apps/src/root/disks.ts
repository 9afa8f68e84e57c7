// The node's file systems, as the kernel lists them.
import { readFile, readlink, realpath, statfs } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import type { AppMount } from "../contract/index.ts";
import { isWithin } from "../files/paths.ts";

/** Ends loops. It applies only to links that lead nowhere. */
const MAX_LINKS = 4;

export interface Disk {
  readonly mountPoint: string;
  /** Such as `/dev/sda1`. */
  readonly device: string;
  /** Such as `ext4`. It is `autofs` while an automounter waits for the disk. */
  readonly type: string;
  /** `MAJOR:MINOR`. It is the same for all mounts of a file system, but may change when the disk is plugged in again. */
  readonly id: string;
}

/** Decodes the octal escapes of mountinfo and fstab. */
export function unescapePath(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
}

/** Lists the topmost file system at each mount point. */
export async function listDisks(): Promise<readonly Disk[]> {
  const disks = new Map<string, Disk>();
  for (const line of (await readFile("/proc/self/mountinfo", "utf8")).match(/.+/g) ?? []) {
    const fields = line.split(" ").map(unescapePath);
    const [type = "", device = ""] = fields.slice(fields.indexOf("-") + 1);
    const [id = "", , mountPoint = ""] = fields.slice(2);
    disks.set(mountPoint, { mountPoint, device, type, id });
  }
  return [...disks.values()];
}

/** @param path has no links, and need not exist */
export function diskOf(disks: readonly Disk[], path: string): Disk {
  // A chroot does not list its root.
  let found: Disk = { mountPoint: "/", device: "", type: "", id: "" };
  for (const disk of disks)
    if (isWithin(path, disk.mountPoint) && disk.mountPoint.length >= found.mountPoint.length) found = disk;
  return found;
}

export function isMounted(disks: readonly Disk[], path: string): boolean {
  return path === "/" || disks.some(({ mountPoint, type }) => mountPoint === path && type !== "autofs");
}

export function isNetworkShare({ type }: Disk): boolean {
  return /^(?:nfs|cifs|smb|ceph|fuse\.(?:sshfs|rclone|glusterfs|s3fs))/.test(type);
}

export async function measureDisk({ device, id, mountPoint }: Disk): Promise<NonNullable<AppMount["disk"]>> {
  const { bavail, blocks, bsize } = await statfs(mountPoint);
  return { id, mountPoint, device, freeBytes: bavail * bsize, totalBytes: blocks * bsize };
}

/** Follows the links in a path, even if they lead to something that does not exist. */
export async function followLinks(path: string, linksLeft = MAX_LINKS): Promise<string> {
  const real = await realpath(path).catch(() => undefined);
  if (real !== undefined) return real;
  const parent = await followLinks(dirname(path), linksLeft);
  const entry = join(parent, basename(path));
  const target = linksLeft > 0 ? await readlink(entry).catch(() => undefined) : undefined;
  return target === undefined ? entry : followLinks(resolve(parent, target), linksLeft - 1);
}
