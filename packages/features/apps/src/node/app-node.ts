// Connects the parts that run this node's own apps.
import type { AskingNode } from "@pi-controller/operations";
import { abortable, type Service, Subscriptions, sleepUntilWoken } from "@pi-controller/runtime";
import { AppBackups } from "../backup/app-backups.ts";
import { keeperClient } from "../backup/keeper-client.ts";
import { BackupSchedule } from "../backup/schedule.ts";
import type { AppsComponents } from "../components.ts";
import { MoveSteps } from "../move/move-steps.ts";
import { type AppRecord, copyOn } from "../records.ts";
import { stateFile } from "../state-files.ts";
import type { Question } from "../step-inputs.ts";
import { Changes } from "./changes.ts";
import type { NodeComponents } from "./components.ts";
import { ImageWatch } from "./image-watch.ts";
import type { KeeperService } from "./keeper-service.ts";
import { isHeld, LocalApps, pinsOf } from "./local-apps.ts";
import { NodeNames } from "./node-names.ts";
import { NodePlanner } from "./node-planner.ts";
import { Preparation } from "./preparation.ts";
import { Queries } from "./queries.ts";
import { Removal } from "./removal.ts";
import { Reporter } from "./reporter.ts";
import { Resolver } from "./resolver.ts";
import { Steps } from "./steps.ts";
import { Supervisor } from "./supervisor.ts";
import { Tasks } from "./tasks.ts";

/** How long after its start a peer that hears no member waits before it starts its apps. It is before the boot unit would. */
const HEARING_MS = 60_000;

export interface AppNode extends Service {
  readonly planner: NodePlanner;
  readonly steps: Steps;
  readonly queries: Queries;
  readonly removal: Removal;
  readonly supervisor: Supervisor;
  readonly imageWatch: ImageWatch;
  readonly answers: Record<Exclude<Question, "apps.loan">, (payload: unknown, from: AskingNode) => unknown>;
}

type Components = AppsComponents & { readonly keeper: KeeperService };

/** @param options.startedMs when the peer started, in monotonic ms */
export async function createAppNode(
  base: Components,
  options: { readonly startedMs: number },
): Promise<AppNode> {
  const [apps, tasks] = [new LocalApps(base), new Tasks(base)];
  const backups = createBackups({ ...base, apps, tasks }, (app, problem) => {
    reporter.noteBackup(app, problem);
    supervisor.recheck(app);
  });
  const shared: NodeComponents = {
    ...base,
    apps,
    tasks,
    backups,
    resolver: new Resolver(base),
    transfers: base.keeper.transfers,
  };
  const names = new NodeNames(shared, await base.ports.names());
  const reporter = new Reporter(shared, names);
  const imageWatch = new ImageWatch(shared);
  const schedule = new BackupSchedule({
    ...shared,
    apps: () => apps.all().flatMap(([name]) => recordToBackUp(shared, name) ?? []),
    isBusy: (name) => apps.isBusy(name) || apps.get(name).change !== undefined,
  });
  const stopped = new AbortController();
  const informed = Promise.withResolvers<void>();
  let isInformed = false;
  const supervisor: Supervisor = new Supervisor({
    ...shared,
    names,
    reporter,
    isInformed: () => isInformed,
    rollBackIfOver: (name) => steps.rollBackIfOver(name),
    onPlaced(hasApps) {
      if (!hasApps) return;
      schedule.start();
      imageWatch.start();
      void imageWatch.checkUploads().then((hasFound) => hasFound && supervisor.trigger());
    },
  });
  const changes = new Changes({ ...shared, names, onStarted: (name) => supervisor.noteStarted(name) });
  const parts = {
    ...shared,
    changes,
    supervisor,
    planner: new NodePlanner(shared),
    preparation: new Preparation(shared),
  };
  const [moves, removal] = [new MoveSteps(parts), new Removal(shared, supervisor)];
  const steps = new Steps({
    ...parts,
    moves,
    removal,
    informed: (signal) => abortable(informed.promise, signal),
    recordToBackUp: (name) => recordToBackUp(shared, name),
    onImagesFreed: () => void imageWatch.prune(),
  });
  const subscriptions = new Subscriptions();

  return {
    name: "apps on this node",
    ...{ imageWatch, removal, steps, supervisor },
    planner: parts.planner,
    queries: new Queries({ ...parts, reporter }),
    answers: {
      "apps.bundle": (_, from) => moves.handOverFiles(from),
      "apps.export": (payload, from) => moves.export(payload, from),
    },
    async start() {
      await Promise.all([apps.load(), backups.start()]);
      const trigger = (): void => supervisor.trigger();
      subscriptions.add(base.registry.observe(trigger), base.membership.observe(trigger));
      trigger();
      void hearFromMesh(base, options.startedMs + HEARING_MS, stopped.signal).then(() => {
        isInformed = !stopped.signal.aborted;
        informed.resolve();
        trigger();
      });
    },
    async stop() {
      stopped.abort();
      subscriptions.end();
      tasks.stop();
      await Promise.all([supervisor.stop(), schedule.stop()]);
      await apps.settled();
      imageWatch.stop();
      shared.resolver.stop();
      names.stop();
    },
  };
}

/** Waits until a member has told this node what happened while it was off, since its apps may run elsewhere by now. Never rejects. */
async function hearFromMesh(components: Components, deadlineMs: number, signal: AbortSignal): Promise<void> {
  const { caughtUp, clock, documentSync, logger, nodes, registry } = components;
  try {
    await abortable(caughtUp, signal);
    const leftMs = deadlineMs - clock.monotonic();
    if (leftMs > 0 && nodes.all().length > 1 && documentSync.syncedPeers.size === 0)
      await sleepUntilWoken(clock, leftMs, (wake) => documentSync.observeSyncedPeers(wake), signal);
    await registry.records.adopt();
  } catch (error) {
    if (!signal.aborted) logger.warn({ error }, "Could not store the newest records of apps");
  }
}

/** The record of an app that belongs on this node, and that no operation holds. */
function recordToBackUp({ apps, nodes, registry }: NodeComponents, name: string): AppRecord | undefined {
  const local = apps.get(name);
  const record = registry.get(name);
  const copy = copyOn(record, nodes.self);
  if (copy === undefined || copy !== copyOn(local.committed?.record, nodes.self) || isHeld(local))
    return undefined;
  return record;
}

function createBackups(
  components: Components & Pick<NodeComponents, "apps" | "tasks">,
  onOutcome: (app: string, problem: string | null) => void,
): AppBackups {
  const { apps, events, keeper, network, nodes, tasks } = components;
  return new AppBackups(
    {
      ...components,
      self: nodes.self,
      transfers: keeper.transfers,
      keepers: keeperClient(network, async () => keeper.use()),
      runTask: (task, signal) => tasks.run(task, { signal }),
      async bundleOf({ name }) {
        const current = apps.current(name);
        return { ...current.bundle, pins: pinsOf(current) };
      },
      signedRecordOf: (record) => {
        const installed = apps.current(record.name).record;
        return installed.revision.digest === record.revision.digest ? record : installed;
      },
      onOutcome(app, problem) {
        const wasCancelled = tasks.cancelledBackups.delete(app) || apps.isBusy(app);
        if (problem !== null && wasCancelled) return;
        const reason = problem && apps.maskOf(app)(problem);
        if (reason === null) events.emit("apps.backup.succeeded", { node: nodes.self, data: { app } });
        else events.emit("apps.backup.failed", { node: nodes.self, data: { app, reason } });
        onOutcome(app, reason);
      },
    },
    { path: stateFile(components, "repositories") },
  );
}
