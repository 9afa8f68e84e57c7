import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { FileStore } from "@pi-controller/files";
import type { K3sRestore } from "@pi-controller/hosts";
import { type CallContext, type Implementation, implement, type Procedures } from "@pi-controller/procedures";
import { procedure } from "@pi-controller/procedures/contract";
import { MeshError, type NodeId, nodeIdSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type FileKey, fileKeyOf, readAgeKey } from "../format/age.ts";
import { SealedMap, type Vault } from "../sealed-map.ts";
import { checkDatastore } from "./check-datastore.ts";
import type { ClusterDirectory, ListedCluster } from "./cluster-directory.ts";
import { openClusterFile } from "./cluster-file.ts";

export interface ClusterRestoresComponents {
  readonly clusterDirectory: Pick<ClusterDirectory, "all" | "get">;
  readonly files: Pick<FileStore, "fetch">;
  readonly calls: Pick<Procedures, "call">;
  /** Whether a node of this mesh, or of the one that it was restored from, has signed this; who was revoked since, too. */
  readonly isGenuine: (node: string, signed: Uint8Array, signature: Uint8Array) => boolean;
  readonly vault: Vault;
}

export interface ClusterRestoresOptions {
  /** Where a node keeps the keys of single files, sealed. */
  readonly keysPath: string;
  /** For data that K3s is about to get. */
  readonly directory: string;
}

/** What is known of a backup before it is opened. */
export type ClusterBackupFacts = Pick<ListedCluster, "id" | "cluster" | "datastore" | "madeAt" | "record">;

export interface OpenedCluster extends K3sRestore {
  readonly cluster: string;
  /** With which K3s opens the data. */
  readonly token: string;
  /** Deletes what was unpacked. */
  release(): Promise<void>;
}

/**
 * Opens data of clusters for K3s to go on with. The key of the emergency kit stays at the node that was given it, in memory:
 * the one that needs the data gets a key that opens this one file.
 */
export class ClusterRestores {
  readonly #components: ClusterRestoresComponents;
  readonly #options: ClusterRestoresOptions;
  readonly #keys: SealedMap<string>;
  #prepared: Promise<void> | undefined;
  readonly procedures: readonly Implementation[];

  constructor(components: ClusterRestoresComponents, options: ClusterRestoresOptions) {
    this.#components = components;
    this.#options = options;
    this.#keys = new SealedMap(components, { path: options.keysPath, schema: z.string() });
    this.procedures = [
      implement(keepClusterKey, async ({ backup, fileKey }) => {
        await this.prepare();
        await this.#keys.set(backup, fileKey);
      }),
    ];
  }

  /**
   * Reads the keys, and drops what a restore has left in clear that was cut off: its step unpacks it again. That step may go on
   * before the features of this peer have started, so the first caller that needs it does it.
   */
  prepare(): Promise<void> {
    this.#prepared ??= (async () => {
      await this.#keys.load();
      await rm(this.#options.directory, { recursive: true, force: true });
    })();
    return this.#prepared;
  }

  /**
   * @param id of a backup; the newest good one of the cluster when left out
   * @throws MeshError NOT_FOUND, FAILED_PRECONDITION
   */
  find(cluster: string, id?: string): ClusterBackupFacts {
    const { clusterDirectory } = this.#components;
    if (id !== undefined) {
      const found = clusterDirectory.get(id);
      if (found.cluster === cluster) return found;
      throw new MeshError("NOT_FOUND", `Backup ${id} is of cluster ${found.cluster}, not ${cluster}`);
    }
    const newest = clusterDirectory
      .all()
      .find(({ cluster: of, file, trial }) => of === cluster && file !== null && trial.state !== "failed");
    if (newest !== undefined) return newest;
    throw new MeshError("NOT_FOUND", `There is no backup of what is in cluster ${cluster}`);
  }

  /** @throws MeshError INVALID_ARGUMENT naming `kitKey` */
  async unlock(id: string, kitKey: string): Promise<FileKey> {
    const { file } = this.#components.clusterDirectory.get(id);
    return fileKeyOf(Buffer.from(file.header, "base64"), await readAgeKey(kitKey, "kitKey"), "kitKey");
  }

  /** Has a node be able to open one backup, until it has done so. */
  async give(id: string, key: FileKey, node: NodeId, context: CallContext): Promise<void> {
    const fileKey = Buffer.from(key).toString("base64");
    await this.#components.calls.call(keepClusterKey, { node, backup: id, fileKey }, context);
  }

  /**
   * Unpacks a backup on this node, and looks whether it is whole.
   *
   * @throws MeshError FAILED_PRECONDITION when nobody gave this node the key; as `FileStore.fetch` and `openClusterFile`
   */
  async open(id: string, signal: AbortSignal): Promise<OpenedCluster> {
    const { clusterDirectory, files, isGenuine } = this.#components;
    await this.prepare();
    const key = this.#keys.get(id);
    if (key === undefined) {
      throw new MeshError("FAILED_PRECONDITION", "This node does not have the key of the backup any more");
    }
    const { file } = clusterDirectory.get(id);
    const path = await files.fetch({ sha256: file.sha256, bytes: file.bytes }, { signal });
    const { directory } = this.#options;
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const target = join(directory, id);
    const release = async () => {
      for (const companion of ["", "-wal", "-shm"]) await rm(target + companion, { force: true });
    };
    await release();
    try {
      const fileKey = Buffer.from(key, "base64");
      const { about, token } = await openClusterFile(path, fileKey, { isGenuine, signal, target });
      await checkDatastore(target, signal);
      const hash = createHash("sha256");
      // Not that of `about`: SQLite may have tidied the file up when it was looked at.
      await pipeline(createReadStream(target), hash);
      const { cluster, datastore } = about;
      const sha256 = hash.digest("hex");
      return { cluster: cluster.id, datastore, file: { path: target, sha256 }, token, release };
    } catch (error) {
      await release();
      throw error;
    }
  }

  /** Forgets the key of a backup that is not needed any more. */
  async forget(id: string): Promise<void> {
    await this.prepare();
    if (this.#keys.get(id) !== undefined) await this.#keys.set(id, undefined);
  }
}

/** Gives a node what opens one backup of a cluster and no other, for it to restore it. No edge offers this. */
export const keepClusterKey = procedure({
  name: "backups.keep-cluster-key",
  summary: "Keep the key of one backup of a cluster, to restore it",
  input: z.strictObject({
    node: nodeIdSchema,
    backup: ulidSchema,
    fileKey: z.string().regex(/^[A-Za-z0-9+/]{22}==$/, "must be the key of a file"),
  }),
  output: z.null(),
  right: { verb: "create", resource: "clusters" },
  at: ({ node }) => node,
  effect: "write",
});
