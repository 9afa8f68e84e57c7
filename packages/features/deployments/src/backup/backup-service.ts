import { appBackupFinding } from "@pi-controller/feature/app-backup-finding";
import { type Finding, isProblem, nodeProblemKey } from "@pi-controller/feature/problems";
import type { Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { DataBackupPolicy } from "../contract/backups.ts";
import type { DeploymentsComponents } from "../ports.ts";
import { StatusReader } from "../rollout/status-reader.ts";
import { BackupApi } from "./backup-api.ts";
import { BackupWork, backupProblemsCollection } from "./backup-work.ts";
import { type DataSet, dataSetsOf, serversOf } from "./data-sets.ts";
import { type Policies, policyOf } from "./policies.ts";

export interface BackupServiceComponents extends DeploymentsComponents {
  readonly policies: Policies;
}

/** The backups of deployments' volumes and objects. */
export class BackupService implements Service {
  readonly name = "backups of deployments";
  readonly api: BackupApi;
  readonly work: BackupWork;
  readonly #components: BackupServiceComponents;
  readonly #statusReader: StatusReader;
  #schedule: { stop(): Promise<void> } | undefined;

  constructor(components: BackupServiceComponents) {
    this.#components = components;
    this.#statusReader = new StatusReader(components);
    this.work = new BackupWork({ ...components, findDataSet: (name) => this.#find(name) });
    this.api = new BackupApi({
      ...components,
      failureOf: (dataSet) => this.#failureOf(dataSet),
      dataSetsOf: (deployment) => this.#dataSetsOf(deployment),
    });
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    await this.#schedule?.stop();
  }

  /** From now on, backs up the data that is on this node when that is due. */
  async schedule(): Promise<void> {
    const { nodes, repositories } = this.#components;
    const own = () => this.#all().filter(({ node, policy }) => node === nodes.self && policy.enabled);
    const loaded = await repositories.load();
    this.#schedule ??= loaded.schedule(own, ({ name }, signal) => this.work.backUp(name, { signal }));
  }

  /** Where a node may store a data set's backups on this one; undefined if it may not. */
  grantFor(name: string, from: NodeId): Pick<DataBackupPolicy, "keeper" | "target"> | undefined {
    const { self } = this.#components.nodes;
    const dataSet = this.#find(name);
    if (dataSet === undefined || ![dataSet.node, ...serversOf(dataSet)].includes(from)) return undefined;
    const { enabled, keeper, target } = dataSet.policy;
    // Any node that has a target's credentials may stand in for its keeper.
    return enabled && (target !== null || (keeper ?? self) === self) ? { keeper, target } : undefined;
  }

  /** When all of a deployment's data was last backed up; null if some never was, or if it has none. */
  backedUpAt(deployment: string): string | null {
    const { repositories } = this.#components;
    const times = this.#dataSetsOf(deployment)?.map(({ name }) => repositories.backupsOf(name)[0]?.at ?? "");
    return times?.toSorted()[0] || null;
  }

  /**
   * Judges the backups in this node's cluster. Only the leader reports problems, also for nodes that are down. The others report
   * recoveries, which end the alerts that they sent while they led.
   */
  findings(): Finding[] {
    const { findCluster, nodes, ownNode } = this.#components;
    const own = ownNode.get();
    const cluster = own && findCluster(own.cluster.id);
    if (cluster === undefined || own?.role === "agent") return [];
    const isLeader = this.#statusReader.publisherOf(cluster)?.node === nodes.self;
    const enabled = this.#all().filter((each) => each.cluster.id === cluster.id && each.policy.enabled);
    return [...Map.groupBy(enabled, ({ deployment }) => deployment)]
      .map(([deployment, dataSets]) => this.#findingOf(deployment, cluster.id, dataSets))
      .map((found) => (isProblem(found) && !isLeader ? { undecided: found.key } : found));
  }

  #findingOf(deployment: string, cluster: string, dataSets: readonly DataSet[]): Finding {
    const { deployments, nodes, now, repositories } = this.#components;
    const involved = dataSets.flatMap(({ node, policy }) => [node ?? [], policy.keeper ?? []].flat());
    const app = {
      id: `${cluster}/${deployment}`,
      label: `app ${deployment} in cluster ${cluster}`,
      remedy: "Check its backup settings on its page, and back it up there.",
      page: `apps/${deployment}`,
      right: { verb: "get", resource: "deployments" },
      causes: involved.filter((node) => !nodes.isAlive(node)).map(nodeProblemKey),
    } as const;
    // The latest revision may have added the data.
    const firstDueMs = deployments.get(deployment)?.revisions.at(-1)?.createdAtMs ?? now();
    const data = dataSets.map((dataSet) => ({
      title: dataSet.title,
      everyHours: dataSet.policy.everyHours,
      firstDueMs,
      newestAt: repositories.backupsOf(dataSet.name)[0]?.at,
      failure: this.#failureOf(dataSet),
    }));
    return appBackupFinding(app, data, now());
  }

  #failureOf({ name, node, policy }: DataSet): string | undefined {
    if (!policy.enabled || node === undefined) return undefined;
    return this.#components.documents.node(node).collection(backupProblemsCollection).get(name)?.problem;
  }

  #dataSetsOf(deployment: string): DataSet[] | undefined {
    const { deployments, findCluster, policies } = this.#components;
    const stored = deployments.get(deployment);
    if (stored === undefined || stored.revisions.length === 0) return undefined;
    return dataSetsOf(
      { findCluster, policyOf: (name) => policyOf(policies, name), statusReader: this.#statusReader },
      stored,
    );
  }

  #all(): DataSet[] {
    return this.#components.deployments.all().flatMap(({ name }) => this.#dataSetsOf(name) ?? []);
  }

  #find(name: string): DataSet | undefined {
    return this.#all().find((dataSet) => dataSet.name === name);
  }
}
