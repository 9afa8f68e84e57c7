import { join } from "node:path";
import { meshFileStore } from "@pi-controller/files";
import { AddressBook, type Gossip, type Network } from "@pi-controller/mesh";
import { type SimulatedNetwork, simulatedSigner } from "@pi-controller/mesh/simulated";
import { createOperations } from "@pi-controller/operations";
import { manifest as operationsManifest } from "@pi-controller/operations/manifest";
import { Dispatcher, type MeshNodes } from "@pi-controller/procedures";
import { announcementsCollection, boardsCollection } from "@pi-controller/roster";
import { manifest as rosterManifest } from "@pi-controller/roster/manifest";
import {
  backgroundService,
  type Clock,
  Emitter,
  type Random,
  type Service,
  startAll,
  stopAll,
  ulidFactory,
} from "@pi-controller/runtime";
import type { Manifest, MembershipState, NodeId } from "@pi-controller/schema";
import { Events } from "@pi-controller/telemetry";
import type { Feature, FeatureContext, MeshContext } from "../index.ts";
import { directoryDisk, StateStore } from "../state/index.ts";
import { TestEventLog } from "./test-event-log.ts";
import type { TestLiveness } from "./test-liveness.ts";
import { machineContext } from "./test-machine.ts";
import type { TestNode } from "./test-node.ts";
import { TestRecoveryKeys } from "./test-recovery-keys.ts";
import { createTestRoster } from "./test-roster.ts";
import type { TestSignatures } from "./test-signatures.ts";
import type { TestTrust } from "./test-trust.ts";

/** A peer's features by name, in the order in which their services start. */
export type Features = Readonly<Record<string, Feature>>;

export interface StartOptions {
  /** For this long it exchanges no documents, and `caughtUp` stays pending. */
  readonly catchUpMs?: number;
  /** See `MeshContext.isCardChanged`. */
  readonly isCardChanged?: boolean;
}

/** The parts that a test can use, besides the context, to create a peer's features. */
export type PeerParts = Pick<
  TestPeer<Features>,
  "addressBook" | "contextOf" | "dispatcher" | "eventLog" | "network" | "node" | "signal"
>;

export interface TestPeerComponents {
  readonly hub: SimulatedNetwork;
  readonly random: Random;
  readonly liveness: TestLiveness;
  readonly trust: TestTrust;
  readonly users: TestSignatures;
  readonly nodes: ReadonlyMap<NodeId, TestNode>;
  readonly manifests: readonly Manifest[];
  readonly hasFiles: boolean;
  /** Called when the peer listens, and again when it has caught up. */
  readonly onOnline: () => void;
}

type CoreContext = Omit<MeshContext, "calls" | "events" | "feeds" | "operations">;

/** One run of a node's peer: the core that its features share, and the features. */
export class TestPeer<Each extends Features> {
  readonly node: TestNode;
  readonly addressBook = new AddressBook();
  readonly recoveryKeys = new TestRecoveryKeys();
  readonly network: Network;
  readonly dispatcher: Dispatcher;
  readonly eventLog: TestEventLog;
  readonly state: StateStore;
  /** Aborts when this run ends, by a crash or a stop. */
  readonly signal: AbortSignal;
  readonly features: Each;
  /** Whether it exchanges documents with the others. */
  isCaughtUp = false;
  readonly #components: TestPeerComponents;
  readonly #ended = new AbortController();
  readonly #caughtUp = Promise.withResolvers<void>();
  readonly #states = new Map<NodeId, { readonly state: MembershipState; readonly sinceMs: number }>();
  readonly #stateChanges: Emitter<NodeId>;
  readonly #syncedPeers = new Set<NodeId>();
  readonly #syncChanges: Emitter<void>;
  readonly #events: Events;
  readonly #core: CoreContext;
  readonly #operations: ReturnType<typeof createOperations>;
  readonly #files: ReturnType<typeof meshFileStore> | undefined;
  readonly #services: readonly Service[];

