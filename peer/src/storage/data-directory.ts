import { existsSync } from "node:fs";
import { lstat, open, readdir, realpath, rm } from "node:fs/promises";
import { join } from "node:path";
import { errorCode, errorMessage, makeDirectory } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { TPM_KEY, wipePaths } from "@pi-controller/trust";
import { IDENTITY } from "./data-place.ts";

/** How often this peer has started. */
export const BOOT_EPOCH = "boot-epoch";
export const DOCUMENTS = "documents";
/** Which mesh this node belongs to: it belongs to none where that is not there. */
export const TRUST = "trust.db";
/** Of the certificates of this node's page. */
export const AUTHORITY_KEY = "node-authority.key";
/** Of the page's certificate, with its key. */
const LEAF = "tls-leaf.pem";
/** Files with private keys. */
export const KEY_FILES = [IDENTITY, AUTHORITY_KEY, LEAF];
/** How far this node had come as a writer of documents. */
export const DOCUMENT_CLOCKS = "document-clocks";
/** Until when the leases of this node's pins were renewed. */
export const GPIO_LEASES = "gpio-leases";
/** That another machine has this node's identity, too. */
export const IDENTITY_CONTEST = "identity-contest";
/** Large files, each under its hash. */
export const FILES = "files";
/** What is left to be taken over of the backup that this node was set up from. */
export const RESTORED = "restored.json";
/** What this node needs to write to the places that it copies backups to, sealed. */
export const TARGETS = "backup-targets";
/** The backup schedule that this node has accepted, sealed. */
export const SCHEDULE = "backup-schedule";
/** Keys of backups of clusters that this node is restoring, sealed. */
export const CLUSTER_KEYS = "cluster-keys";
/** What is in such backups, while it is looked at or on its way to K3s. */
export const CLUSTER_DATA = "cluster-data";
/** What users have decided for the whole mesh, as far as this node has found it signed. */
export const ACCEPTED = "accepted-signatures";
/** Data of a peer that a backup is tried in. */
export const TRIAL = "backup-trial";
/** Where people put files by hand; what is in it is theirs. */
export const IMPORT = "import";

/** For a package of this node's own program, while other machines are given it. */
export const PACKING = "packing";

/** All that a peer keeps of its mesh and of itself. What is not in here stays: the directory may hold other things. */
export const KEPT = [
  IDENTITY,
  BOOT_EPOCH,
  DOCUMENTS,
  DOCUMENT_CLOCKS,
  TRUST,
  "sessions.db",
  "audit.db",
  "events.db",
  AUTHORITY_KEY,
  LEAF,
  TPM_KEY,
  GPIO_LEASES,
  IDENTITY_CONTEST,
  FILES,
  RESTORED,
  TARGETS,
  SCHEDULE,
  CLUSTER_KEYS,
  CLUSTER_DATA,
  ACCEPTED,
  TRIAL,
];
/**
 * What may follow such a name: of what is being written, by number or not, when a power cut comes in between; of what
 * was damaged and set aside; and of a database's companions.
 */
const APPENDED =
  /^(\.new|\.[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\.damaged-[0-9TZ-]+)?(-wal|-shm|-journal)?$/;
/** Stands there while a peer that has left still has to forget: a power cut does not make it remember. */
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

/** Writes down that this peer is to forget its mesh; `forgetMesh` does it when nothing is open any more. */
export async function markForgetting(directory: string): Promise<void> {
  await using file = await open(join(directory, FORGETTING), "w", 0o600);
  await file.sync();
}

export function isForgetting(directory: string): boolean {
  return existsSync(join(directory, FORGETTING));
}

/** Overwrites and removes all that a peer knows of its mesh, and its identity. Nothing of it may be open. */
export async function forgetMesh(directory: string): Promise<void> {
  const names = (await readdir(directory)).filter(isKept);
  await wipeMoved(names.map((name) => join(directory, name)));
  await wipePaths(names.map((name) => join(directory, name)));
  await rm(join(directory, FORGETTING), { force: true });
}

/** Overwrites and removes what people have moved to another disk, with a link left in its place. */
async function wipeMoved(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const isLink = (await lstat(path)).isSymbolicLink();
    // What was damaged may lead anywhere.
    if (!isLink || path.includes(".damaged-")) continue;
    const target = await realpath(path).catch(() => undefined);
    if (target === undefined) continue;
    await wipePaths([target]).catch((error: unknown) => {
      // Emptied, but not removed: the folder that it is in belongs to somebody else.
      const code = errorCode(error);
      if (code !== "EACCES" && code !== "EPERM") throw error;
    });
  }
}

/** Whether a name in the data directory is of what a peer keeps. */
export function isKept(name: string): boolean {
  return KEPT.some((kept) => name.startsWith(kept) && APPENDED.test(name.slice(kept.length)));
}
