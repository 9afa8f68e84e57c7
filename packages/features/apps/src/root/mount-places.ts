// Finds out where an app's mounts really are.
import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { AppMount, MountUse } from "../contract/index.ts";
import { isWithin, looksLikeFile } from "../files/paths.ts";
import { isGeneralFolder, isSystemFolder } from "../mounts/defaults.ts";
import { volumeMount } from "../mounts/layout.ts";
import { pathsBelow } from "./app-data.ts";
import { type Disk, diskOf, followLinks, isNetworkShare, listDisks } from "./disks.ts";
import type { DeclaredMount, MountLayout } from "./inputs.ts";
import type { MountSite } from "./mount-site.ts";

interface NamedMount extends DeclaredMount {
  /** False if the app can run without it, as for a volume of an earlier revision. */
  readonly isNeeded: boolean;
}

export interface PlacedMount extends NamedMount {
  readonly kind: AppMount["kind"];
  /** With all links resolved. */
  readonly path: string;
  readonly disk: Disk;
  readonly exists: boolean;
  readonly isFile: boolean;
  /** Whether a link leads to it. */
  readonly isLinked: boolean;
  /** Whether that link is inside a mount that the app writes to, and leads out of it. */
  readonly mayBePlanted?: boolean;
  /** Whether it lies outside the app's folder and volumes. */
  readonly isOutside: boolean;
  /** The owner's choice for it, or for the nearest mount that contains it. */
  readonly choice: readonly MountUse[] | undefined;
  /** Why it cannot be copied at all. */
  readonly obstacle: string | undefined;
}

const KINDS: Readonly<Record<string, AppMount["kind"]>> = {
  project: "folder",
  volumes: "volume",
  host: "host",
};

export const kindOf = (name: string): AppMount["kind"] => KINDS[name.replace(/\/.*/s, "")] ?? "external";

/** Docker's name for a part that is a volume. */
export const volumeOf = (name: string): string | undefined =>
  /^(?:volumes|external)\/([^/]+)/.exec(name)?.[1];

/** The path that Docker is given for a part that is not a volume. */
export function bindPathOf({ adoptedFolder, folder }: MountSite, name: string): string {
  if (adoptedFolder !== undefined && kindOf(name) === "folder")
    return adoptedFolder + name.slice("project".length);
  return kindOf(name) === "host" ? name.slice("host".length) : `${folder}/${name}`;
}

/**
 * Lists the project's folder, the mounts of the installed revision, and the disks that are mounted inside them.
 *
 * @param next a revision that is about to be installed. Its mounts are added, and its choices apply
 * @returns outer mounts before inner ones
 */
export async function placeMounts(site: MountSite, next?: MountLayout): Promise<readonly PlacedMount[]> {
  const installed = await site.layout();
  const { choices, mounts: needed } = next ?? installed;
  const volumes = await site.volumes(needed.flatMap(({ name }) => volumeOf(name) ?? []));
  const former = [
    ...volumes.filter(({ isOwn }) => isOwn).map(({ name }) => volumeMount(site.app, name)),
    ...installed.mounts.filter(({ name }) => kindOf(name) === "folder"),
  ].filter(({ name }) => !needed.some((mount) => mount.name === `external/${volumeOf(name)}`));
  const named = new Map<string, NamedMount>();
  for (const mount of former) named.set(mount.name, { ...mount, isNeeded: false });
  for (const mount of needed) named.set(mount.name, { ...mount, isNeeded: true });
  named.set("project", { name: "project", source: ".", isReadOnly: false, isNeeded: true });

  const placed: PlacedMount[] = [];
  for (const mount of named.values()) {
    const volume = volumes.find(({ name }) => name === volumeOf(mount.name));
    const found = await place(site, mount, await givenPathOf(site, mount.name, volume?.path));
    // A plain file is saved with the project's folder.
    if (found.isFile && !found.isOutside) continue;
    const isRemote = found.kind === "external" && (volume?.path ?? null) === null;
    placed.push(isRemote ? { ...found, isNeeded: false, obstacle: "it is not on this node's disks" } : found);
  }
  const all = [...placed, ...(await placeInnerDisks(site, placed))].toSorted(
    (one, other) => Number(one.name > other.name) - Number(one.name < other.name),
  );
  const chosen = all.filter(({ source }) => source !== "." && Object.hasOwn(choices, source));
  return all.map((mount) => {
    const nearest = chosen.findLast(({ name }) => isWithin(mount.name, name));
    const outer = [...needed, ...installed.mounts].filter(
      ({ isReadOnly, name }) => !isReadOnly && isWithin(mount.name, name),
    );
    const mayBePlanted = all.some(
      ({ name, path }) => outer.some((each) => each.name === name) && !isWithin(mount.path, path),
    );
    return { ...mount, mayBePlanted, choice: nearest && choices[nearest.source] };
  });
}