  constructor(
    components: TestPeerComponents,
    node: TestNode,
    options: StartOptions & { readonly createFeatures: (parts: PeerParts) => Each },
  ) {
    const { hub, random } = components;
    const { id: self, logger } = node;
    const { addressBook } = this;
    const { clock, gossip, network } = hub.createPeer(self, { addressBook, clock: node.clock, logger });
    const onListenerError = (error: unknown) => logger.error({ error }, "A listener failed");
    const base = { clock, gossip, logger, network, random };
    this.node = node;
    this.network = network;
    this.signal = this.#ended.signal;
    this.#components = components;
    this.#stateChanges = new Emitter(onListenerError);
    this.#syncChanges = new Emitter(onListenerError);
    this.eventLog = new TestEventLog(logger, this.signal);
    const manifests = [...new Set([rosterManifest, operationsManifest, ...components.manifests])];
    this.#events = new Events({ ...base, log: this.eventLog }, { self, manifests });
    const stateFiles = manifests.flatMap((manifest: Manifest) => Object.values(manifest.stateFiles ?? {}));
    this.state = new StateStore({ ...base, disk: directoryDisk(node.directory) }, stateFiles);
    this.#core = this.#createCore(base, options);
    this.dispatcher = new Dispatcher({
      ...this.#core,
      nodes: this.#core.membership,
      audit: { record: (call) => void node.audited.push(call) },
    });
    this.#operations = this.#createOperations();
    this.#files = components.hasFiles ? this.#createFiles() : undefined;
    this.updateNodes([...components.nodes.keys()]);
    this.features = options.createFeatures(this);
    this.#services = this.#servicesInStartOrder(options);
  }

