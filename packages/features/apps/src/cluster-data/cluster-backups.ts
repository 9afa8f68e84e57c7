import type { MeshContext } from "@pi-controller/feature";
import type { PeerOutput } from "@pi-controller/mesh";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { listOf } from "../backup/app-backups.ts";
import { isTrialDue } from "../backup/due.ts";
import type { Keeper } from "../backup/keeper.ts";
import { loanSchema, type openSharedMethod } from "../backup/methods.ts";
import { BackupSchedule } from "../backup/schedule.ts";
import { type OpenRepository, type RepositoryUser, usingRepository } from "../backup/using-repository.ts";
import type { MeshTarget } from "../ports.ts";
import type { AppTask } from "../root/inputs.ts";
import type { TaskOf } from "../root/task-context.ts";
import type { TaskResult } from "../root/task-runner.ts";
import type { Transfers } from "../transfer/transfers.ts";
import { receiveLines, sendLines, serving } from "./object-stream.ts";
import type {
  BackupToRestore,
  DataBackups,
  DataDestination,
  DataSet,
  DataSource,
  StoredBackup,
} from "./port.ts";

/** A keeper can read the data, so only one node stands in for the usual one. */
const MAX_KEEPERS = 2;

type BackupOptions = Parameters<DataBackups["backUp"]>[2];

export interface ClusterBackupsComponents extends Pick<MeshContext, "clock" | "nodes" | "now" | "timeZone"> {
  readonly trust: { readonly clock: Pick<MeshContext["trust"]["clock"], "isKnown"> };
  readonly transfers: Transfers;
  /** This node's own. */
  readonly keeper: Pick<Keeper, "adopt" | "lend">;
  readonly keepers: RepositoryUser["keepers"] & {
    openShared(
      keeper: NodeId,
      name: string,
      volume: DataSet["volume"],
    ): Promise<PeerOutput<typeof openSharedMethod>>;
  };
  readonly backupsOf: (name: string) => readonly StoredBackup[];
  /** See `meshTargetFor`. */
  readonly meshTarget?: () => Pick<MeshTarget, "id" | "node"> | undefined;
  /** See `BackupsPort.standbyFor`. */
  readonly standbyFor?: (target: string, keeper: NodeId) => NodeId | undefined;
  /** See `BackupsPort.substitutes`. */
  readonly substitutes: () => readonly NodeId[];
  /** Runs a root task under a new id until it ends, and cancels it if the signal aborts. */
  readonly runTask: <Task extends AppTask>(
    task: Task,
    signal: AbortSignal,
  ) => Promise<TaskResult<Task["kind"]>>;
}

/** Backs up and restores the data in clusters. */
export class ClusterBackups implements DataBackups {
  readonly #components: ClusterBackupsComponents;
  /** When this node last made a backup, by data set and place, because the keeper's report may take a while to arrive. */
  readonly #madeMs = new Map<string, number>();

  constructor(components: ClusterBackupsComponents) {
    this.#components = components;
  }

  backUp(requested: DataSet, source: DataSource, options: BackupOptions): Promise<void> {
    const dataSet = this.#placed(requested);
    if ("volume" in source) return this.#backUp(dataSet, { ...source, pods: [...source.pods] }, options);
    if ("volumes" in source)
      return this.#backUp(dataSet, { pod: source.pod, volumes: [...source.volumes] }, options);
    return serving(this.#components.transfers, sendLines(source.objects), options.signal, (objects) =>
      this.#backUp(dataSet, { objects }, options),
    );
  }

  schedule<Each extends DataSet>(
    dataSets: () => readonly Each[],
    backUp: (dataSet: Each, signal: AbortSignal) => Promise<void>,
  ): { stop(): Promise<void> } {
    const scheduled = (dataSet: Each) =>
      ({ dataSet, name: dataSet.name, backup: dataSet.policy, state: "running", version: 0 }) as const;
    const schedule = new BackupSchedule<ReturnType<typeof scheduled>>({
      ...this.#components,
      apps: () => dataSets().map(scheduled),
      isBusy: () => false,
      backups: {
        backUp: ({ dataSet }, { signal }) => backUp(dataSet, signal),
        lastBackup: ({ dataSet }) => {
          const placed = this.#placed(dataSet);
          const atMs = this.#madeMs.get(placeOf(placed)) ?? this.#listedMs(placed);
          return atMs === undefined ? undefined : { atMs, version: 0 };
        },
      },
    });
    schedule.start();
    return schedule;
  }

  lend(repository: string): Promise<unknown> {
    return this.#components.keeper.lend(repository);
  }

  adopt(name: string, target: string | null, key: string): Promise<unknown> {
    return this.#components.keeper.adopt(name, target, key);
  }

