import { createPrivateKey } from "node:crypto";
import { lstat, open, readdir, readFile, readlink, rename, stat } from "node:fs/promises";
import { join } from "node:path";
import { damageSuffix, makeRoomForCopy } from "@pi-controller/feature/state";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { errorCode, errorMessage, ifThere, type KeyCipher, type Logger } from "@pi-controller/runtime";
import { isManaged, MeshError, type StateFile } from "@pi-controller/schema";
import { TrustStore } from "@pi-controller/trust";
import { AUTHORITY_KEY, DOCUMENTS, IDENTITY, OWNED_FILES, TRUST } from "./data-directory.ts";

/** Checked like the owned files, but not wiped with them: an unclaimed peer writes and removes it itself. */
const SETUP_CODE: StateFile = {
  name: "setup-code",
  backup: { omitted: "identity" },
  kind: "text",
  ifLost: "the set-up code file is written again",
};
/** LevelDB's subdirectory in the documents' directory. */
const LEVEL = "level";
/** The suffixes of an SQLite database's journal files (sqlite.org/tempfiles.html). */
const COMPANIONS = ["-wal", "-shm", "-journal"];

export interface MendOptions {
  /** Whether to discard data that only other nodes or an admin can restore. */
  readonly recover: boolean;
  readonly nowMs: number;
  /** Loads the cipher of the private key files. @throws MeshError DATA_LOSS if this machine cannot decrypt them */
  readonly openKeys: () => Promise<KeyCipher>;
}

/**
 * Checks a peer's files for damage from a power cut or a failing card. Files that it can do without are set aside with
 * a warning. Other damage stops the start unless `recover` is set; then a node that has lost its identity or its trust
 * database becomes unclaimed.
 *
 * @returns the final result of `openKeys`
 * @throws MeshError DATA_LOSS that says what is damaged and what `--recover` will do
 */
export async function mendDataDirectory(
  directory: string,
  logger: Logger,
  { openKeys, recover, nowMs }: MendOptions,
): Promise<KeyCipher> {
  const suffix = damageSuffix(nowMs);
  const setAside = async (name: string) => {
    const path = join(directory, name);
    if ((await kindOf(path)) !== undefined) await makeRoomForCopy(path);
    for (const part of ["", ...COMPANIONS]) {
      if ((await kindOf(path + part)) === undefined) continue;
      await rename(path + part, path + suffix + part);
    }
  };
  const beginAnew = async (lost: string, otherwise = "Restore it from a backup, or") => {
    if (!recover) {
      const remedy = `${otherwise} start once with --recover: this node then waits to be admitted again`;
      throw new MeshError("DATA_LOSS", `${lost}. ${remedy}`);
    }
    // It returns as a new node: a mesh never admits an identity twice, and a new one cannot decrypt the old data.
    for (const { name } of OWNED_FILES) await setAside(name);
    logger.warn(
      {},
      `${lost}: all data was set aside, and this node is waiting to be admitted to its mesh as a new node`,
    );
    return openKeys();
  };
  const keys = await openKeys().catch((error: unknown) => {
    if (!(error instanceof MeshError) || error.code !== "DATA_LOSS") throw error;
    return beginAnew(error.message, "If the TPM was cleared or replaced,");
  });
  for (const { name, ifLost } of [...OWNED_FILES, SETUP_CODE]) {
    if (ifLost === undefined) continue;
    const problem = await problemOf(directory, name, keys);
    if (problem === undefined) continue;
    await setAside(name);
    logger.warn({ file: join(directory, name), problem }, `A damaged file was set aside: ${ifLost}`);
  }
  const documents = await problemOf(directory, DOCUMENTS, keys);
  if (documents !== undefined) {
    const what = `${join(directory, DOCUMENTS)} is damaged (${documents})`;
    if (!recover) {
      const remedy = "Start once with --recover to set it aside and fetch the state from other nodes";
      throw new MeshError("DATA_LOSS", `${what}. ${remedy}`);
    }
    await setAside(DOCUMENTS);
    logger.warn(
      { problem: documents },
      "Damaged documents were set aside; their state will be fetched from other nodes",
    );
  }
  const lost = await membershipProblem(directory, keys);
  return lost === undefined ? keys : beginAnew(lost);
}

/** @throws MeshError DATA_LOSS when part of the trust database cannot be read */
async function readAll(directory: string): Promise<void> {
  const store = TrustStore.open(directory);
  try {
    store?.statements();
    store?.lastSeenMs();
  } finally {
    await store?.close();
  }
}

