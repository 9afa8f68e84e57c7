import type { Documents } from "@pi-controller/document";
import type { Discovery, Membership, Network } from "@pi-controller/mesh";
import {
  type MembershipState,
  type MeshView,
  membershipStateSchema,
  type NodeId,
  type NodeMetrics,
  type NodePage,
  type NodeQuery,
  type NodeRecord,
  type NodeRegistration,
  type NodeView,
  siteOf,
} from "@pi-controller/schema";
import type { MetricsExchange } from "@pi-controller/telemetry";
import type { NodeDirectory } from "./directory.ts";
import type { Partition } from "./mesh-watch.ts";
import { listNodes } from "./node-list.ts";
import { NodeRegistry, type NodeRegistryComponents, type RequestContext } from "./node-registry.ts";
import { type NodeViews, type NodeViewsComponents, nodeViews } from "./node-views.ts";

export interface NodesComponents extends NodeRegistryComponents, NodeViewsComponents {
  readonly network: Pick<Network, "self" | "dial" | "status">;
  readonly documents: Pick<Documents, "mesh" | "node" | "status">;
  readonly membership: Pick<Membership, "isRemote" | "member" | "localHealth">;
  readonly metrics: Pick<MetricsExchange, "last" | "history" | "staleAfterMs" | "watch">;
  readonly discovery: Pick<Discovery, "status"> | undefined;
  readonly partition: () => Partition | undefined;
  /** Members that do not know this node. */
  readonly unknownTo?: (() => readonly string[]) | undefined;
}

export interface NodesOptions {
  readonly version: string;
  readonly bootEpoch: number;
  /** Wall clock in ms. */
  readonly startedAtMs: number;
  /** Shown while this node is not in the roster yet. */
  readonly name: string;
}

/** A record with its revision, which changes with every write and is used for `ETag` and `If-Match`. */
export interface Revised<T> {
  readonly value: T;
  readonly revision: string;
}

/** Reads and changes the list of nodes. All rules are here, and none in the edges. */
export interface NodeUseCases
  extends Pick<
      NodeRegistry,
      "admit" | "describeSelf" | "forget" | "merge" | "remove" | "requireFreeName" | "restoreMachine"
    >,
    Pick<NodeDirectory, "firstOf" | "follow">,
    Pick<NodeViews, "apiOf"> {
  /** Like `get` and `metrics`, it makes the other nodes send live metrics for a while. Periodic work should use `all`. */
  list(query: NodeQuery): NodePage;
  /** Every node, sorted by name. */
  all(): readonly NodeView[];
  /** @throws MeshError NOT_FOUND */
  get(id: NodeId): Revised<NodeView>;
  /**
   * @throws MeshError ALREADY_EXISTS if another node has the name; FAILED_PRECONDITION if the peer at the address needs
   *   approval; UNAVAILABLE if a member answers there but is not in the roster yet
   */
  register(
    registration: NodeRegistration,
    context: RequestContext,
  ): Promise<Revised<NodeView> & { readonly created: boolean }>;
  /** @throws MeshError NOT_FOUND */
  metrics(id: NodeId, query: { readonly since?: string | undefined; readonly limit: number }): NodeMetrics;
  /** A node's latest sample. Unlike `metrics`, it causes no traffic. */
  lastMetrics: NodeViews["metrics"];
  /** Empty for an unknown node, too. */
  siteOf(id: NodeId): string;
  /** Calls back when a node may have been added, renamed, labelled or removed. */
  observe(listener: () => void): () => void;
  mesh(): MeshView;
}

/** Creates the use cases that list and change the mesh's nodes. */
export function createNodes(components: NodesComponents, options: NodesOptions): NodeUseCases {
  const views = nodeViews(components);
  const registry = new NodeRegistry(components);
  const { directory } = components;
  const revised = (record: NodeRecord): Revised<NodeView> => {
    const node = directory.get(record.id) ?? record;
    return { value: views.view(node), revision: directory.revisionOf(node) };
  };
  const watch = (id: NodeId) => {
    if (id !== components.network.self) components.metrics.watch();
  };
  return {
    remove: (id, ifMatch, context) => registry.remove(id, ifMatch, context),
    admit: (id, wish) => registry.admit(id, wish),
    merge: (machine, member, context) => registry.merge(machine, member, context),
    forget: (id, context) => registry.forget(id, context),
    restoreMachine: (saved) => registry.restoreMachine(saved),
    describeSelf: (naming, context) => registry.describeSelf(naming, context),
    requireFreeName: (name, except) => registry.requireFreeName(name, except),
    firstOf: (id) => directory.firstOf(id),
    follow: (edits) => directory.follow(edits),
    siteOf: (id) => siteOf(directory.get(id)),
    apiOf: (id) => views.apiOf(id),
    lastMetrics: (id) => views.metrics(id),
    observe: (listener) => directory.observe(listener),
    list(query) {
      components.metrics.watch();
      return listNodes(views.all(), query);
    },
    all: () => listNodes(views.all(), { limit: Number.POSITIVE_INFINITY, sort: "name" }).items,
    get(id) {
      watch(id);
      return revised(registry.get(id));
    },
    async register(registration, context) {
      const { record, created } = await registry.register(registration, context);
      return { ...revised(record), created };
    },
    metrics(id, { since, limit }): NodeMetrics {
      registry.get(id);
      watch(id);
      return {
        node: id,
        last: views.metrics(id),
        history: components.metrics
          .history(id, { sinceMs: since === undefined ? undefined : Date.parse(since), limit })
          .map(({ sample }) => sample),
      };
    },
    mesh: () => meshView(components, options, views),
  };
}

function meshView(components: NodesComponents, options: NodesOptions, views: NodeViews): MeshView {
  const { network, discovery, documents, membership, clock } = components;
  const status = network.status();
  const nodes = views.all();
  const count = (state: MembershipState) => nodes.filter((node) => node.membership.state === state).length;
  const counts = Object.fromEntries(membershipStateSchema.options.map((state) => [state, count(state)]));
  const partition = components.partition();
  const unknownTo = components.unknownTo?.() ?? [];
  return {
    node: network.self,
    name: nodes.find((node) => node.self)?.name ?? options.name,
    version: options.version,
    bootEpoch: options.bootEpoch,
    startedAt: new Date(options.startedAtMs).toISOString(),
    asOf: new Date(clock.now()).toISOString(),
    addresses: [...status.addresses],
    counts: counts as MeshView["counts"],
    partition:
      partition === undefined
        ? null
        : { since: new Date(partition.sinceMs).toISOString(), unreachable: [...partition.unreachable] },
    ...(unknownTo.length === 0 ? {} : { unknownTo: [...unknownTo] }),
    connections: status.connections.map(({ peer, openedAtMs, ...connection }) => ({
      node: peer,
      ...connection,
      openedAt: new Date(openedAtMs).toISOString(),
    })),
    discovery: [...(discovery?.status() ?? [])],
    document: documents.status(),
    localHealth: membership.localHealth(),
  };
}
