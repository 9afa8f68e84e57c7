import { earlierAuditMethod } from "@pi-controller/access";
import { manifests } from "@pi-controller/catalog/manifests";
import type { Feature, KnownNodes } from "@pi-controller/feature";
import { createOperations, type Operations } from "@pi-controller/operations";
import { createPins, earlierPinMethods, type MemberPins, type PinMachine } from "@pi-controller/pins";
import {
  type CallAudit,
  Dispatcher,
  type MeshNodes,
  type Procedures,
  type UserEvidence,
} from "@pi-controller/procedures";
import { selfRegistration } from "@pi-controller/roster";
import type { Service } from "@pi-controller/runtime";
import type { Board, NodeId } from "@pi-controller/schema";
import type { EventBus } from "@pi-controller/telemetry";
import { type Trust, userByName } from "@pi-controller/trust";
import { forgetRevoked } from "./forget-revoked.ts";
import {
  createMeshState,
  type MeshState,
  type MeshStateComponents,
  type MeshStateOptions,
} from "./mesh-state.ts";
import { sealOf } from "./own-seal.ts";
import { trustUpkeep } from "./trust-upkeep.ts";

export interface MemberCoreComponents<Security extends CoreSecurity, Each extends Feature>
  extends MeshStateComponents {
  /** This node's identity key, in libp2p's format. */
  readonly privateKey: { readonly raw: Uint8Array };
  readonly board: () => Promise<Board>;
  readonly pinMachine: PinMachine;
  /** Creates authentication and authorisation, once the parts that they depend on exist. */
  readonly security: (parts: CoreParts) => Security;
  /** Creates the features, once the parts that they depend on exist. */
  readonly features: (parts: FeatureParts<Security>) => readonly Each[];
  /** The URLs of this peer's API. Called only after the API listens. */
  readonly apiUrls: () => readonly string[];
}

export interface MemberCoreOptions extends MeshStateOptions {
  /** Whether a TPM protects this node's private keys. */
  readonly keysInTpm?: boolean;
}

/** The parts of a member that security depends on. */
export type CoreParts = Pick<MeshState, "documents" | "events" | "membership" | "news" | "nodes" | "roster">;

/** What the core needs from security. */
export interface CoreSecurity {
  readonly evidence: UserEvidence;
  /** Records the calls that other nodes forward to this one. */
  readonly callAudit: CallAudit;
  /** Stores and certificates, which start before the API listens. */
  readonly early: readonly Service[];
  /** Services that depend on the rest of the core. */
  readonly late: readonly Service[];
}

/** The parts of a member that features depend on. */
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

export interface MemberCore<Security extends CoreSecurity = CoreSecurity, Each extends Feature = Feature>
  extends CoreParts,
    Pick<MeshState, "connector" | "metrics" | "watch"> {
  readonly features: readonly Each[];
  readonly operations: Operations;
  readonly pins: MemberPins;
  readonly procedures: Dispatcher;
  readonly security: Security;
  readonly trust: Trust;
  /** In start order. */
  readonly services: readonly Service[];
  /** In start order, after `services` and after whatever the features need from the machine. */
  readonly lateServices: readonly Service[];
  /** Adds this node to the roster. Start it after the API listens. */
  readonly registration: Service;
  /** Tells the mesh that this peer is stopping. Call it before the services stop. */
  farewell(reason: string): Promise<void>;
}

/** The components of a core, without the callbacks that make their type generic. */
type Dependencies = Omit<MemberCoreComponents<CoreSecurity, Feature>, "features" | "security">;

/**
 * Assembles everything that members must agree on: who belongs to the mesh, who is alive, what the documents say, and who
 * holds a pin. The product and the simulation share this code. Starts nothing.
 */
