import { once } from "node:events";
import { statfs } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import type { Feature } from "@pi-controller/feature";
import type { Conflict } from "@pi-controller/feature/conflicts";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { presentedHistoryOf, withResources } from "@pi-controller/feature/resources";
import { type StepAction, type StepContext, stepAction } from "@pi-controller/operations";
import { type CallContext, type Implementation, implement, withDryRun } from "@pi-controller/procedures";
import { implementDownload } from "@pi-controller/procedures/download";
import { abortable, backgroundService, errorMessage, Reconciler, type Service } from "@pi-controller/runtime";
import type { ClusterDataService } from "./cluster-data/cluster-data-service.ts";
import type { ClusterDataPort } from "./cluster-data/port.ts";
import { storedBackups } from "./cluster-data/stored-backups.ts";
import { volumeEntryPoints } from "./cluster-data/volume-entry-points.ts";
import type { AppsComponents, AppsOptions } from "./components.ts";
import type { AppsContext } from "./context.ts";
import * as api from "./contract/index.ts";
import type { AppNode } from "./node/app-node.ts";
import type { KeeperService } from "./node/keeper-service.ts";
import type { Steps } from "./node/steps.ts";
import * as here from "./node-procedures.ts";
import type { AppsPorts } from "./ports.ts";
import { type AppOversight, appOversight } from "./problems/app-oversight.ts";
import { type AppProblemSource, appProblemSource } from "./problems/problem-source.ts";
import { repositoriesCollection } from "./records.ts";
import { AppRegistry } from "./registry/app-registry.ts";
import { appsBackupPart } from "./registry/backup-part.ts";
import type { Requests } from "./requests.ts";
import { appActions } from "./root/index.ts";
import { BACKUPS_FOLDER } from "./root/places.ts";
import { QUESTIONS, rightToRun, type StepName, stepInputs } from "./step-inputs.ts";

export interface AppsFeature extends Feature {
  /** Whether the mesh has ever had an app. The backups of a deleted one can still be restored. */
  readonly hasRecords: () => boolean;
  /** The apps' host names, in lower case. */
  readonly reservedHostNames: () => readonly string[];
  /** Renews the apps' CAs, as after a replacement of the mesh's root. Never rejects. @returns a message for each failure */
  readonly recertify: (password: string, call: CallContext) => Promise<readonly string[]>;
  readonly oversight: AppOversight;
  readonly clusterData: ClusterDataPort;
}

interface Parts {
  /** Takes users' requests, on any node. */
  readonly requests: LazyService<Requests>;
  /** Runs this node's own apps. */
  readonly node: LazyService<AppNode>;
  /** Stores other nodes' backups. */
  readonly keeper: LazyService<KeeperService>;
  /** Backs up the data of apps in clusters. */
  readonly clusterData: LazyService<ClusterDataService>;
}

