import { manifests } from "@pi-controller/catalog/manifests";
import { Documents, type Store } from "@pi-controller/document";
import {
  type AddressBook,
  type ConnectionGater,
  Connector,
  connectionUse,
  type Discovery,
  directGossip,
  type Gossip,
  Membership,
  type Network,
  type SelfReportSigner,
} from "@pi-controller/mesh";
import {
  createMeshWatch,
  createNodes,
  createRoster,
  type MembersPort,
  type MeshWatch,
  NodeDirectory,
  type NodesComponents,
  type NodeUseCases,
  type OwnEntryFile,
  type Roster,
} from "@pi-controller/roster";
import type { Service } from "@pi-controller/runtime";
import { type NodeId, siteOf } from "@pi-controller/schema";
import {
  EventCatchUp,
  type EventLog,
  EventStamper,
  Events,
  MetricsExchange,
  type MetricsExchangeOptions,
} from "@pi-controller/telemetry";
import {
  type ClockMachine,
  createTrustNews,
  isNameCertified,
  type NodeKey,
  TimeConfirmation,
  type Trust,
  type TrustNews,
  TrustReplicator,
} from "@pi-controller/trust";
import type { Component } from "../context.ts";
import type { CorePorts } from "./feature-ports.ts";

/** A member's identity, storage and network: real in the product, simulated in the simulation. */
export interface MeshStateComponents
  extends Pick<NodesComponents, "isPending" | "machinesOf" | "toMultiaddrs" | "unknownTo"> {
  readonly component: Component;
  readonly nodeKey: NodeKey;
  readonly signer: SelfReportSigner;
  readonly network: Network;
  /** The same without relays, if `network` has them. Failure detection asks other members by itself. */
  readonly directNetwork?: Network;
  /** See `RelayingNetwork`. The connector keeps the connections that circuits use. */
  readonly carriesCircuit?: (peer: NodeId) => boolean;
  readonly gossip: Gossip;
  readonly gater: ConnectionGater;
  readonly addressBook: AddressBook;
  readonly discovery?: Discovery | undefined;
  /** See `Membership`. */
  readonly sampleOverload?: (() => boolean) | undefined;
  readonly trust: Trust;
  readonly clockMachine: ClockMachine;
  readonly documentStore: Store;
  readonly eventLog: EventLog;
  readonly ownEntryFile?: OwnEntryFile;
}

export interface MeshStateOptions {
  /** This node's name until the roster has one for it. */
  readonly name: string;
  readonly version: string;
  readonly bootEpoch: number;
  /** Unix time in ms. */
  readonly startedAtMs: number;
  /** Addresses at which to find the mesh; see `Connector`. */
  readonly join: readonly string[];
  /** See `DocumentsOptions`. */
  readonly recover: boolean;
  /** See `Membership`. */
  readonly toleratedStallMs?: number | undefined;
  /** See `MetricsExchangeOptions`. */
  readonly metricsHistoryPoints?: number | undefined;
}

/** The state that members exchange with each other. */
interface Replication {
  readonly membership: Membership;
  readonly documents: Documents;
  readonly directory: NodeDirectory;
  readonly replicator: TrustReplicator;
  readonly news: TrustNews;
  readonly events: Events;
  readonly eventCatchUp: Service;
  readonly metrics: MetricsExchange;
}

/** The replicated state, and the list of nodes that is derived from it. */
export interface MeshState extends Replication {
  readonly roster: Roster;
  readonly connector: Connector;
  /** The network for features and operations. The connector keeps the connections that they use. */
  readonly featureNetwork: Network;
  readonly watch: MeshWatch;
  readonly nodes: NodeUseCases;
  readonly time: TimeConfirmation;
}

/** Creates everything through which a member knows the mesh and stays connected to it. Starts nothing. */
export function createMeshState(
  components: MeshStateComponents,
  options: MeshStateOptions,
  ports: () => CorePorts,
): MeshState {
  const { addressBook, component, discovery, gater, network, trust } = components;
  const { isPending, machinesOf, toMultiaddrs, unknownTo } = components;
  const { bootEpoch, name, startedAtMs, version } = options;
  const { self } = network;
  const replication = createReplication(components, options, (peer) => connector.isNeeded(peer));
  const { directory, documents, membership, metrics } = replication;
  const events = replication.events.of(manifests.roster);
  const members = membersOf(trust);
  const roster = createRoster(
    { ...component("roster"), directory, documents, members, membership, addressBook, metrics },
    { self },
  );
  const { clock } = component("connector");
  const use = connectionUse(network, clock);
  const connector: Connector = new Connector(
    {
      ...component("connector"),
      network,
      gater,
      addressBook,
      members: () => roster.peers(),
      observeMembers: (listener) => members.observe(listener),
      lastUsedMs: (peer) => (components.carriesCircuit?.(peer) ? clock.monotonic() : use.lastUsedMs(peer)),
      isBusy: () => membership.isBusy(),
      ...(discovery === undefined ? {} : { discovery }),
    },
    { join: options.join },
  );
  const watch = createMeshWatch(
    { ...component("mesh"), membership, documents, events, nameOf: (id) => roster.nameOf(id) },
    { self },
  );
  const nodes = createNodes(
    {
      ...component("roster"),
      network,
      addressBook,
      directory,
      discovery,
      documents,
      members,
      membership,
      metrics,
      events,
      isPending,
      reservedHostNames: () => ports().reservedHostNames(),
      clockBehindByMs: (id) => (id === self ? trust.clock.status().behindByMs : trust.clock.behindByMsOf(id)),
      partition: () => watch.partition(),
      machinesOf,
      unknownTo,
      toMultiaddrs,
    },
    { version, bootEpoch, startedAtMs, name },
  );
  const time = createTimeConfirmation(components, replication, ports);
  return { ...replication, roster, connector, featureNetwork: use.network, watch, nodes, time };
}

