import { createCipheriv, createDecipheriv, createHash, randomBytes, scryptSync } from "node:crypto";
import { FatalError } from "../log.ts";
import type { SharedFiles } from "../pki/cluster-files.ts";
import type { Store } from "./store.ts";

const PREFIX = "/bootstrap/";
const COST = 2 ** 12;

/**
 * The cluster's keys are stored in its datastore, encrypted with the server token. Restoring a snapshot on new hardware
 * needs that token, and gives the same cluster.
 *
 * @returns the stored files; undefined if there are none yet
 * @throws FatalError if they were encrypted with another token
 */
export async function readBootstrapData(store: Store, token: string): Promise<SharedFiles | undefined> {
  const values = await store.list(PREFIX);
  if (values.length === 0) return undefined;
  const own = values.find(({ key }) => key === keyOf(token));
  if (own === undefined)
    throw new FatalError("bootstrap data already found and encrypted with different token");
  const [salt = "", iv = "", tag = "", sealed = ""] = own.value.toString().split(":");
  const decipher = createDecipheriv("aes-256-gcm", secretOf(token, salt), Buffer.from(iv, "base64"));
  decipher.setAuthTag(Buffer.from(tag, "base64"));
  const text = Buffer.concat([decipher.update(Buffer.from(sealed, "base64")), decipher.final()]).toString();
  return JSON.parse(text) as SharedFiles;
}

/** Does nothing when another server was quicker. */
export async function writeBootstrapData(store: Store, token: string, files: SharedFiles): Promise<void> {
  const salt = randomBytes(16).toString("base64");
  const iv = randomBytes(12);
  const cipher = createCipheriv("aes-256-gcm", secretOf(token, salt), iv);
  const sealed = Buffer.concat([cipher.update(JSON.stringify(files)), cipher.final()]);
  const parts = [salt, ...[iv, cipher.getAuthTag(), sealed].map((part) => part.toString("base64"))];
  await store.write(keyOf(token), Buffer.from(parts.join(":")), 0);
}

/** Stores the keys under a new token, and then deletes the old copy. @throws FatalError if the old token does not open them */
export async function rotateBootstrapData(store: Store, oldToken: string, token: string): Promise<void> {
  const files = await readBootstrapData(store, oldToken);
  if (files === undefined || oldToken === token) return;
  await writeBootstrapData(store, token, files);
  for (const { key, revision } of await store.list(keyOf(oldToken)))
    await store.write(key, undefined, revision);
}

function keyOf(token: string): string {
  return PREFIX + createHash("sha256").update(token).digest("hex").slice(0, 12);
}

function secretOf(token: string, salt: string): Buffer {
  return scryptSync(token, salt, 32, { N: COST });
}
