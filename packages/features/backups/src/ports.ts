import type { KnownNodes } from "@pi-controller/feature";
import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import type { NodeId } from "@pi-controller/schema";
import type { ClusterData } from "./clusters/cluster-file.ts";

export interface BackupNodes extends KnownNodes {
  /** Undefined until the node has described its board. */
  memoryBytesOf(node: NodeId): number | undefined;
}

/** An emergency stop that a node takes along to a mesh with new keys. */
export interface SavedStop {
  readonly by: string;
  readonly reason: string;
}

/** Port: the pin data that a backup part cannot restore by itself, because it comes back before anybody has logged in. */
export interface PinRestores {
  /** Publishes the quotas and policy that were signed when the mesh was founded. */
  restoreSettings(signed: readonly unknown[]): Promise<void>;
  /** An emergency stop that holds this node's outputs now. */
  activeStop(): SavedStop | undefined;
  /** Stops this node's outputs. */
  restoreStop(saved: SavedStop): Promise<void>;
}

/** What the admin has typed for a restore. It is only ever kept in memory. */
export interface RestoreSecrets {
  readonly password: string;
  readonly kitKey: string;
}

/** Port: lets a restore act for the admin who began it, before anybody has logged in. */
export interface UnattendedRestore {
  /** Hands over the secrets once, if this process has founded the mesh. */
  takeSecrets(): RestoreSecrets | undefined;
  /** Resolves once all features have started. @throws MeshError UNAUTHENTICATED if the token has expired */
  logIn(token: string): Promise<TokenLogin>;
}

export interface TokenLogin extends Pick<PartRestoreRequest, "calls" | "context"> {
  /** Lets the token expire now. What it has signed stays in force. */
  readonly logOut: () => Promise<unknown>;
}

export interface TrialRequest {
  /** The encrypted file. */
  readonly backup: string;
  /** A key that decrypts it. */
  readonly key: string;
  /** An admin of the mesh that was backed up. */
  readonly userName: string;
}

export interface TrialOutcome {
  readonly state: "passed" | "failed";
  /** What has not come back as it was saved. After a pass, the objects that could not be tried. */
  readonly problem: string | null;
}

/** Port: restores a backup into a peer that is thrown away afterwards. */
export interface RestoreTrial {
  /** Why this machine cannot run a trial now, such as too little memory; undefined if it can. */
  refusal(): string | undefined;
  /** @throws MeshError if the restore itself fails */
  run(request: TrialRequest, signal: AbortSignal): Promise<TrialOutcome>;
  /** Set only in the temporary peer. It passes the outcome to the peer that waits in `run`. */
  readonly report?: ((outcome: TrialOutcome) => void) | undefined;
}

/** A cluster that this node is a server of. */
export interface SavedCluster {
  readonly id: string;
  readonly uid: string;
  /** The K3s version. */
  readonly version: string;
  /** The cluster's record, which only the clusters feature interprets. */
  readonly record: Readonly<Record<string, unknown>>;
}

/** Port: the data of this node's cluster. */
export interface ClusterSource {
  /** The cluster that this node has to back up. One server does that for each cluster; all other nodes get undefined. */
  inTurn(): SavedCluster | undefined;
  /** Takes a snapshot, lets `use` read it once, and deletes it. @throws MeshError if a root action fails */
  read<T>(use: (data: ClusterData) => Promise<T>): Promise<T>;
}

/** Port: snapshots of the datastore of this node's K3s server. */
export interface K3sSnapshots {
  saveK3sSnapshot(name: string): Promise<unknown>;
  /** @returns the size of the whole snapshot, and its next chunk in base64 */
  readK3sSnapshot(query: {
    name: string;
    offset: number;
  }): Promise<Pick<ClusterData, "bytes" | "datastore"> & { readonly content: string }>;
  removeK3sSnapshot(name: string): Promise<void>;
  /** The secret that decrypts the datastore. */
  serverToken(): Promise<string>;
}
