// Makes kept data the current data. Only contents are swapped, so mount points, links and other users' handles stay valid.
import { lstat } from "node:fs/promises";
import { ifThere } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { isWithin } from "../files/paths.ts";
import { finishRenaming } from "../migrations/renaming.ts";
import {
  type AppData,
  flush,
  type LiveMount,
  liveMountsOf,
  type Part,
  pathsBelow,
  sizeOf,
  sizeOfPart,
} from "./app-data.ts";
import { diskOf, followLinks, isMounted, listDisks } from "./disks.ts";
import { readJson, writeJson } from "./json-files.ts";
import {
  discard,
  type KeptData,
  type KeptLabel,
  type KeptSummary,
  readKept,
  summaryOf,
  writeKept,
} from "./kept.ts";
import { activationFile } from "./places.ts";
import { createInStore, type PartSize, requireRoomFor } from "./stores.ts";
import { entryKind, finishMoving, isEmptyFolder, moveContents } from "./trees.ts";

export interface Activation {
  /** The id of the data that becomes current; null for none. */
  readonly kept: string | null;
  readonly setAside: KeptLabel;
}

/** A mount whose contents are replaced, except for its excluded paths. */
interface Swap extends Required<Part> {
  /** The folder with its new contents; null to leave it empty. */
  readonly incoming: string | null;
}

interface Journal extends Activation, Pick<KeptData, "lost" | "untouched"> {
  readonly swaps: readonly (Swap & { readonly aside: string })[];
  readonly mountPoints: readonly string[];
  /** How many of `PHASES` are complete and on the disks. */
  readonly done: number;
}

/** Each can be repeated until the next has begun. People and other programs may write to the folders in between. */
const PHASES: readonly ((data: AppData, swap: Journal["swaps"][number]) => Promise<void>)[] = [
  ({ access }, { aside, excluded, path }) =>
    moveContents(access, { from: path, to: aside, spared: excluded }),
  ({ access }, { aside, excluded, path }) =>
    finishMoving(access, { from: path, to: aside, spared: excluded }),
  async ({ access }, { aside, excluded, incoming, path }) => {
    if (incoming !== null) await moveContents(access, { from: incoming, to: path, spared: excluded }, aside);
  },
];

/**
 * Sets aside the current data that the kept data covers, and puts the kept data in its place. After an interruption, the next
 * call first finishes this one. Repeating a finished call does nothing.
 *
 * @returns what was set aside
 * @throws MeshError before it stops the app: NOT_FOUND; FAILED_PRECONDITION if a disk is missing; RESOURCE_EXHAUSTED; as `claim`
 */
export async function activate(data: AppData, activation: Activation): Promise<KeptSummary> {
  const { kept, setAside } = activation;
  await finishActivation(data);
  const done = await readKept(data, setAside.id);
  if (done !== undefined) return summaryOf(done);
  const copy = kept === null ? undefined : await requireKept(data, kept);
  const mounts = await liveMountsOf(data);
  const planned = await planSwaps(data, copy, mounts);
  await requireRoomFor(data, await copiesAmong(data, planned));
  for (const { name } of planned) await data.claim(name, copy?.isLocal);
  await data.stop();
  const swaps: Journal["swaps"][number][] = [];
  for (const swap of planned)
    swaps.push({ ...swap, aside: await createInStore(data, swap.path, `kept/${setAside.id}/${swap.name}`) });
  const disks = await listDisks();
  const journal: Journal = {
    ...activation,
    swaps,
    mountPoints: [...new Set(swaps.flatMap(foldersOf).map((path) => diskOf(disks, path).mountPoint))],
    lost: mounts.filter(({ isLost }) => isLost).map(({ name }) => name),
    untouched: mounts.map(({ name }) => name).filter((name) => !swaps.some((swap) => swap.name === name)),
    done: 0,
  };
  await store(data, journal);
  return carryOut(data, journal);
}

/** Checks, while the app runs, that kept data could become current. It changes nothing. @throws MeshError */
export async function checkActivation(data: AppData, kept: string): Promise<void> {
  const swaps = await planSwaps(data, await requireKept(data, kept), await liveMountsOf(data));
  await requireRoomFor(data, await copiesAmong(data, swaps));
  const writers = (await data.writersOf?.(swaps)) ?? [];
  if (writers.length === 0) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `Other containers write to the data that would be replaced. Stop them first: ${writers.join(", ")}`,
  );
}

