import type { K3sRestore } from "@pi-controller/hosts";
import { type RootAccess, runChecked, STOP_WITHIN_MS, startUnit, unfinished } from "@pi-controller/hosts";
import { configuredUnit, DATA_FOLDER, installedRecord, PROGRAM, unitOf } from "@pi-controller/hosts/k3s";
import { MeshError } from "@pi-controller/schema";
import type { K3sSnapshotPart, K3sSnapshotQuery } from "../contract/k3s-schemas.ts";
import { readSecret } from "./k3s-secrets.ts";

const SNAPSHOT_WITHIN_MS = 300_000;
/** A reset starts etcd, which is slow on an SD card. */
const RESET_WITHIN_MS = 600_000;
/** Small enough to fit the helper's answer in base64. */
const PART_BYTES = 1_048_576;
const DATABASE = "db/state.db";
/** The path by which K3s itself detects etcd. Many versions create `db/etcd` on SQLite servers as well. */
const ETCD_LOG = `${DATA_FOLDER}/server/db/etcd/member/wal`;

const SNAPSHOTS = `${DATA_FOLDER}/snapshots`;

const folderOf = (name: string) => `${SNAPSHOTS}/${name}`;

/**
 * Saves the datastore in a folder of its own, along with the server token that decrypts it. K3s keeps running, unless
 * the machine cannot copy an SQLite database that is in use.
 */
export async function saveSnapshot(access: RootAccess, name: string): Promise<string> {
  const token = await readSecret(access, "server token");
  const folder = folderOf(name);
  const mark = unfinished(folder);
  if ((await access.exists(folder)) && !(await access.exists(mark))) {
    throw new MeshError("ALREADY_EXISTS", `Snapshot ${name} already exists`);
  }
  const { numberSnapshot, pruneSnapshots } = await import("./prune-snapshots.ts");
  // Makes room first: releases before 0.3.0 never pruned.
  await pruneSnapshots(access, SNAPSHOTS);
  await access.write(mark, "", 0o600);
  // A power cut may have left part of it.
  await access.remove(folder);
  await access.write(`${folder}/token`, `${token}\n`, 0o600);
  try {
    await numberSnapshot(access, SNAPSHOTS, name);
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
  await pruneSnapshots(access, SNAPSHOTS);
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
    throw new MeshError("NOT_FOUND", `Snapshot ${name} not found on this machine`);
  }
  // K3s appends the node's name and the time to the snapshot's name.
  const files = (await runChecked(access, "find", [folder, "-type", "f", "-printf", "%s %p\\n"]))
    .split("\n")
    .map((line) => ({ bytes: Number.parseInt(line, 10), path: line.slice(line.indexOf(" ") + 1) }));
  const database = files.find(({ path }) => path === `${folder}/${DATABASE}`);
  const file = database ?? files.find(({ path }) => path.startsWith(`${folder}/${name}-`));
  if (file === undefined) throw new MeshError("DATA_LOSS", `Snapshot ${name} has no data`);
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

/**
 * Follows K3s' procedure for new machines ("Backup and Restore", "k3s etcd-snapshot"); the cluster's keys are in its
 * data.
 */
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
    // K3s would not start with another cluster's keys.
    await access.remove(`${DATA_FOLDER}/server`);
    if (datastore === "sqlite") {
      await runChecked(access, "mv", ["--no-target-directory", folder, `${DATA_FOLDER}/server`]);
      return;
    }
    const reset = [PROGRAM, "server", "--cluster-reset", `--cluster-reset-restore-path=${source}`];
    // Runs in a unit of its own, because the root helper's unit has no network access.
    const args = ["--quiet", "--collect", "--wait", "--pipe", "--property=Delegate=yes", "--", ...reset];
    await runChecked(access, "systemd-run", args, { timeoutMs: RESET_WITHIN_MS });
  } finally {
    await access.remove(folder);
  }
}
