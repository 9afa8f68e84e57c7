// Symbolic links whose targets are not UTF-8. Debian 12's restic damages those, so a backup lists them, and a restore mends them.
import { isUtf8 } from "node:buffer";
import { lchown, lstat, lutimes, readdir, readlink, realpath, symlink, unlink } from "node:fs/promises";
import { posix } from "node:path";
import * as z from "zod";
import { pathIn } from "./folder-sizes.ts";

/** The list is in the backup's description, which a restore reads into memory. */
export const MAX_RAW_LINKS_LENGTH = 4 * 2 ** 20;
/** On a full disk, the description must fit into the reserve of `full-disk.ts`, even with the largest bundle. */
export const FULL_DISK_RAW_LINKS_LENGTH = 16 * 1_024;

/** Both fields have one character for each byte. */
export const rawLinkSchema = z.object({ path: z.string(), target: z.string() });
export type RawLink = z.infer<typeof rawLinkSchema>;

/**
 * The app may be running, so entries may disappear meanwhile.
 *
 * @param maxLength in bytes of JSON. Further links are left out, because a backup with broken links is better than none
 */
export async function findRawLinks(
  roots: readonly string[],
  skipped: readonly string[],
  maxLength: number,
): Promise<RawLink[]> {
  const links: RawLink[] = [];
  // Other roots are visited by themselves.
  const passed = new Set([...roots, ...skipped]);
  const folders: Buffer[] = roots.map((root) => Buffer.from(root));
  let length = 0;
  for (let folder = folders.pop(); folder !== undefined; folder = folders.pop()) {
    for (const entry of await readdir(folder, { encoding: "buffer", withFileTypes: true }).catch(() => [])) {
      if (entry.isFile()) continue;
      const path = pathIn(folder, entry.name);
      if (entry.isDirectory() && !passed.has(path.toString())) folders.push(path);
      const target = entry.isSymbolicLink() ? await targetOf(path) : undefined;
      if (target === undefined || isUtf8(target)) continue;
      const link = { path: path.toString("latin1"), target: target.toString("latin1") };
      length += Buffer.byteLength(JSON.stringify(link)) + 1;
      if (length > maxLength) return links;
      links.push(link);
    }
  }
  return links;
}

/** Mends the listed links that restic has restored below a folder. A keeper could have forged the list, so no link is followed. */
export async function mendRawLinks(folder: string, links: readonly RawLink[]): Promise<void> {
  if (links.length === 0) return;
  const root = await realpath(folder, "latin1");
  for (const link of links) {
    // A character beyond Latin-1 loses its high byte, and so may turn into a dot or a slash.
    const path = posix.join(root, posix.join("/", bytesOf(link.path).toString("latin1")));
    const [at, parent, target] = [bytesOf(path), bytesOf(posix.dirname(path)), bytesOf(link.target)];
    if ((await realpath(parent, "latin1").catch(() => undefined)) !== posix.dirname(path)) continue;
    const restored = await targetOf(at);
    // The app may have pointed the link elsewhere after the list was made.
    if (restored === undefined || !isUtf8(restored) || outlineOf(restored) !== outlineOf(target)) continue;
    const [own, around] = [await lstat(at), await lstat(parent)];
    await unlink(at);
    await symlink(target, at);
    await lchown(at, own.uid, own.gid);
    await lutimes(at, own.atime, own.mtime);
    await lutimes(parent, around.atime, around.mtime);
  }
}

function bytesOf(text: string): Buffer {
  return Buffer.from(text, "latin1");
}

/** @returns undefined if it is no link */
function targetOf(path: Buffer): Promise<Buffer | undefined> {
  return readlink(path, "buffer").catch(() => undefined);
}

/** Go and JavaScript put different numbers of replacement characters in the place of invalid bytes. */
function outlineOf(target: Buffer): string {
  return target.toString().replaceAll(/\uFFFD+/g, "\uFFFD");
}
