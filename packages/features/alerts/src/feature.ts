import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { withResources } from "@pi-controller/feature/resources";
import { backgroundService, Reconciler } from "@pi-controller/runtime";
import type { Alerting } from "./alerting.ts";
import { ChannelStore } from "./channels/channel-store.ts";
import type { AlertSender, AlertsContext, AlertsPorts } from "./ports.ts";
import { alertProcedures, type LazyAlerting } from "./procedures.ts";
import { METHODS } from "./records.ts";
import { EarlyEvents } from "./sources/early-events.ts";

export type AlertsFeature = Feature & AlertSender;

/** Tells users by ntfy, webhook or email when something fails. Only the store is loaded until the mesh has a channel. */
export function alertsFeature(context: AlertsContext, ports: AlertsPorts): AlertsFeature {
  const earlyEvents = new EarlyEvents(ports, context.nodes.self);
  const store = new ChannelStore(context, async (name) => (await service.load()).views.channel(name));
  const service: LazyService<Alerting> = new LazyService("alerts", async () => {
    const { openAlerting } = await import("./open-alerting.ts");
    return openAlerting({
      ...context,
      ...ports,
      store,
      observeEvents: (listener) => earlyEvents.observe(listener),
    });
  });
  const alerting: LazyAlerting = {
    load: () => service.load(),
    async loadIfUsed() {
      await store.resources.log.adopt();
      return store.all().length > 0 ? service.load() : service.loaded;
    },
  };
  const loader = backgroundService("alert channels", async (subscriptions) => {
    const starter = new Reconciler(context, {
      async pass() {
        await alerting.loadIfUsed();
      },
      failureMessage: "Could not start alerts",
    });
    subscriptions.add(
      store.resources.observe(() => starter.trigger()),
      () => starter.stop(),
    );
    starter.trigger();
    await starter.caughtUp();
    await earlyEvents.stop();
  });
  for (const method of METHODS) {
    context.network.handle(method, async (request) => (await service.load()).answer(method, request));
  }

  return withResources([store.resources], {
    procedures: alertProcedures(alerting, store, context),
    storageServices: [earlyEvents],
    services: [service, loader],
    problems: {
      async onRequest() {
        const { channelProblems } = await import("./channel-problems.ts");
        return channelProblems((await alerting.loadIfUsed())?.views.health() ?? []);
      },
    },
    async send(alert) {
      await (await alerting.loadIfUsed())?.send(alert, { isPrompt: true });
    },
    isSending: () => service.loaded?.isSending() === true,
    raise: async (alarm) => (await alerting.loadIfUsed())?.raise(alarm),
    clear: async (key, reason, detail) => (await alerting.loadIfUsed())?.clear(key, reason, detail),
    raisedKeys: async () => (await alerting.loadIfUsed())?.raisedKeys() ?? [],
  } satisfies AlertsFeature);
}
