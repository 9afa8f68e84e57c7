import type { Feature } from "@pi-controller/feature";
import { endDryRun, implement, withDryRun } from "@pi-controller/procedures";
import type { Service, Unsubscribe } from "@pi-controller/runtime";
import type { JournalComponents, JournalContext } from "./components.ts";
import {
  disableForwarding,
  followJournal,
  getForwarding,
  listForwarders,
  listJournalUnits,
  readJournal,
  setForwarding,
  showLog,
} from "./contract/index.ts";
import { forwardingBackupPart } from "./forwarding/backup-part.ts";
import { DECISION_KIND, decisionsCollection, idleStatus, inspectForwarder } from "./forwarding/records.ts";
import { toStoredSettings } from "./forwarding/typed-settings.ts";
import type { LogComponents } from "./read-log.ts";

export type LogsContext = JournalContext & LogComponents;

/** Reads the logs of nodes, and forwards them to a syslog server. */
export function logsFeature(context: LogsContext): Feature {
  const records = context.documents.mesh.collection(decisionsCollection);
  let loading: Promise<JournalComponents> | undefined;
  let loaded: JournalComponents | undefined;
  let unsubscribe: Unsubscribe | undefined;

  function load(): Promise<JournalComponents> {
    loading ??= import("./components.ts").then(async ({ createComponents }) => {
      const components = createComponents(context);
      await components.service.start(new AbortController().signal);
      loaded = components;
      return components;
    });
    return loading;
  }

  const isForwardingWanted = () => records.all().some(({ settings }) => settings !== null);
  const currentSettings = async () => (isForwardingWanted() ? (await load()).forwarding.settings() : null);

  const service: Service = {
    name: "log forwarding",
    async start() {
      // Also if forwarding is off: a node that has not stored that revision would accept a replay of older settings.
      const loadIfDecided = () => {
        if (records.all().length === 0) return;
        load().catch((error: unknown) => context.logger.error({ error }, "Could not start log forwarding"));
      };
      unsubscribe = records.observe(loadIfDecided);
      loadIfDecided();
    },
    async stop() {
      unsubscribe?.();
      await (await loading)?.service.stop();
    },
  };

  return {
    procedures: [
      implement(showLog, async (query) => (await import("./read-log.ts")).readLog(context, query)),
      implement(readJournal, async (query) => (await load()).reader.read(query)),
      implement(followJournal, async (query, { signal }) => (await load()).reader.follow(query, signal)),
      implement(listJournalUnits, async () => ({
        items: (await (await load()).reader.units()).map((name) => ({ name })),
      })),
      implement(getForwarding, async (_input, { tell }) => {
        tell?.({ revision: isForwardingWanted() ? await (await load()).forwarding.revision() : "none" });
        return { settings: await currentSettings() };
      }),
      withDryRun(
        implement(setForwarding, async (typed, call) => {
          const settings = toStoredSettings(typed);
          endDryRun(call);
          await (await load()).forwarding.change(settings, call);
          return { settings };
        }),
      ),
      implement(disableForwarding, async (_input, call) => (await load()).forwarding.change(null, call)),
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
    signedRecords: [
      {
        kind: DECISION_KIND,
        list: async () => (records.all().length === 0 ? [] : (await load()).forwarding.signedRecords()),
      },
    ],
    conflicts: async () => (records.all().length < 2 ? [] : (await load()).forwarding.conflicts()),
    backupParts: [forwardingBackupPart(currentSettings)],
  };
}
