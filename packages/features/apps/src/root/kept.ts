// Data that is set aside. Each part is in `kept/ID/` of the store on its own disk. The whole counts only while the app's folder
// has `kept/ID/summary.json`.
import { readdir, realpath, rename, rmdir, stat } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import { listFolder, type RootAccess } from "@pi-controller/hosts";
import { errorCode, ifThere } from "@pi-controller/runtime";
import { MeshError, ulidSchema } from "@pi-controller/schema";
import type { AppNode } from "../contract/index.ts";
import { decodeKept } from "../migrations/root-files.ts";
import {
  type AppData,
  flush,
  isPartName,
  isRelativePath,
  liveMountsOf,
  type Part,
  pathsBelow,
  removeFolder,
  sizeOf,
  sizeOfPart,
} from "./app-data.ts";
import { readJson, writeJson } from "./json-files.ts";
import { activationFile, placesOf } from "./places.ts";
import { listApps } from "./state.ts";
import {
  createInStore,
  listStores,
  type PartSize,
  removeAroundDisks,
  removeIfEmpty,
  requireRoomFor,
} from "./stores.ts";
import { copyContents, entryKind } from "./trees.ts";

export type KeptSummary = Omit<AppNode["keptData"][number], "app"> & { readonly bytes: number };
export type KeptLabel = Omit<KeptSummary, "bytes">;

export interface KeptData extends KeptSummary {
  readonly parts: readonly Part[];
  /** Whether this node has taken it from the app's mounts. Anything else may be forged. */
  readonly isLocal: boolean;
  /** The names of the mounts that it leaves out on purpose. */
  readonly untouched: readonly string[];
  /** The names of the mounts whose data had vanished. */
  readonly lost: readonly string[];
}

export const summaryOf = ({ at, bytes, id, reason }: KeptSummary): KeptSummary => ({ id, reason, at, bytes });

export async function readKept({ access, kept }: AppData, id: string): Promise<KeptData | undefined> {
  const stored = await readJson<KeptSummary>(access, `${kept}/${id}/summary.json`);
  if (stored === undefined) return undefined;
  const data = await decodeKept(stored, () => partsIn(`${kept}/${id}`));
  return { ...data, parts: data.parts.map((part) => ({ ...part, path: resolve(kept, part.path) })) };
}

/** Makes kept data count, durably. Its parts must be on their disks. */
export async function writeKept({ access, kept }: AppData, stored: KeptData): Promise<void> {
  // Relative paths stay valid if the app's folder is moved.
  const parts = stored.parts.map((part) => ({
    ...part,
    path: pathsBelow(kept, [part.path])[0] ?? part.path,
  }));
  await writeJson(access, `${kept}/${stored.id}/summary.json`, { ...stored, parts });
  await flush(access, kept);
}

/** @param kept the folder `kept` of an app */
export async function listKept(access: RootAccess, kept: string): Promise<readonly KeptSummary[]> {
  const ids = (await listFolder(access, kept)).filter((id) => ulidSchema.safeParse(id).success);
  const summaries = await Promise.all(
    ids.map((id) => readJson<KeptSummary>(access, `${kept}/${id}/summary.json`)),
  );
  return summaries.filter((summary) => summary !== undefined).map(summaryOf);
}

/** What all apps on this node have set aside. */
export async function listAllKept(access: RootAccess): Promise<AppNode["keptData"]> {
  const all: AppNode["keptData"] = [];
  for (const app of await listApps(access))
    for (const summary of await listKept(access, placesOf(app).kept)) all.push({ ...summary, app });
  return all;
}

/**
 * Lends an empty folder on the disk of the app's folder; `scratchFor` adds some on other disks. An app runs one task at a time, so
 * whatever is there at the start is left over.
 */
export async function withScratch<T>(data: AppData, use: (scratch: string) => Promise<T>): Promise<T> {
  await cleanStores(data);
  try {
    return await use(await createInStore(data, data.folder, "scratch"));
  } finally {
    await cleanStores(data);
  }
}

/** Removes scratch space, and the parts of kept data that is unfinished or was discarded. */
async function cleanStores(data: AppData): Promise<void> {
  const { access, folder } = data;
  const journal = await readJson<{ readonly setAside: KeptLabel }>(access, activationFile(folder));
  for (const store of await listStores(data)) {
    const ids = (await entryKind(store, "kept")) === "folder" ? await readdir(`${store}/kept`) : [];
    await removeAroundDisks(access, `${store}/scratch`);
    for (const id of ids.filter(
      (each) => ulidSchema.safeParse(each).success && each !== journal?.setAside.id,
    ))
      if ((await ifThere(stat(`${data.kept}/${id}/summary.json`))) === undefined)
        await removeAroundDisks(access, `${store}/kept/${id}`);
    if (store !== folder) await removeIfEmpty(store);
  }
}

/**
 * Stops the app and copies the mounts that are rolled back. Does nothing if that copy exists.
 *
 * @throws MeshError RESOURCE_EXHAUSTED before stopping it
 */
