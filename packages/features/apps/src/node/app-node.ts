// Connects the parts that run this node's own apps.

import type { IncomingRequest } from "@pi-controller/mesh";
import type { AskingNode } from "@pi-controller/operations";
import { abortable, type Service, Subscriptions, sleepUntilWoken } from "@pi-controller/runtime";
import { BackupReader } from "../backup/backup-reader.ts";
import type { BackupSchedule } from "../backup/schedule.ts";
import { CatchUp } from "../catch-up/catch-up.ts";
import { serveBundle } from "../catch-up/sources.ts";
import type { AppsComponents } from "../components.ts";
import { FullSource } from "../move/full-source.ts";
import { MoveSteps } from "../move/move-steps.ts";
import { RiskReporter } from "../problems/risk-reporter.ts";
import type { Question } from "../step-inputs.ts";
import { Changes } from "./changes.ts";
import type { NodeComponents } from "./components.ts";
import { ImageWatch } from "./image-watch.ts";
import type { KeeperService } from "./keeper-service.ts";
import { LocalApps } from "./local-apps.ts";
import {
  cancelOrphanedBackups,
  checkRisks,
  createBackups,
  createSchedule,
  recordToBackUp,
} from "./node-backups.ts";
import { NodeMounts } from "./node-mounts.ts";
import { NodeNames } from "./node-names.ts";
import { NodePlanner } from "./node-planner.ts";
import { Preparation } from "./preparation.ts";
import { Queries } from "./queries.ts";
import { Removal } from "./removal.ts";
import { Reporter } from "./reporter.ts";
import { Resolver } from "./resolver.ts";
import { StateRequests } from "./state-requests.ts";
import { Steps } from "./steps.ts";
import { Supervisor } from "./supervisor.ts";
import { Tasks } from "./tasks.ts";

/** How long after its start a peer waits for a member before it starts its apps. Shorter than the boot unit's delay. */
const SYNC_TIMEOUT_MS = 60_000;

export interface AppNode extends Service {
  readonly planner: NodePlanner;
  readonly reader: BackupReader;
  readonly steps: Steps;
  readonly states: StateRequests;
  readonly fullSource: FullSource;
  /** See `Reporter.outage`. */
  readonly outage: () => string | undefined;
  readonly queries: Queries;
  readonly mounts: NodeMounts;
  readonly removal: Removal;
  readonly supervisor: Supervisor;
  readonly imageWatch: ImageWatch;
  readonly serveBundle: (request: IncomingRequest) => Promise<Uint8Array>;
  readonly answers: Record<Exclude<Question, "apps.loan">, (payload: unknown, from: AskingNode) => unknown>;
}

type Components = AppsComponents & { readonly keeper: KeeperService };

