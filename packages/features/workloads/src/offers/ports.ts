import type { FeatureContext } from "@pi-controller/feature";
import type { ClusterAccess, KubeConnection } from "@pi-controller/kube";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { manifest } from "../manifest.ts";

export type OffersContext = FeatureContext<typeof manifest>;

/** Identifies a cluster permanently. A later cluster with the same id has another `uid`. */
export interface ClusterKey {
  readonly id: string;
  readonly uid: string;
}

/** This node's place in its cluster. */
export interface OwnNode {
  readonly cluster: ClusterKey;
  readonly kubeName: string;
  readonly role: "server" | "agent";
}

export type Kube = Pick<
  KubeConnection,
  "close" | "create" | "delete" | "get" | "interrupt" | "merge" | "replace" | "watch"
>;

/** Port: this machine's network. */
export interface MachineNetwork {
  /** @param kubeconfig returns the text of the current kubeconfig */
  openApi(kubeconfig: () => Promise<string>): Kube;
  /** Its lasting IPv4 addresses. */
  addresses(): readonly string[];
  /** Opens a TCP connection and closes it again. Never rejects. */
  canConnect(address: string, port: number): Promise<boolean>;
}

/** What offers need from the peer and its other features. */
export interface OffersPorts {
  readonly clusters: {
    readonly find: (id: string) => ClusterKey | undefined;
    /** Calls back when a cluster has been created or deleted. */
    readonly observe: (listener: () => void) => Unsubscribe;
    /** Any member can add itself to this list. */
    readonly claimedServers: (cluster: ClusterKey) => Promise<readonly NodeId[]>;
    /** The cluster's nodes that run a peer. */
    nodesOf(cluster: ClusterKey): readonly { readonly kubeName: string }[];
    readonly access: Pick<ClusterAccess, "withApi">;
    /** `get` returns undefined while this node is in no cluster. */
    readonly ownNode: { get(): OwnNode | undefined; observe(listener: () => void): Unsubscribe };
    /** The pod and service ranges of this node's cluster. */
    readonly reserved: () => { readonly networks: readonly string[] };
  };
  /** Reads the admin's kubeconfig, which only servers have. */
  readonly kubeconfig: () => Promise<string>;
  /** Reads the kubelet's kubeconfig. */
  readonly nodeKubeconfig: () => Promise<string>;
  /** This peer's open connections, each with the multiaddr of the other end. */
  readonly connections: () => readonly { readonly peer: NodeId; readonly address: string }[];
  /** The real one by default. */
  readonly machine?: MachineNetwork;
}

/** A node port that the firewall has to open. */
export interface OfferedPort {
  readonly protocol: "tcp" | "udp";
  readonly port: number;
  /** The addresses of the other cluster's nodes. */
  readonly from: readonly string[];
}
