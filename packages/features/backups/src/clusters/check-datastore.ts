import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { open } from "node:fs/promises";
import { promisify } from "node:util";
import { MeshError } from "@pi-controller/schema";

const WITHIN_MS = 10 * 60_000;
const SQLITE = "SQLite format 3\0";
const HASH_BYTES = 32;

/**
 * Runs in a child process, because SQLite blocks until it has read everything. In K3s' table ("kine") each change is a row, and the
 * last row of a name is its current state.
 */
const CHECK = `
const { DatabaseSync } = require("node:sqlite");
const database = new DatabaseSync(process.argv[1], { readOnly: true });
const [{ integrity_check: problem }] = database.prepare("PRAGMA integrity_check(1)").all();
const count = () => database.prepare(
  "SELECT count(*) AS n FROM kine WHERE deleted = 0 AND name LIKE '/registry/%' AND id IN (SELECT max(id) FROM kine GROUP BY name)"
).get().n;
console.log(JSON.stringify(problem === "ok" ? { objects: count() } : { problem }));
`;

/**
 * Checks that K3s will be able to read a cluster's data.
 *
 * @param path an SQLite database or an etcd snapshot
 * @returns the number of Kubernetes objects; null if they cannot be counted
 * @throws MeshError DATA_LOSS that says what is wrong
 */
export async function checkDatastore(path: string, signal: AbortSignal): Promise<number | null> {
  await using file = await open(path, "r");
  const start = Buffer.alloc(SQLITE.length);
  await file.read(start, 0, start.length, 0);
  const { size } = await file.stat();
  // A simulated host also uses SQLite in place of etcd.
  if (start.toString("latin1") === SQLITE) return checkSqlite(path, signal);
  await checkSnapshot(path, size, signal);
  return null;
}

async function checkSqlite(path: string, signal: AbortSignal): Promise<number> {
  const options = { env: {}, signal, timeout: WITHIN_MS };
  let found: { readonly objects?: number; readonly problem?: string };
  try {
    const { stdout } = await promisify(execFile)(process.execPath, ["--eval", CHECK, path], options);
    found = JSON.parse(stdout) as typeof found;
  } catch (error) {
    signal.throwIfAborted();
    throw new MeshError("DATA_LOSS", "The cluster's database could not be read", { cause: error });
  }
  if (found.objects === undefined) {
    throw new MeshError("DATA_LOSS", `The cluster's database is damaged: ${found.problem}`);
  }
  if (found.objects > 0) return found.objects;
  throw new MeshError("DATA_LOSS", "The cluster's database is empty");
}

/** Verifies the SHA-256 that etcd appends to a snapshot, as `etcdutl snapshot restore` does. */
async function checkSnapshot(path: string, bytes: number, signal: AbortSignal): Promise<void> {
  const end = bytes - HASH_BYTES;
  if (end <= 0 || end % 512 !== 0) throw new MeshError("DATA_LOSS", "The etcd snapshot is incomplete");
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path, { end: end - 1, signal })) hash.update(chunk as Buffer);
  const said: Buffer[] = [];
  for await (const chunk of createReadStream(path, { start: end })) said.push(chunk as Buffer);
  if (!hash.digest().equals(Buffer.concat(said))) {
    throw new MeshError("DATA_LOSS", "The etcd snapshot is damaged: its checksum does not match");
  }
}