/** Finds a part that the installed revision may not know. */
export async function placePart(site: MountSite, name: string): Promise<PlacedMount> {
  const volume = volumeOf(name);
  const found = volume === undefined ? [] : await site.volumes([volume]);
  const given = await givenPathOf(site, name, found.find((each) => each.name === volume)?.path);
  const source = volume ?? name.replace(/^project/, ".").replace(/^host/, "");
  return place(site, { name, source, isReadOnly: false, isNeeded: true }, given);
}

/** Docker's and the apps' own folders, which a mount of a whole disk may contain. */
export async function reservedFolders(site: MountSite): Promise<string[]> {
  return [await followLinks(dirname(site.folder)), await followLinks(await site.dockerRoot())];
}

async function givenPathOf(
  site: MountSite,
  name: string,
  volumePath: string | null | undefined,
): Promise<string> {
  const volume = volumeOf(name);
  if (volume === undefined) return bindPathOf(site, name);
  const folder = volumePath ?? `${await site.dockerRoot()}/volumes/${volume}/_data`;
  return [folder, ...name.split("/").slice(2)].join("/");
}

async function place(site: MountSite, mount: NamedMount, given: string): Promise<PlacedMount> {
  const kind = kindOf(mount.name);
  const project = await followLinks(bindPathOf(site, "project"));
  const path = await followLinks(given);
  // The dot wakes an automounter.
  const found = await stat(`${path}/.`).catch(() => stat(path).catch(() => undefined));
  const isBind = kind === "folder" || kind === "host";
  const isFile = found === undefined ? isBind && looksLikeFile(path) : !found.isDirectory();
  const isOutside = kind === "folder" ? !isWithin(path, project) : kind !== "volume";
  const spelled = kind === "folder" ? project + mount.name.slice("project".length) : given;
  const system = isBind && isOutside && isSystemFolder(path) ? "it belongs to the system" : undefined;
  return {
    ...mount,
    kind,
    path,
    isFile,
    isOutside,
    disk: diskOf(await listDisks(), path),
    exists: found !== undefined,
    isLinked: isBind && path !== spelled,
    choice: undefined,
    obstacle: isFile ? "it is a single file" : system,
  };
}

async function placeInnerDisks(site: MountSite, mounts: readonly PlacedMount[]): Promise<PlacedMount[]> {
  const outermostFirst = mounts.toSorted((one, other) => one.path.length - other.path.length);
  const inner: PlacedMount[] = [];
  for (const { mountPoint } of await listDisks()) {
    const outer = outermostFirst.findLast(({ path }) => isWithin(mountPoint, path));
    if (outer === undefined || outer.obstacle !== undefined || outer.path === mountPoint) continue;
    const reserved = outer.isOutside ? pathsBelow(outer.path, await reservedFolders(site)) : [];
    const rest = mountPoint.slice(outer.path.length + 1);
    if (reserved.some((folder) => isWithin(rest, folder))) continue;
    // Sticks come and go below /media.
    const isNeeded = outer.isNeeded && !isGeneralFolder(outer.path);
    const mount = { ...outer, isNeeded, name: `${outer.name}/${rest}`, source: `${outer.source}/${rest}` };
    inner.push(await place(site, mount, mountPoint));
  }
  return inner;
}

/** The reason to doubt that a mount is the app's own data, if any. */
export function doubtAbout({
  disk,
  isOutside,
  isReadOnly,
  kind,
  mayBePlanted,
  path,
}: PlacedMount): string | undefined {
  if (mayBePlanted === true) return "it is behind a link that the app can change";
  const isWholeDisk = disk.mountPoint === path;
  if (isReadOnly && (isOutside || isWholeDisk)) return "the app only reads it";
  if (kind === "external") return "it is an external volume";
  if (!isOutside) return undefined;
  if (isNetworkShare(disk)) return "it is a network share";
  return isGeneralFolder(path) || (kind === "host" && isWholeDisk)
    ? "it may have other programs' files"
    : undefined;
}
