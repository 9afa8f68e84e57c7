import { Gateway } from "@pi-controller/access";
import type { Succession } from "@pi-controller/backups";
import { StateStore, stateValue } from "@pi-controller/feature/state";
import { overloadSampler } from "@pi-controller/hardware";
import type { Api } from "@pi-controller/http";
import type { IdentityCheck } from "@pi-controller/identity";
import { entrySchema } from "@pi-controller/roster";
import { type Service, startAll, stopAll } from "@pi-controller/runtime";
import { type TrustStore, wipeEnrolmentSecrets } from "@pi-controller/trust";
import type { Config } from "../config/config.ts";
import type { StageContext } from "../context.ts";
import { createFeatures } from "../features.ts";
import { apiUrlsOf, portOf, portsOf, resolveAddress } from "../network/addresses.ts";
import { isPendingAt } from "../network/pending-network.ts";
import { userRateLimits } from "../network/rate-limits.ts";
import { listensOn } from "../network/reachable-names.ts";
import type { Ports, Stage, StageEnd, StopOptions } from "../stage.ts";
import { OWNED_FILES, ownState } from "../storage/data-directory.ts";
import { enrolmentSecretsOptions } from "../storage/enrolment-secrets.ts";
import { SpillFiles } from "../storage/spill-files.ts";
import { openStartNote } from "../storage/start-note.ts";
import { stateDisk } from "../storage/state-disk.ts";
import { unsavedStatements, unsavedStatementsFormat } from "../storage/unsaved-statements.ts";
import { createAnnouncers } from "./announcers.ts";
import { createMemberApi } from "./api.ts";
import { cardNoteFormat } from "./card-guard.ts";
import { type CoreParts, createMemberCore, type FeatureParts, type MemberCore } from "./core.ts";
import { noteDismissal } from "./dismissal.ts";
import type { FeatureSet, MemberPorts } from "./feature-ports.ts";
import { createHardware, createMonitors, type Hardware, type Monitors } from "./hardware.ts";
import { type Phase, storageProblem } from "./health.ts";
import { clockNoteFormat, type LocalNode, loadLocalNode } from "./local-node.ts";
import { createNetworking, type Networking } from "./networking.ts";
import { createMemberSecurity, type MemberSecurity } from "./security.ts";
import { createStorage, type DiskRefusal, type MemberStorage } from "./storage.ts";
import type { Successor } from "./successor.ts";

/**
 * Loads this node's identity and assembles a member. Starts nothing.
 *
 * @param store the trust database; the stage closes it
 * @param disk set when the disk is unwritable and the data directory is a copy in memory
 * @throws MeshError when the data directory or its contents cannot be used
 */
export async function createMemberStage(
  config: Config,
  store: TrustStore,
  context: StageContext,
  disk?: DiskRefusal,
): Promise<MemberStage> {
  const spillFiles = new SpillFiles(context.component("peer"), context.memoryDirectory);
  const files = stateDisk({ spillFiles, refusal: disk?.refusal }, config.dataDir);
  const state = new StateStore({ ...context.component("peer"), disk: files }, OWNED_FILES);
  const clockFile = state.of(ownState).open("clock", clockNoteFormat);
  const cardFile = state.of(ownState).open("card", cardNoteFormat);
  const noteRecovered = new Promise<void>((resolve) => {
    for (const file of [clockFile, cardFile]) file.onReadable(resolve);
  });
  const [clockNote, cardNote] = await Promise.all([openStartNote(clockFile), openStartNote(cardFile)]);
  const node = await loadLocalNode(config.dataDir, { clockNote, store }, context);
  const hardware = await createHardware(config, context, { cardNote, spillFiles });
  return new MemberStage(config, { context, node, hardware, disk, noteRecovered, spillFiles, state });
}

interface MemberStageComponents {
  readonly context: StageContext;
  readonly node: LocalNode;
  readonly hardware: Hardware;
  readonly disk: DiskRefusal | undefined;
  readonly spillFiles: SpillFiles;
  readonly state: StateStore;
  /** Resolves if a `StartNote` was unreadable, and no longer is. Only a new stage can act on it. */
  readonly noteRecovered: Promise<void>;
}

/**
 * A peer that belongs to a mesh. This is the only place that knows all its parts. A part that depends on one that is
 * created later gets a function, which it must not call before the constructor has returned.
 */
export class MemberStage implements Stage {
  readonly #config: Config;
  readonly #context: StageContext;
  readonly #node: LocalNode;
  readonly #hardware: Hardware;
  readonly #networking: Networking;
  readonly #monitors: Monitors;
  readonly #core: MemberCore<MemberSecurity, MemberPorts>;
  readonly #api: Api;
  readonly #services: readonly Service[];
  readonly #started = Promise.withResolvers<void>();
  readonly #end = Promise.withResolvers<StageEnd>();
  readonly ended: Promise<StageEnd> = this.#end.promise;
  readonly #disk: DiskRefusal | undefined;
  readonly #spillFiles: SpillFiles;
  readonly #state: StateStore;
  #gateway: Gateway | undefined;
  #successor: Promise<Successor> | undefined;
  #phase: Phase = "starting";
  /** Another machine keeps this node's identity, so this one must not announce that the node leaves. */
  #isDismissed = false;

