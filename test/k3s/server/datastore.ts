import { existsSync, renameSync } from "node:fs";
import type { Options } from "../cli/options.ts";
import { type Etcd, isInitialised, type Member } from "../etcd/etcd.ts";
import { EtcdMember } from "../etcd/etcd-member.ts";
import { SharedEtcd } from "../etcd/shared-etcd.ts";
import type { NodeIdentity } from "../kubelet/join.ts";
import { FatalError, log, messageOf } from "../log.ts";
import type { Machine } from "../machine.ts";
import type { ClusterFiles } from "../pki/cluster-files.ts";
import { SqliteStore } from "../store/sqlite-store.ts";
import type { Store } from "../store/store.ts";
import { readBootstrapData } from "./bootstrap-data.ts";

const SQLITE_FILE = "db/state.db";

export interface Datastore {
  readonly store: Store;
  /** Undefined where the data is in SQLite: nobody can join as a server then. */
  readonly etcd: Etcd | undefined;
}

/** Whether a server has, or begins, data of its own, and needs no other one to get it from. */
export function hasOwnData(options: Options, files: ClusterFiles): boolean {
  return isInitialised(files) || options.text("server") === undefined;
}

/** A real etcd, or one that is played for the simulated machines of one computer. */
export function etcdOf(options: Options, machine: Machine, files: ClusterFiles, node: NodeIdentity): Etcd {
  const member = {
    nodeName: node.name,
    address: node.addresses[0] as string,
    extraArguments: options.list("etcd-arg"),
  };
  return machine.sharedEtcd === undefined
    ? new EtcdMember(files, member)
    : new SharedEtcd(files, member, machine.sharedEtcd);
}

/** Takes the cluster's keys out of its data, for a machine that was given only the data and the token. */
export async function restoreKeys(files: ClusterFiles, token: string): Promise<void> {
  const file = files.path(SQLITE_FILE);
  if (existsSync(files.path("tls/server-ca.crt")) || !existsSync(file)) return;
  const store = new SqliteStore(file);
  try {
    files.writeShared((await readBootstrapData(store, token)) ?? {});
  } finally {
    await store.close();
  }
}

/**
 * Opens the cluster's data: a SQLite file as long as there is one server that was told nothing else, else etcd. There is no
 * way back from etcd.
 *
 * @param members of etcd that this server joins; undefined for one with data of its own
 */
export async function openDatastore(
  options: Options,
  machine: Machine,
  {
    files,
    node,
    members,
  }: {
    readonly files: ClusterFiles;
    readonly node: NodeIdentity;
    readonly members: readonly Member[] | undefined;
  },
): Promise<Datastore> {
  const etcd = etcdOf(options, machine, files, node);
  if (isInitialised(files)) await etcd.restart();
  else if (members !== undefined) await etcd.join(members);
  else if (options.isOn("cluster-init")) await etcd.createCluster();
  else return { store: new SqliteStore(files.path(SQLITE_FILE)), etcd: undefined };
  const store = etcd.openStore();
  if (members === undefined && existsSync(files.path(SQLITE_FILE))) await migrate(files, store);
  return { store, etcd };
}

/** Copies what SQLite has. All objects get new versions: clients that watch have to list again. */
async function migrate(files: ClusterFiles, target: Store): Promise<void> {
  const file = files.path(SQLITE_FILE);
  log.info("Migrating content from sqlite to etcd");
  const source = new SqliteStore(file);
  try {
    const { values } = await source.list("/");
    for (const { key, value } of values) await target.write(key, value, 0);
  } catch (error) {
    // The next start finds etcd's data and goes on with what was copied, as K3s does (k3s#3231).
    throw new FatalError(`failed to migrate content from sqlite to etcd: ${messageOf(error)}`);
  } finally {
    await source.close();
  }
  renameSync(file, `${file}.migrated`);
}
