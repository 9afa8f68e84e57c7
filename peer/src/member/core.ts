import { earlierAuditMethod } from "@pi-controller/access";
import { Documents, type Store } from "@pi-controller/document";
import type { Feature, KnownNodes } from "@pi-controller/feature";
import {
  type AddressBook,
  type ConnectionGater,
  Connector,
  type Discovery,
  directGossip,
  type Gossip,
  Membership,
  type MemberView,
  type Network,
  type SelfReportSigner,
} from "@pi-controller/mesh";
import {
  createMeshWatch,
  createNodes,
  createRoster,
  type MembersPort,
  type NodesComponents,
  type NodeUseCases,
  type Roster,
  selfRegistration,
} from "@pi-controller/nodes";
import { createOperations, type Operations } from "@pi-controller/operations";
import { createPins, earlierPinMethods, type MemberPins, type PinMachine } from "@pi-controller/pins";
import {
  type CallAudit,
  Dispatcher,
  type MeshNodes,
  type Procedures,
  type UserEvidence,
} from "@pi-controller/procedures";
import type { Service, UnsyncedPage } from "@pi-controller/runtime";
import type { Board, EventData, EventType, NodeId } from "@pi-controller/schema";
import { type EventLog, Events, MetricsExchange } from "@pi-controller/telemetry";
import {
  createTrustNews,
  type MeshSecrets,
  type NodeKey,
  secretRollover,
  type Trust,
  TrustCarrier,
  type TrustNews,
  userByName,
} from "@pi-controller/trust";
import type { Component } from "../context.ts";
import { forgetRevoked } from "./forget-revoked.ts";
import { sealOf } from "./own-seal.ts";
import { trustUpkeep } from "./trust-upkeep.ts";

/** What a member stands on: its identity, what it keeps, and the ways to others. */
export interface MemberCoreComponents<Security extends CoreSecurity, Each extends Feature>
  extends Pick<NodesComponents, "isPending" | "machinesOf" | "toMultiaddrs" | "unknownTo"> {
  readonly component: Component;
  readonly nodeKey: NodeKey;
  /** This node's identity, in the form that libp2p has it in. */
  readonly privateKey: { readonly raw: Uint8Array };
  readonly signer: SelfReportSigner;
  readonly network: Network;
  readonly gossip: Gossip;
  readonly gater: ConnectionGater;
  readonly addressBook: AddressBook;
  readonly discovery?: Discovery | undefined;
  readonly trust: Trust;
  readonly secrets: MeshSecrets;
  readonly documentStore: Store;
  readonly documentClockPage: UnsyncedPage;
  readonly eventLog: EventLog;
  readonly board: () => Promise<Board>;
  readonly pinMachine: PinMachine;
  /** Who may do what, once the parts that it stands on are there. */
  readonly security: (parts: CoreParts) => Security;
  readonly features: (parts: FeatureParts<Security>) => readonly Each[];
  /** Where this peer's API answers, once it does. */
  readonly apiUrls: () => readonly string[];
}

export interface MemberCoreOptions {
  /** What it is called unless the roster says otherwise. */
  readonly name: string;
  readonly version: string;
  readonly bootEpoch: number;
  /** Wall clock, ms since 1970. */
  readonly startedAtMs: number;
  /** Where to find the mesh; see `Connector`. */
  readonly join: readonly string[];
  /** See `DocumentsOptions`. */
  readonly recover: boolean;
  /** Whether a TPM protects this node's private keys. */
  readonly keysInTpm?: boolean;
}

/** The parts of a member that security stands on. */
export interface CoreParts {
  readonly membership: Membership;
  readonly documents: Documents;
  readonly events: Events;
  readonly roster: Roster;
  readonly news: TrustNews;
  readonly nodes: NodeUseCases;
}

export interface CoreSecurity {
  readonly evidence: UserEvidence;
  /** Of what other nodes' users have asked of this one. */
  readonly callAudit: CallAudit;
  /** What is on the disk, and what proves this node to others: before anything listens. */
  readonly early: readonly Service[];
  /** What needs all else. */
  readonly late: readonly Service[];
}