/** Why the node's identity or membership is lost, as a sentence without a full stop. */
async function membershipProblem(directory: string, keys: KeyCipher): Promise<string | undefined> {
  const isThere = async (name: string) => (await kindOf(join(directory, name))) !== undefined;
  const identity = await problemOf(directory, IDENTITY, keys);
  if (identity !== undefined)
    return `The identity file ${join(directory, IDENTITY)} is damaged (${identity})`;
  const [hasIdentity, hasTrust] = [await isThere(IDENTITY), await isThere(TRUST)];
  if (!hasIdentity && hasTrust) return `The identity file ${join(directory, IDENTITY)} is missing`;
  if (!hasTrust && (await isThere(DOCUMENTS))) {
    return `The trust database ${join(directory, TRUST)} is missing, so this node's mesh is unknown`;
  }
  const trust = await problemOf(directory, TRUST, keys);
  if (trust !== undefined) return `The trust database ${join(directory, TRUST)} is damaged (${trust})`;
  try {
    if (hasIdentity) await loadOrCreateIdentity(directory, keys);
    await readAll(directory);
    return undefined;
  } catch (error) {
    if (!(error instanceof MeshError) || error.code !== "DATA_LOSS") throw error;
    return error.message.replace(/\. Restore .*$/, "");
  }
}

/**
 * Checks that an entry has the right type and is readable, without validating its contents. An SQLite database is
 * checked together with its journal files. Undefined if the entry is fine or does not exist.
 */
async function problemOf(directory: string, name: string, keys: KeyCipher): Promise<string | undefined> {
  const file = OWNED_FILES.find((each) => each.name === name);
  if (file !== undefined && isManaged(file)) return problemOfManaged(join(directory, name));
  const kind = file?.kind;
  const names = name.endsWith(".db") ? [name, ...COMPANIONS.map((suffix) => name + suffix)] : [name];
  for (const part of names) {
    const problem = await problemOfPath(join(directory, part), kind === "directory" ? "directory" : "file");
    if (problem !== undefined) return part === name ? problem : `${part}: ${problem}`;
  }
  if (name === AUTHORITY_KEY) return problemOfKey(join(directory, name), keys);
  return name === DOCUMENTS ? problemOfDocuments(join(directory, name)) : undefined;
}

/** Only checks that it is a file. The `StateStore` handles read errors and damaged contents. */
async function problemOfManaged(path: string): Promise<string | undefined> {
  const kind = await kindOf(path).catch(() => undefined);
  return kind === undefined || kind === "file" ? undefined : problemOfPath(path, "file");
}

async function problemOfDocuments(directory: string): Promise<string | undefined> {
  const level = join(directory, LEVEL);
  if ((await kindOf(level)) === undefined) return undefined;
  const problem = await problemOfPath(level, "directory");
  if (problem !== undefined) return `${LEVEL}: ${problem}`;
  for (const path of [
    join(directory, "format.json"),
    ...(await readdir(level)).map((name) => join(level, name)),
  ]) {
    const found = await problemOfPath(path, "file");
    if (found !== undefined) return `${path}: ${found}`;
  }
  return undefined;
}

async function problemOfPath(path: string, expected: "file" | "directory"): Promise<string | undefined> {
  const kind = await kindOf(path);
  if (kind === undefined) return undefined;
  if (kind === "broken link") {
    return `it is a link to ${await readlink(path)}, which does not exist: its disk may not be mounted`;
  }
  if (kind !== expected) return `it is a ${kind}`;
  try {
    if (kind === "directory") {
      await readdir(path);
      return undefined;
    }
    await using file = await open(path, "r");
    await file.read(Buffer.alloc(1), 0, 1, 0);
    return undefined;
  } catch (error) {
    // A file of another user is not damaged; opening it later fails with an error that says what to do.
    const code = errorCode(error);
    if (code === "EACCES" || code === "EPERM") return undefined;
    return errorMessage(error);
  }
}

type Kind = "file" | "directory" | "device" | "broken link";

/** Follows symbolic links, because users move large or busy files to another disk. */
async function kindOf(path: string): Promise<Kind | undefined> {
  try {
    const found = await stat(path);
    return found.isFile() ? "file" : found.isDirectory() ? "directory" : "device";
  } catch (error) {
    if (errorCode(error) !== "ENOENT") throw error;
    return (await ifThere(lstat(path))) === undefined ? undefined : "broken link";
  }
}

async function problemOfKey(path: string, keys: KeyCipher): Promise<string | undefined> {
  const text = await readFile(path, "utf8").catch(() => undefined);
  // Missing, or owned by another user.
  if (text === undefined) return undefined;
  try {
    createPrivateKey(keys.open(text));
    return undefined;
  } catch {
    return "it contains no key";
  }
}