  restore(
    { keeper, loan, name: app, snapshot }: BackupToRestore,
    to: DataDestination,
    signal: AbortSignal,
  ): Promise<void> {
    const { runTask, transfers } = this.#components;
    return usingRepository(this.#components, { ...loanSchema.parse(loan), keeper }, signal, (repository) => {
      const run = (destination: TaskOf<"cluster-restore">["destination"]) =>
        runTask({ kind: "cluster-restore", app, repository, snapshot, destination }, signal);
      if ("volume" in to) return run(to);
      return "volumes" in to
        ? run({ volumes: [...to.volumes] })
        : serving(transfers, receiveLines(to.objects), signal, (objects) => run({ objects }));
    });
  }

  /** Names the mesh's target, unless a user has chosen a place. */
  #placed(dataSet: DataSet): DataSet {
    const { policy } = dataSet;
    const target = policy.keeper === null ? this.#components.meshTarget?.() : undefined;
    return target ? { ...dataSet, policy: { ...policy, keeper: target.node, target: target.id } } : dataSet;
  }

  async #backUp(
    dataSet: DataSet,
    source: TaskOf<"cluster-backup">["source"],
    { releaseLastGood, signal, test }: BackupOptions,
  ): Promise<void> {
    const { backupsOf, nodes, now, runTask } = this.#components;
    const { name: app, policy, revision } = dataSet;
    const { isNew, ...opened } = await this.#open(dataSet);
    const earlier = backupsOf(app).filter(
      ({ keeper, repository }) => keeper === opened.keeper && repository === opened.id,
    );
    const trials = new Map(earlier.flatMap(({ id, testedAt }) => (testedAt ? [[id, testedAt]] : [])));
    const lastTrial = [...trials.values()].toSorted().at(-1);
    const needsTrial =
      test === true || isTrialDue(lastTrial === undefined ? undefined : Date.parse(lastTrial), now());
    const problems: string[] = [];
    await usingRepository(this.#components, opened, signal, async (repository, report) => {
      const details = { app, repository, source, isNew, revision, keep: policy.keep, node: nodes.self };
      const result = await runTask({ kind: "cluster-backup", ...details, releaseLastGood }, signal);
      const { backups, failure, losses: [loss] = [], problem } = result;
      if (loss !== undefined) problems.push(vanishedText(loss.lastGood));
      if (problem !== null) problems.push(`older ones were not removed: ${problem}`);
      const snapshot = failure === undefined ? backups[0]?.id : undefined;
      if (needsTrial && snapshot !== undefined)
        await runTask({ kind: "cluster-trial", app, repository, snapshot }, signal).then(
          () => trials.set(snapshot, new Date(now()).toISOString()),
          // The backup still counts. Retrying it every few hours would push out older ones, which may be good.
          (error: unknown) => problems.push(`its trial restore failed: ${errorMessage(error)}`),
        );
      report(listOf(result, Object.fromEntries(trials)));
      if (failure !== undefined) throw new MeshError("UNAVAILABLE", failure);
    });
    this.#madeMs.set(placeOf(dataSet), now());
    if (problems.length > 0)
      throw new MeshError("UNAVAILABLE", `The backup was made, but ${problems.join(", and ")}`);
  }

  /** Opens the repository at the first keeper that can take it. */
  async #open(dataSet: DataSet): Promise<OpenRepository & { readonly isNew: boolean }> {
    const { keepers, nodes } = this.#components;
    let failure: unknown;
    for (const keeper of this.#candidates(dataSet)) {
      try {
        return { ...(await keepers.openShared(keeper, dataSet.name, dataSet.volume)), keeper };
      } catch (error) {
        // The keeper works, but is restoring from this repository.
        if (error instanceof MeshError && error.code === "ABORTED") throw error;
        failure ??= new MeshError(
          "UNAVAILABLE",
          `${nodes.nameOf(keeper)} cannot store the backup: ${errorMessage(error)}`,
        );
      }
    }
    const names = this.#defaultKeepers().map((node) => nodes.nameOf(node));
    throw failure ?? new MeshError("UNAVAILABLE", `Backups go to ${names.join(" or ")}, which is down`);
  }

  /** By default other nodes. Only a node that is alone keeps its own. */
  #candidates({ policy }: DataSet): readonly NodeId[] {
    const { nodes } = this.#components;
    const chosen = this.#chosenKeepers(policy);
    if (chosen.length > 0) return chosen;
    if (nodes.all().length === 1) return [nodes.self];
    return this.#defaultKeepers().filter((node) => nodes.isAlive(node));
  }

  /** They are chosen before asking who is alive, or a member could get a turn by reporting the others as down. */
  #defaultKeepers(): readonly NodeId[] {
    const { nodes, substitutes } = this.#components;
    return substitutes()
      .filter((node) => node !== nodes.self)
      .slice(0, MAX_KEEPERS);
  }

  /** The policy's keeper, if it names one. While a target's keeper is down, its standby comes first. */
  #chosenKeepers({ keeper, target }: DataSet["policy"]): readonly NodeId[] {
    if (keeper === null) return [];
    const standby = target === null ? undefined : this.#components.standbyFor?.(target, keeper);
    return standby === undefined ? [keeper] : [standby, keeper];
  }

  /** The time of this node's newest backup as its keeper lists it, leaving out those from a clock that was ahead. */
  #listedMs(dataSet: DataSet): number | undefined {
    const { backupsOf, nodes, now } = this.#components;
    const { name, policy } = dataSet;
    const used = this.#candidates(dataSet).slice(0, policy.keeper === null ? 1 : undefined);
    return backupsOf(name)
      .filter(
        ({ keeper, target, writer }) =>
          used.some((node) => node === keeper) && target === policy.target && writer === nodes.self,
      )
      .map(({ at }) => Date.parse(at))
      .find((atMs) => atMs <= now());
  }
}

function vanishedText(lastGood: string): string {
  const advice = "restore that, or back up with --release-last-good if you deleted the data";
  return `most of the data has vanished since backup ${lastGood.slice(0, 8)}, which is kept (${advice})`;
}

function placeOf({ name, policy }: DataSet): string {
  return `${name}/${policy.keeper}/${policy.target}`;
}
