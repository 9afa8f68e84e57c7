import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { oneOf, type StepAction, stepAction } from "@pi-controller/operations";
import { implement } from "@pi-controller/procedures";
import { backgroundService, type Service, timeZoneOrUtc } from "@pi-controller/runtime";
import * as z from "zod";
import {
  beginDebianCheck,
  checkDebianUpdates,
  describeWindow,
  getDebianUpdates,
  listDebianUpdates,
  MAY_UPDATE,
  planDebianUpdates,
  scheduleDebianUpdates,
  startDebianUpdates,
  unscheduleDebianUpdates,
  updateWindowSchema,
} from "../contract/debian.ts";
import type { manifest } from "../manifest.ts";
import { upgradeActions } from "../root/index.ts";
import { settingBackupPart } from "../setting-backup-part.ts";
import type { DebianComponents, DebianUpdatesPorts } from "./components.ts";
import type { DebianUpdates } from "./debian-updates.ts";
import {
  createWindows,
  installInputSchema,
  nodeUpdatesCollection,
  restoreWindow,
  UPDATE_ACTIONS,
  UPDATE_KIND,
  WINDOW_KEY,
} from "./records.ts";

/** Installs Debian's updates in place, now or in a weekly window. Its code is loaded on first use. */
export function debianUpdatesFeature(
  context: FeatureContext<typeof manifest>,
  ports: DebianUpdatesPorts,
): Feature {
  const windows = createWindows(context);
  const components: DebianComponents = {
    ...context,
    ...ports,
    root: context.rootClient(upgradeActions),
    windows,
  };
  const updates = new LazyService("Debian's updates", async () => {
    const { DebianUpdates } = await import("./debian-updates.ts");
    return new DebianUpdates(components);
  });
  const load = () => updates.load();
  const list = async () => (await import("./list-updates.ts")).listUpdates(components);
  const scheduleCheck = backgroundService("check of scheduled updates", (subscriptions) => {
    subscriptions.add(
      context.operations.checkScheduled(UPDATE_KIND, async (operation) =>
        (await import("./window/window-check.ts")).objectionToScheduled(components, operation),
      ),
    );
  });
  return {
    procedures: [
      implement(listDebianUpdates, (_, { tell }) => {
        tell?.({ revision: windows.revisionOf(WINDOW_KEY) });
        return list();
      }),
      implement(getDebianUpdates, () => components.root.packageReport()),
      implement(checkDebianUpdates, async (selection, call) => (await load()).check(selection, call)),
      implement(beginDebianCheck, async () => (await load()).local.beginCheck()),
      implement(planDebianUpdates, async (wanted, call) => (await load()).preview(wanted, call)),
      implement(startDebianUpdates, async ({ password, ...wanted }, call) => {
        await context.confirm(password, call);
        return context.operations.start(await (await load()).plan(wanted), call);
      }),
      implement(scheduleDebianUpdates, async ({ password, ...window }, call) => {
        await context.confirm(password, call);
        return (await load()).schedule(window, call, { mustMatch: true });
      }),
      implement(restoreWindow, async ({ password, ...window }, call) => {
        await context.confirm(password, call);
        return (await load()).schedule(window, call);
      }),
      implement(unscheduleDebianUpdates, (_, call) => windows.delete(WINDOW_KEY, call)),
    ],
    actions: updateActions(load),
    // After a restart, other nodes ask for the next step as soon as the network runs.
    storageServices: [scheduleCheck, updates],
    services: [starter(components, load), windows],
    problems: {
      async onRequest() {
        const { debianProblems } = await import("../problems.ts");
        const { skippedNodes } = await import("./list-updates.ts");
        return debianProblems(await list(), await skippedNodes(components));
      },
    },
    async followTimeZone(timeZone, call) {
      if ((await windows.read()).inEffect.length > 0) await (await load()).followTimeZone(timeZone, call);
    },
    signedRecords: [windows],
    conflicts: () => windows.conflicts(),
    backupParts: [backupPart(components)],
  };
}

const savedWindowSchema = updateWindowSchema.extend({
  /** Set if it follows the mesh's time zone. */
  followsZone: z.boolean().optional(),
});
type SavedWindow = z.infer<typeof savedWindowSchema>;

function backupPart(components: DebianComponents): BackupPart<SavedWindow> {
  return settingBackupPart<SavedWindow>({
    name: "debian-updates",
    description: "The weekly window for Debian's updates",
    objectName: "window",
    schema: savedWindowSchema,
    async save() {
      // Parsing drops the signature.
      const window = updateWindowSchema.optional().parse(await components.windows.get(WINDOW_KEY));
      if (window === undefined) return undefined;
      const { ZoneFollowers } = await import("@pi-controller/feature/zone-followers");
      const zones = new ZoneFollowers(components, "update-window");
      return zones.isInStep(WINDOW_KEY, window.timeZone) ? { ...window, followsZone: true } : window;
    },
    // The same times in the same zone are the same window, whether or not it follows the mesh's zone.
    comparable: (window) => updateWindowSchema.parse(window),
    describe: describeWindow,
    apply({ followsZone, timeZone, ...window }, { calls, context }) {
      // Naming a zone would fix the window to it.
      const follows = followsZone === true && timeZone === timeZoneOrUtc(components.timeZone());
      return calls.call(restoreWindow, follows ? window : { ...window, timeZone }, context);
    },
  });
}

function updateActions(load: () => Promise<DebianUpdates>): readonly StepAction[] {
  const steps = async () => (await load()).steps;
  const common = { isCoveredBy: oneOf(MAY_UPDATE), isIrreversible: true };
  return [
    stepAction({
      ...common,
      name: UPDATE_ACTIONS.download,
      input: z.object({}),
      run: async (_input, step) => (await steps()).download(step),
    }),
    stepAction({
      ...common,
      name: UPDATE_ACTIONS.install,
      input: installInputSchema,
      run: async (input, step) => (await steps()).install(input, step),
      async undo(_input, step) {
        await (await steps()).letInstallEnd(step);
        return { stays: "Updates that have been installed stay" };
      },
    }),
    stepAction({
      ...common,
      name: UPDATE_ACTIONS.restart,
      input: z.object({}),
      run: async (_input, step) => (await steps()).restartIfNeeded(step),
    }),
  ];
}

/** Tells the mesh that this node can be updated, and loads the rest if it has been used, or once there is a window. */
function starter(components: DebianComponents, load: () => Promise<unknown>): Service {
  const { documents, hasRoot, logger, nodes, windows } = components;
  const warn = (error: unknown) => logger.warn({ error }, "Could not prepare for Debian's updates");
  return backgroundService("start of Debian's updates", (subscriptions) => {
    const records = documents.own.collection(nodeUpdatesCollection);
    const record = records.get(nodes.self);
    if (record?.summary) load().catch(warn);
    else if (record?.hasRoot !== hasRoot())
      records
        .put(nodes.self, { node: nodes.self, hasRoot: hasRoot(), summary: null, endedTask: null })
        .catch(warn);
    subscriptions.add(windows.observe(() => void load().catch(warn)));
  });
}