/** Runs Compose apps. Everything but the signed records is imported on first use. */
export function appsFeature(context: AppsContext, ports: AppsPorts, options: AppsOptions): AppsFeature {
  const registry = new AppRegistry(context, ports.labels);
  const components: AppsComponents = { ...context, ports, registry, root: context.rootClient(appActions) };
  const startedMs = context.clock.monotonic();
  const keeper = new LazyService("app backups", async () => {
    const { KeeperService } = await import("./node/keeper-service.ts");
    return new KeeperService(components, options);
  });
  const node = new LazyService("apps on this node", async () => {
    const { createAppNode } = await import("./node/app-node.ts");
    return createAppNode({ ...components, keeper: await keeper.load() }, { startedMs });
  });
  const requests = new LazyService("app requests", async () => {
    const { createRequests } = await import("./requests.ts");
    return createRequests(components, await ports.names());
  });
  const clusterData = new LazyService("backups of apps in clusters", async () => {
    const { clusterDataService } = await import("./cluster-data/cluster-data-service.ts");
    return clusterDataService(components, await keeper.load());
  });
  const parts = { clusterData, keeper, node, requests };
  const steps = stepActions(parts);
  const loadBackups = async () => (await clusterData.load()).backups;
  const loadKeeper = async () => (await keeper.load()).use();
  const volumes = volumeEntryPoints(components, { loadBackups, loadKeeper });
  const problems = appProblemSource(components, () => node.loaded?.outage());
  const loader = loadOnDemand(components, parts, problems);
  const feature = withResources([registry.store, registry.invitations.store], {
    clusterData: {
      backupsOf: (name) => storedBackups(context, name),
      nodeOfTarget: (target) => ports.backups.nodeOfTarget(target),
      load: loadBackups,
    },
    procedures: [...userProcedures(components, parts), ...nodeProcedures(parts), ...volumes.procedures],
    downloads: [
      implementDownload(api.downloadAppFile, async (input, call) =>
        (await requests.load()).backupFiles.download(input, call),
      ),
    ],
    actions: [...steps.actions, ...volumes.actions],
    backupParts: [appsBackupPart(components)],
    oldCardPart: {
      name: "apps",
      async applyNewerCopy() {
        if (context.documents.own.collection(repositoriesCollection).all().length > 0)
          await (await keeper.load()).use().reloadLists();
      },
    },
    hasRecords: () => registry.all().length > 0,
    isInUse: () => registry.all().some(({ state }) => state !== "deleted"),
    problems: { ...problems, current: () => [...problems.current(), ...volumes.findings()] },
    oversight: appOversight(components),
    reservedHostNames: () => registry.hosts(),
    recertify: (password, call) => recertifyApps(components, password, call),
    services: [
      registry.invitations,
      keeper,
      clusterData,
      node,
      requests,
      loader,
      ...volumes.services,
      steps.service,
    ],
  } satisfies AppsFeature);
  // An invitation follows its app's record, which lists the lost edit.
  const isOfApp = ({ kind }: Conflict): boolean => kind === registry.store.recordKind;
  return { ...feature, conflicts: async () => ((await feature.conflicts?.()) ?? []).filter(isOfApp) };
}

/** An app that cannot be certified now keeps its old CA, and its node reports that before it matters. */
async function recertifyApps(
  { calls, logger, registry }: AppsComponents,
  password: string,
  call: CallContext,
): Promise<string[]> {
  const failures: string[] = [];
  for (const { name } of registry.all().filter(({ revision }) => revision.isCertified)) {
    await calls.call(api.certifyApp, { name, password }, call).catch((error: unknown) => {
      logger.warn({ app: name, error }, "Could not certify an app again");
      failures.push(`Could not certify app ${name}: ${errorMessage(error)}`);
    });
  }
  return failures;
}

