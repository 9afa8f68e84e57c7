import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { backgroundService } from "@pi-controller/runtime";
import { alertsBackupPart } from "./backup-part.ts";
import type { AlertStorage } from "./open-alerting.ts";
import type { Alarms, AlertSender, AlertsContext, AlertsPorts } from "./ports.ts";
import { alertProcedures, type LazyAlerting } from "./procedures.ts";
import { CHANNEL_KIND, channelsCollection, holdingsCollection, METHODS } from "./records.ts";
import { EarlyEvents } from "./sources/early-events.ts";

const REMEMBERED_DIPS = 8;

export type AlertsFeature = Feature & AlertSender;

/** Tells users by ntfy, webhook or email when something fails. Nothing is loaded until the mesh has a channel. */
export function alertsFeature(context: AlertsContext & AlertStorage, ports: AlertsPorts): AlertsFeature {
  const { clock, documents, logger, network } = context;
  const alarms: Alarms = { isHot: false, isVoltageLow: false, voltageDipsMs: [] };
  const earlyEvents = new EarlyEvents(ports, context.nodes.self);
  const service = new LazyService("alerts", async () => {
    const { openAlerting } = await import("./open-alerting.ts");
    return openAlerting({
      ...context,
      ...ports,
      alarms,
      observeEvents: (listener) => earlyEvents.observe(listener),
    });
  });
  const channels = () => documents.mesh.collection(channelsCollection);
  const isUsed = () =>
    service.loaded !== undefined ||
    channels()
      .all()
      .some(({ verb }) => verb !== "delete") ||
    // This node may have been away when a channel was deleted, and still have its secret.
    documents.own.collection(holdingsCollection).all().length > 0;
  const alerting: LazyAlerting = {
    async load() {
      const loaded = await service.load();
      await loaded.caughtUp();
      return loaded;
    },
    loadIfUsed: async () => (isUsed() ? alerting.load() : undefined),
  };
  const loader = backgroundService("alert channels", async (subscriptions) => {
    const loadIfUsed = async () => {
      if (!isUsed()) return;
      await service.load().catch((error: unknown) => logger.warn({ error }, "Could not start alerts"));
    };
    subscriptions.add(channels().observe(() => void loadIfUsed()));
    await loadIfUsed();
    await earlyEvents.stop();
  });
  for (const method of METHODS) {
    network.handle(method, async (request) => (await service.load()).answer(method, request));
  }

  return {
    procedures: alertProcedures(alerting, context),
    storageServices: [earlyEvents],
    services: [service, loader],
    signedRecords: [
      {
        kind: CHANNEL_KIND,
        list: async () => (await alerting.loadIfUsed())?.store.settings.records.list() ?? [],
      },
    ],
    backupParts: [alertsBackupPart(alerting)],
    onHardwareEvent(type) {
      if (type.startsWith("hardware.temperature.")) alarms.isHot = type === "hardware.temperature.high";
      if (type.startsWith("hardware.voltage.")) alarms.isVoltageLow = type === "hardware.voltage.low";
      if (type === "hardware.voltage.low") {
        alarms.voltageDipsMs = [...alarms.voltageDipsMs, clock.monotonic()].slice(-REMEMBERED_DIPS);
      }
    },
    async send(alert) {
      await (await alerting.loadIfUsed())?.send(alert);
    },
    raise: async (alarm) => (await alerting.loadIfUsed())?.raise(alarm),
    clear: async (key, reason, detail) => (await alerting.loadIfUsed())?.clear(key, reason, detail),
    raisedKeys: async () => (await alerting.loadIfUsed())?.raisedKeys() ?? [],
  };
}