export async function save(data: AppData, label: KeptLabel): Promise<KeptSummary> {
  const { access } = data;
  const existing = await readKept(data, label.id);
  if (existing !== undefined) return summaryOf(existing);
  const parts = await data.parts("rollback");
  const untouched = await mountsBesides(data, parts);
  return withScratch(data, async () => {
    const sizes: PartSize[] = [];
    for (const part of parts) sizes.push({ name: part.name, bytes: await sizeOfPart(access, part) });
    await requireRoomFor(data, sizes);
    await data.stop();
    const copies: Part[] = [];
    for (const part of parts) {
      const to = await createInStore(data, part.path, `scratch/${copies.length}`);
      await copyContents(access, { from: part.path, to, spared: part.excluded ?? [] });
      copies.push({ ...part, path: to });
    }
    return assemble(data, copies, { ...label, untouched, isLocal: true });
  });
}

/** The names of the existing mounts that are not among these parts. */
export async function mountsBesides(data: AppData, parts: readonly Part[]): Promise<string[]> {
  const untouched: string[] = [];
  for (const { name, path } of await liveMountsOf(data))
    if (!parts.some((part) => part.name === name) && (await data.access.exists(path))) untouched.push(name);
  return untouched;
}

/**
 * Turns folders in the scratch space into kept data, durably. They may come from another node, and are not trusted.
 *
 * @throws MeshError DATA_LOSS if a part has an invalid name, is missing, or leads out of the scratch space
 */
export async function keep(
  data: AppData,
  parts: readonly Part[],
  label: KeptLabel & Partial<Pick<KeptData, "untouched">>,
): Promise<KeptSummary> {
  const existing = await readKept(data, label.id);
  if (existing !== undefined) return summaryOf(existing);
  if (!parts.some(({ name }) => name === "project"))
    throw new MeshError("DATA_LOSS", "The app's own folder is missing");
  return assemble(data, parts, label);
}

async function assemble(
  data: AppData,
  parts: readonly Part[],
  label: KeptLabel & Partial<KeptData>,
): Promise<KeptSummary> {
  const kept: Part[] = [];
  // A part may have arrived inside another one.
  for (const { excluded = [], name, path } of parts.toSorted(
    (one, other) => other.path.length - one.path.length,
  )) {
    const isValid =
      isPartName(name) && excluded.every(isRelativePath) && !kept.some((part) => part.name === name);
    if (!isValid || !(await isInScratch(data, path)) || !(await stat(path)).isDirectory())
      throw new MeshError("DATA_LOSS", "The app's data has a missing or invalid folder");
    // No part goes inside another, which may have a link at that place.
    const slot = /^(?:project|volumes\/[^/]+)$/.test(name) ? name : `mounts/${kept.length}/${basename(name)}`;
    const to = await createInStore(data, path, `kept/${label.id}/${slot}`);
    await rename(path, to);
    kept.push({ name, excluded, path: to });
  }
  const paths = kept.map(({ path }) => path);
  const stored = { ...label, parts: kept, bytes: await sizeOf(data.access, paths) };
  await flush(data.access, ...paths);
  await writeKept(data, { isLocal: false, untouched: [], lost: [], ...stored });
  return summaryOf(stored);
}

/** Whether a path exists below the scratch space of any disk, and passes through no symbolic link there. */
export async function isInScratch(data: AppData, path: string): Promise<boolean> {
  const store = (await listStores(data)).find((each) => path.startsWith(`${each}/scratch/`));
  if (store === undefined) return false;
  return (await realpath(path).catch(() => undefined)) === (await realpath(store)) + path.slice(store.length);
}

/** Deletes kept data, if it exists. It needs no free space. A disk that is missing is cleaned by a later task. */
export async function discard(data: AppData, id: string): Promise<void> {
  const summary = `${data.kept}/${id}/summary.json`;
  if (await data.access.exists(summary)) {
    await data.access.remove(summary);
    await flush(data.access, data.kept);
  }
  await cleanStores(data);
}

/** The parts that a folder in the layout of kept data has. */
export async function partsIn(folder: string): Promise<readonly Part[]> {
  const volumes = (await ifThere(readdir(`${folder}/volumes`))) ?? [];
  const hasProject = (await ifThere(readdir(folder)))?.includes("project") === true;
  const names = [...(hasProject ? ["project"] : []), ...volumes.map((name) => `volumes/${name}`)];
  return names.map((name) => ({ name, path: `${folder}/${name}` }));
}

/** Moves a folder, also between disks. It can be repeated after an interruption: a `to` that is not empty is complete. */
export async function move(access: RootAccess, from: string, to: string): Promise<void> {
  if ((await ifThere(stat(from))) === undefined) return;
  if (((await ifThere(readdir(to))) ?? []).length === 0) {
    await ifThere(rmdir(to));
    await rename(from, to).catch(async (error: unknown) => {
      if (errorCode(error) !== "EXDEV") throw error;
      const unfinished = `${to}.unfinished`;
      await removeFolder(access, unfinished);
      await copyContents(access, { from, to: unfinished, spared: [] });
      await flush(access, unfinished);
      await rename(unfinished, to);
    });
  }
  await flush(access, dirname(to));
  await removeFolder(access, from);
}
