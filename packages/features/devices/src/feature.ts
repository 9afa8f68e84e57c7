import type { DeviceDirectory } from "@pi-controller/device-model";
import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { demand, type Implementation, implement } from "@pi-controller/procedures";
import { backgroundService, errorMessage, type Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { AcceptKeyedReport } from "@pi-controller/schema/payload";
import type { DevicesApi } from "./api/devices-api.ts";
import { devicesBackupPart } from "./backup-part.ts";
import { DeviceCatalog } from "./catalog.ts";
import * as contract from "./contract/index.ts";
import { createDeletions } from "./deletions.ts";
import { BlockTable, Demands } from "./demands.ts";
import { MeshDirectory } from "./directory.ts";
import { HandOver } from "./hand-over.ts";
import type { BootLevels } from "./local/boot-levels.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import type { SurveyComponents } from "./mqtt/discovery/survey.ts";
import {
  createAtOwner,
  deleteAtOwner,
  liftAtOwner,
  reportAtOwner,
  resetAtOwner,
  setAtOwner,
  updateAtOwner,
} from "./owner-procedures.ts";
import type { DevicesContext, DevicesPorts, ReportUrlPorts } from "./ports.ts";
import { deviceProblems, type Startup } from "./problems/source.ts";
import { devicesCollection, valuesCollection } from "./records.ts";
import type { RemoteStates } from "./remote/remote-states.ts";
import type { ReportUrls } from "./report-urls.ts";
import { RuleDefinitions } from "./rule-definitions.ts";
import { SnapshotStore } from "./snapshots/store.ts";
import { deviceNotFound, STATES_METHOD } from "./states.ts";

export interface DevicesFeature extends Feature {
  /** Answers `/report/KEY`. */
  readonly acceptKeyedReport: AcceptKeyedReport;
  readonly directory: DeviceDirectory;
  readonly bootLevels: Pick<BootLevels, "update" | "wanted">;
  readonly correctMeter: LocalDevices["correctMeter"];
}

/** Named switches, inputs and sensors. Most of the code is loaded on first use, and nothing runs until a device exists. */
export function devicesFeature(context: DevicesContext, ports: DevicesPorts): DevicesFeature {
  const { network } = context;
  const catalog: DeviceCatalog = new DeviceCatalog({
    ...context,
    ownRecords: () => ownDevices?.listed() ?? [],
  });
  // Unlike `local.loaded`, it is already set during the start, when deletions are verified and thermostats look up their sensors.
  let ownDevices: LocalDevices | undefined;
  const deletions = createDeletions({ ...context, ownRecords: () => ownDevices?.listed() ?? [] });
  const blocks = new BlockTable();
  const demands = new Demands();
  const snapshots = new SnapshotStore({ ...context, ...ports });
  const handOver = new HandOver({ ...context, ...ports, demands, snapshots, local: () => ownDevices });
  const ruleDefinitions = new RuleDefinitions();
  let copiedCard: { readonly newerCopy?: NewerCopy } | undefined;
  const local = new LazyService<LocalDevices>("devices", async () => {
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
      copiedCard: () => copiedCard,
      onState: (name, state) => directory.publish(network.self, name, state),
    });
    return ownDevices;
  });
  const remote = new LazyService<RemoteStates>("remote device states", async () => {
    const { RemoteStates } = await import("./remote/remote-states.ts");
    return new RemoteStates({ ...context, catalog, onState: (...update) => directory.publish(...update) });
  });
  const directory: MeshDirectory = new MeshDirectory({
    ...context,
    blocks,
    catalog,
    demands,
    handOver,
    local: () => ownDevices,
    loadLocal: () => local.load(),
    remote,
    ruleDefinitions,
    snapshots,
  });
  const api = new LazyService<DevicesApi>("devices API", async () => {
    const { DevicesApi } = await import("./api/devices-api.ts");
    return new DevicesApi({ ...context, ...ports, alarms: ports.alarms(), catalog, directory });
  });

  const urls = reportUrlPart({ ...context, catalog, local: () => ownDevices }, ports.reportUrls);
  const discover = discovery({ ...context, ...ports, catalog });
  const starter = deviceStarter(context, local, () => ownDevices?.files ?? []);

  async function distrustCard(newerCopy?: NewerCopy): Promise<void> {
    copiedCard = { ...copiedCard, ...(newerCopy && { newerCopy }) };
    snapshots.distrustCard();
    await starter.done;
    const hasDevices = local.loaded !== undefined || (newerCopy?.all(devicesCollection).length ?? 0) > 0;
    if (hasDevices || isUsed(context)) await (await local.load()).distrustCard(newerCopy);
    if (newerCopy !== undefined) await urls.revokeAll();
  }

  return {
    directory,
    bootLevels: {
      update: async () => local.loaded?.bootLevels.update(),
      wanted: () => local.loaded?.bootLevels.wanted() ?? [],
    },
    correctMeter: async (...correction) => local.loaded?.correctMeter(...correction),
    acceptKeyedReport: urls.accept,
    procedures: [...publicProcedures(api), ...ownerProcedures(local), ...urls.procedures, discover],
    signedRecords: [deletions],
    services: [deletions, snapshots, local, remote, api, starter],
    beforeStop: (stop) => snapshots.beforeStop(stop),
    backupParts: [devicesBackupPart({ ...context, catalog, local })],
    oldCardPart: {
      name: "devices",
      collections: [devicesCollection, valuesCollection],
      applyNewerCopy: distrustCard,
      applyChangedCard: () => distrustCard(),
      dismiss: async () => local.loaded?.forgetMissing(),
    },
    problems: deviceProblems({
      ...context,
      catalog,
      directory,
      local: () => local.loaded,
      startup: starter.status,
    }),
    metrics: () => local.loaded?.metrics() ?? [],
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

interface ReportUrlComponents extends Pick<DevicesContext, "calls" | "now" | "state"> {
  readonly catalog: DeviceCatalog;
  readonly local: () => LocalDevices | undefined;
}

function reportUrlPart(
  { calls, catalog, local, now, state }: ReportUrlComponents,
  ports: ReportUrlPorts | undefined,
): Pick<ReportUrls, "accept" | "revokeAll"> & { readonly procedures: Implementation[] } {
  const { createReportUrl, getReportUrl, revokeReportUrl } = contract;
  let loaded: ReportUrls | undefined;
  async function load(): Promise<ReportUrls> {
    if (ports === undefined) throw new MeshError("UNIMPLEMENTED", "This node has no report URLs");
    const { ReportUrls } = await import("./report-urls.ts");
    loaded ??= new ReportUrls({ ...ports, local, now, state });
    return loaded;
  }
  function atItsNode(name: string): contract.SensorTarget {
    const node = catalog.find(name)?.node;
    if (node === undefined) throw deviceNotFound(name);
    return { name, node };
  }
  return {
    accept: async (key, readValues) => (await load()).accept(key, readValues),
    revokeAll: async () => ports && (await load()).revokeAll(),
    procedures: [
      implement(createReportUrl, async ({ name, node }, call) =>
        node === undefined
          ? calls.call(createReportUrl, atItsNode(name), call)
          : (await load()).create(name, call),
      ),
      implement(getReportUrl, async ({ name, node }, call) =>
        node === undefined ? calls.call(getReportUrl, atItsNode(name), call) : (await load()).status(name),
      ),
      implement(revokeReportUrl, async ({ name, node }, call) => {
        if (node === undefined) await calls.call(revokeReportUrl, atItsNode(name), call);
        else await (await load()).revoke(name, call);
      }),
    ],
  };
}

function discovery(components: SurveyComponents): Implementation {
  return implement(contract.discoverDevices, async (_, { requester }) => {
    for (const right of contract.USING_BROKER) demand(requester, right);
    const { discover } = await import("./mqtt/discovery/survey.ts");
    return { items: await discover(components) };
  });
}

function publicProcedures(api: LazyService<DevicesApi>): Implementation[] {
  return [
    implement(contract.listDevices, async (filter, call) => (await api.load()).list(filter, call)),
    implement(contract.getDevice, async ({ name }) => (await api.load()).get(name)),
    implement(contract.createDevice, async (input, call) => (await api.load()).create(input, call)),
    implement(contract.updateDevice, async (input, call) => (await api.load()).update(input, call)),
    implement(contract.deleteDevice, async (input, call) => (await api.load()).delete(input, call)),
    implement(contract.setDevice, async (input, call) => (await api.load()).set(input, call)),
    implement(contract.resetDevice, async (input, call) => (await api.load()).reset(input, call)),
    implement(contract.liftBlocks, async (input, call) => (await api.load()).lift(input, call)),
    implement(contract.reportValues, async (input, call) => (await api.load()).report(input, call)),
    implement(contract.watchDevices, async (input, call) => (await api.load()).watch(input, call)),
  ];
}

function ownerProcedures(local: LazyService<LocalDevices>): Implementation[] {
  return [
    implement(
      createAtOwner,
      async ({ name, node: _node, movedFrom, original, values, ...settings }, { beginChange, requester }) => {
        // A user who may not operate the device gets one with default values.
        const mayOperate = requester.refusal(contract.operating(name)) === undefined;
        const creation = {
          by: requester.userName,
          beginChange,
          requester,
          movedFrom,
          original,
          values: mayOperate ? values : undefined,
        };
        return (await local.load()).editor.create(name, settings, creation);
      },
    ),
    implement(updateAtOwner, async (update, { beginChange, requester }) =>
      (await local.load()).editor.update(update, { by: requester.userName, beginChange, requester }),
    ),
    implement(deleteAtOwner, async ({ endsGrants, knowsProtections, name }, { beginChange, requester }) =>
      (await local.load()).editor.delete(name, {
        by: requester.userName,
        beginChange,
        requester,
        endsGrants,
        isFromOlderNode: knowsProtections !== true,
      }),
    ),
    implement(reportAtOwner, async ({ name, values }, { beginChange }) => {
      const devices = await local.load();
      beginChange?.();
      return devices.acceptReport(name, values);
    }),
    implement(resetAtOwner, async ({ name }, { beginChange, requester }) => {
      const devices = await local.load();
      for (const output of devices.outputsOf(name)) demand(requester, contract.resetting(output));
      beginChange?.();
      return devices.changeProtection(name, (protections) =>
        Promise.all(protections.map((each) => each.reset(requester.userName))),
      );
    }),
    implement(liftAtOwner, async ({ name, ...lift }, { beginChange, requester }) => {
      const devices = await local.load();
      for (const output of devices.outputsOf(name)) demand(requester, contract.lifting(output));
      beginChange?.();
      return devices.changeProtection(name, async (protections) => {
        const lifts = protections.map((each) => each.lift(lift, requester.userName));
        // Only one of a thermostat's two outputs may be blocked.
        if ((await Promise.allSettled(lifts)).every(({ status }) => status === "rejected")) await lifts[0];
      });
    }),
    implement(setAtOwner, async ({ name, node: _node, ...command }, { beginChange, requester }) => {
      const devices = await local.load();
      beginChange?.();
      return devices.operate(name, command, { type: "user", name: requester.userName });
    }),
  ];
}