  /** Creates the context of the feature that has this manifest. */
  readonly contextOf = <Declared extends Manifest>(manifest: Declared): FeatureContext<Declared> => ({
    ...this.#core,
    ...machineContext(manifest, this.node, { files: this.#files, state: this.state }),
    calls: this.dispatcher,
    feeds: this.dispatcher,
    events: this.#events.of(manifest),
    operations: this.#operations.useCases,
  });

  async start(): Promise<void> {
    const features = Object.values(this.features);
    this.dispatcher.add(features.flatMap(({ procedures = [] }) => procedures));
    this.dispatcher.serve();
    await startAll(this.#services, this.signal);
    if (!this.#core.isCardChanged) return;
    for (const { oldCardPart } of features)
      oldCardPart?.applyChangedCard?.().catch((error: unknown) => {
        this.node.logger.error({ error }, "Could not handle the changed card");
      });
  }

  stopServices(): Promise<void> {
    return stopAll(this.#services);
  }

  /** Cuts the features off from the documents, events and trust. The network ends their timers and requests. */
  end(): void {
    this.#ended.abort();
  }

  /** Learns where these nodes are, and tells the observers of membership about those whose state has changed. */
  updateNodes(nodes: readonly NodeId[]): void {
    for (const id of nodes) {
      const state = this.#core.membership.stateOf(id);
      const before = this.#states.get(id);
      if (before === undefined) this.addressBook.add(id, [this.#components.hub.addressOf(id)]);
      if (before?.state === state) continue;
      this.#states.set(id, { state, sinceMs: this.node.clock.now() });
      this.#stateChanges.emit(id);
    }
  }

  /** Records that it has exchanged documents with these nodes. */
  noteSynced(nodes: readonly NodeId[]): void {
    const { size } = this.#syncedPeers;
    for (const id of nodes) if (id !== this.node.id) this.#syncedPeers.add(id);
    if (this.#syncedPeers.size > size) this.#syncChanges.emit();
  }

  #createCore(
    base: Pick<MeshContext, "logger" | "random"> & { clock: Clock; gossip: Gossip; network: Network },
    { isCardChanged = false }: StartOptions,
  ): CoreContext {
    const { node } = this;
    const { liveness, nodes, users } = this.#components;
    const trust = this.#components.trust.forNode(node.id, node, this.signal);
    const documents = node.replica.open(this.signal);
    const membership: MeshNodes = {
      all: () => [...trust.view.members.keys()],
      nameOf: (id) => (trust.view.revocations.has(id) ? id : (nodes.get(id)?.name ?? id)),
      stateOf: (id) => liveness.stateOf(id, node.id),
      observe: (listener) => this.#stateChanges.on(listener),
    };
    const roster = createTestRoster(
      {
        ...base,
        documents,
        membership,
        events: this.#events.of(rosterManifest),
        stateSinceMs: (id) => this.#states.get(id)?.sinceMs ?? 0,
        nodeOf: (id) => nodes.get(id),
      },
      node,
    );
    return {
      ...base,
      newId: ulidFactory(base),
      now: () => trust.now(),
      timeZone: () => node.timeZone,
      location: () => node.location,
      observePlace: (listener) =>
        node.placeChanges.on(() => {
          if (!this.signal.aborted) listener();
        }),
      bootEpoch: node.bootEpoch,
      isCardChanged,
      nodes: { ...membership, self: node.id, isAlive: (id) => membership.stateOf(id) === "alive" },
      membership,
      roster,
      boardOf: (id) => documents.node(id).collection(boardsCollection).get(id)?.board,
      siteOf: (id) => roster.siteOf(id),
      apiUrlsOf: (id) => documents.mesh.collection(announcementsCollection).get(id)?.apiUrls ?? [],
      documents,
      documentSync: {
        syncedPeers: this.#syncedPeers,
        observeSyncedPeers: (listener) => this.#syncChanges.on(listener),
        observeNewerCopy: () => () => {},
        staggerBroadcasts: () => {},
        wasLost: false,
      },
      caughtUp: this.#caughtUp.promise,
      trust,
      recoveryKeys: this.recoveryKeys,
      signer: simulatedSigner(node.id),
      evidence: users.evidence(() => trust.now()),
    };
  }

  #createOperations(): ReturnType<typeof createOperations> {
    const events = this.#events.of(operationsManifest);
    return createOperations({
      ...this.#core,
      retentionNow: () => this.#core.trust.clock.retentionNow(),
      nodes: this.#core.membership,
      events: {
        emit: (type, data, correlationId) => events.emit(type, { node: this.node.id, data, correlationId }),
      },
      action: (name) =>
        Object.values(this.features)
          .flatMap(({ actions = [] }) => actions)
          .find((action) => action.name === name),
    });
  }

  #createFiles(): ReturnType<typeof meshFileStore> {
    const { bootEpoch, nodes } = this.#core;
    return meshFileStore(
      {
        ...this.#core,
        network: this.network,
        isMember: (id) => nodes.all().includes(id),
        isAlive: (id) => nodes.isAlive(id),
      },
      { path: join(this.node.directory, "files"), bootEpoch, reservedBytes: 0 },
    );
  }

  /** The same order as in `peer/src/member/core.ts`. */
  #servicesInStartOrder({ catchUpMs = 0 }: StartOptions): Service[] {
    const features = Object.values(this.features);
    const { onOnline } = this.#components;
    const catchUp = () => {
      this.isCaughtUp = true;
      onOnline();
      this.#caughtUp.resolve();
    };
    // Operations have timers, which a mesh without steps to run can do without.
    const hasActions = features.some(({ actions }) => actions !== undefined);
    return [
      this.state,
      ...(this.#files === undefined ? [] : [this.#files]),
      ...features.flatMap(({ earlyServices = [] }) => earlyServices),
      ...features.flatMap(({ storageServices = [] }) => storageServices),
      this.#events,
      this.network,
      ...features.flatMap(({ safetyServices = [] }) => safetyServices),
      backgroundService("catching up with the mesh", (subscriptions) => {
        if (catchUpMs === 0) return catchUp();
        onOnline();
        subscriptions.add(this.#core.clock.setTimer(catchUp, catchUpMs));
      }),
      ...(hasActions ? this.#operations.services : []),
      ...features.flatMap(({ services = [] }) => services),
    ];
  }
}
