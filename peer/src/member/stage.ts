import { existsSync } from "node:fs";
import { join } from "node:path";
import { levelStore } from "@pi-controller/document";
import type { Feature } from "@pi-controller/feature";
import {
  type DescriptorStore,
  hardwareMonitor,
  type Machine,
  openPinHardware,
  systemdStore,
  wearWatch,
} from "@pi-controller/hardware";
import { type Api, createApi, type PeerProtocol } from "@pi-controller/http";
import {
  AddressBook,
  discoveryTag,
  hostAnnouncer,
  mdnsDiscovery,
  pageAnnouncer,
  pendingDiscovery,
} from "@pi-controller/mesh";
import { libp2pNetwork, loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import type { PinMachine } from "@pi-controller/pins";
import { type Service, startAll, stopAll, unsyncedPageFile } from "@pi-controller/runtime";
import { type Board, type MeshError, type StorageProblem } from "@pi-controller/schema";
import { defaultRetention, EventLog, publishIntervalMs } from "@pi-controller/telemetry";
import {
  MeshSecrets,
  memberGater,
  nodeKeyOf,
  selfReportSigner,
  Trust,
  type TrustStore,
  trustIntroduction,
  wipeEnrolmentSecrets,
} from "@pi-controller/trust";
import type { Config } from "../config/config.ts";
import type { PeerContext, StageContext } from "../create-peer.ts";
import { createFeatures } from "../features.ts";
import { createMachine } from "../machine/board.ts";
import { createHost } from "../machine/host.ts";
import { machineTime } from "../machine/machine-time.ts";
import { comesBack } from "../machine/systemd.ts";
import { apiUrlsOf, multiaddrOf, portOf, portsOf, resolveAddress } from "../network/addresses.ts";
import { apiOptions } from "../network/api-options.ts";
import { createMulticast } from "../network/multicast.ts";
import { isPendingAt } from "../network/pending-network.ts";
import { listensOn, meshHosts } from "../network/reachable-names.ts";
import type { Ports, Stage, StageEnd } from "../stage.ts";
import { nextBootEpoch } from "../storage/boot-epoch.ts";
import { DOCUMENT_CLOCKS, DOCUMENTS, GPIO_LEASES } from "../storage/data-directory.ts";
import { refusingWrites } from "../storage/disk-problem.ts";
import { enrolmentSecretsOptions } from "../unclaimed/stage.ts";
import { buildDateMs } from "../version.ts";
import { createMemberCore } from "./core.ts";
import { healthOf, type Phase, storageProblem } from "./health.ts";
import { hostMeshOf } from "./host-mesh.ts";
import { contested, createMemberIdentity } from "./identity.ts";
import { createMemberSecurity } from "./security.ts";
import { userSocketOf } from "./user-socket.ts";

/** systemd-timesyncd(8) touches it whenever a time server has set the clock. */
const SYNCHRONISED_FILE = "/run/systemd/timesync/synchronized";
const DAY_MS = 24 * 3_600_000;
/** Of the smallest mesh; see the budget of metrics in the telemetry package. */
const MEASURE_INTERVAL_MS = publishIntervalMs(1);
/** In the data directory of a peer with a simulated board: what happens at its pins. */
const SIMULATION_FILE = "simulated-pins";
/** No more connections than this come in; a full mesh needs 31. */
const MAX_CONNECTIONS = 200;

/** Why a member stores nothing, from its start on. */
export interface DiskRefusal {
  readonly problem: StorageProblem;
  /** The answer to each request that would have to be stored. */
  readonly refusal: MeshError;
}

export interface MemberStage extends Stage {
  /** Leaves the mesh, for somebody at the console of this machine. */
  leave(): Promise<void>;
}

/**
 * Puts a member together: the one place that knows all its parts. Starts nothing.
 *
 * @param store what this peer knows of its mesh; closed by the stage
 * @param disk why nothing can be written, when the data directory is in memory for that: what would have to last is
 *   refused with it
 * @throws MeshError when the data directory or what is in it cannot be used
 */
export async function createMemberStage(
  config: Config,
  store: TrustStore,
  context: StageContext,
  disk?: DiskRefusal,
): Promise<MemberStage> {
  const { clock, component, env, log, version } = context;
  const startedAtMs = clock.now();
  const { privateKey, peer: self } = await loadOrCreateIdentity(config.dataDir, context.keys);
  const bootEpoch = await nextBootEpoch(config.dataDir, Math.max(startedAtMs, buildDateMs()));
  const nodeKey = nodeKeyOf(self, privateKey);
  const signer = selfReportSigner(privateKey);
  const trust = Trust.load(
    { ...component("trust"), store },
    { buildDateMs: buildDateMs(), isSynchronised: () => existsSync(SYNCHRONISED_FILE) },
  );
  const ended = Promise.withResolvers<StageEnd>();

  const gater = memberGater(trust, self);
  const secrets = new MeshSecrets(
    { ...component("trust"), trust, node: nodeKey, store },
    { tagOf: discoveryTag },
  );
  const addressBook = new AddressBook();
  /** Another machine goes on as this node: nobody is told that it leaves. */
  let isDismissed = false;
  let phase: Phase = "starting";
  const apiAddresses = () =>
    network.status().addresses.filter((address) => listensOn(config, address.split("/")[2] ?? ""));
  const apiUrls = () => apiUrlsOf(apiAddresses(), portOf(api.url()));
  /** The same before the API listens, as far as its port is known by then. */
  const expectedApiUrls = () =>
    config.port === 0 && phase === "starting"
      ? []
      : apiUrlsOf(apiAddresses(), config.port || portOf(api.url()));
  const ports = (): Ports => portsOf(api, network, config);
  const identity = createMemberIdentity(
    {
      ...component("enrolment"),
      signer,
      introduction: trustIntroduction({ trust }),
      trust,
      apiUrls: expectedApiUrls,
      core: () => core,
      onSettled(end) {
        isDismissed = end.kind === "gone";
        ended.resolve(end);
      },
    },
    { self, dataDir: config.dataDir, startedAtMs },
  );
  const links = libp2pNetwork(
    {
      ...component("network"),
      privateKey,
      addressBook,
      gater,
      introduction: identity.introduction,
      networkKeys: secrets,
    },
    {
      listen: meshHosts(config).map((address) => multiaddrOf(address, config.meshPort)),
      meshName: "mesh",
      maxConnections: MAX_CONNECTIONS,
    },
  );
  const { network, gossip } = links;
  identity.serve(network);
  const multicast = createMulticast(config, component);
  const discovery =
    multicast &&
    mdnsDiscovery(
      { ...component("discovery"), mdns: multicast },
      {
        self,
        tags: () => secrets.tags(),
        double: { run: identity.run, urls: expectedApiUrls, heard: (urls) => identity.meet(urls) },
      },
    );
  const pending = multicast && pendingDiscovery({ ...component("discovery"), mdns: multicast }, { self });
  const eventLog = new EventLog(component("events"), {
    ...defaultRetention,
    file: join(config.dataDir, "events.db"),
    maxEvents: config.eventsKeep,
    maxAgeMs: config.eventsKeepDays * DAY_MS,
  });
  const { machine, services: machineServices } = createMachine(component("hardware"), config);
  let foundBoard: Promise<Board> | undefined;
  const board = () => (foundBoard ??= machine.detect());
  const ownHost = await createHost({ ...component("hardware"), board, env }, config);
  const monitor = hardwareMonitor(
    {
      ...component("hardware"),
      machine,
      publish: (sample) => core.metrics.record(sample),
      emit(type, data) {
        // Outputs first: what cannot be told stops them nevertheless.
        core.pins.onHardwareEvent(type);
        core.events.emit(type, { node: self, data });
      },
    },
    { intervalMs: () => MEASURE_INTERVAL_MS, alarmsBefore: () => core.pins.alarmsBefore() },
  );
  const wear = wearWatch({
    ...component("hardware"),
    machine,
    emit: (data) => core.events.emit("storage.wear.high", { node: self, data }),
  });
  const core = createMemberCore(
    {
      component,
      nodeKey,
      privateKey,
      signer,
      network,
      gossip,
      gater,
      addressBook,
      discovery,
      trust,
      secrets,
      documentStore: refusingWrites(
        levelStore({ directory: join(config.dataDir, DOCUMENTS) }),
        disk?.refusal,
      ),
      documentClockPage: unsyncedPageFile({ path: join(config.dataDir, DOCUMENT_CLOCKS) }),
      eventLog,
      board,
      pinMachine: pinMachineOf(config, machine, { ...component("gpio"), store: systemdStore(env) }),
      security: (parts) =>
        createMemberSecurity(config, {
          ...parts,
          context,
          trust,
          nodeKey,
          network,
          addressBook,
          secrets,
          discovery: pending,
          features: (): readonly Feature[] => core.features,
          onGone: (reason) => ended.resolve({ kind: "gone", reason }),
        }),
      features: (parts) =>
        createFeatures({
          ...parts,
          config,
          env,
          bootEpoch,
          host: ownHost,
          wear,
          identity,
          recentLog: log.recent,
          api: () => api,
          apiUrls,
          ports,
        }),
      isPending: (address) => isPendingAt(address, component("network")),
      toMultiaddrs: resolveAddress,
      unknownTo: (): readonly string[] => core.security.unknownTo(),
      machinesOf: (node) => identity.machinesOf(node),
      apiUrls,
    },
    {
      name: config.name,
      version,
      bootEpoch,
      startedAtMs,
      join: config.join,
      recover: config.recover,
      keysInTpm: context.keys.isBound,
    },
  );
  const { documents, pins, security } = core;
  if (identity.isContested) void pins.suspend(contested([]));
  const [installation] = core.features.flatMap((feature) => feature.installation ?? []);
  if (installation === undefined) throw new Error("No feature installs new machines");
  const health = { documents, trust, host: ownHost, disk, features: core.features };
  const api: Api = createApi(
    {
      ...component("api"),
      nodes: core.nodes,
      identity,
      installation,
      procedures: core.procedures,
      events: eventLog,
      health: () => healthOf(health, phase),
      security: {
        ...security.useCases,
        status: (principal) => ({ ...security.useCases.status(principal), storage: storageProblem(health) }),
      },
      downloads: core.features.flatMap(({ downloads = [] }) => downloads),
      uploads: core.features.flatMap(({ uploads = [] }) => uploads),
      peerProtocols,
      onTrustChange: (listener) => trust.observe(listener),
      tls: security.certificates,
    },
    {
      ...apiOptions(config, { version, hostNames: () => security.hostNames() }),
      userSocket: userSocketOf(config, env["RUNTIME_DIRECTORY"], log.component("api")),
    },
  );
  // In the order in which they stand on each other: what is stored first, what people see last.
  const services: readonly Service[] = [
    ...core.features.flatMap(({ earlyServices = [] }) => earlyServices),
    // The pins ask the machine how it is before they are driven.
    ...machineServices,
    ...core.services,
    ...[multicast, discovery, pending].filter((service) => service !== undefined),
    ...ownHost.services,
    ...core.lateServices,
    api,
    ...(multicast === undefined
      ? []
      : [
          pageAnnouncer(
            { mdns: multicast },
            {
              self,
              page: () => ({
                nodeName: security.names.nodeName(),
                meshName: trust.view.meshDisplayName ?? trust.view.meshName,
                urls: apiUrls(),
              }),
              observe: (listener) => security.names.observe(listener),
              otherPeers: () => trust.view.members.size,
            },
          ),
          hostAnnouncer(
            { ...component("discovery"), mdns: multicast },
            { self, urls: apiUrls, mesh: hostMeshOf(core, self) },
          ),
        ]),
    core.registration,
    monitor,
    wear,
  ];
  const logger = log.component("peer");
  return {
    ended: ended.promise,
    async start(signal) {
      logger.info({ peer: self, version, bootEpoch, dataDirectory: config.dataDir }, "Starting");
      // In case the node was interrupted when it had just become a member.
      await wipeEnrolmentSecrets(enrolmentSecretsOptions(config), log.component("enrolment"));
      await startAll(services, signal);
      phase = "serving";
      if (discovery !== undefined) {
        secrets.observe(() => discovery.retag());
        if (config.port === 0) discovery.retag();
      }
      logger.info({ url: api.url(), addresses: network.status().addresses }, `Serving ${api.url()}`);
    },
    async stop() {
      const isRestart = await comesBack({ argv: process.argv.slice(2), env });
      if (isRestart) pins.expectRestart();
      const wasServing = phase === "serving";
      if (wasServing) phase = "stopping";
      if (wasServing && !isDismissed) {
        await core.farewell(isRestart ? "restarted" : "stopped by its operator");
      }
      await stopAll(services);
    },
    leave: () => security.enrolment.leaveFromConsole(),
    url: () => api.url(),
    ports,
  };

  function peerProtocols(): readonly PeerProtocol[] {
    const { methods, topics } = links.inventory();
    return [
      ...methods.map((name) => ({ protocol: "request", name, access: "member" }) as const),
      ...topics.map((name) => ({ protocol: "gossip", name, access: "member" }) as const),
    ];
  }
}

function pinMachineOf(
  config: Config,
  machine: Machine,
  components: ReturnType<PeerContext["component"]> & { readonly store: DescriptorStore },
): PinMachine {
  return {
    openHardware: (board) =>
      openPinHardware(components, board, {
        driver: config.gpioDriver,
        chip: config.gpioChip,
        pigpiodAddress: config.pigpiod,
        simulationFile: join(config.dataDir, SIMULATION_FILE),
      }),
    leasePage: unsyncedPageFile({ path: join(config.dataDir, GPIO_LEASES) }),
    time: machineTime(),
    measure: () => machine.sample(),
  };
}
