import { randomBytes } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import type { NodeIdentity } from "../cli/node-options.ts";
import { FatalError, log } from "../log.ts";
import type { ClusterFiles } from "../pki/cluster-files.ts";
import type { Store } from "./store.ts";

export interface Member {
  readonly id: string;
  /** Empty until it has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** Port: this server's etcd member. K3s embeds it, so it stops with this process. */
export interface Etcd {
  /** The name by which other members know this one. */
  readonly name: string;
  /** Starts with the existing data; resolves when a majority is up. */
  restart(): Promise<void>;
  /** Creates a single-member cluster. */
  createCluster(): Promise<void>;
  /** Joins existing members. */
  join(members: readonly Member[]): Promise<void>;
  /** Creates a single-member cluster from a snapshot. @param snapshot path of a file */
  restore(snapshot: string): Promise<void>;
  /** Continues as the only member, with the existing data. */
  forgetOthers(): Promise<void>;
  openStore(): Store;
  members(): Promise<readonly Member[]>;
  remove(id: string): Promise<void>;
  /** All data, as `restore` takes it. */
  snapshot(): Promise<Buffer>;
}

/** A member's data directory, below `server/`. */
export const ETCD_DIRECTORY = "db/etcd";
export const MEMBER_LOG = `${ETCD_DIRECTORY}/member/wal`;
export const MEMBER_NAME = `${ETCD_DIRECTORY}/name`;
/** Marks a member that was removed from the cluster. At its next start it rejoins with no data. */
const TOMBSTONE = `${ETCD_DIRECTORY}/tombstone`;

/** A node gets a new member name each time that it joins. */
export function newMemberName(node: NodeIdentity): string {
  return `${node.name}-${randomBytes(4).toString("hex")}`;
}

/** Whether this machine already has etcd data, and so need not join through another server. */
export function isInitialised(files: ClusterFiles): boolean {
  return existsSync(files.path(MEMBER_LOG));
}

/** Drops the data of a member that was removed from the cluster: the server joins anew. */
export function dropRemoved(files: ClusterFiles): void {
  if (!existsSync(files.path(TOMBSTONE))) return;
  log.warn("etcd has been removed from the cluster: its data goes, and the server joins anew");
  rmSync(files.path(ETCD_DIRECTORY), { recursive: true });
}

/** Exits, because the other members have removed this server. */
export function endRemoved(files: ClusterFiles): never {
  files.write(TOMBSTONE, "");
  throw new FatalError("this server has been removed from the cluster; restart k3s to rejoin it");
}