function createTimeConfirmation(
  { clockMachine, component, network, trust }: MeshStateComponents,
  { events, membership, metrics }: Replication,
  ports: () => CorePorts,
): TimeConfirmation {
  // Samples carry their sender's time, which shows whether this node's clock agrees with the others.
  const clocks = () => new Map([...metrics.clocks()].filter(([node]) => trust.view.members.has(node)));
  trust.clock.compareWith(clocks);
  return new TimeConfirmation({
    ...component("trust"),
    network,
    clocks,
    machine: clockMachine,
    nodeClock: trust.clock,
    others: () =>
      [...trust.view.members.keys()].filter(
        (id) => id !== network.self && membership.member(id)?.state === "alive",
      ),
    policy: () => ports().timePolicy(),
    onOverdue: () => events.emit("security.clock.unconfirmed", { node: network.self, data: {} }),
  });
}

/** @param isNeeded whether the connector wants to keep the connection to a peer */
function createReplication(
  components: MeshStateComponents,
  { bootEpoch, metricsHistoryPoints, recover, toleratedStallMs }: MeshStateOptions,
  isNeeded: (peer: NodeId) => boolean,
): Replication {
  const { component, gater, gossip, network, signer, trust } = components;
  const siteOfNode = (id: NodeId): string => siteOf(directory.get(id));
  const membership = new Membership(
    {
      ...component("membership"),
      network: components.directNetwork ?? network,
      gossip,
      gater,
      signer,
      isNeeded,
      hasAddress: (peer) => components.addressBook.addressesOf(peer).length > 0,
      isAtOtherSite: (peer) => siteOfNode(peer) !== siteOfNode(network.self),
      sampleOverload: components.sampleOverload,
    },
    { bootEpoch, toleratedStallMs },
  );
  const documents = new Documents(
    {
      ...component("documents"),
      network,
      gossip,
      store: components.documentStore,
      isAlone: () => [...trust.view.members.keys()].every((id) => id === network.self),
      reachablePeers: () => network.status().connections.map(({ peer }) => peer),
      isNeeded,
    },
    { recover },
  );
  const directory = new NodeDirectory({
    ...component("roster"),
    documents,
    members: membersOf(trust),
    ownEntryFile: components.ownEntryFile,
    signer,
  });
  const document = documents.mesh;
  const replicator = new TrustReplicator({
    ...component("trust"),
    trust,
    document,
    memberCount: () => trust.view.members.size,
    ...(trust.view.members.size > 1 && { caughtUp: documents.synced }),
  });
  const news = createTrustNews({ trust, network });
  const events = createEvents(components, membership, bootEpoch);
  const metrics = createMetricsExchange(components, membership, {
    bootEpoch,
    historyPoints: metricsHistoryPoints,
    membersAtStart: trust.view.members.size,
  });
  return { membership, directory, documents, replicator, news, ...events, metrics };
}

function createEvents(
  { component, eventLog: log, gossip, network, signer, trust }: MeshStateComponents,
  membership: Membership,
  bootEpoch: number,
): Pick<Replication, "eventCatchUp" | "events"> {
  const common = { ...component("events"), log, signer };
  const options = { self: network.self, manifests: Object.values(manifests) };
  const eventCatchUp = new EventCatchUp(
    {
      ...common,
      network,
      members: () => [...trust.view.members.keys()],
      observeReturns: (listener) =>
        membership.observe(({ id, member, previous }) => {
          if (previous === "dead" && member.state === "alive") listener(id);
        }),
    },
    options,
  );
  const events = new Events(
    {
      ...common,
      gossip,
      hasAudience: () => network.status().connections.length > 0,
      onUnheard: () => eventCatchUp.search(),
      stamper: new EventStamper(common, { bootEpoch }),
    },
    options,
  );
  return { eventCatchUp, events };
}

function createMetricsExchange(
  { component, gossip, network, signer, trust }: MeshStateComponents,
  membership: Membership,
  options: MetricsExchangeOptions,
): MetricsExchange {
  const isMember = (id: NodeId) => trust.view.members.has(id);
  const alive = () =>
    [...membership.members().values()].filter(({ state }) => state === "alive").map(({ id }) => id);
  return new MetricsExchange(
    {
      ...component("metrics"),
      network,
      gossip: directGossip({ ...component("metrics"), network, gossip, alive }),
      signer,
      memberCount: () => membership.size,
      isMember,
    },
    options,
  );
}

function membersOf(trust: Trust): MembersPort {
  return {
    has: (id) => trust.view.members.has(id),
    all: () => [...trust.view.members.keys()],
    isCertified: (id, name) => isNameCertified(trust.view, id, name),
    observe: (listener) => trust.observe(() => listener()),
  };
}
