// Single files and folders in a backup. Users' paths start with a part's name, so they are the same on every node.
import { pipeline } from "node:stream/promises";
import { MeshError } from "@pi-controller/schema";
import { BACKUP_PAGE_ENTRIES, type BackupEntry, type BackupListing } from "../contract/index.ts";
import { requestTo } from "../transfer/client.ts";
import type { Endpoint } from "../transfer/transfers.ts";
import { type AppData, flush, type Part } from "./app-data.ts";
import { isInScratch, withScratch } from "./kept.ts";
import { merge } from "./merge.ts";
import type { Restic } from "./restic.ts";
import {
  extractPart,
  openBackup,
  restoredSize,
  type SnapshotEntry,
  sizeInBackup,
  visitEntries,
} from "./snapshot-contents.ts";
import { requireRoomFor, scratchFor } from "./stores.ts";
import { responseTo } from "./transfer.ts";

const KINDS = new Map<string, BackupEntry["kind"]>([
  ["file", "file"],
  ["dir", "folder"],
  ["symlink", "link"],
]);

interface FileRequest {
  readonly snapshot: string;
  readonly path: string;
}

/** Lists a folder's entries, a file itself, or without a path the parts. @throws MeshError NOT_FOUND */
export async function listFiles(
  data: AppData,
  restic: Restic,
  {
    offset,
    path,
    snapshot,
  }: { readonly snapshot: string; readonly path?: string | undefined; readonly offset: number },
): Promise<BackupListing> {
  const { backup, parts } = await openBackup(data, restic, snapshot);
  const items: BackupEntry[] = [];
  let count = 0;
  const add = (entry: BackupEntry): void => {
    if (count++ >= offset && items.length < BACKUP_PAGE_ENTRIES) items.push(entry);
  };
  if (path === undefined)
    for (const { name } of parts) add({ path: name, kind: "folder", bytes: null, modifiedAt: null });
  else {
    const stored = locate(parts, path).path;
    const seen = { isFolder: false };
    await visitEntries(restic, { id: backup.id, path: stored, isRecursive: false }, (entry) => {
      if (entry.path === stored && entry.type === "dir") seen.isFolder = true;
      else add(entryOf(entry, path + entry.path.slice(stored.length), parts));
    });
    if (count === 0 && !seen.isFolder) throw notFound(path);
  }
  return { items, nextOffset: count > offset + items.length ? offset + items.length : null };
}

function entryOf(
  { mtime, size = 0, type }: SnapshotEntry,
  path: string,
  parts: readonly Part[],
): BackupEntry {
  // A link that leads to a part opens like a folder.
  const kind =
    type === "symlink" && parts.some(({ name }) => name === path) ? "folder" : (KINDS.get(type) ?? "other");
  return { path, kind, bytes: kind === "file" ? size : null, modifiedAt: new Date(mtime).toJSON() };
}

/** Sends a file, or a folder as a tar archive, to a relay. The stream ends properly only if restic has read everything. */
export async function sendFile(
  data: AppData,
  restic: Restic,
  { endpoint, path, snapshot }: FileRequest & { readonly endpoint: Endpoint },
): Promise<void> {
  const { backup, parts } = await openBackup(data, restic, snapshot);
  const command = ["dump", "--no-lock", backup.id, locate(parts, path).path];
  // The first error is thrown below. Tearing down causes more.
  const request = requestTo(endpoint, { method: "PUT" }).on("error", () => undefined);
  try {
    const dumped = restic(command, { read: (output) => pipeline(output, request, { end: false }) });
    await Promise.all([dumped.then(() => request.end()), responseTo(request)]);
  } finally {
    request.destroy();
  }
}

/** Restores a file or folder in place. The app runs during the download. @throws MeshError NOT_FOUND, RESOURCE_EXHAUSTED, FAILED_PRECONDITION */
export function restoreFile(data: AppData, restic: Restic, { path, snapshot }: FileRequest): Promise<void> {
  return withScratch(data, async () => {
    const { backup, parts, rawLinks } = await openBackup(data, restic, snapshot);
    const inner = parts.filter(({ name }) => name.startsWith(`${path}/`)).map(({ name }) => name);
    const current = await data.parts("backup");
    const folders: { from: string; to: string }[] = [];
    for (const wanted of [path, ...inner].map((each) => locate(parts, each))) {
      const { name } = wanted.part;
      const size = await sizeInBackup(restic, backup, wanted.part, wanted.path);
      if (size === undefined) throw notFound(path);
      const to = current.find((each) => each.name === name)?.path;
      if (to === undefined)
        throw new MeshError(
          "FAILED_PRECONDITION",
          `The app no longer has or backs up ${name}. Download the files, or restore the whole app`,
        );
      await requireRoomFor(data, [{ name, bytes: size[await restoredSize(restic)] }]);
      const from = await extractPart(
        restic,
        { id: backup.id, rawLinks, ...wanted },
        await scratchFor(data, name),
      );
      if (!(await isInScratch(data, from))) throw notFound(path);
      folders.push({ from, to });
    }
    const places = folders.map(({ to }) => to);
    await flush(data.access, ...places);
    await whileStopped(data, () => merge(folders, ".before-restore"));
    await flush(data.access, ...places);
  });
}

async function whileStopped(data: AppData, work: () => Promise<void>): Promise<void> {
  if (!(await data.isRunning())) return work();
  try {
    await data.stop();
    await work();
  } finally {
    await data.resume();
  }
}

/** The innermost part that has a user's path, and that path in the snapshot. */
function locate(parts: readonly Part[], path: string): { part: Part; path: string } {
  const [part] = parts
    .filter(({ name }) => `${path}/`.startsWith(`${name}/`))
    .toSorted((one, other) => other.name.length - one.name.length);
  if (part !== undefined) return { part, path: part.path + path.slice(part.name.length) };
  throw new MeshError(
    "NOT_FOUND",
    `The backup has no ${path}. Its paths start with ${parts.map(({ name }) => name).join(", ")}`,
  );
}

const notFound = (path: string): MeshError => new MeshError("NOT_FOUND", `The backup has no ${path}`);
