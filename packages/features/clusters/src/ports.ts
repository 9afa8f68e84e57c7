import type { FeatureContext } from "@pi-controller/feature";
import type { SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import type { TransferOptions } from "@pi-controller/files";
import type { Host, HostFacts, K3sRestore } from "@pi-controller/hosts";
import type { CallContext } from "@pi-controller/procedures";
import type { Board, NodeId } from "@pi-controller/schema";
import type { K3sFiles } from "./contract/k3s-schemas.ts";
import type { manifest } from "./manifest.ts";
import type { K3sClient } from "./root/index.ts";

/** The dependencies of clusters on other features. */
export interface ClustersPorts {
  readonly releases: K3sReleases;
  /** Inspects this machine now. `boardOf` dates from the peer's start, and a bus can be turned on without a reboot. */
  readonly detectBoard: () => Promise<Board>;
  /** Not called before the peer starts. */
  readonly backups: () => ClusterBackups;
  /** The mesh's virtual IP address, if it has one. Not called before the peer starts. */
  readonly virtualAddress: () => string | undefined;
  readonly addressSetup: VirtualAddressSetup;
  /** Sentences that name the pins, apps and other workloads that a change affects, as far as the caller may see them. */
  readonly impactRemarks: (impact: ClusterImpact, call: CallContext) => Promise<readonly string[]>;
  /** Sentences that say what a restart does to these nodes' devices, as far as the caller may see them. */
  readonly deviceRemarks: (
    nodes: readonly NodeId[],
    action: "restart",
    call: CallContext,
  ) => Promise<readonly string[]>;
}

/** What a plan ends or moves in a cluster. */
export interface ClusterImpact {
  readonly cluster: string;
  /** `detach` takes only the pins from nodes of an adopted cluster. */
  readonly change: "drain" | "remove" | "detach" | "restore" | "delete";
  /** The nodes that it concerns; all by default. */
  readonly kubeNames?: readonly string[];
}

/** Port: gives the mesh the virtual address through which `kubectl` survives the loss of a server. */
export interface VirtualAddressSetup {
  /** Whether the mesh has one, and at least two nodes may hold it. */
  canMove(): boolean;
  /** @throws MeshError INVALID_ARGUMENT that says why the mesh cannot have the address; PERMISSION_DENIED */
  check(address: string, call: CallContext): Promise<void>;
  /** Changes nothing. @returns the caller's signed choice, with which any node can set the address later */
  sign(address: string, call: CallContext): Promise<string>;
  /** Does nothing if the mesh has that address. @throws MeshError FAILED_PRECONDITION if it has another one */
  set(choice: string): Promise<void>;
  /** Removes the address, unless somebody else has set it. */
  unset(choice: string): Promise<void>;
  /** Installs keepalived on this machine, unless it is there. @throws MeshError with the cause */
  install(): Promise<void>;
}

export interface ClustersComponents
  extends ClustersPorts,
    Pick<FeatureContext, "clock" | "random" | "logger" | "newId" | "calls" | "caughtUp" | "operations">,
    Pick<FeatureContext, "nodes" | "boardOf" | "siteOf" | "hostNames" | "network" | "timeZone">,
    Pick<FeatureContext<typeof manifest>, "apiUrlsOf" | "isSimulated" | "now" | "paths" | "state">,
    Pick<SignedCollectionComponents, "signatures"> {
  readonly trust: SignedCollectionComponents["trust"] & {
    /** The nodes that were revoked or have left the mesh, by verified statements. */
    readonly view: { readonly revocations: ReadonlyMap<NodeId, unknown> };
  };
  readonly roster: Pick<FeatureContext["roster"], "all" | "observe">;
  readonly host: Host & K3sClient;
  readonly events: Pick<FeatureContext<typeof manifest>["events"], "emit">;
  readonly documents: Omit<FeatureContext["documents"], "status">;
}

export interface ClustersOptions {
  /** When this program was built, in ms since 1970. A clock that shows an earlier time is wrong. */
  readonly buildDateMs: number;
}

/** The facts about a cluster backup that are known without decrypting it. */
export interface SavedCluster {
  readonly id: string;
  readonly madeAt: string;
  /** Null if it is unknown until the backup is opened. */
  readonly datastore: K3sRestore["datastore"] | null;
  /** The cluster's record at the time of the backup; null until the backup is opened. */
  readonly record: unknown;
}

export interface OpenedCluster extends K3sRestore {
  /** The id of the cluster that was backed up. */
  readonly cluster: string;
  /** The server token, with which K3s decrypts the data. */
  readonly token: string;
  /** Deletes the unpacked data. Call it once K3s has its own copy. */
  release(): Promise<void>;
}

/** Port: backups of the data of clusters. */
export interface ClusterBackups {
  /**
   * @param backup defaults to the newest good one
   * @throws MeshError NOT_FOUND, FAILED_PRECONDITION
   */
  find(cluster: string, backup?: string): SavedCluster;
  /**
   * @returns a key to this backup only
   * @throws MeshError INVALID_ARGUMENT naming `kitKey`
   */
  unlock(backup: string, kitKey: string, context: CallContext): Promise<Uint8Array>;
  /** Sends that key to a node, which keeps it until `forget`. */
  give(backup: string, key: Uint8Array, node: NodeId, context: CallContext): Promise<void>;
  /** Unpacks and verifies the data on this node. @throws MeshError that says what is wrong */
  open(backup: string, signal: AbortSignal): Promise<OpenedCluster>;
  forget(backup: string): Promise<void>;
}

/** Port: the files of K3s releases, from this node, another node, an upload or the internet. */
export interface K3sReleases {
  /**
   * The default version: the newest that the mesh has files for, or else the recommended one.
   *
   * @throws MeshError FAILED_PRECONDITION, with advice, if there is none for one of the architectures
   */
  newest(architectures: readonly HostFacts["architecture"][]): Promise<string>;
  /** @throws MeshError FAILED_PRECONDITION, with advice, if the version is unavailable for one of the architectures */
  check(version: string, architectures: readonly HostFacts["architecture"][]): Promise<void>;
  /** Whether all files of a version are on this node, going by local knowledge only. */
  has(version: string, architecture: HostFacts["architecture"]): boolean;
  /**
   * Fetches the files of a version to this node, and checks each against the hash that a user signed or K3s publishes. Nodes that
   * ask at the same time share one download.
   *
   * @returns their local paths and hashes
   * @throws MeshError FAILED_PRECONDITION as `check`; as `FileStore.fetch`
   */
  provide(
    version: string,
    architecture: HostFacts["architecture"],
    options: TransferOptions & { readonly onSize?: (totalBytes: number) => void },
  ): Promise<K3sFiles>;
}
