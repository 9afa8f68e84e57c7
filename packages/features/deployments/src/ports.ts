// This feature's dependencies on the peer and on other features. `peer/src/wiring` connects them.
import type { FeatureContext } from "@pi-controller/feature";
import type { NodeGpio } from "@pi-controller/hardware/schemas";
import type { Build, ClusterAccess } from "@pi-controller/kube";
import type { UploadedImages } from "@pi-controller/kube/images";
import type { CallContext } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { EventLog } from "@pi-controller/telemetry";
import type { RepositoriesPort } from "./backup/port.ts";
import type { NodeFigures } from "./gateway/call-figures.ts";
import type { manifest } from "./manifest.ts";
import type { Deployments } from "./registry/revisions.ts";

export type DeploymentsContext = FeatureContext<typeof manifest>;

export interface OwnKubeNode {
  /** `id` is the cluster's name in the mesh. A later cluster with the same name has another `uid`. */
  readonly cluster: { readonly id: string; readonly uid: string };
  readonly kubeName: string;
  readonly role: "server" | "agent";
}

/** The disk of K3s' data, as measured when its node joined the cluster. */
export interface MeasuredDisk {
  readonly bytes: number | null;
  readonly syncMs: number | null;
}

export interface MeshCluster {
  readonly id: string;
  readonly uid: string;
  /** The nodes that have been ready at least once, including offline ones. */
  readonly nodes: readonly {
    readonly node: NodeId;
    readonly kubeName: string;
    readonly role: "server" | "agent";
    readonly dataDisk?: MeasuredDisk | undefined;
  }[];
}

export interface DeploymentsPorts {
  /** @returns undefined if there is no such cluster */
  readonly findCluster: (id: string) => MeshCluster | undefined;
  readonly clusters: ClusterAccess;
  /** Reads the kubelet's kubeconfig, which every node of a cluster has. */
  readonly nodeKubeconfig: () => Promise<string>;
  readonly images: UploadedImages;
  readonly repositories: RepositoriesPort;
  /** The host names of Compose apps. */
  readonly appHosts: () => readonly string[];
  /** Whether a node answers to a host name. Cookies ignore ports, so an app with that name would get the logins to the node. */
  readonly isNodeHost: (host: string) => Promise<boolean>;
  /** Takes a name out of all roles and token scopes. */
  readonly endGrants: (name: string) => Promise<void>;
  /** Asks a node for its pins and buses. @throws MeshError */
  readonly describePins: (
    node: NodeId,
    call: CallContext,
  ) => Promise<Pick<NodeGpio, "header" | "i2cBuses" | "limits" | "reservedMilliwatts" | "spiDevices">>;
  /** This peer's log, from which the nodes' uptime is measured. */
  readonly eventLog: Pick<EventLog, "after" | "query">;
  readonly build: Build;
  /** Reads the admin kubeconfig, which only a server has. */
  readonly kubeconfig: () => Promise<string>;
  /** This node's membership in its cluster. */
  readonly ownNode: {
    /** Undefined while the node is in no cluster. */
    get(): OwnKubeNode | undefined;
    /** Calls back when that may have changed. */
    observe(listener: () => void): Unsubscribe;
  };
}

/** Dependencies of the feature's lazily loaded parts. Each picks the members that it uses. */
export interface DeploymentsComponents extends DeploymentsContext, DeploymentsPorts {
  readonly deployments: Deployments;
  /** The counters of the calls that this node has delivered. */
  readonly ownFigures: () => NodeFigures;
}
