import { Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { DeploymentsComponents, MeshCluster } from "../ports.ts";
import {
  type ClusterReport,
  TERM_ID,
  termsCollection,
  type UnitStatus,
  unitStatusesCollection,
} from "./unit-status.ts";

export interface StatusReaderComponents extends Pick<DeploymentsComponents, "findCluster"> {
  readonly clusters: Pick<DeploymentsComponents["clusters"], "names">;
  readonly documents: Pick<DeploymentsComponents["documents"], "node">;
  readonly membership: Pick<DeploymentsComponents["membership"], "all" | "observe" | "stateOf">;
}

/** The server whose statuses count for a cluster. */
export interface Publisher {
  readonly node: NodeId;
  readonly term: number;
  readonly isLeading: boolean;
}

/** Reads the statuses that the clusters' leaders publish. It keeps no state, and asks no other node. */
export class StatusReader {
  readonly #components: StatusReaderComponents;

  constructor(components: StatusReaderComponents) {
    this.#components = components;
  }

  /** One report for each existing cluster, whether or not the deployment runs there. */
  reports(deployment: string): ClusterReport[] {
    return this.#components.clusters.names().flatMap((cluster) => this.report(deployment, cluster) ?? []);
  }

  /** @returns undefined if there is no such cluster */
  report(deployment: string, clusterId: string): ClusterReport | undefined {
    const { findCluster, membership } = this.#components;
    const cluster = findCluster(clusterId);
    if (cluster === undefined) return undefined;
    const publisher = this.publisherOf(cluster);
    const isUp = (node: NodeId): boolean => ["alive", "suspect"].includes(membership.stateOf(node));
    // A cluster gets its first leader only with its first deployment.
    const isReachable = publisher
      ? publisher.isLeading && isUp(publisher.node)
      : serversOf(cluster).some(isUp);
    const status = publisher && this.#statuses(publisher.node).get(deployment);
    return { cluster: clusterId, isReachable, status };
  }

  /** @returns undefined if no server of the cluster has led yet */
  publisherOf(cluster: MeshCluster): Publisher | undefined {
    const publishers = serversOf(cluster).flatMap((node) => {
      const record = this.#components.documents.node(node).collection(termsCollection).get(TERM_ID);
      return record?.clusterUid === cluster.uid
        ? [{ node, term: record.term, isLeading: record.isLeading }]
        : [];
    });
    return publishers.sort((a, b) => b.term - a.term || (a.node < b.node ? -1 : 1))[0];
  }

  statusesFrom({ node }: Publisher): readonly UnitStatus[] {
    return this.#statuses(node).all();
  }

  /** Calls back with the deployments whose statuses changed, or with undefined when a cluster's leader did. */
  observe(listener: (deployments: readonly string[] | undefined) => void): Unsubscribe {
    const { documents, membership } = this.#components;
    const subscriptions = new Subscriptions();
    const observed = new Set<NodeId>();
    const observeNewNodes = (): void => {
      for (const node of membership.all().filter((each) => !observed.has(each))) {
        observed.add(node);
        const terms = documents.node(node).collection(termsCollection);
        subscriptions.add(
          this.#statuses(node).observe((changes) => listener(changes.map(({ id }) => id))),
          terms.observe(() => listener(undefined)),
        );
      }
    };
    observeNewNodes();
    subscriptions.add(membership.observe(observeNewNodes));
    return () => subscriptions.end();
  }

  #statuses(node: NodeId) {
    return this.#components.documents.node(node).collection(unitStatusesCollection);
  }
}

function serversOf({ nodes }: MeshCluster): NodeId[] {
  return nodes.filter(({ role }) => role === "server").map(({ node }) => node);
}
