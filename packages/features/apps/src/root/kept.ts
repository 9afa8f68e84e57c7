// Data that is set aside. `kept/ID/` has `project/` and `volumes/NAME/`, and counts only once it has `summary.json`.
import { mkdir, readdir, realpath, rename, rmdir, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { listFolder, type RootAccess, runChecked } from "@pi-controller/hosts";
import { errorCode, ifThere } from "@pi-controller/runtime";
import { MeshError, ulidSchema } from "@pi-controller/schema";
import type { AppNode } from "../contract/index.ts";
import {
  type AppData,
  flush,
  isPartName,
  LONG,
  type Part,
  removeFolder,
  requireRoom,
  sizeOf,
} from "./app-data.ts";
import { readJson, writeJson } from "./json-files.ts";
import { activationFile, placesOf } from "./places.ts";
import { listApps } from "./state.ts";

export type KeptSummary = Omit<AppNode["keptData"][number], "app"> & { readonly bytes: number };
export type KeptLabel = Omit<KeptSummary, "bytes">;

interface Activation {
  /** The id of the data that becomes current; null for none. */
  readonly kept: string | null;
  readonly setAside: KeptLabel;
}

/** For work in progress. An app runs one task at a time, so whatever is in it at the start is left over. */
const scratchOf = (data: AppData): string => `${data.folder}/scratch`;

/** @param kept the folder `kept` of an app */
export async function listKept(access: RootAccess, kept: string): Promise<readonly KeptSummary[]> {
  const ids = (await listFolder(access, kept)).filter((id) => ulidSchema.safeParse(id).success);
  const summaries = await Promise.all(
    ids.map((id) => readJson<KeptSummary>(access, `${kept}/${id}/summary.json`)),
  );
  return summaries.filter((summary) => summary !== undefined);
}

/** What all apps on this node have set aside. */
export async function listAllKept(access: RootAccess): Promise<AppNode["keptData"]> {
  const all: AppNode["keptData"] = [];
  for (const app of await listApps(access))
    for (const summary of await listKept(access, placesOf(app).kept)) all.push({ ...summary, app });
  return all;
}

/** Lends an empty folder on the disk of `kept`. */
export async function withScratch<T>(data: AppData, use: (scratch: string) => Promise<T>): Promise<T> {
  const scratch = scratchOf(data);
  await removeFolder(data.access, scratch);
  await mkdir(scratch, { recursive: true, mode: 0o700 });
  try {
    return await use(scratch);
  } finally {
    await removeFolder(data.access, scratch);
  }
}

/** Stops the app and copies its data. Does nothing if that copy exists. @throws MeshError RESOURCE_EXHAUSTED before stopping it */
export async function save(data: AppData, label: KeptLabel): Promise<KeptSummary> {
  const existing = await summaryOf(data, label.id);
  if (existing !== undefined) return existing;
  const parts = await data.parts();
  return withScratch(data, async (scratch) => {
    await requireRoom(
      scratch,
      await sizeOf(
        data.access,
        parts.map(({ path }) => path),
      ),
    );
    await data.stop();
    const copies = parts.map(({ name }, index) => ({ name, path: `${scratch}/${index}` }));
    for (const [index, { path }] of parts.entries()) await copy(data.access, path, `${scratch}/${index}`);
    return keep(data, copies, label);
  });
}

/**
 * Turns folders in the scratch space into kept data, durably. They may come from another node, and are not trusted.
 *
 * @throws MeshError DATA_LOSS if a part has an invalid name, is missing, or leads out of the scratch space
 */
export async function keep(data: AppData, parts: readonly Part[], label: KeptLabel): Promise<KeptSummary> {
  const { access } = data;
  const existing = await summaryOf(data, label.id);
  if (existing !== undefined) return existing;
  const assembled = `${scratchOf(data)}/assembled`;
  await mkdir(`${assembled}/volumes`, { recursive: true });
  if (!parts.some(({ name }) => name === "project"))
    throw new MeshError("DATA_LOSS", "The app's own folder is missing");
  for (const { name, path } of parts) {
    if (!isPartName(name) || !(await isInScratch(data, path)) || !(await stat(path)).isDirectory())
      throw new MeshError("DATA_LOSS", "The app's data has a missing or invalid folder");
    await rename(path, `${assembled}/${name}`);
  }
  const summary = { ...label, bytes: await sizeOf(access, [assembled]) };
  await writeJson(access, `${assembled}/summary.json`, summary);
  await mkdir(data.kept, { recursive: true });
  await flush(access, assembled);
  await rename(assembled, `${data.kept}/${label.id}`);
  await flush(access, data.kept);
  return summary;
}

/** Whether a path exists below the scratch space, and passes through no symbolic link there. */
export async function isInScratch(data: AppData, path: string): Promise<boolean> {
  const scratch = scratchOf(data);
  const expected = (await realpath(scratch)) + path.slice(scratch.length);
  return path.startsWith(`${scratch}/`) && (await realpath(path).catch(() => undefined)) === expected;
}

/**
 * Sets the current data aside, and puts kept data in its place. Nothing is deleted, and on one disk nothing is copied. After an
 * interruption, the next call first finishes this one. Repeating a finished call does nothing.
 *
 * @returns what was set aside
 * @throws MeshError NOT_FOUND; ALREADY_EXISTS if the kept data has a volume whose name another program uses here
 */
export async function activate(data: AppData, activation: Activation): Promise<KeptSummary> {
  const { access, folder } = data;
  const { kept, setAside } = activation;
  await finishActivation(data);
  const done = await summaryOf(data, setAside.id);
  if (done !== undefined) return done;
  if (kept !== null && (await summaryOf(data, kept)) === undefined)
    throw new MeshError("NOT_FOUND", `Kept data ${kept} not found`);
  for (const { name } of kept === null ? [] : await partsIn(`${data.kept}/${kept}`)) await data.claim(name);
  await data.stop();
  await writeJson(access, activationFile(folder), activation);
  await flush(access, folder);
  return swap(data, activation);
}

/**
 * Finishes an interrupted `activate`, if there is one. Nothing may be written to the app's folders before that, or the swap
 * would take them for the kept data that it has already moved, and delete that.
 */
export async function finishActivation(data: AppData): Promise<void> {
  const interrupted = await readJson<Activation>(data.access, activationFile(data.folder));
  if (interrupted !== undefined) await swap(data, interrupted);
}

async function swap(data: AppData, { kept, setAside }: Activation): Promise<KeptSummary> {
  const { access } = data;
  const aside = `${data.kept}/${setAside.id}`;
  const current = await data.parts();
  let summary = await summaryOf(data, setAside.id);
  if (summary === undefined) {
    await mkdir(`${aside}/volumes`, { recursive: true });
    for (const { name, path } of current) await move(access, path, `${aside}/${name}`);
    summary = { ...setAside, bytes: await sizeOf(access, [aside]) };
    await writeJson(access, `${aside}/summary.json`, summary);
    await flush(access, aside);
  }
  for (const { name, path } of kept === null ? [] : await partsIn(`${data.kept}/${kept}`))
    await move(access, path, await data.claim(name));
  // Docker expects each volume to have its folder.
  for (const { path } of current) await mkdir(path, { recursive: true, mode: 0o755 });
  if (kept !== null) await discard(data, kept);
  await access.remove(activationFile(data.folder));
  await flush(access, data.folder);
  return summary;
}

/** Deletes kept data, if it exists. An interruption never leaves a partial copy that looks complete. */
export function discard(data: AppData, id: string): Promise<void> {
  return withScratch(data, async (scratch) => {
    await ifThere(rename(`${data.kept}/${id}`, `${scratch}/discarded`));
  });
}

/** The parts that a folder in the layout of kept data has. */
export async function partsIn(folder: string): Promise<readonly Part[]> {
  const volumes = (await ifThere(readdir(`${folder}/volumes`))) ?? [];
  const hasProject = (await ifThere(readdir(folder)))?.includes("project") === true;
  const names = [...(hasProject ? ["project"] : []), ...volumes.map((name) => `volumes/${name}`)];
  return names.map((name) => ({ name, path: `${folder}/${name}` }));
}

function summaryOf({ access, kept }: AppData, id: string): Promise<KeptSummary | undefined> {
  return readJson(access, `${kept}/${id}/summary.json`);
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
      await copy(access, from, unfinished);
      await flush(access, unfinished);
      await rename(unfinished, to);
    });
  }
  await flush(access, dirname(to));
  await removeFolder(access, from);
}

/** Keeps owners, modes, times, links, holes and extended attributes. */
async function copy(access: RootAccess, from: string, to: string): Promise<void> {
  await runChecked(
    access,
    "cp",
    ["--archive", "--reflink=auto", "--no-target-directory", "--", from, to],
    LONG,
  );
}
