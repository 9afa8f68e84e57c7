// Measures an app's mounts, and decides what happens to each.
import type { RootAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import type { AppMount, MountUse } from "../contract/index.ts";
import { isWithin } from "../files/paths.ts";
import {
  decideUses,
  isInHome,
  isSystemFolder,
  MAX_ROLLBACK_BYTES,
  type MountTraits,
} from "../mounts/defaults.ts";
import { DISK_ENTRIES, escapeGlob, type Part, pathsBelow, sizeOfPart } from "./app-data.ts";
import { followLinks, isNetworkShare, measureDisk } from "./disks.ts";
import type { MountQuery } from "./inputs.ts";
import { doubtAbout, type PlacedMount, placeMounts, reservedFolders } from "./mount-places.ts";
import type { MountSite, MountUser } from "./mount-site.ts";
import { findProblems, problemOf, readSightings } from "./presence.ts";
import type { InspectedMount } from "./results.ts";
import { isEmptyFolder } from "./trees.ts";

/** A folder that takes longer to measure counts as large. */
const QUICK = { timeoutMs: 10_000 };
/** Shorter than the time for which the peer waits for the helper. */
const PATIENT = { timeoutMs: 300_000 };
const MAX_USERS = 20;
/** PostgreSQL, MariaDB, MongoDB, Redis, InfluxDB, LMDB, LevelDB and SQLite. */
const DATABASE_FILES = [
  "PG_VERSION",
  "ibdata1",
  "WiredTiger",
  "*.rdb",
  "*.bolt",
  "data.mdb",
  "MANIFEST-*",
  "*.db",
  "*.sqlite*",
];

/** Describes an app's mounts. The result may contain secrets. */
export async function inspectMounts(
  site: MountSite,
  { isExact, next }: Omit<MountQuery, "app"> = {},
): Promise<InspectedMount[]> {
  const [mounts, others] = await Promise.all([placeMounts(site, next), findUsers(site)]);
  const [problems, sightings] = [await findProblems(site), await readSightings(site)];
  const inspected: InspectedMount[] = [];
  for (const mount of mounts) {
    const { exists, isFile, isNeeded, isReadOnly, kind, name, path, source } = mount;
    const part = await partOf(site, mount, mounts);
    const users = usersOf(part, others);
    const size = await measure(site.access, mount, part);
    const decision = decideUses({ ...(await traitsOf(site, mount, users)), ...size });
    const needsSize = isExact === true && decision.uses.includes("rollback");
    const inner = [...problems].find(([each]) => sightings[each]?.outer === name)?.[1];
    const problem = isNeeded ? ((await problemOf(site, mount)) ?? inner ?? null) : null;
    const isElsewhere = kind === "external" && mount.obstacle !== undefined;
    inspected.push({
      ...{ name, source, kind, exists, isReadOnly, users, problem, ...decision },
      path: isElsewhere ? null : path,
      disk: isElsewhere || problem?.kind === "disk" ? null : await measureDisk(mount.disk).catch(() => null),
      bytes:
        size.bytes ?? (needsSize ? await sizeOfPart(site.access, part, PATIENT).catch(nullIfLate) : null),
      isEmpty: !exists || (!isFile && (await isEmptyFolder(path).catch(() => false))),
    });
  }
  return inspected;
}

/** Picks the existing mounts that have a use. It measures only those for which the contents decide. */
export async function mountsFor(
  site: MountSite,
  mounts: readonly PlacedMount[],
  use: MountUse,
): Promise<PlacedMount[]> {
  const others = use === "rollback" ? await findUsers(site) : [];
  const picked: PlacedMount[] = [];
  for (const mount of mounts.filter(({ exists }) => exists)) {
    const part = await partOf(site, mount, mounts);
    const traits = await traitsOf(site, mount, usersOf(part, others));
    const has = (size: Partial<MountTraits>): boolean =>
      decideUses({ ...traits, ...size }).uses.includes(use);
    if (has({ bytes: null }) || (has({ hasDatabase: true }) && has(await measure(site.access, mount, part))))
      picked.push(mount);
  }
  return picked;
}

/** A mount's folder, without those of the given mounts that lie inside it. */
export async function partOf(
  site: MountSite,
  mount: PlacedMount,
  others: readonly PlacedMount[],
): Promise<Required<Part>> {
  const { disk, isOutside, name, path } = mount;
  const inner = [
    // A mounted file is saved with its folder, unless it is a mount point on the node too.
    ...others
      .filter((other) => !other.isFile || other.disk.mountPoint === other.path)
      .map((other) => other.path),
    ...(isOutside ? await reservedFolders(site) : []),
  ];
  return {
    name,
    path,
    excluded: [...new Set([...pathsBelow(path, inner), ...(disk.mountPoint === path ? DISK_ENTRIES : [])])],
  };
}

/** Lists other containers' mounts by their real paths. Monitors that mount the whole system use no app's data. */
export async function findUsers(site: MountSite): Promise<readonly MountUser[]> {
  const users = (await site.users()).filter(({ path }) => path.startsWith("/"));
  const isMonitor = (path: string): boolean =>
    isSystemFolder(path) && !/\/(?:_data|project)(?:\/|$)/.test(path);
  return Promise.all(
    users
      .filter(({ path }) => !isMonitor(path))
      .map(async (user) => ({ ...user, path: await followLinks(user.path) })),
  );
}

/** The containers that mount a part, a folder around it, or something inside it. */
export function usersOf({ excluded = [], path }: Part, all: readonly MountUser[]): AppMount["users"] {
  const users = new Map<string, AppMount["users"][number]>();
  for (const { path: used, ...user } of all) {
    const isInside = isWithin(used, path) && !excluded.some((each) => isWithin(used, `${path}/${each}`));
    if ((isInside || isWithin(path, used)) && users.get(user.name)?.isReadOnly !== false)
      users.set(user.name, user);
  }
  return [...users.values()]
    .toSorted((one, other) => Number(one.isReadOnly) - Number(other.isReadOnly))
    .slice(0, MAX_USERS);
}

async function traitsOf(site: MountSite, mount: PlacedMount, users: AppMount["users"]): Promise<MountTraits> {
  return {
    ...mount,
    doubt: doubtAbout(mount),
    wasSmall: (await readSightings(site))[mount.name]?.wasSmall === true,
    hasOtherWriters: users.some(({ isReadOnly }) => !isReadOnly),
    bytes: null,
    hasDatabase: false,
  };
}

async function measure(
  access: RootAccess,
  mount: PlacedMount,
  part: Part,
): Promise<Pick<MountTraits, "bytes" | "hasDatabase">> {
  const isSkipped = mount.obstacle !== undefined || (mount.isOutside && isNetworkShare(mount.disk));
  if (isSkipped || !mount.exists) return { bytes: isSkipped ? null : 0, hasDatabase: false };
  const bytes = await sizeOfPart(access, part, QUICK).catch(nullIfLate);
  const matters =
    ((bytes ?? Infinity) > MAX_ROLLBACK_BYTES || isInHome(mount.source)) &&
    (mount.choice ?? doubtAbout(mount)) === undefined;
  return { bytes, hasDatabase: matters && (await holdsDatabase(access, part)) };
}

async function holdsDatabase(access: RootAccess, { excluded = [], path }: Part): Promise<boolean> {
  const skipped = excluded.flatMap((each) => ["-path", escapeGlob(`${path}/${each}`), "-prune", "-o"]);
  const names = DATABASE_FILES.flatMap((name) => ["-o", "-name", name]).slice(1);
  // Windows leaves a Thumbs.db in folders of photos.
  const test = ["(", ...names, ")", "!", "-iname", "*thumbs*.db", "-print", "-quit"];
  const found = await access
    .run("find", [path, "-maxdepth", "3", ...skipped, ...test], QUICK)
    .catch(nullIfLate);
  return found !== null && found.stdout !== "";
}

function nullIfLate(error: unknown): null {
  if (error instanceof MeshError && error.code === "DEADLINE_EXCEEDED") return null;
  throw error;
}