/** @param options.startedMs when the peer started, in monotonic ms */
export async function createAppNode(
  base: Components,
  options: { readonly startedMs: number },
): Promise<AppNode> {
  const apps = new LocalApps(base);
  const tasks = new Tasks(base);
  const risks = new RiskReporter({ ...base, apps });
  const backups = createBackups({ ...base, apps, risks, tasks }, (app, problem) => {
    reporter.noteBackup(app, problem);
    if (problem === null) supervisor.trigger();
    else supervisor.recheck(app);
  });
  const [resolver, { transfers }] = [new Resolver(base), base.keeper];
  const shared: NodeComponents = { ...base, apps, backups, resolver, tasks, transfers };
  const names = new NodeNames(shared, await base.ports.names());
  const reporter = new Reporter(shared, names);
  const imageWatch = new ImageWatch(shared);
  const schedule = createSchedule(shared);
  const stopped = new AbortController();
  const synced = Promise.withResolvers<void>();
  let hasSynced = false;
  const supervisor: Supervisor = new Supervisor({
    ...shared,
    names,
    reporter,
    hasSynced: () => hasSynced,
    rollBackIfOver: (name) => steps.rollBackIfOver(name),
    onChecked: (hasApps) => runUpkeep({ ...shared, imageWatch, risks, schedule, supervisor }, hasApps),
  });
  const changes = new Changes({ ...shared, names, onStarted: (name) => supervisor.noteStarted(name) });
  const parts = {
    ...shared,
    changes,
    supervisor,
    planner: new NodePlanner(shared),
    reader: new BackupReader({ ...shared, keeper: base.keeper }),
    preparation: new Preparation(shared),
    onImagesFreed: () => void imageWatch.prune(),
  };
  const moves = new MoveSteps(parts);
  const fullSource = new FullSource({ ...parts, moves });
  const removal = new Removal(shared, supervisor);
  const steps = new Steps({
    ...parts,
    moves,
    removal,
    waitUntilSynced: (signal) => abortable(synced.promise, signal),
    recordToBackUp: (name) => recordToBackUp(shared, name),
  });
  const catchUp = new CatchUp({ ...parts, steps, hasSynced: () => hasSynced });
  const subscriptions = new Subscriptions();

  return {
    name: "apps on this node",
    fullSource,
    imageWatch,
    removal,
    steps,
    supervisor,
    planner: parts.planner,
    reader: parts.reader,
    states: new StateRequests(parts),
    mounts: new NodeMounts(parts),
    outage: () => reporter.outage,
    queries: new Queries({ ...parts, reporter }),
    serveBundle: (request) => serveBundle(shared, request),
    answers: {
      "apps.bundle": (_, from) => moves.handOverFiles(from),
      "apps.export": (payload, from) => moves.export(payload, from),
    },
    async start() {
      await Promise.all([apps.load(), backups.start()]);
      cancelOrphanedBackups(shared);
      const trigger = (): void => {
        supervisor.trigger();
        catchUp.trigger();
      };
      subscriptions.add(base.registry.observe(trigger), base.membership.observe(trigger));
      trigger();
      void waitForSync(base, options.startedMs + SYNC_TIMEOUT_MS, stopped.signal).then(() => {
        hasSynced = !stopped.signal.aborted;
        synced.resolve();
        trigger();
      });
    },
    async stop() {
      stopped.abort();
      subscriptions.end();
      tasks.stop();
      fullSource.stop();
      await Promise.all([catchUp.stop(), supervisor.stop(), schedule.stop()]);
      await apps.settled();
      imageWatch.stop();
      resolver.stop();
      names.stop();
    },
  };
}

interface UpkeepComponents extends NodeComponents, Pick<AppNode, "imageWatch" | "supervisor"> {
  readonly risks: RiskReporter;
  readonly schedule: BackupSchedule;
}

/** Keeps backups and image checks going only while the node has apps. */
function runUpkeep(components: UpkeepComponents, hasApps: boolean): void {
  const { imageWatch, risks, schedule, supervisor } = components;
  if (!hasApps) {
    schedule.pause();
    imageWatch.stopAfterNextCheck();
    return;
  }
  schedule.start();
  checkRisks(components, risks);
  imageWatch.start();
  void imageWatch.checkUploads().then((hasFound) => hasFound && supervisor.trigger());
}

/** Waits for the newest records, because this node's apps may have moved while it was off. Never rejects. */
async function waitForSync(components: Components, deadlineMs: number, signal: AbortSignal): Promise<void> {
  const { caughtUp, clock, documentSync, logger, nodes, registry } = components;
  try {
    await abortable(caughtUp, signal);
    const leftMs = deadlineMs - clock.monotonic();
    if (leftMs > 0 && nodes.all().length > 1 && documentSync.syncedPeers.size === 0)
      await sleepUntilWoken(clock, leftMs, (wake) => documentSync.observeSyncedPeers(wake), signal);
    await registry.adopt();
  } catch (error) {
    if (!signal.aborted) logger.warn({ error }, "Could not store the newest records of apps");
  }
}
