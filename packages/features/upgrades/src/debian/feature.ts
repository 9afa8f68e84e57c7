import type { Feature, FeatureContext } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { withResources } from "@pi-controller/feature/resources";
import { oneOf, type StepAction, stepAction } from "@pi-controller/operations";
import { type CallContext, implement } from "@pi-controller/procedures";
import { backgroundService, type Service } from "@pi-controller/runtime";
import * as z from "zod";
import {
  beginDebianCheck,
  checkDebianUpdates,
  getDebianUpdates,
  listDebianUpdates,
  MAY_UPDATE,
  planDebianUpdates,
  scheduleDebianUpdates,
  startDebianUpdates,
} from "../contract/debian.ts";
import type { manifest } from "../manifest.ts";
import { upgradeActions } from "../root/index.ts";
import type { DebianComponents, DebianUpdatesPorts } from "./components.ts";
import type { DebianUpdates } from "./debian-updates.ts";
import { installInputSchema, nodeUpdatesCollection, UPDATE_ACTIONS, UPDATE_KIND } from "./records.ts";
import { createWindows, followTimeZone } from "./window/windows.ts";

/** Installs Debian's updates in place, now or in a weekly window. Its code is loaded on first use. */
export function debianUpdatesFeature(
  context: FeatureContext<typeof manifest>,
  ports: DebianUpdatesPorts,
): Feature {
  const windows = createWindows(context, async (labels): Promise<void> => (await load()).checkLabels(labels));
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
  return withResources([windows], {
    procedures: [
      implement(listDebianUpdates, (_, { tell }) => {
        tell?.({ revision: windows.revisionOf() });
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
        return (await load()).schedule(window, call);
      }),
    ],
    actions: updateActions(load),
    // After a restart, other nodes ask for the next step as soon as the network runs.
    storageServices: [scheduleCheck, updates],
    services: [starter(components, load)],
    problems: {
      async onRequest() {
        const { debianProblems } = await import("../problems.ts");
        const { skippedNodes } = await import("./list-updates.ts");
        return debianProblems(await list(), await skippedNodes(components));
      },
    },
    followTimeZone: (timeZone: string, call: CallContext) => followTimeZone(components, timeZone, call),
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
    const loadIfScheduled = () => void (windows.find() && load().catch(warn));
    subscriptions.add(windows.observe(loadIfScheduled));
    loadIfScheduled();
  });
}