function userProcedures({ ports, registry }: AppsComponents, { node, requests }: Parts): Implementation[] {
  const load = () => requests.load();
  return [
    implement(api.listApps, async (_, call) => {
      const own = registry.all().length === 0 ? [] : (await load()).status.list();
      const items = [...own, ...(await ports.clusters.listApps(call))];
      return { items: items.toSorted((one, other) => one.name.localeCompare(other.name)) };
    }),
    implement(api.getApp, async ({ name }, call) => {
      call.tell?.({ revision: registry.store.revisionOf(name) });
      return (await load()).status.get(name, call);
    }),
    implement(api.getAppHistory, ({ name }, call) => presentedHistoryOf(registry.store, name, call)),
    implement(api.getAppFiles, async ({ name }, call) => (await load()).daily.files(name, call)),
    implement(api.readAppLogs, async (input, call) => (await load()).daily.logs(input, call)),
    implement(api.openAppShell, async (input, call) => (await load()).daily.shell(input, call)),
    implement(api.execInApp, async (input, call) => (await load()).daily.command(input, "running", call)),
    implement(api.runInApp, async (input, call) => (await load()).daily.command(input, "new", call)),
    implement(api.listAppVariables, async ({ name }, call) => (await load()).daily.variables(name, call)),
    implement(api.restartApp, async (input, call) => (await load()).daily.restart(input, call)),
    implement(api.startApp, async ({ name }, call) => (await load()).daily.setState(name, "running", call)),
    implement(api.stopApp, async ({ name }, call) => (await load()).daily.stop(name, call)),
    implement(api.setUpAppNode, async (input, call) => (await load()).daily.setUp(input.node, call)),
    implement(api.planApp, async (input, call) => (await (await load()).planner.plan(input, call)).view),
    withDryRun(implement(api.deployApp, async (input, call) => (await load()).deployer.up(input, call))),
    implement(api.certifyApp, async (input, call) => (await load()).deployer.certify(input, call)),
    implement(api.updateApp, async (input, call) => (await load()).deployer.update(input, call)),
    implement(api.undoApp, async (input, call) => (await load()).deployer.undo(input, call)),
    withDryRun(implement(api.deleteApp, async (input, call) => (await load()).deployer.delete(input, call))),
    implement(api.listAppMounts, async (input, call) => (await load()).mounts.list(input, call)),
    implement(api.acceptAppLoss, async (input, call) => (await load()).mounts.acceptLoss(input, call)),
    implement(api.listAppBackups, async ({ name }) => (await load()).backups.list(name)),
    implement(api.backUpApp, async (input, call) => (await load()).backups.backUp(input, call)),
    implement(api.deleteAppBackups, async (input, call) => (await load()).backups.delete(input, call)),
    implement(api.browseAppBackup, async (input, call) => (await load()).backupFiles.browse(input, call)),
    implement(api.restoreAppFile, async (input, call) => (await load()).backupFiles.restore(input, call)),
    implement(api.planAppMove, async (input, call) => (await load()).planMove(input, call)),
    implement(api.moveApp, async (input, call) => (await load()).move(input, call)),
    implement(api.restoreApp, async (input, call) => (await load()).restore(input, call)),
    implement(api.inspectAppNode, async () => (await node.load()).queries.inspect()),
    implement(api.discardAppData, async ({ id }) => (await node.load()).removal.discard(id)),
  ];
}

function nodeProcedures({ keeper, node }: Parts): Implementation[] {
  const queries = async () => (await node.load()).queries;
  return [
    implement(here.checkReadiness, async () => ({ problem: await (await node.load()).planner.problem() })),
    implement(here.planHere, async (input) => (await node.load()).planner.offer(input)),
    implement(here.readProjectHere, async (input) => (await node.load()).planner.readProject(input)),
    implement(here.readRevision, async ({ name }) => (await queries()).revision(name)),
    implement(here.readPreviousBundle, async ({ name }) => (await queries()).previousBundle(name)),
    implement(here.readUndoDate, async ({ name }) => ({ savedAt: await (await queries()).undoDate(name) })),
    implement(here.readVariablesHere, async ({ name }) => ({ items: (await queries()).variables(name) })),
    implement(here.readFilesHere, async ({ name }) => (await queries()).files(name)),
    implement(here.readInstance, async ({ name }) => (await queries()).instance(name)),
    implement(here.readMountsHere, async ({ name }) => {
      const { fullSource, mounts } = await node.load();
      return { ...(await mounts.list(name)), isDiskFull: await fullSource.isDiskFull() };
    }),
    implement(here.allowDeparture, async (input) => (await node.load()).fullSource.allow(input)),
    implement(here.acceptLossHere, async ({ name }) => (await node.load()).mounts.acceptLoss(name)),
    implement(here.readLogsHere, async (input) => (await queries()).logs(input)),
    implement(here.checkImagesHere, async ({ name }) => (await node.load()).imageWatch.check(name)),
    implement(here.restartHere, async (input) => (await node.load()).states.restart(input)),
    implement(here.reachState, async (input) => (await node.load()).states.poll(input)),
    implement(here.readNetworkUsers, async ({ name }) => (await queries()).networkUsers(name)),
    implement(here.adoptBackups, async (input) => (await keeper.load()).adopt(input)),
    implement(here.adoptSavedBackups, async ({ name: app, password, repository: id, target }) =>
      (await keeper.load()).use().adoptWithPassword({ app, id, target }, password),
    ),
    implement(here.findBackupDisk, async ({ target }) => (await keeper.load()).diskOf(target)),
    implement(here.lendRepository, async (input) => ({
      loan: await (await keeper.load()).lendForBrowsing(input),
    })),
    implement(here.browseHere, async (input) => (await node.load()).reader.list(input)),
    implement(here.offerBackupFile, async (input) => (await node.load()).reader.offer(input)),
    implement(here.deleteRepository, async (input) => (await keeper.load()).remove(input)),
    implement(here.measureBackupSpace, async () => {
      const disk = await statfs(BACKUPS_FOLDER).catch(() => ({ bavail: 0, bsize: 0 }));
      return { freeBytes: disk.bavail * disk.bsize };
    }),
  ];
}

