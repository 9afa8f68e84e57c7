import { type DeviceDirectory, ORIGINAL_NAMES } from "@pi-controller/device-model";
import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { type ResourceContext, withResources } from "@pi-controller/feature/resources";
import { backgroundService, errorMessage, type Service } from "@pi-controller/runtime";
import type { AcceptKeyedReport } from "@pi-controller/schema/payload";
import type { DevicesApi } from "./api/devices-api.ts";
import { devicesBackupPart, outputsBackupPart } from "./backup-part.ts";
import { DeviceCatalog } from "./catalog.ts";
import { DeviceChanges } from "./changes/device-changes.ts";
import type { FollowerComponents } from "./changes/follower.ts";
import { BlockTable, Demands } from "./demands.ts";
import { MeshDirectory } from "./directory.ts";
import { HandOver } from "./hand-over.ts";
import type { BootLevels } from "./local/boot-levels.ts";
import type { LocalDevices, LocalDevicesComponents } from "./local/local-devices.ts";
import { createDeletions } from "./migrations/deletions.ts";
import type { DeviceNamesPorts } from "./names/feature.ts";
import { refusalOfName } from "./names/refusal.ts";
import type { NodeStates } from "./node-states.ts";
import type { DevicesContext, DevicesPorts } from "./ports.ts";
import { deviceProblems, type Startup } from "./problems/source.ts";
import { batchProcedures, discoveryProcedure, ownerProcedures, publicProcedures } from "./procedures.ts";
import { devicesCollection, type FormerPlace, valuesCollection } from "./records.ts";
import type { SeenStates } from "./remote/last-known.ts";
import type { RemoteStates } from "./remote/remote-states.ts";
import { reportUrlPart } from "./report-urls-part.ts";
import { RuleDefinitions } from "./rule-definitions.ts";
import { SnapshotStore } from "./snapshots/store.ts";
import { STATES_METHOD } from "./states.ts";
import type { TemplateDevices } from "./template-instances.ts";

export interface DevicesFeature extends Feature {
  /** Answers `/report/KEY`. */
  readonly acceptKeyedReport: AcceptKeyedReport;
  readonly directory: DeviceDirectory;
  readonly bootLevels: Pick<BootLevels, "wanted">;
  readonly correctMeter: LocalDevices["correctMeter"];
  /** The places from which the history of this node's devices has yet to be fetched. */
  readonly formerPlaces: {
    list(): { readonly device: string; readonly place: FormerPlace }[];
    forget(device: string, place: FormerPlace): Promise<void>;
  };
  readonly isLeaving: DeviceChanges["isLeaving"];
  readonly forTemplates: () => Promise<TemplateDevices>;
  readonly refusalOfName: DeviceNamesPorts["refusalOfName"];
  /** See `api/node-names.ts`. */
  readonly prepareNodeRename: DevicesApi["edits"]["prepareNodeRename"];
}

