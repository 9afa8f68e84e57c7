import { manifests } from "@pi-controller/catalog/manifests";
import type { Feature } from "@pi-controller/feature";
import type { KeptCopy, OldCardPart } from "@pi-controller/feature/old-card";
import type { HardwareMonitorComponents } from "@pi-controller/hardware";
import { createOperations, type Operations } from "@pi-controller/operations";
import {
  type CallAudit,
  Dispatcher,
  type MeshNodes,
  type Procedures,
  type UserEvidence,
} from "@pi-controller/procedures";
import { selfRegistration } from "@pi-controller/roster";
import type { Service } from "@pi-controller/runtime";
import type { Board, Labels } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";
import { type Card, CardGuard, type CardGuardComponents } from "./card-guard.ts";
import type { CorePorts, FeatureSet } from "./feature-ports.ts";
import { forgetRevoked } from "./forget-revoked.ts";
import { deferredPlace, type MeshContextFactory, meshContextFactory } from "./mesh-context.ts";
import {
  createMeshState,
  type MeshState,
  type MeshStateComponents,
  type MeshStateOptions,
} from "./mesh-state.ts";
import { type StartupCatchUp, startupCatchUp } from "./startup-catch-up.ts";
import { trustUpkeep } from "./trust-upkeep.ts";

export interface MemberCoreComponents<Security extends CoreSecurity, Ports extends CorePorts>
  extends MeshStateComponents {
  /** This node's identity key, in libp2p's format. */
  readonly privateKey: { readonly raw: Uint8Array };
  readonly board: () => Promise<Board>;
  readonly card: Card;
  /** Creates authentication and authorisation, once the parts that they depend on exist. */
  readonly security: (parts: CoreParts) => Security;
  /** Creates the features, once the parts that they depend on exist. */
  readonly features: (parts: FeatureParts<Security>) => FeatureSet<Ports>;
  /** The URLs of this peer's API. Called only after the API listens. */
  readonly apiUrls: () => readonly string[];
}

export interface MemberCoreOptions extends MeshStateOptions {
  /** Whether a TPM protects this node's private keys. */
  readonly keysInTpm?: boolean;
  readonly cardLabels?: () => Promise<Labels>;
}

/** The parts of a member that security depends on. */
export type CoreParts = Pick<MeshState, "documents" | "events" | "membership" | "news" | "nodes" | "roster">;

/** The parts of security that the core depends on. */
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
    Pick<MeshState, "connector" | "time">,
    Pick<
      MemberCoreComponents<Security, CorePorts>,
      "component" | "eventLog" | "gossip" | "network" | "nodeKey" | "privateKey" | "signer" | "trust"
    > {
  readonly meshContext: MeshContextFactory;
  readonly keptCopy: KeptCopy;
  readonly operations: Operations;
  readonly procedures: Procedures;
  readonly security: Security;
}

export interface MemberCore<Security extends CoreSecurity = CoreSecurity, Ports extends CorePorts = CorePorts>
  extends CoreParts,
    Pick<MeshState, "connector" | "metrics" | "watch">,
    Pick<StartupCatchUp, "isCaughtUp">,
    FeatureSet<Ports> {
  readonly operations: Operations;
  readonly procedures: Dispatcher;
  readonly security: Security;
  readonly trust: Trust;
  readonly meshNodes: MeshNodes;
  /** In start order. */
  readonly services: readonly Service[];
  /** In start order, after `services` and after whatever the features need from the machine. */
  readonly lateServices: readonly Service[];
  /** Adds this node to the roster. Start it after the API listens. */
  readonly registration: Service;
  /** Passes an alarm of the hardware monitor to the pins, and publishes it as an event. */
  readonly onHardwareEvent: HardwareMonitorComponents["emit"];
  /** Publishes a sample of this machine's metrics, and passes it to the features. */
  readonly onMetricsSample: HardwareMonitorComponents["publish"];
  /** The alarms that the pins still act on from before the restart. The monitor reports when they end. */
  readonly alarmsBefore: CorePorts["hardwareAlarms"]["alarmsBefore"];
  /** See `Feature.beforeStop`. */
  beforeStop(stop: { readonly comesBack: boolean }): void;
  /** Tells the mesh that this peer is stopping. Call it before the services stop. */
  farewell(reason: string): Promise<void>;
}