/** Finishes an interrupted `activate`, if there is one. Nothing may be written to the app's folders before that. */
export async function finishActivation(data: AppData): Promise<void> {
  const journal = await readJson<Activation | Journal>(data.access, activationFile(data.folder));
  if (journal !== undefined)
    await ("swaps" in journal ? carryOut(data, journal) : finishRenaming(data, journal));
}

/**
 * Gives up the parts that are gone for good, so that an interrupted activation or a rollback can finish with the rest.
 *
 * @param kept the data that a rollback is waiting for
 * @returns the paths of those parts
 */
export async function abandonMissingParts(data: AppData, kept: string | undefined): Promise<string[]> {
  const journal = await readJson<Activation | Journal>(data.access, activationFile(data.folder));
  if (journal !== undefined && "swaps" in journal) {
    const disks = await listDisks();
    const gone = journal.mountPoints.filter((mountPoint) => !isMounted(disks, mountPoint));
    const lost = journal.swaps.filter((swap) =>
      foldersOf(swap).some((path) => gone.some((disk) => isWithin(path, disk))),
    );
    if (lost.length === 0) return [];
    await store(data, {
      ...journal,
      swaps: journal.swaps.filter((swap) => !lost.includes(swap)),
      mountPoints: journal.mountPoints.filter((mountPoint) => !gone.includes(mountPoint)),
      untouched: [...journal.untouched, ...lost.map(({ name }) => name)],
    });
    return lost.map(({ path }) => path);
  }
  const copy = kept === undefined || journal !== undefined ? undefined : await readKept(data, kept);
  const lost = copy === undefined ? [] : await missingParts(data, copy);
  if (copy === undefined || lost.length === 0) return [];
  const parts = copy.parts.filter((part) => !lost.includes(part));
  await writeKept(data, { ...copy, parts, untouched: [...copy.untouched, ...lost.map(({ name }) => name)] });
  return lost.map(({ path }) => path);
}

async function carryOut(data: AppData, journal: Journal): Promise<KeptSummary> {
  const { kept, lost, mountPoints, setAside, swaps, untouched } = journal;
  for (const [index, phase] of PHASES.entries()) {
    if (index < journal.done) continue;
    const disks = await listDisks();
    const missing = mountPoints.find((mountPoint) => !isMounted(disks, mountPoint));
    if (missing !== undefined)
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The disk at ${missing} went missing while the app's data was being replaced. Mount it again, or give it up with pictl apps accept-loss`,
      );
    for (const swap of swaps) await phase(data, swap);
    await store(data, { ...journal, done: index + 1 });
  }
  const parts = swaps.map(({ aside, excluded, name }) => ({ name, excluded, path: aside }));
  const bytes = await sizeOf(
    data.access,
    parts.map(({ path }) => path),
  );
  await writeKept(data, { ...setAside, bytes, parts, lost, untouched, isLocal: true });
  const copy = kept === null ? undefined : await readKept(data, kept);
  if (kept === null || copy !== undefined) {
    const isBackup = copy?.reason === "restore" && !copy.isLocal;
    await data.noteReplaced?.(
      swaps.map(({ name }) => name),
      { isBackup, lost: copy?.lost ?? [] },
    );
  }
  if (kept !== null) await discard(data, kept);
  await data.access.remove(activationFile(data.folder));
  await flush(data.access, data.folder);
  return { ...setAside, bytes };
}

const foldersOf = ({ incoming, path }: Swap): string[] => (incoming === null ? [path] : [path, incoming]);

/** The journal must never be ahead of the other disks. */
async function store({ access, folder }: AppData, journal: Journal): Promise<void> {
  await flush(access, ...journal.mountPoints);
  await writeJson(access, activationFile(folder), journal);
  await flush(access, folder);
}

async function requireKept(data: AppData, id: string): Promise<KeptData> {
  const copy = await readKept(data, id);
  if (copy === undefined) throw new MeshError("NOT_FOUND", `Kept data ${id} not found`);
  const [missing] = await missingParts(data, copy);
  if (missing === undefined) return copy;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `Kept data ${id} lacks ${missing.path}. Mount its disk. If it is gone for good, a rollback goes on after: pictl apps accept-loss`,
  );
}

async function missingParts({ folder }: AppData, { parts }: KeptData): Promise<Part[]> {
  const missing: Part[] = [];
  for (const part of parts) {
    const base = isWithin(part.path, folder) ? folder : "";
    if ((await entryKind(base, part.path.slice(base.length + 1))) !== "folder") missing.push(part);
  }
  return missing;
}

