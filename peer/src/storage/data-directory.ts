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
/** The trust database. Without it, the node belongs to no mesh. */
export const TRUST = "trust.db";
/** The key that signs the certificates of this node's web UI. */
export const AUTHORITY_KEY = "node-authority.key";
/** The web UI's certificate and its key. */
const LEAF = "tls-leaf.pem";
/** Files with private keys. */
export const KEY_FILES = [IDENTITY, AUTHORITY_KEY, LEAF];
/** Older releases keep their write counters for the documents here. It stays, so that a node can go back to them. */
export const DOCUMENT_CLOCKS = "document-clocks";
/** The expiry times of the leases on this node's pins. */
export const GPIO_LEASES = "gpio-leases";
/** This node's persistent state as a lock voter. */
export const LOCK_VOTER = "lock-voter";
/** Exists while another machine has this node's identity. */
export const IDENTITY_CONTEST = "identity-contest";
/** The card's serial number, and the newer copy of this node's document after a start from an old card. */
export const CARD_NOTE = "card.json";
/** The jobs that this node knows, its runs, and their secrets and files. */
export const JOBS = "jobs";
/** The devices that are wired to this node. */
export const DEVICES = "devices.json";
/** The totals of this node's counters, and the states that its outputs return to after a restart. */
export const DEVICE_STATES = "device-states.json";
/** The rules that this node runs. */
export const RULES = "rules.json";
/** The history of this node's devices and metrics. */
export const HISTORY = "history";
/** The history of lost nodes from a restored backup, until machines replace them. */
export const LOST_HISTORY = "lost-history.json";
/** Large files, each under its hash. */
export const FILES = "files";
/** What remains to be applied from the backup that this node was restored from. */
export const RESTORED = "restored.json";
/** The credentials of this node's backup targets, encrypted. */
export const TARGETS = "backup-targets";
/** The backup schedule that this node has accepted, encrypted. */
export const SCHEDULE = "backup-schedule";
/** The keys of the cluster backups that this node is restoring, encrypted. */
export const CLUSTER_KEYS = "cluster-keys";
/** The contents of a cluster backup, while it is inspected or handed to K3s. */
export const CLUSTER_DATA = "cluster-data";
/** Digests of mesh-wide decisions whose signatures this node has verified. */
export const ACCEPTED = "accepted-signatures";
/** Earlier releases kept those of flags here. */
export const ACCEPTED_FLAGS = "accepted-flag-signatures";
/** Earlier releases kept those of packages, deployments and container images here. */
export const ACCEPTED_DEPLOYMENTS = "accepted-deployment-signatures";
/** The alert channels, with the secrets of those that this node sends for, encrypted. */
export const ALERT_CHANNELS = "alert-channels";
/** The alerts that wait for delivery, and those that were delivered lately, encrypted. */
export const ALERT_QUEUE = "alert-queue";
/** How far the journal was forwarded to syslog. */
export const LOG_FORWARDING = "log-forwarding";
/** The MQTT connection that this node has accepted, and its password, encrypted. */
export const MQTT_CONNECTION = "mqtt-connection";
/** The data directory of the temporary peer that test-restores a backup. */
export const TRIAL = "backup-trial";
/** Files that users put there by hand. The peer does not own them. */
export const IMPORT = "import";

/** A package of this node's own program, while other machines download it. */
export const PACKING = "packing";

/** Every file that a peer owns. Other files in the data directory are never touched. */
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
  HISTORY,
  LOST_HISTORY,
  LOCK_VOTER,
  IDENTITY_CONTEST,
  CARD_NOTE,
  FILES,
  JOBS,
  DEVICES,
  DEVICE_STATES,
  RULES,
  RESTORED,
  TARGETS,
  SCHEDULE,
  CLUSTER_KEYS,
  CLUSTER_DATA,
  ACCEPTED,
  ACCEPTED_FLAGS,
  ACCEPTED_DEPLOYMENTS,
  ALERT_CHANNELS,
  ALERT_QUEUE,
  LOG_FORWARDING,
  MQTT_CONNECTION,
  TRIAL,
];
/**
 * Suffixes that those names can have: temporary files left by a power cut, numbered or not; damaged files that were set
 * aside; and a database's journal files.
 */
const APPENDED =
  /^(\.new|\.[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\.damaged-[0-9TZ-]+)?(-wal|-shm|-journal)?$/;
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
  await file.sync();
}

export function isForgetting(directory: string): boolean {
  return existsSync(join(directory, FORGETTING));
}

/** Overwrites and removes a peer's identity and all its data about the mesh. None of the files may be open. */
export async function forgetMesh(directory: string): Promise<void> {
  const names = (await readdir(directory)).filter(isKept);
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

/** Whether the peer owns this entry of the data directory. */
export function isKept(name: string): boolean {
  return KEPT.some((kept) => name.startsWith(kept) && APPENDED.test(name.slice(kept.length)));
}