/** The components of a core, without the callbacks that make their type generic. */
type Dependencies = Omit<MemberCoreComponents<CoreSecurity, CorePorts>, "features" | "security">;

/**
 * Assembles everything that members must agree on: who belongs to the mesh, who is alive, and what the documents say. The
 * features are added by a callback. The product and the simulation share this code. Starts nothing.
 */
export function createMemberCore<Security extends CoreSecurity, Ports extends CorePorts>(
  components: MemberCoreComponents<Security, Ports>,
  options: MemberCoreOptions,
): MemberCore<Security, Ports> {
  const { component, trust } = components;
  const state = createMeshState(components, options, () => ports);
  const network = state.featureNetwork;
  const { self } = network;
  const { connector, documents, events, membership, metrics, news, nodes, roster, watch } = state;
  const parts: CoreParts = { membership, documents, events, roster, news, nodes };
  const security = components.security(parts);
  const meshNodes = meshNodesOf(components, state);
  const catchUp = createCatchUp(components, state);
  const { caughtUp } = catchUp;
  const guard = createCardGuard(components, state, {
    caughtUp,
    parts: (): OldCardPart[] => features.flatMap(({ oldCardPart }) => oldCardPart ?? []),
  });
  const { isCardChanged } = guard;
  const { evidence, callAudit: audit } = security;
  const procedures = new Dispatcher({
    ...component("api"),
    network,
    nodes: meshNodes,
    evidence,
    audit,
  });
  const operations = createMemberOperations({ ...components, network }, state, {
    caughtUp,
    evidence,
    nodes: meshNodes,
    action: (name) => actions.get(name),
  });
  const shared = { ...components, ...parts, network, operations: operations.useCases, procedures, security };
  const place = deferredPlace(() => ports.place);
  const { features, ports }: FeatureSet<Ports> = components.features({
    ...shared,
    connector,
    keptCopy: guard,
    time: state.time,
    meshContext: meshContextFactory(
      {
        ...shared,
        caughtUp,
        isCardChanged,
        meshNodes,
        evidence,
        place,
        recoveryKeys: () => ports.recoveryKeys,
      },
      options.bootEpoch,
    ),
  });
  const actions = new Map(features.flatMap(({ actions = [] }) => actions.map((each) => [each.name, each])));
  procedures.add(features.flatMap((feature) => feature.procedures ?? []));
  procedures.serve();
  return {
    ...parts,
    metrics,
    connector,
    meshNodes,
    features,
    ports,
    operations: operations.useCases,
    procedures,
    security,
    trust,
    watch,
    isCaughtUp: catchUp.isCaughtUp,
    registration: createRegistration(components, state, options),
    services: [...servicesInStartOrder(components, { ...state, guard }, features), ...security.early],
    lateServices: [
      catchUp,
      ...security.late,
      ...operations.services,
      ...features.flatMap(({ services = [] }) => services),
      forgetRevoked({ ...component("roster"), documents, trust, nodes }, self),
    ],
    onHardwareEvent(type, data) {
      // Pins first, so that outputs stop even if the event cannot be published.
      ports.hardwareAlarms.onHardwareEvent(type);
      events.emit(type, { node: self, data });
    },
    onMetricsSample(sample) {
      metrics.record(sample);
      for (const feature of features) feature.onMetricsSample?.(sample);
    },
    alarmsBefore: () => ports.hardwareAlarms.alarmsBefore(),
    beforeStop(stop) {
      for (const feature of features) feature.beforeStop?.(stop);
    },
    async farewell(reason) {
      events.of(manifests.roster).emit("cluster.node.stopping", { node: self, data: { reason } });
      await events.flush();
      await membership.leave();
    },
  };
}