export function createMemberCore<Security extends CoreSecurity, Each extends Feature>(
  components: MemberCoreComponents<Security, Each>,
  options: MemberCoreOptions,
): MemberCore<Security, Each> {
  const { component, gossip, network, trust } = components;
  const { self } = network;
  const state = createMeshState(components, options);
  const { connector, documents, events, membership, metrics, news, nodes, roster, watch } = state;
  const parts: CoreParts = { membership, documents, events, roster, news, nodes };
  const security = components.security(parts);
  const meshNodes = meshNodesOf(components, state);
  const procedures = new Dispatcher({
    ...component("api"),
    network,
    nodes: meshNodes,
    evidence: security.evidence,
    audit: security.callAudit,
    earlier: [...earlierPinMethods, earlierAuditMethod],
  });
  const shared = sharedPorts(components, state, { nodes: meshNodes, evidence: security.evidence });
  const pins = createMemberPins(
    components,
    { ...shared, procedures, events: eventsAbout(self, events.of(manifests.pins)) },
    options,
  );
  const operations = createOperations({
    ...component("operations"),
    events: eventsAbout(self, events.of(manifests.operations)),
    ...shared,
    gossip,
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
    registration: createRegistration(components, state, options),
    services: [...servicesInStartOrder(components, state, pins), ...security.early],
    lateServices: [
      ...security.late,
      ...operations.services,
      ...features.flatMap(({ services = [] }) => services),
      forgetRevoked({ ...component("roster"), documents, trust, nodes }, self),
    ],
    async farewell(reason) {
      events.of(manifests.roster).emit("cluster.node.stopping", { node: self, data: { reason } });
      await events.flush();
      await membership.leave();
    },
  };
}

/** Each service starts after those that it depends on, so storage comes first. */
function servicesInStartOrder(components: Dependencies, state: MeshState, pins: MemberPins): Service[] {
  const { component, eventLog, network, nodeKey, secrets, trust } = components;
  return [
    // It has been open since it was loaded, and is closed last.
    { name: "trust database", start: async () => {}, stop: async () => trust.close() },
    secrets,
    eventLog,
    state.documents,
    pins.disk,
    state.carrier,
    state.news,
    state.events,
    // After the events, because it reports a wrong clock as an event.
    trustUpkeep({
      ...component("trust"),
      trust,
      nodeKey,
      onClockWrong: (behindByMs) =>
        state.events.emit("security.clock.behind", { node: network.self, data: { behindByMs } }),
    }),
    state.metrics,
    state.membership,
    network,
    state.rollover,
    state.roster,
    // As soon as the reservations can be read: it drives the valid ones again and makes the expired ones safe.
    pins.service,
    state.watch,
    state.connector,
  ];
}

function meshNodesOf({ network, trust }: Dependencies, { membership, roster }: MeshState): MeshNodes {
  return {
    all: () => [...trust.view.members.keys()],
    nameOf: (id) => roster.nameOf(id) ?? id,
    observe: (listener) => membership.observe(({ id }) => listener(id)),
    stateOf: (id) => (id === network.self ? "alive" : (membership.member(id)?.state ?? "unknown")),
  };
}

/** The ports that both pins and operations use. */
function sharedPorts(
  { network }: Dependencies,
  { documents }: MeshState,
  { evidence, nodes }: { readonly nodes: MeshNodes; readonly evidence: UserEvidence },
) {
  return { network, documents, nodes, evidence };
}

/** Emits events that are about this node. */
function eventsAbout<Own>(node: NodeId, bus: EventBus<Own>) {
  return {
    emit: <Type extends keyof Own & string>(type: Type, data: Own[Type], correlationId?: string) =>
      void bus.emit(type, { node, data, correlationId }),
  };
}

function createMemberPins(
  { board, component, pinMachine, privateKey, signer, trust }: Dependencies,
  ports: ReturnType<typeof sharedPorts> &
    Pick<Parameters<typeof createPins>[0], "events"> & { readonly procedures: Dispatcher },
  { bootEpoch }: MemberCoreOptions,
): MemberPins {
  return createPins(
    {
      ...component("gpio"),
      ...ports,
      machine: pinMachine,
      board,
      isMember: (id) => trust.view.members.has(id),
      knowsUser(userName) {
        const user = userByName(trust.view, userName);
        return user === undefined || user.disabled ? undefined : { userId: user.id };
      },
      signer,
      seal: sealOf(privateKey),
      now: (id) => (id === undefined ? trust.now() : trust.clock.nowAt(id)),
    },
    { bootEpoch },
  );
}

function createRegistration(
  { apiUrls, board, component, network, trust }: Dependencies,
  { documents, events }: MeshState,
  { bootEpoch, keysInTpm = false, name, version }: MemberCoreOptions,
): Service {
  return selfRegistration(
    { ...component("roster"), network, documents, events: events.of(manifests.roster), board },
    { name, version, bootEpoch, isAlone: () => trust.view.members.size === 1, apiUrls, keysInTpm },
  );
}