  constructor(
    config: Config,
    { context, disk, hardware, node, noteRecovered, spillFiles, state }: MemberStageComponents,
  ) {
    const { component } = context;
    this.#config = config;
    this.#context = context;
    this.#node = node;
    this.#hardware = hardware;
    this.#disk = disk;
    this.#spillFiles = spillFiles;
    this.#state = state;
    void noteRecovered.then(() => this.#end.resolve({ kind: "again" }));
    this.#networking = createNetworking(config, {
      component,
      openNetwork: context.platform?.openNetwork,
      maxConnections: context.memory.maxPeerConnections,
      node,
      identity: () => this.#identity(),
      members: () => this.#core.meshNodes,
    });
    const storage = createStorage(config, { component, nodeClock: node.trust.clock }, disk);
    this.#monitors = createMonitors(
      { component, machine: hardware.machine, core: () => this.#core },
      node.self,
    );
    this.#core = this.#createCore(storage);
    this.#api = createMemberApi(config, {
      context,
      core: this.#core,
      gateway: this.#gatewayOf(this.#core),
      eventLog: storage.eventLog,
      host: hardware.host,
      disk,
      spillFiles,
      phase: () => this.#phase,
      peerProtocols: this.#networking.protocols,
    });
    this.#services = this.#servicesInStartOrder();
  }

  async start(signal: AbortSignal): Promise<void> {
    const { log, memory, version } = this.#context;
    const { bootEpoch, self } = this.#node;
    const { network } = this.#networking;
    const logger = log.component("peer");
    const dataDirectory = this.#config.dataDir;
    logger.info({ peer: self, version, bootEpoch, dataDirectory, memoryProfile: memory.name }, "Starting");
    // They are still there if the node was interrupted right after its enrolment.
    await wipeEnrolmentSecrets(enrolmentSecretsOptions(this.#config), log.component("enrolment"));
    await startAll(this.#services, signal);
    this.#phase = "serving";
    this.#started.resolve();
    logger.info({ url: this.url(), addresses: network.status().addresses }, `Serving ${this.url()}`);
  }

  async stop({ comesBack = false }: StopOptions = {}): Promise<void> {
    this.#core.beforeStop({ comesBack });
    if (this.#phase === "serving") {
      this.#phase = "stopping";
      if (!this.#isDismissed) await this.#core.farewell(comesBack ? "restarted" : "stopped by its operator");
    }
    await stopAll(this.#services);
  }

  /** Leaves the mesh on behalf of somebody at this machine's console. */
  leave(): Promise<void> {
    return this.#core.security.enrolment.leaveFromConsole();
  }

  url(): string {
    return this.#api.url();
  }

  ports(): Ports {
    return portsOf(this.#api, this.#networking.network, this.#config);
  }

  /** Storage starts first, and what users see starts last. */
  #servicesInStartOrder(): readonly Service[] {
    const core = this.#core;
    const announcers = createAnnouncers(
      {
        component: this.#context.component,
        multicast: this.#networking.multicast,
        network: this.#networking.network,
        core,
        names: core.security.names,
        apiUrls: () => this.#apiUrls(),
        identity: () => this.#identity(),
      },
      this.#node,
    );
    return [
      this.#spillFiles,
      this.#state,
      unsavedStatements({
        ...this.#context.component("trust"),
        trust: core.trust,
        file: this.#state.of(ownState).open("unsavedStatements", unsavedStatementsFormat),
      }),
      ...core.features.flatMap(({ earlyServices = [] }) => earlyServices),
      // Before the pins, which check the machine's state before they drive an output.
      ...this.#hardware.machineServices,
      ...core.services,
      this.#gatewayOf(core),
      ...this.#networking.discoveryServices,
      ...this.#hardware.host.services,
      ...core.lateServices,
      this.#api,
      ...announcers,
      core.registration,
      this.#monitors.metrics,
      this.#monitors.wear,
    ];
  }

  #identity(): IdentityCheck {
    return this.#core.ports.identity;
  }

  async #onIdentitySettled(outcome: "kept" | "dismissed"): Promise<void> {
    if (outcome === "kept") return this.#end.resolve({ kind: "again" });
    await noteDismissal(this.#context.component("enrolment"), this.#config.dataDir);
    this.#isDismissed = true;
    this.#end.resolve({ kind: "gone", reason: "dismissed" });
  }

  #loadSuccessor(): Promise<Successor> {
    this.#successor ??= import("./successor.ts").then(({ createSuccessor }) =>
      createSuccessor(this.#config, {
        context: this.#context,
        node: this.#node,
        security: this.#core.security,
        activeStop: this.#core.ports.activeStop,
        diskRefusal: this.#disk?.refusal,
        restart: () => this.#end.resolve({ kind: "again" }),
      }),
    );
    return this.#successor;
  }

  #succession(): Succession {
    return {
      found: async (password, call, write) => (await this.#loadSuccessor()).found(password, call, write),
      certify: async (password, call) => (await this.#loadSuccessor()).certify(password, call),
    };
  }

  #createCore(storage: MemberStorage): MemberCore<MemberSecurity, MemberPorts> {
    const { component, keys, memory, version } = this.#context;
    const { bootEpoch, gater, nodeKey, privateKey, signer, startedAtMs, trust } = this.#node;
    const { addressBook, discovery, gossip, network } = this.#networking;
    const { join, name, recover, toleratedStallSeconds } = this.#config;
    return createMemberCore(
      {
        ...storage,
        component,
        nodeKey,
        privateKey,
        signer,
        network,
        directNetwork: network.direct,
        carriesCircuit: (peer) => network.carriesCircuit(peer),
        gossip,
        gater,
        addressBook,
        discovery,
        sampleOverload: overloadSampler(component("membership").clock),
        trust,
        clockMachine: this.#node.clockMachine,
        board: this.#hardware.board,
        card: this.#hardware.card,
        ownEntryFile: this.#state.of(ownState).open("ownEntry", stateValue(entrySchema)),
        security: (parts) => this.#createSecurity(parts),
        features: (parts) => this.#createFeatures(parts),
        isPending: (address) => isPendingAt(address, component("network")),
        toMultiaddrs: resolveAddress,
        unknownTo: () => this.#core.security.unknownTo(),
        machinesOf: (node) => this.#identity().machinesOf(node),
        apiUrls: () => this.#apiUrls(),
      },
      {
        name,
        version,
        bootEpoch,
        startedAtMs,
        join,
        recover,
        toleratedStallMs: toleratedStallSeconds * 1_000,
        keysInTpm: keys.isBound,
        cardLabels: async () =>
          (await import("../storage/card-labels.ts")).readCardLabels(this.#config.dataDir),
        metricsHistoryPoints: memory.metricsHistoryPoints,
      },
    );
  }

  #createSecurity(parts: CoreParts): MemberSecurity {
    const { nodeKey, trust } = this.#node;
    const { addressBook, network, pendingDiscovery } = this.#networking;
    return createMemberSecurity(this.#config, {
      ...parts,
      context: this.#context,
      trust,
      nodeKey,
      network,
      addressBook,
      discovery: pendingDiscovery,
      spillFiles: this.#spillFiles,
      features: () => this.#core.features,
      featurePorts: () => this.#core.ports,
      onTicket: async (ticket, origin) => (await this.#loadSuccessor()).follow(ticket, origin),
      onGone: (reason) => this.#end.resolve({ kind: "gone", reason }),
    });
  }

  /** All edges share one gateway. It is created on first use, because features need it before the core is complete. */
  #gatewayOf({
    procedures,
    security,
  }: Pick<FeatureParts<MemberSecurity>, "procedures" | "security">): Gateway {
    this.#gateway ??= new Gateway(
      {
        ...this.#context.component("api"),
        procedures,
        security: security.useCases,
        names: () => this.#core.ports.deviceReferences,
      },
      userRateLimits(this.#config),
    );
    return this.#gateway;
  }

  #createFeatures(parts: FeatureParts<MemberSecurity>): FeatureSet<MemberPorts> {
    return createFeatures({
      ...parts,
      directNetwork: this.#networking.network.direct,
      config: this.#config,
      env: this.#context.env,
      node: this.#node,
      hardware: this.#hardware,
      state: this.#state,
      storageProblem: () =>
        storageProblem({ disk: this.#disk, documents: parts.documents, spillFiles: this.#spillFiles }),
      gateway: this.#gatewayOf(parts),
      host: this.#hardware.host,
      wear: this.#monitors.wear,
      multicast: this.#networking.multicast,
      onIdentitySettled: (outcome) => void this.#onIdentitySettled(outcome),
      succession: this.#succession(),
      restoreSecrets: this.#context.restoreSecrets,
      started: this.#started.promise,
      expectedApiUrls: () => this.#expectedApiUrls(),
      ownCertificates: () => this.#context.ownCertificates?.list() ?? [],
      recentLog: this.#context.log.recent,
      api: () => this.#api,
      apiUrls: () => this.#apiUrls(),
      ports: () => this.ports(),
    });
  }

  /** The URLs at which other machines reach the API. Without `port`, the API must be listening. */
  #apiUrls(port: number = portOf(this.url())): readonly string[] {
    const { addresses } = this.#networking.network.status();
    const served = addresses.filter((address) => listensOn(this.#config, address.split("/")[2] ?? ""));
    return apiUrlsOf(served, port);
  }

  /** Like `#apiUrls`, but may be called before the API listens. Empty while the port is unknown. */
  #expectedApiUrls(): readonly string[] {
    const { port } = this.#config;
    if (port !== 0) return this.#apiUrls(port);
    return this.#phase === "starting" ? [] : this.#apiUrls();
  }
}
