import type { FeatureContext } from "@pi-controller/feature";
import type { TransferOptions } from "@pi-controller/files";
import type { HostFacts, K3sFiles, K3sRestore } from "@pi-controller/hosts";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";

/** What clusters need of other features. */
export interface ClustersPorts {
  readonly releases: K3sReleases;
  /** Once the peer is put together. */
  readonly backups: () => ClusterBackups;
}

export interface ClustersComponents
  extends ClustersPorts,
    Pick<FeatureContext, "clock" | "random" | "logger" | "newId" | "calls" | "operations">,
    Pick<FeatureContext, "nodes" | "boardOf" | "hostNames" | "host" | "network" | "signatures"> {
  readonly documents: Omit<FeatureContext["documents"], "status">;
}

export interface ClustersOptions {
  /** When this program was built, in ms since 1970: no clock that is right says less. */
  readonly buildDateMs: number;
}

/** What is known of a backup of a cluster before it is opened. */
export interface SavedCluster {
  readonly id: string;
  readonly madeAt: string;
  /** Null where that only shows when it is opened. */
  readonly datastore: K3sRestore["datastore"] | null;
  /** The cluster's record at the time of the backup; null until the backup is opened. */
  readonly record: unknown;
}

export interface OpenedCluster extends K3sRestore {
  /** Id of the cluster that it is of. */
  readonly cluster: string;
  /** With which K3s opens the data. */
  readonly token: string;
  /** To be called when K3s has the data. */
  release(): Promise<void>;
}

/** Port: backups of what is in clusters. */
export interface ClusterBackups {
  /** @param backup the newest good one when left out. @throws MeshError NOT_FOUND, FAILED_PRECONDITION */
  find(cluster: string, backup?: string): SavedCluster;
  /** @returns what opens this backup alone. @throws MeshError INVALID_ARGUMENT naming `kitKey` */
  unlock(backup: string, kitKey: string): Promise<Uint8Array>;
  /** Has a node be able to open it, until it is told to forget that. */
  give(backup: string, key: Uint8Array, node: NodeId, context: CallContext): Promise<void>;
  /** Has the data on this node, found whole. @throws MeshError that says what is wrong */
  open(backup: string, signal: AbortSignal): Promise<OpenedCluster>;
  forget(backup: string): Promise<void>;
}

/** Port: files of K3s' releases, wherever they come from: this node, another one, an upload, the internet. */
export interface K3sReleases {
  /**
   * What a cluster gets when nobody names a version: the newest that this mesh has files for, or else the recommended one.
   *
   * @throws MeshError FAILED_PRECONDITION, with what to do, when there is none for one of the architectures
   */
  newest(architectures: readonly HostFacts["architecture"][]): Promise<string>;
  /** @throws MeshError FAILED_PRECONDITION, with what to do, when the version cannot be had for one of them */
  check(version: string, architectures: readonly HostFacts["architecture"][]): Promise<void>;
  /** Whether all files of a version are on this node, as far as is known without asking anybody. */
  has(version: string, architecture: HostFacts["architecture"]): boolean;
  /**
   * Has the files of a version on this node, each checked against the hash that a user signed or K3s publishes. Nodes that ask at
   * the same time share one download.
   *
   * @returns where they lie here, with the hashes that they have
   * @throws MeshError FAILED_PRECONDITION as `check`; as `FileStore.fetch`
   */
  provide(
    version: string,
    architecture: HostFacts["architecture"],
    options: TransferOptions & { readonly onSize?: (totalBytes: number) => void },
  ): Promise<K3sFiles>;
}
