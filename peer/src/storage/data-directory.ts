import { existsSync } from "node:fs";
import { lstat, open, readdir, realpath, rm } from "node:fs/promises";
import { join } from "node:path";
import { manifests } from "@pi-controller/catalog/manifests";
import { errorCode, errorMessage, makeDirectory, syncFile } from "@pi-controller/runtime";
import { isManaged, type Manifest, MeshError, type StateFile } from "@pi-controller/schema";
import { TPM_KEY, wipePaths } from "@pi-controller/trust";

export const IDENTITY = "identity.key";
/** How often this peer has started. */
export const BOOT_EPOCH = "boot-epoch";
export const DOCUMENTS = "documents";
export const AUDIT_LOG = "audit.db";
/** The trust database. Without it, the node belongs to no mesh. */
export const TRUST = "trust.db";
/** Logouts that the session database has refused, until it accepts them. */
export const UNSAVED_LOGOUTS = "unsaved-logouts";
/** The key that signs the certificates of this node's web UI. */
export const AUTHORITY_KEY = "node-authority.key";
/** The web UI's certificate and its key. */
const LEAF = "tls-leaf.pem";
/** Files with private keys. */
export const KEY_FILES = [IDENTITY, AUTHORITY_KEY, LEAF];
/** Large files, each under its hash. */
export const FILES = "files";
/** Digests of mesh-wide decisions whose signatures this node has verified. */
export const ACCEPTED = "accepted-signatures";
/** The edits of resources that this node has accepted, with their history. */
export const RESOURCES = "resources.db";
/** Files that users put there by hand. The peer does not own them. */
export const IMPORT = "import";

/** A package of this node's own program, while other machines download it. */
export const PACKING = "packing";

/** The files that replace all others when this node moves to a mesh with new keys. See `prepareNextMesh`. */
export const NEXT_MESH = "next-mesh";

/** The old files, after a migration and during one. See `kept-copy.ts`. */
export const BEFORE_UPGRADE = "before-upgrade";
export const MIGRATION_JOURNAL = "migration-journal";

/** The peer's own managed files, declared like those of a feature. */
export const ownState = {
  stateFiles: {
    /** The card's serial number, and the newer copy of this node's document after a start from an old card. */
    card: {
      name: "card.json",
      backup: { omitted: "identity" },
      ifLost: "a card swap since the last start will not be detected",
      whenFull: "refuse",
    },
    /** Where the time has come from since the last boot. */
    clock: {
      name: "clock.json",
      backup: { omitted: "derived" },
      ifLost: "the node has to confirm its time again",
      whenFull: "refuse",
    },
    /** This node's first name and labels, which other members must not change. */
    ownEntry: {
      name: "own-entry.json",
      backup: { part: "nodes" },
      ifLost: "the node's first name and labels are read from the mesh's shared data again",
      whenFull: "spill",
    },
    /** The statements that the trust database has refused, until it accepts them. */
    unsavedStatements: {
      name: "unsaved-statements",
      backup: { part: "users" },
      ifLost: "those statements are fetched from other nodes again",
      whenFull: "spill",
    },
  },
} as const satisfies Pick<Manifest, "stateFiles">;