/** Named switches, inputs and sensors. Most of the code is loaded on first use, and nothing runs until a device exists. */
export function devicesFeature(
  given: Omit<DevicesContext, "names"> & ResourceContext,
  ports: DevicesPorts,
): DevicesFeature {
  const context = { ...given, names: ports.deviceNames ?? ORIGINAL_NAMES };
  let copiedCard: { readonly newerCopy?: NewerCopy } | undefined;
  const parts = createParts(context, ports, {
    copiedCard: () => copiedCard,
    inheritReportUrl: (id, from): Promise<void> => urls.inherit(id, from),
  });
  const { api, catalog, changes, deletions, directory, local, nodeStates, ownDevices, remote, snapshots } =
    parts;
  const urls = reportUrlPart({ ...context, catalog, local: ownDevices }, ports.reportUrls);
  const ofBackups = { ...context, ...ports, api, catalog, local };
  const discover = discoveryProcedure({ ...context, ...ports, catalog });
  const starter = deviceStarter(context, local, () => ownDevices()?.files ?? []);

  async function distrustCard(newerCopy?: NewerCopy): Promise<void> {
    copiedCard = { ...copiedCard, ...(newerCopy && { newerCopy }) };
    snapshots.distrustCard();
    await starter.done;
    const hasDevices = local.loaded !== undefined || (newerCopy?.all(devicesCollection).length ?? 0) > 0;
    if (hasDevices || isUsed(context)) await (await local.load()).distrustCard(newerCopy);
    if (newerCopy !== undefined) await urls.revokeAll();
  }

  return withResources<DevicesFeature>([changes.store, urls.revocations.store], {
    directory,
    bootLevels: {
      wanted: () => local.loaded?.bootLevels.wanted() ?? [],
    },
    correctMeter: async (...correction) => local.loaded?.correctMeter(...correction),
    formerPlaces: formerPlacesOf(local),
    isInUse: () => catalog.all().size > 0,
    isLeaving: (name) => changes.isLeaving(name),
    async forTemplates() {
      const { TemplateDevices } = await import("./template-instances.ts");
      return new TemplateDevices({ ...context, ...ports, catalog, local: () => local.load() });
    },
    refusalOfName: (id, name) => refusalOfName({ ...context, ...ports, catalog }, id, name),
    prepareNodeRename: async (node, call) => (await api.load()).edits.prepareNodeRename(node, call),
    acceptKeyedReport: urls.accept,
    procedures: [
      ...publicProcedures(api),
      ...ownerProcedures(local, urls),
      ...urls.procedures,
      ...batchProcedures(context, ports.batches),
      discover,
      ...changes.onNodes.procedures,
    ],
    signedRecords: [deletions],
    conflicts: async () => changes.conflicts(),
    services: [
      deletions,
      urls.loader,
      snapshots,
      nodeStates,
      local,
      changes,
      remote,
      api,
      starter,
      urls.service,
    ],
    beforeStop: (stop) => snapshots.beforeStop(stop),
    backupParts: [devicesBackupPart(ofBackups), urls.backupPart, outputsBackupPart(ofBackups)],
    actsFor: (user) => catalog.entries().some(({ record }) => record.author === user),
    oldCardPart: {
      name: "devices",
      collections: [devicesCollection, valuesCollection],
      applyNewerCopy: distrustCard,
      applyChangedCard: () => distrustCard(),
      dismiss: async () => local.loaded?.forgetMissing(),
    },
    problems: deviceProblems({
      ...context,
      ...ports,
      catalog,
      changes,
      directory,
      local: () => local.loaded,
      startup: starter.status,
    }),
    metrics: () => local.loaded?.metrics() ?? [],
  });
}

interface Parts {
  readonly api: LazyService<DevicesApi>;
  readonly catalog: DeviceCatalog;
  readonly changes: DeviceChanges;
  readonly deletions: ReturnType<typeof createDeletions>;
  readonly directory: MeshDirectory;
  readonly local: LazyService<LocalDevices>;
  readonly nodeStates: LazyService<NodeStates>;
  readonly ownDevices: () => LocalDevices | undefined;
  readonly remote: LazyService<RemoteStates>;
  readonly snapshots: SnapshotStore;
}

type Hooks = Pick<LocalDevicesComponents, "copiedCard"> & Pick<FollowerComponents, "inheritReportUrl">;