/** The parts of a member that features stand on. */
export interface FeatureParts<Security extends CoreSecurity = CoreSecurity>
  extends CoreParts,
    Pick<
      MemberCoreComponents<Security, Feature>,
      "component" | "eventLog" | "gossip" | "network" | "privateKey" | "signer" | "trust"
    > {
  readonly knownNodes: KnownNodes;
  readonly operations: Operations;
  readonly pins: MemberPins;
  readonly procedures: Procedures;
  readonly security: Security;
}

export type MemberCore<
  Security extends CoreSecurity = CoreSecurity,
  Each extends Feature = Feature,
> = ReturnType<typeof createMemberCore<Security, Each>>;

/**
 * Everything of a member in which it agrees with others: who is there, what the documents say, who belongs to the mesh,
 * whose a pin is. It is the same whether what is below are sockets and disks or a simulation of them. Starts nothing.
 */
export function createMemberCore<Security extends CoreSecurity, Each extends Feature>(
  components: MemberCoreComponents<Security, Each>,
  options: MemberCoreOptions,
) {
  const { addressBook, component, discovery, eventLog, gater, gossip, network, nodeKey, secrets, trust } =
    components;
  const { bootEpoch, name, startedAtMs, version } = options;
  const { self } = network;
  const membership = new Membership(
    {
      ...component("membership"),
      network,
      gossip,
      gater,
      signer: components.signer,
      isNeeded: (peer) => connector.isNeeded(peer),
    },
    { bootEpoch },
  );
  const documents = new Documents(
    {
      ...component("documents"),
      network,
      gossip,
      store: components.documentStore,
      clockPage: components.documentClockPage,
      reachablePeers: () => network.status().connections.map(({ peer }) => peer),
      isNeeded: (peer) => connector.isNeeded(peer),
    },
    { recover: options.recover },
  );
  const carrier = new TrustCarrier({ ...component("trust"), trust, document: documents.mesh });
  const news = createTrustNews({ trust, network });
  const rollover = secretRollover({
    ...component("trust"),
    trust,
    secrets,
    node: nodeKey,
    document: documents.mesh,
  });
  const events = new Events(
    {
      ...component("events"),
      gossip,
      log: eventLog,
      hasAudience: () => network.status().connections.length > 0,
    },
    { self },
  );
  const ownEvents = {
    emit: <Type extends EventType>(type: Type, data: EventData<Type>, correlationId?: string) =>
      void events.emit(type, { node: self, data, correlationId }),
  };
  const metricsGossip = directGossip({
    ...component("metrics"),
    network,
    gossip,
    alive: () => [...membership.members().values()].filter(isAlive).map(({ id }) => id),
  });
  const metrics = new MetricsExchange(
    {
      ...component("metrics"),
      network,
      gossip: metricsGossip,
      signer: components.signer,
      memberCount: () => membership.size,
      isMember: (id) => trust.view.members.has(id),
    },
    { bootEpoch },
  );
  trust.clock.compareWith(() => clocksOfMembers(metrics, trust));
  const members = membersOf(trust);
  const roster = createRoster(
    { ...component("roster"), documents, members, membership, addressBook, metrics },
    { self },
  );
  const connector: Connector = new Connector(
    {
      ...component("connector"),
      network,
      gater,
      addressBook,
      members: () => roster.peers(),
      ...(discovery === undefined ? {} : { discovery }),
    },
    { join: options.join },
  );
  const watch = createMeshWatch(
    { ...component("mesh"), membership, documents, events, nameOf: (id) => roster.nameOf(id) },
    { self },
  );
  const { isPending, machinesOf, toMultiaddrs, unknownTo } = components;
  const nodes: NodeUseCases = createNodes(
    {
      ...component("roster"),
      network,
      discovery,
      documents,
      members,
      membership,
      metrics,
      events,
      isPending,
      clockBehindByMs: (id) => (id === self ? trust.clock.status().behindByMs : trust.clock.behindByMsOf(id)),
      partition: () => watch.partition(),
      machinesOf,
      unknownTo,
      toMultiaddrs,
    },
    { version, bootEpoch, startedAtMs, name },
  );
  const parts: CoreParts = { membership, documents, events, roster, news, nodes };
  const security = components.security(parts);
  const meshNodes: MeshNodes = {
    all: () => [...trust.view.members.keys()],
    nameOf: (id) => roster.nameOf(id) ?? id,
    observe: (listener) => membership.observe(({ id }) => listener(id)),
    stateOf: (id) => (id === self ? "alive" : (membership.member(id)?.state ?? "unknown")),
  };
  const procedures = new Dispatcher({
    ...component("api"),
    network,
    nodes: meshNodes,
    evidence: security.evidence,
    audit: security.callAudit,
    earlier: [...earlierPinMethods, earlierAuditMethod],
  });
  const pins = createPins(
    {
      ...component("gpio"),
      machine: components.pinMachine,
      board: components.board,
      network,
      documents,
      nodes: meshNodes,
      isMember: (id) => members.has(id),
      knowsUser(userName) {
        const user = userByName(trust.view, userName);
        return user === undefined || user.disabled ? undefined : { userId: user.id };
      },
      events: ownEvents,
      evidence: security.evidence,
      signer: components.signer,
      seal: sealOf(components.privateKey),
      procedures,
      now: (id) => (id === undefined ? trust.now() : trust.clock.nowAt(id)),
    },
    { bootEpoch },
  );
  const operations = createOperations({
    ...component("operations"),
    network,
    gossip,
    documents,
    nodes: meshNodes,
    evidence: security.evidence,
    events: ownEvents,
    now: () => trust.now(),
    action: (name) => actions.get(name),
  });
  const features = components.features({
    ...components,
    ...parts,
    knownNodes: { ...meshNodes, self, isAlive: (id) => meshNodes.stateOf(id) === "alive" },
    operations: operations.useCases,
    pins,
    procedures,
    security,
  });
  const actions = new Map(features.flatMap(({ actions = [] }) => actions.map((each) => [each.name, each])));
  procedures.add(features.flatMap((feature) => feature.procedures ?? []));
  procedures.serve();
  const registration = selfRegistration(
    { ...component("roster"), network, documents, events, board: components.board },
    {
      name,
      version,
      bootEpoch,
      isAlone: () => trust.view.members.size === 1,
      apiUrls: components.apiUrls,
      keysInTpm: options.keysInTpm ?? false,
    },
  );
  // In the order in which they stand on each other: what is stored first.
  const services: readonly Service[] = [
    // Open since it was loaded, and the last to be closed.
    { name: "trust database", start: async () => {}, stop: async () => trust.close() },
    secrets,
    eventLog,
    documents,
    pins.disk,
    carrier,
    news,
    events,
    // Tells of a clock that is wrong, and so comes after what keeps events.
    trustUpkeep({
      ...component("trust"),
      trust,
      nodeKey,
      onClockWrong: (behindByMs) =>
        events.emit("security.clock.behind", { node: self, data: { behindByMs } }),
    }),
    metrics,
    membership,
    network,
    rollover,
    roster,
    // As soon as what was granted can be read: what stands is driven again, and what is over is made safe.
    pins.service,
    watch,
    connector,
    ...security.early,
  ];
  /** What people and other machines see last. */
  const lateServices: readonly Service[] = [
    ...security.late,
    ...operations.services,
    ...features.flatMap(({ services = [] }) => services),
    forgetRevoked({ ...component("roster"), documents, trust, nodes }, self),
  ];
  return {
    ...parts,
    metrics,
    connector,
    features,
    operations: operations.useCases,
    pins,
    procedures,
    security,
    trust,
    watch,
    services,
    lateServices,
    /** Enters this node in the roster: to be started when its API answers. */
    registration,
    /** Tells the mesh that this peer is off; before the services are stopped. */
    async farewell(reason: string): Promise<void> {
      events.emit("cluster.node.stopping", { node: self, data: { reason } });
      await events.flush();
      await membership.leave();
    },
  };
}

/** Who belongs to the mesh, for the roster. */
function membersOf(trust: Trust): MembersPort {
  return {
    has: (id) => trust.view.members.has(id),
    all: () => [...trust.view.members.keys()],
    observe: (listener) => trust.observe(() => listener()),
  };
}

/** What they measure tells what time they have, too. */
function clocksOfMembers(metrics: MetricsExchange, trust: Trust): ReadonlyMap<NodeId, number> {
  return new Map([...metrics.clocks()].filter(([node]) => trust.view.members.has(node)));
}

function isAlive({ state }: MemberView): boolean {
  return state === "alive";
}