/** Matches a copy with today's mounts. A folder that it has as part of the project may have become a link or a disk since. */
async function planSwaps(
  data: AppData,
  copy: KeptData | undefined,
  mounts: readonly LiveMount[],
): Promise<Swap[]> {
  const locate = (name: string): Promise<string> => data.locate?.(name) ?? data.claim(name);
  const swaps: Swap[] = [];
  for (const { excluded = [], name, path: incoming } of copy?.parts ?? []) {
    const path = await locate(name);
    if (swaps.some((swap) => swap.path === path))
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Two different folders of the copy would both go to ${path}`,
      );
    swaps.push({ name, path, excluded, incoming });
  }
  const staying: Part[] = [];
  for (const mount of mounts.filter(({ name }) => !swaps.some((swap) => swap.name === name))) {
    const found = await findInCopy(swaps, mount);
    const isAlias = swaps.some(({ path }) => path === mount.path);
    if (typeof found === "object" && !mount.isProtected && !isAlias)
      swaps.push({ ...found, name: mount.name, path: await locate(mount.name) });
    // A file or link in the copy takes the place of a folder only if that has nothing to lose.
    else if (found !== "other" || !mount.isPlain || !(await isVacant(mount.path))) staying.push(mount);
  }
  for (const { excluded = [], name, path } of await partsToEmpty(data, copy, mounts))
    if (!swaps.some((swap) => swap.name === name)) swaps.push({ name, path, excluded, incoming: null });
  return swaps.map((swap) => {
    const inner = [...swaps, ...staying].flatMap((other) => placesIn(swap, other));
    const own = mounts.find(({ name }) => name === swap.name)?.excluded ?? [];
    return { ...swap, excluded: [...new Set([...swap.excluded, ...own, ...inner])] };
  });
}

/** The relative paths at which one part has another, by its name and by its real place. */
function placesIn(outer: Part, inner: Part): string[] {
  return [...pathsBelow(outer.name, [inner.name]), ...pathsBelow(outer.path, [inner.path])];
}

async function findInCopy(
  swaps: readonly Swap[],
  mount: Part,
): Promise<Pick<Swap, "excluded" | "incoming"> | "none" | "other"> {
  const [nearest] = swaps
    .flatMap((swap) =>
      placesIn(swap, mount)
        .slice(0, 1)
        .map((place) => ({ ...swap, place })),
    )
    .toSorted((one, other) => one.place.length - other.place.length);
  if (nearest === undefined) return "none";
  const { excluded, incoming, place } = nearest;
  if (incoming === null || excluded.some((each) => isWithin(place, each))) return "none";
  const kind = await entryKind(incoming, place);
  return kind === "folder"
    ? { incoming: `${incoming}/${place}`, excluded: pathsBelow(place, excluded) }
    : kind;
}

async function isVacant(path: string): Promise<boolean> {
  const found = await ifThere(lstat(path));
  return found === undefined || (found.isDirectory() && (await isEmptyFolder(path)));
}

/** A volume that the copy would have had, if it had existed then, must not keep later data. */
async function partsToEmpty(
  data: AppData,
  copy: KeptData | undefined,
  mounts: readonly LiveMount[],
): Promise<Part[]> {
  const isVolume = ({ name }: Part): boolean => /^volumes\/[^/]+$/.test(name);
  if (copy === undefined)
    return mounts.filter(({ isPlain, name }) => isPlain && /^(?:project|volumes)/.test(name));
  const covered = copy.isLocal ? mounts : await data.parts(copy.reason === "move" ? "move" : "backup");
  const lost = mounts.filter(({ isLost }) => isLost).map(({ name }) => name);
  return covered.filter((part) => isVolume(part) && ![...copy.untouched, ...lost].includes(part.name));
}

/** Measures the incoming folders that are not on the disk of their mount. */
async function copiesAmong({ access }: AppData, swaps: readonly Swap[]): Promise<PartSize[]> {
  const disks = await listDisks();
  const sizes: PartSize[] = [];
  for (const { excluded, incoming, name, path } of swaps) {
    if (
      incoming === null ||
      diskOf(disks, await followLinks(incoming)).mountPoint === diskOf(disks, path).mountPoint
    )
      continue;
    sizes.push({ name, bytes: await sizeOfPart(access, { name, excluded, path: incoming }) });
  }
  return sizes;
}
