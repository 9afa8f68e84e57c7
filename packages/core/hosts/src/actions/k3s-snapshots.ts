import { MeshError } from "@pi-controller/schema";
import type { K3sRestore, K3sSnapshotPart, K3sSnapshotQuery } from "../host-types.ts";
import { type RootAccess, unfinished } from "../root-access.ts";
import { readSecret } from "./k3s-secrets.ts";
import { configuredUnit, DATA_FOLDER, installedRecord, PROGRAM, unitOf } from "./k3s-state.ts";
import { runChecked } from "./run-checked.ts";
import { STOP_WITHIN_MS, startUnit } from "./systemd.ts";

const SNAPSHOT_WITHIN_MS = 300_000;
/** K3s starts etcd for that, on a slow card. */
const RESET_WITHIN_MS = 600_000;
/** In base64 it fits an answer of the root helper. */
const PART_BYTES = 1_048_576;
const DATABASE = "db/state.db";
/** K3s' own test for etcd. Many versions create `db/etcd` on SQLite servers as well. */
const ETCD_LOG = `${DATA_FOLDER}/server/db/etcd/member/wal`;

const folderOf = (name: string) => `${DATA_FOLDER}/snapshots/${name}`;

/**
 * Saves the datastore into a folder of its own, and the server token beside it, without which nobody can open it. K3s goes
 * on meanwhile, except where nothing on the machine can copy a database of SQLite that is in use.
 */
export async function saveSnapshot(access: RootAccess, name: string): Promise<string> {
  const token = await readSecret(access, "server token");
  const folder = folderOf(name);
  const mark = unfinished(folder);
  if ((await access.exists(folder)) && !(await access.exists(mark))) {
    throw new MeshError("ALREADY_EXISTS", `Snapshot ${name} already exists`);
  }
  await access.write(mark, "", 0o600);
  // What a power cut has left of it.
  await access.remove(folder);
  await access.write(`${folder}/token`, `${token}\n`, 0o600);
  try {
    if (await access.exists(ETCD_LOG)) {
      const args = ["etcd-snapshot", "save", "--name", name, "--etcd-snapshot-dir", folder];
      await runChecked(access, PROGRAM, args, { timeoutMs: SNAPSHOT_WITHIN_MS });
    } else if (access.copyDatabase === undefined) {
      await copyStopped(access, folder);
    } else {
      await access.copyDatabase(`${DATA_FOLDER}/server/${DATABASE}`, `${folder}/${DATABASE}`);
    }
  } catch (error) {
    await access.remove(folder);
    await access.remove(mark);
    throw error;
  }
  await access.remove(mark);
  return name;
}

async function copyStopped(access: RootAccess, folder: string): Promise<void> {
  const unit = unitOf("server");
  const running = (await access.run("systemctl", ["is-active", "--quiet", unit])).exitCode === 0;
  try {
    if (running) await runChecked(access, "systemctl", ["stop", unit], { timeoutMs: SNAPSHOT_WITHIN_MS });
    const args = ["--archive", `${DATA_FOLDER}/server/db`, `${folder}/db`];
    await runChecked(access, "cp", args, { timeoutMs: SNAPSHOT_WITHIN_MS });
  } finally {
    if (running) await startUnit(access, unit);
  }
}

export async function readSnapshot(
  access: RootAccess,
  { name, offset }: K3sSnapshotQuery,
): Promise<K3sSnapshotPart> {
  await installedRecord(access);
  const folder = folderOf(name);
  if (!(await access.exists(folder)) || (await access.exists(unfinished(folder)))) {
    throw new MeshError("NOT_FOUND", `There is no snapshot ${name} on this machine`);
  }
  // K3s adds the node's name and the time to that of a snapshot.
  const files = (await runChecked(access, "find", [folder, "-type", "f", "-printf", "%s %p\\n"]))
    .split("\n")
    .map((line) => ({ bytes: Number.parseInt(line, 10), path: line.slice(line.indexOf(" ") + 1) }));
  const database = files.find(({ path }) => path === `${folder}/${DATABASE}`);
  const file = database ?? files.find(({ path }) => path.startsWith(`${folder}/${name}-`));
  if (file === undefined) throw new MeshError("DATA_LOSS", `The snapshot ${name} has no data`);
  const part = await access.readPart(file.path, offset, PART_BYTES);
  return {
    datastore: database === undefined ? "etcd" : "sqlite",
    bytes: file.bytes,
    content: Buffer.from(part).toString("base64"),
  };
}

export async function removeSnapshot(access: RootAccess, name: string): Promise<void> {
  await installedRecord(access);
  await access.remove(folderOf(name));
  await access.remove(unfinished(folderOf(name)));
}

/** As K3s documents it for new machines ("Backup and Restore", "k3s etcd-snapshot"): the cluster's keys are in its data. */
export async function restoreK3s(access: RootAccess, { datastore, file }: K3sRestore): Promise<void> {
  const unit = await configuredUnit(access);
  if (unit !== unitOf("server")) {
    throw new MeshError("FAILED_PRECONDITION", "K3s is not configured as a server on this machine");
  }
  const folder = `${DATA_FOLDER}/restoring`;
  const source = datastore === "sqlite" ? `${folder}/${DATABASE}` : `${folder}/snapshot`;
  await access.remove(folder);
  try {
    await access.copyIn(file, source, 0o600);
    await runChecked(access, "systemctl", ["stop", unit], { timeoutMs: STOP_WITHIN_MS });
    // With keys of another cluster K3s would not start.
    await access.remove(`${DATA_FOLDER}/server`);
    if (datastore === "sqlite") {
      await runChecked(access, "mv", ["--no-target-directory", folder, `${DATA_FOLDER}/server`]);
      return;
    }
    const reset = [PROGRAM, "server", "--cluster-reset", `--cluster-reset-restore-path=${source}`];
    // In a unit of its own: the root helper's keeps what it starts from the network.
    const args = ["--quiet", "--collect", "--wait", "--pipe", "--property=Delegate=yes", "--", ...reset];
    await runChecked(access, "systemd-run", args, { timeoutMs: RESET_WITHIN_MS });
  } finally {
    await access.remove(folder);
  }
}
