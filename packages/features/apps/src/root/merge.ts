// Puts restored files among an app's current ones. It deletes nothing, follows no link, and can be repeated.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { lstat, readlink, rename } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { ifThere } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { namesIn, pathIn } from "./folder-sizes.ts";

interface Move {
  readonly from: Buffer;
  readonly to: Buffer;
  readonly isTaken: boolean;
}

/**
 * Moves whatever is missing or different into place. The app must be stopped.
 *
 * @param suffix added to the name of each file that is replaced
 * @throws MeshError FAILED_PRECONDITION, before any change, if a folder has become a link or a mount point
 */
export async function merge(
  folders: readonly { readonly from: string; readonly to: string }[],
  suffix: string,
): Promise<void> {
  const moves: Move[] = [];
  for (const { from, to } of folders) await planMoves(Buffer.from(from), Buffer.from(to), moves);
  for (const { from, isTaken, to } of moves) {
    if (isTaken) await rename(to, await unusedName(to, suffix));
    await rename(from, to);
  }
}

async function planMoves(from: Buffer, to: Buffer, moves: Move[]): Promise<void> {
  const [restored, current] = await Promise.all([lstat(from), ifThere(lstat(to))]);
  if (current === undefined) return void moves.push({ from, to, isTaken: false });
  if (
    restored.isDirectory() &&
    (current.isSymbolicLink() || (current.isDirectory() && current.dev !== restored.dev))
  )
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${to.toString()} has become a link or a mount point since the backup. Download the files instead`,
    );
  if (restored.isDirectory() && current.isDirectory()) {
    for (const name of await namesIn(from)) await planMoves(pathIn(from, name), pathIn(to, name), moves);
    return;
  }
  const isAlike = restored.mode === current.mode && restored.size === current.size;
  const contentOf = async (path: Buffer): Promise<string> =>
    restored.isFile() ? hashOf(path) : restored.isSymbolicLink() ? readlink(path, "latin1") : "";
  if (!isAlike || (await contentOf(from)) !== (await contentOf(to))) moves.push({ from, to, isTaken: true });
}

async function hashOf(path: Buffer): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(path), hash);
  return hash.digest("hex");
}

async function unusedName(path: Buffer, suffix: string): Promise<Buffer> {
  for (let number = 1; ; number++) {
    const name = Buffer.concat([path, Buffer.from(number === 1 ? suffix : `${suffix}-${number}`)]);
    if ((await ifThere(lstat(name))) === undefined) return name;
  }
}
