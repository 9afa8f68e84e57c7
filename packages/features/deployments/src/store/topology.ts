/** How the replicas of a store find each other. */
export interface Topology {
  /** Host names by ordinal. Each replica finds its own in the variable `POD_NAME`. */
  readonly hosts: readonly string[];
  readonly listenAddress: string;
  readonly clientPort: number;
  /** Where the replicas agree on a leader: Sentinel's port, or etcd's peer port. */
  readonly peerPort: number;
}

/** The part of a Kubernetes container that depends on the engine. Its working directory is the replica's volume. */
export interface StoreContainer {
  readonly name: string;
  readonly command: readonly string[];
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  readonly startupProbe?: object;
  readonly readinessProbe?: object;
}

/** A replica as a client outside the cluster's pods reaches it. */
export interface Replica {
  /** Its entry in `Topology.hosts`. */
  readonly host: string;
  readonly ip: string;
}