/** The parts that refer to each other. */
function createParts(
  context: DevicesContext & ResourceContext,
  ports: DevicesPorts,
  { copiedCard, inheritReportUrl }: Hooks,
): Parts {
  const { network } = context;
  const catalog: DeviceCatalog = new DeviceCatalog({
    ...context,
    ownRecords: () => ownDevices?.listed() ?? [],
    overlay: (node, published) => changes.overlay(node, published),
  });
  const changes: DeviceChanges = new DeviceChanges({
    ...context,
    ...ports,
    catalog,
    inheritReportUrl,
    local: () => local.load(),
  });
  const seenStates: SeenStates = new Map();
  // Unlike `local.loaded`, it is already set during the start, when deletions are verified and thermostats look up their sensors.
  let ownDevices: LocalDevices | undefined;
  const deletions = createDeletions({ ...context, ownRecords: () => ownDevices?.listed() ?? [] });
  const blocks = new BlockTable();
  const demands = new Demands();
  const snapshots = new SnapshotStore({ ...context, ...ports });
  const handOver = new HandOver({ ...context, ...ports, demands, snapshots, local: () => ownDevices });
  const ruleDefinitions = new RuleDefinitions();
  const local: LazyService<LocalDevices> = new LazyService<LocalDevices>("devices", async () => {
    const { LocalDevices } = await import("./local/local-devices.ts");
    ownDevices = new LocalDevices({
      ...context,
      ...ports,
      blocks,
      catalog,
      deletions,
      demands,
      devices: directory,
      handOver,
      ruleDefinitions,
      snapshots,
      catchUp: (name) => changes.catchUp(name),
      copiedCard,
      onState: (name, state) => directory.publish(network.self, name, state),
    });
    return ownDevices;
  });
  const remote = new LazyService<RemoteStates>("remote device states", async () => {
    const { RemoteStates } = await import("./remote/remote-states.ts");
    return new RemoteStates({
      ...context,
      catalog,
      seenStates,
      onState: (...update) => directory.publish(...update),
    });
  });
  const nodeStates = lazyNodeStates(context, ports, () => directory.publishNodes());
  const directory: MeshDirectory = new MeshDirectory({
    ...context,
    blocks,
    catalog,
    demands,
    handOver,
    local: () => ownDevices,
    loadLocal: () => local.load(),
    nodeStates,
    remote,
    ruleDefinitions,
    snapshots,
  });
  const api = new LazyService<DevicesApi>("devices API", async () => {
    const { DevicesApi } = await import("./api/devices-api.ts");
    return new DevicesApi({
      ...context,
      ...ports,
      alarms: ports.alarms(),
      catalog,
      changes,
      directory,
      seenStates,
    });
  });
  return {
    api,
    catalog,
    changes,
    deletions,
    directory,
    local,
    nodeStates,
    ownDevices: () => ownDevices,
    remote,
    snapshots,
  };
}

function lazyNodeStates(
  context: DevicesContext,
  ports: DevicesPorts,
  onCheck: () => void,
): LazyService<NodeStates> {
  const startedMs = context.clock.monotonic();
  return new LazyService("node states", async () => {
    const { NodeStates } = await import("./node-states.ts");
    return new NodeStates({ ...context, ...ports, startedMs, onCheck });
  });
}

function formerPlacesOf(local: LazyService<LocalDevices>): DevicesFeature["formerPlaces"] {
  return {
    list: () =>
      (local.loaded?.records() ?? []).flatMap(({ formerPlaces = [], name }) =>
        formerPlaces.map((place) => ({ device: name, place })),
      ),
    forget: async (...place) => local.loaded?.editor.forgetPlace(...place),
  };
}

interface Starter extends Service {
  /** Resolves after the first attempt to load the devices. */
  readonly done: Promise<void>;
  readonly status: () => Startup;
}

/** Loads this node's devices, if it has any. While one of their files is unreadable, none runs: a trip may be recorded there. */
function deviceStarter(
  context: DevicesContext,
  local: LazyService<LocalDevices>,
  files: () => LocalDevices["files"],
): Starter {
  const { logger, network } = context;
  const done = Promise.withResolvers<void>();
  let status: Startup = { isOver: false };
  async function loadIfUsed(): Promise<void> {
    try {
      if (isUsed(context)) await local.load();
      status = { isOver: true };
    } catch (error) {
      status = { isOver: true, failure: errorMessage(error) };
      logger.error({ error }, "Failed to load this node's devices");
    }
  }
  const service = backgroundService("devices startup", async (subscriptions) => {
    subscriptions.add(
      network.handle(STATES_METHOD, async (request) => (await local.load()).answerStates(request)),
    );
    await loadIfUsed();
    for (const file of files()) subscriptions.add(file.onReadable(loadIfUsed));
    done.resolve();
  });
  return { ...service, done: done.promise, status: () => status };
}

function isUsed({ documents, state }: DevicesContext): boolean {
  // Records in the document without a file are left over from a lost one, and have to be cleaned up.
  const isPublished = documents.own.collection(devicesCollection).all().length > 0;
  return isPublished || state.exists("definitions");
}
