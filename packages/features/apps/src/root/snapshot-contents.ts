// Reads what is in a backup. A keeper could have forged all of it.
import { createInterface } from "node:readline";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { type AppData, escapeGlob, isPartName, isRelativePath, type Part } from "./app-data.ts";
import type { FolderSize } from "./folder-sizes.ts";
import { MAX_RAW_LINKS_LENGTH, mendRawLinks, type RawLink, rawLinkSchema } from "./raw-links.ts";
import { canRestoreHoles, listSnapshots, type Restic } from "./restic.ts";
import { type Backup, backupsAmong } from "./snapshot-tags.ts";

const MAX_DESCRIPTION_LENGTH = 512 * 1_024 + MAX_RAW_LINKS_LENGTH;

/** What a backup contains besides the data. The peer verifies both. */
export interface SavedApp {
  readonly record: unknown;
  readonly bundle: unknown;
}

export interface OpenBackup extends SavedApp {
  readonly backup: Backup;
  /** With the paths that they have in the snapshot. */
  readonly parts: readonly Part[];
  /** The names of the other mounts. A restore does not empty them, even if they are backed up by now. */
  readonly untouched: readonly string[];
  readonly rawLinks: readonly RawLink[];
}

/** A line of `restic ls --json`. */
export interface SnapshotEntry {
  readonly name: string;
  readonly path: string;
  /** Such as `file`, `dir` or `symlink`. */
  readonly type: string;
  readonly size?: number;
  readonly mtime: string;
}

const descriptionSchema = z.object({
  record: z.unknown(),
  bundle: z.unknown(),
  untouched: z.array(z.string()).default([]),
  rawLinks: z.array(rawLinkSchema).default([]),
  parts: z.array(
    z.object({
      name: z.string().refine(isPartName),
      path: z.string().refine((path) => path.startsWith("/") && isRelativePath(path.slice(1))),
      excluded: z.array(z.string().refine(isRelativePath)).default([]),
    }),
  ),
});

export const descriptionFile = ({ folder }: Pick<AppData, "folder">): string => `${folder}/backup.json`;

/** @param start the start of a backup's id; undefined for the newest. @throws MeshError NOT_FOUND, DATA_LOSS; restic's errors */
export async function openBackup(
  data: Pick<AppData, "folder">,
  restic: Restic,
  start: string | undefined,
): Promise<OpenBackup> {
  const [backup] = backupsAmong((await listSnapshots(restic)).filter(({ id }) => id.startsWith(start ?? "")));
  if (backup === undefined)
    throw new MeshError(
      "NOT_FOUND",
      start === undefined ? "The repository has no backup yet" : `Backup ${start} not found`,
    );
  const json = await restic(["dump", "--no-lock", backup.id, descriptionFile(data)]);
  const description = parseDescription(json);
  if (description === undefined) throw new MeshError("DATA_LOSS", "The snapshot is not a backup of this app");
  return { backup, ...description };
}

function parseDescription(json: string): z.infer<typeof descriptionSchema> | undefined {
  try {
    return json.length > MAX_DESCRIPTION_LENGTH ? undefined : descriptionSchema.parse(JSON.parse(json));
  } catch {
    // The parser's message would quote secrets.
    return undefined;
  }
}

/** Visits a path and its entries one at a time, since a photo library's list would not fit into memory. */
export async function visitEntries(
  restic: Restic,
  { id, isRecursive, path }: { readonly id: string; readonly path: string; readonly isRecursive: boolean },
  visit: (entry: SnapshotEntry) => void,
): Promise<void> {
  await restic(["ls", "--no-lock", "--json", `--recursive=${isRecursive}`, id, path], {
    async read(input) {
      for await (const line of createInterface({ input })) {
        const entry = JSON.parse(line) as SnapshotEntry | { readonly path?: undefined };
        if (entry.path !== undefined) visit(entry);
      }
    },
  });
}

/** The size of a part, or of a path in it. @returns undefined if the backup does not have that path */
export async function sizeInBackup(
  restic: Restic,
  backup: Backup,
  part: Part,
  path = part.path,
): Promise<Pick<FolderSize, "bytes" | "fullBytes"> | undefined> {
  const tagged = backup.sizes.filter((each) => each.part === part.name);
  const sum = (field: "bytes" | "fullBytes"): number =>
    tagged.reduce((total, each) => total + each[field], 0);
  if (tagged.length > 0 && path === part.path) return { bytes: sum("bytes"), fullBytes: sum("fullBytes") };
  const found = { entries: 0, fullBytes: 0 };
  await visitEntries(restic, { id: backup.id, path, isRecursive: true }, ({ size = 0 }) => {
    found.entries += 1;
    found.fullBytes += size;
  });
  const { entries, fullBytes } = found;
  return entries === 0
    ? undefined
    : { bytes: Math.min(fullBytes, tagged.length > 0 ? sum("bytes") : backup.bytes), fullBytes };
}

/** Which size a restore needs room for on this node. */
export async function restoredSize(restic: Restic): Promise<"bytes" | "fullBytes"> {
  return (await canRestoreHoles(restic)) ? "bytes" : "fullBytes";
}

/** Restores and verifies a part, or one path in it, below an empty folder. @returns the part's path there */
export async function extractPart(
  restic: Restic,
  {
    id,
    part,
    path = part.path,
    rawLinks = [],
  }: Partial<Pick<OpenBackup, "rawLinks">> & {
    readonly id: string;
    readonly part: Part;
    readonly path?: string;
  },
  target: string,
): Promise<string> {
  const sparse = (await canRestoreHoles(restic)) ? ["--sparse"] : [];
  // restic refuses `--exclude` together with `--include`.
  const patterns = [
    escapeGlob(path),
    ...(part.excluded ?? []).map((each) => `!${escapeGlob(`${part.path}/${each}`)}`),
  ];
  await restic([
    "restore",
    id,
    "--no-lock",
    "--verify",
    `--target=${target}`,
    ...sparse,
    ...patterns.map((each) => `--include=${each}`),
  ]);
  await mendRawLinks(target, rawLinks);
  return target + part.path;
}