/** The peer's other files. `mendDataDirectory` has special handling for the identity, the documents and the trust database. */
const CORE_FILES: readonly StateFile[] = [
  { name: IDENTITY, backup: { omitted: "identity" }, kind: "text" },
  // It is set aside even after a read error: if it became readable again, the counter would go backwards.
  {
    name: BOOT_EPOCH,
    backup: { omitted: "identity" },
    kind: "text",
    ifLost: "the boot counter continues from a higher number",
  },
  // Each collection makes its own choice about backups.
  { name: DOCUMENTS, backup: { omitted: "derived" }, kind: "directory" },
  { name: TRUST, backup: { part: "users" }, kind: "database" },
  { name: UNSAVED_LOGOUTS, backup: { omitted: "identity" }, kind: "text" },
  {
    name: "sessions.db",
    backup: { omitted: "identity" },
    kind: "database",
    ifLost: "all users have to log in on this node again",
  },
  { name: AUDIT_LOG, backup: { omitted: "log" }, kind: "database", ifLost: "the audit log starts over" },
  { name: "events.db", backup: { omitted: "log" }, kind: "database", ifLost: "the event log starts over" },
  {
    name: AUTHORITY_KEY,
    backup: { omitted: "identity" },
    kind: "text",
    ifLost: "browsers show a certificate warning for this node until an admin logs in on it",
  },
  { name: LEAF, backup: { omitted: "derived" }, kind: "text", ifLost: "a new certificate is generated" },
  { name: TPM_KEY, backup: { omitted: "identity" }, kind: "text" },
  {
    name: FILES,
    backup: { omitted: "derived" },
    kind: "directory",
    isLarge: true,
    ifLost: "files are fetched from other nodes again",
  },
  {
    name: ACCEPTED,
    backup: { omitted: "derived" },
    kind: "journal",
    ifLost: "user signatures are verified again",
  },
  {
    name: RESOURCES,
    backup: { omitted: "derived" },
    kind: "database",
    ifLost: "the settings are read from the mesh's shared data again, without their history",
  },
  { name: BEFORE_UPGRADE, backup: { omitted: "transient" }, kind: "directory", isLarge: true },
  { name: MIGRATION_JOURNAL, backup: { omitted: "transient" }, kind: "directory", isLarge: true },
];

/** Every file that a peer owns, including those of its features. Other files in the data directory are never touched. */
export const OWNED_FILES: readonly StateFile[] = [
  ...CORE_FILES,
  ...Object.values(ownState.stateFiles),
  ...Object.values<Manifest>(manifests)
    .flatMap(({ stateFiles = {} }) => Object.values(stateFiles))
    .filter((file) => isManaged(file) || !file.isWrittenByUser),
];

/**
 * Suffixes that those names can have: spare copies; temporary files left by a power cut, numbered or not; damaged files that
 * were set aside; and a database's journal files.
 */
const APPENDED =
  /^(\.spare)?(\.new|\.[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\.damaged-[0-9TZ-]+)?(-wal|-shm|-journal)?$/;
/** Exists from leaving the mesh until the data is wiped, so that a power cut cannot undo the leave. */
const FORGETTING = "forgetting";

/** @throws MeshError FAILED_PRECONDITION */
export async function makeDataDirectory(directory: string): Promise<void> {
  try {
    makeDirectory(directory, 0o700);
  } catch (error) {
    const reason = errorMessage(error);
    const message = `Cannot create the data directory ${directory}: ${reason}`;
    throw new MeshError("FAILED_PRECONDITION", message, { cause: error });
  }
}

/** Records that this peer's data must be wiped. `forgetMesh` does that once all files are closed. */
export async function markForgetting(directory: string): Promise<void> {
  await using file = await open(join(directory, FORGETTING), "w", 0o600);
  await syncFile(file);
}

export function isForgetting(directory: string): boolean {
  return existsSync(join(directory, FORGETTING));
}

/**
 * Overwrites and removes a peer's identity and all its data about the mesh. None of the files may be open.
 *
 * @param kept the names of owned files that stay
 */
export async function forgetMesh(directory: string, kept: readonly string[] = []): Promise<void> {
  const names = (await readdir(directory)).filter((entry) => {
    const file = ownedFileOf(entry);
    return file !== undefined && !kept.includes(file.name);
  });
  await wipeMoved(names.map((name) => join(directory, name)));
  await wipePaths(names.map((name) => join(directory, name)));
  await rm(join(directory, FORGETTING), { force: true });
}

/** Overwrites and removes files that a user moved to another disk and replaced with a symbolic link. */
async function wipeMoved(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const isLink = (await lstat(path)).isSymbolicLink();
    // A damaged link could point anywhere.
    if (!isLink || path.includes(".damaged-")) continue;
    const target = await realpath(path).catch(() => undefined);
    if (target === undefined) continue;
    await wipePaths([target]).catch((error: unknown) => {
      // The contents are wiped, but the parent directory may belong to another user.
      const code = errorCode(error);
      if (code !== "EACCES" && code !== "EPERM") throw error;
    });
  }
}

/** The owned file that an entry of the data directory is, or is a by-product of. Undefined if the peer does not own it. */
export function ownedFileOf(entry: string): StateFile | undefined {
  return OWNED_FILES.find(({ name }) => entry.startsWith(name) && APPENDED.test(entry.slice(name.length)));
}