/**
 * Every step is undone by rolling back whatever its operation has left unfinished on that node.
 *
 * @returns the actions, and a service that must start after the parts
 */
function stepActions({ node }: Parts): { actions: StepAction[]; service: Service } {
  const started = Promise.withResolvers<void>();
  const stopped = new AbortController();
  // Operations start before features and stop after them. A step must not fail because of that, but run again later.
  const whileRunning = async <Result>(
    step: StepContext,
    work: (steps: Steps, step: StepContext) => Promise<Result>,
  ): Promise<Result> => {
    await abortable(started.promise, step.signal);
    try {
      const signal = AbortSignal.any([step.signal, stopped.signal]);
      return await work((await node.load()).steps, { ...step, signal });
    } catch (error) {
      if (stopped.signal.aborted && !step.signal.aborted) await once(step.signal, "abort");
      throw error;
    }
  };
  const actions = (Object.keys(stepInputs) as StepName[]).map((name) =>
    stepAction({
      name,
      input: stepInputs[name],
      isIrreversible: name === "apps.apply",
      isCoveredBy: (access, input) => isDeepStrictEqual({ ...access }, rightToRun(name, input)),
      run: (input, step) => whileRunning(step, (steps, context) => steps.run(name, input, context)),
      undo: (_, step) => whileRunning(step, (steps, context) => steps.undo(context)),
    }),
  );
  const service = backgroundService("app steps", (subscriptions) => {
    subscriptions.add(() => stopped.abort());
    started.resolve();
  });
  return { actions, service };
}

/** Loads the parts when a record or another node needs them. */
function loadOnDemand(
  components: AppsComponents,
  { clusterData, keeper, node, requests }: Parts,
  problems: AppProblemSource,
): Service {
  const { documents, network, nodes, operations, registry } = components;
  const hasCopies = (): boolean =>
    registry.all().some((record) => registry.copyOn(record, nodes.self) !== undefined) ||
    components.state.exists("copies");
  return backgroundService("app watch", (subscriptions) => {
    const passes = new Reconciler(components, {
      async pass() {
        await problems.prepare();
        if (hasCopies()) await node.load();
        if (documents.own.collection(repositoriesCollection).all().length > 0) await keeper.load();
      },
      failureMessage: "Could not load this node's apps",
      logLevel: "error",
    });
    subscriptions.add(
      () => passes.stop(),
      registry.observe(() => passes.trigger()),
      ...["apps.repository.open", "apps.repository.close"].map((method) =>
        network.handle(method, async (request) => (await keeper.load()).answer(method, request)),
      ),
      network.handle("apps.repository.open-shared", async (request) =>
        (await clusterData.load()).answer(request),
      ),
      network.handle("apps.depart", async (request) => (await node.load()).fullSource.answer(request)),
      network.handle("apps.invited-bundle", async (request) => (await node.load()).serveBundle(request)),
      ...QUESTIONS.map((question) =>
        operations.handle(question, async (payload, from) => {
          if (question === "apps.loan") return (await keeper.load()).lend(from);
          const offered = question === "apps.bundle" ? requests.loaded?.offers.answer(from) : undefined;
          return offered ?? (await node.load()).answers[question](payload, from);
        }),
      ),
    );
    passes.trigger();
  });
}