/** Each service starts after those that it depends on, so storage comes first. */
function servicesInStartOrder(
  components: Dependencies,
  state: MeshState & { readonly guard: Service },
  features: readonly Feature[],
): Service[] {
  const { component, eventLog, network, nodeKey, trust } = components;
  return [
    // It has been open since it was loaded, and is closed last.
    { name: "trust database", start: async () => {}, stop: async () => trust.close() },
    state.time,
    eventLog,
    state.documents,
    ...features.flatMap(({ storageServices = [] }) => storageServices),
    state.guard,
    state.replicator,
    state.news,
    state.events,
    state.eventCatchUp,
    // After the events, because it reports a wrong clock as an event.
    trustUpkeep({
      ...component("trust"),
      trust,
      time: state.time,
      nodeKey,
      onClockWrong: (behindByMs) =>
        state.events.emit("security.clock.behind", { node: network.self, data: { behindByMs } }),
    }),
    state.metrics,
    state.membership,
    network,
    state.roster,
    ...features.flatMap(({ safetyServices = [] }) => safetyServices),
    state.watch,
    state.connector,
  ];
}

function createCatchUp(
  { component, network, trust }: Dependencies,
  { documents }: MeshState,
): StartupCatchUp {
  const otherMembers = () => [...trust.view.members.keys()].filter((node) => node !== network.self);
  return startupCatchUp({ ...component("peer"), documents, network, otherMembers });
}

function createMemberOperations(
  { component, gossip, network, trust }: Dependencies,
  { documents, events }: MeshState,
  rest: Pick<Parameters<typeof createOperations>[0], "action" | "caughtUp" | "evidence" | "nodes">,
): ReturnType<typeof createOperations> {
  const operationEvents = events.of(manifests.operations);
  return createOperations({
    ...component("operations"),
    ...rest,
    network,
    gossip,
    documents,
    events: {
      emit: (type, data, correlationId) =>
        operationEvents.emit(type, { node: network.self, data, correlationId }),
    },
    now: () => trust.now(),
    retentionNow: () => trust.clock.retentionNow(),
  });
}

function createCardGuard(
  { card, component, network, trust }: Dependencies,
  { documents, events }: MeshState,
  rest: Pick<CardGuardComponents, "caughtUp" | "parts">,
): CardGuard {
  const announce = () => events.emit("storage.card.outdated", { node: network.self, data: {} });
  return new CardGuard({ ...component("peer"), ...rest, card, documents, announce, now: () => trust.now() });
}

function meshNodesOf({ network, trust }: Dependencies, { membership, roster }: MeshState): MeshNodes {
  return {
    all: () => [...trust.view.members.keys()],
    nameOf: (id) => roster.nameOf(id) ?? id,
    observe: (listener) => membership.observe(({ id }) => listener(id)),
    stateOf: (id) => (id === network.self ? "alive" : (membership.member(id)?.state ?? "unknown")),
  };
}

function createRegistration(
  { apiUrls, board, component, network, trust }: Dependencies,
  { directory, documents, events }: MeshState,
  { bootEpoch, cardLabels, keysInTpm = false, name, version }: MemberCoreOptions,
): Service {
  // Its sponsor adds the token's too, but this node's own entry can replace the sponsor's.
  const firstLabels = async () => ({ ...(await cardLabels?.()), ...trust.view.tokenLabelsOf(network.self) });
  return selfRegistration(
    { ...component("roster"), network, directory, documents, events: events.of(manifests.roster), board },
    {
      name,
      firstLabels,
      version,
      bootEpoch,
      isAlone: () => trust.view.members.size === 1,
      apiUrls,
      keysInTpm,
    },
  );
}
