// Copies and moves the contents of folders. Spared paths are relative, and stay where they are with the folders that lead to them.
import { randomUUID } from "node:crypto";
import { lstat, mkdir, opendir, readdir, rename, rm, utimes } from "node:fs/promises";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { errorCode, ifThere } from "@pi-controller/runtime";
import { DISK_ENTRIES, escapeGlob, LONG, pathsBelow } from "./app-data.ts";

/** Keeps owners, modes, times, links, holes and extended attributes. */
const EXACT_COPY = ["--archive", "--reflink=auto"];

export interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly spared: readonly string[];
}

/** File names need not be valid UTF-8. */
const entryIn = (folder: string, name: Buffer): Buffer => Buffer.concat([Buffer.from(`${folder}/`), name]);
const firstNamesOf = (paths: readonly string[]): string[] => [
  ...new Set(paths.map((path) => path.replace(/\/.*/s, ""))),
];

/** Whether a folder has nothing but what every disk has. */
export async function isEmptyFolder(path: string): Promise<boolean> {
  for await (const { name } of await opendir(path)) if (!DISK_ENTRIES.includes(name)) return false;
  return true;
}

/** Looks at a relative path without following links. It is `other` also if a file or link is on the way. */
export async function entryKind(folder: string, path: string): Promise<"folder" | "none" | "other"> {
  let reached = folder;
  for (const name of path.split("/")) {
    reached += `/${name}`;
    const found = await ifThere(lstat(reached));
    if (found === undefined) return "none";
    if (!found.isDirectory()) return "other";
  }
  return "folder";
}

/** @param transfer its destination must be missing or empty */
export async function copyContents(access: RootAccess, transfer: Transfer): Promise<void> {
  const { from, spared, to } = transfer;
  if (spared.length > 0) return eachLevel(access, transfer, (level) => copyEntries(access, level));
  await runChecked(access, "cp", [...EXACT_COPY, "--no-target-directory", "--", from, to], LONG);
}

/**
 * Moves entries by renaming them. Those that cannot be renamed, as between disks, are copied and stay in the source. It can be
 * repeated after an interruption.
 *
 * @param displaced if both folders have a name, this folder takes the destination's entry. Without it, the source's gets a new name
 */
export function moveContents(access: RootAccess, transfer: Transfer, displaced?: string): Promise<void> {
  return eachLevel(access, transfer, async (level) => {
    let needsCopy = false;
    for (const name of await entriesOf(level)) {
      const [source, target] = [entryIn(level.from, name), entryIn(level.to, name)];
      // Between disks, an entry in the way is an interrupted copy.
      if (displaced !== undefined && (await ifThere(lstat(target)))?.dev === (await lstat(source)).dev)
        if (!(await renameInto(displaced, target, name))) await rename(target, conflictIn(level.to, name));
      if (await renameInto(level.to, source, name)) continue;
      await rm(target, { recursive: true, force: true });
      needsCopy = true;
    }
    if (needsCopy) await copyEntries(access, level);
  });
}

/** Deletes the entries that `moveContents` has copied. Those that somebody has created since are moved too, or else stay. */
export async function finishMoving(access: RootAccess, { from, spared, to }: Transfer): Promise<void> {
  const staying = firstNamesOf(spared);
  let hasCopies = false;
  for (const name of await entriesOf({ from, spared })) {
    if (await renameInto(to, entryIn(from, name), name)) continue;
    if ((await ifThere(lstat(entryIn(to, name)))) === undefined) staying.push(name.toString());
    else hasCopies = true;
  }
  if (hasCopies) await removeContents(access, from, staying);
  for (const name of firstNamesOf(spared)) {
    if (spared.includes(name)) continue;
    const kinds = [await entryKind(from, name), await entryKind(to, name)];
    if (kinds.every((kind) => kind === "folder"))
      await finishMoving(access, {
        from: `${from}/${name}`,
        to: `${to}/${name}`,
        spared: pathsBelow(name, spared),
      });
  }
}

/** Replaces nothing. @returns false if the entry would have to be copied */
async function renameInto(folder: string, entry: Buffer, name: Buffer): Promise<boolean> {
  const isTaken = (await ifThere(lstat(entryIn(folder, name)))) !== undefined;
  try {
    await rename(entry, isTaken ? conflictIn(folder, name) : entryIn(folder, name));
    return true;
  } catch (error) {
    if (errorCode(error) === "EXDEV") return false;
    throw error;
  }
}

/** A name may have 255 bytes, so only its end is kept. */
function conflictIn(folder: string, name: Buffer): string {
  return `${folder}/conflict-${randomUUID()}-${name.toString().slice(-60)}`;
}

/** Deletes everything in a folder that is not spared. */
export async function removeContents(
  access: RootAccess,
  folder: string,
  spared: readonly string[],
): Promise<void> {
  if ((await entriesOf({ from: folder, spared })).length > 0)
    await runOnEntries(access, { from: folder, spared }, [
      "rm",
      "--recursive",
      "--force",
      "--one-file-system",
    ]);
  for (const name of firstNamesOf(spared))
    if (!spared.includes(name) && (await entryKind(folder, name)) === "folder")
      await removeContents(access, `${folder}/${name}`, pathsBelow(name, spared));
}

/** Visits a folder and those that lead to spared paths, and gives each destination the attributes of its source. */
async function eachLevel(
  access: RootAccess,
  level: Transfer,
  visit: (level: Transfer) => Promise<void>,
): Promise<void> {
  const { from, spared, to } = level;
  const { atimeMs, mtimeMs } = await lstat(from);
  await mkdir(to, { recursive: true });
  await copyAttributes(access, from, to);
  await visit(level);
  for (const name of firstNamesOf(spared)) {
    if (spared.includes(name) || (await entryKind(from, name)) !== "folder") continue;
    if ((await entryKind(to, name)) === "other") continue;
    const inner = { from: `${from}/${name}`, to: `${to}/${name}`, spared: pathsBelow(name, spared) };
    await eachLevel(access, inner, visit);
  }
  await utimes(to, atimeMs / 1_000, mtimeMs / 1_000);
}

/** Only tar copies a folder's owner, mode and ACL without its contents. It may fail, because exFAT has none of these. */
async function copyAttributes(access: RootAccess, from: string, to: string): Promise<void> {
  const tar = "tar --file=- --numeric-owner --xattrs '--xattrs-include=*'";
  const script = `(cd "$1" && ${tar} --create --no-recursion .) | (cd "$2" && ${tar} --extract --same-permissions)`;
  await access.run("sh", ["-c", script, "sh", from, to], LONG);
}

async function entriesOf({ from, spared }: Omit<Transfer, "to">): Promise<readonly Buffer[]> {
  const staying = firstNamesOf(spared);
  return (await readdir(from, "buffer")).filter((name) => !staying.includes(name.toString()));
}

function copyEntries(access: RootAccess, level: Transfer): Promise<void> {
  return runOnEntries(access, level, ["cp", ...EXACT_COPY, `--target-directory=${level.to}`]);
}

async function runOnEntries(
  access: RootAccess,
  { from, spared }: Omit<Transfer, "to">,
  command: readonly string[],
): Promise<void> {
  const others = firstNamesOf(spared).flatMap((name) => ["!", "-name", escapeGlob(name)]);
  const entries = [from, "-mindepth", "1", "-maxdepth", "1", ...others];
  await runChecked(access, "find", [...entries, "-exec", ...command, "--", "{}", "+"], LONG);
}
