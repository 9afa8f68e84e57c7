import type { Feature } from "@pi-controller/feature";
import { type ResourceContext, ResourceStore, withResources } from "@pi-controller/feature/resources";
import { implement } from "@pi-controller/procedures";
import type { Service, Unsubscribe } from "@pi-controller/runtime";
import type { JournalComponents, JournalContext } from "./components.ts";
import {
  type ForwardingSettings,
  followJournal,
  listForwarders,
  listJournalUnits,
  logForwarding,
  readJournal,
  showLog,
  syslogPort,
} from "./contract/index.ts";
import { idleStatus, inspectForwarder } from "./forwarding/records.ts";
import { toStoredSettings } from "./forwarding/typed-settings.ts";
import { formerForwarding, isDecisionBelow } from "./migrations/index.ts";
import type { LogComponents } from "./read-log.ts";

export type LogsContext = JournalContext & LogComponents & ResourceContext;

/** Reads the logs of nodes, and forwards them to a syslog server. */
export function logsFeature(context: LogsContext): Feature {
  let minRevision = 0;
  const store: ResourceStore<ForwardingSettings, unknown> = new ResourceStore(context, logForwarding, {
    check: toStoredSettings,
    // Turning it off withdraws the server's access to the logs.
    isCautious: (settings) => settings === undefined,
    isGone: ({ id }): boolean => isDecisionBelow(store.latestOf(id), minRevision),
    showSetting: () => ({ settings: store.find()?.spec ?? null }),
    describe: (settings) => `Log forwarding to ${settings.host}, port ${syslogPort(settings)}`,
    backup: { description: "Log forwarding to a syslog server", labelOf: () => "syslog" },
    formerly: formerForwarding,
  });
  let loading: Promise<JournalComponents> | undefined;
  let loaded: JournalComponents | undefined;
  let unsubscribe: Unsubscribe | undefined;

  function load(): Promise<JournalComponents> {
    loading ??= import("./components.ts").then(async ({ createComponents }) => {
      const components = createComponents(context, {
        find: () => store.find(),
        isContested: () => store.isContested(),
        observe: (listener) => store.observe(listener),
        ignoreBelow(revision) {
          minRevision = revision;
        },
      });
      await components.service.start(new AbortController().signal);
      loaded = components;
      return components;
    });
    return loading;
  }

  const isForwardingWanted = () => store.find() !== undefined || store.isContested();

  const service: Service = {
    name: "log forwarding",
    async start() {
      // Also if forwarding is off: the position has to be forgotten, or the lines from that time would be sent later.
      const loadIfDecided = () => {
        if (!isForwardingWanted() && store.deletions().length === 0) return;
        load().catch((error: unknown) => context.logger.error({ error }, "Could not start log forwarding"));
      };
      unsubscribe = store.observe(loadIfDecided);
      loadIfDecided();
    },
    async stop() {
      unsubscribe?.();
      await (await loading)?.service.stop();
    },
  };

  return withResources([store], {
    procedures: [
      implement(showLog, async (query) => (await import("./read-log.ts")).readLog(context, query)),
      implement(readJournal, async (query) => (await load()).reader.read(query)),
      implement(followJournal, async (query, { signal }) => (await load()).reader.follow(query, signal)),
      implement(listJournalUnits, async () => ({
        items: (await (await load()).reader.units()).map((name) => ({ name })),
      })),
      implement(listForwarders, async (_input, call) => {
        const { nodeStatuses } = await import("./forwarding/node-statuses.ts");
        return { items: await nodeStatuses(context, call) };
      }),
      implement(inspectForwarder, async () =>
        isForwardingWanted() ? (await load()).forwarding.status() : idleStatus("off"),
      ),
    ],
    services: [service],
    problems: { current: () => loaded?.forwarding.findings() ?? [] },
  });
}
