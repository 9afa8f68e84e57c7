import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { Finding, Problem } from "@pi-controller/feature/problems";
import { withResources } from "@pi-controller/feature/resources";
import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { backupEntryPoints } from "./backup/entry-points.ts";
import { createPolicies, type Policies } from "./backup/policies.ts";
import { gatewayFeature } from "./gateway/gateway-feature.ts";
import { inspectCluster, reportFreeStorage, reportUptime } from "./planning/node-procedures.ts";
import type { DeploymentsComponents, DeploymentsContext, DeploymentsPorts } from "./ports.ts";
import { jointBackupPart } from "./registry/backup-part.ts";
import type { ClusterApp } from "./registry/cluster-apps.ts";
import {
  createDeploymentRecords,
  type DeploymentRecords,
  isDeletion,
} from "./registry/deployment-records.ts";
import type { DeploymentStore } from "./registry/deployment-store.ts";
import { type LazyRegistry, registryProcedures } from "./registry/entry-points.ts";
import { type ImageUser, imageUsers } from "./registry/image-users.ts";
import { createPackageVersions } from "./registry/package-versions.ts";
import { RecordWatch } from "./registry/record-watch.ts";
import type { Registry } from "./registry/registry.ts";

export interface DeploymentsFeature extends Feature {
  readonly hasDeployments: () => boolean;
  /** The images that deployments run, or may roll back to. */
  readonly imageUsers: () => Promise<ImageUser[]>;
  /** By host name, the deployment that has it. */
  readonly hosts: () => Promise<ReadonlyMap<string, string>>;
  /** The deployments for the list of all apps; none for a caller who may not list deployments. */
  readonly listApps: (call: CallContext) => Promise<ClusterApp[]>;
  /** Where a node may store backups of a deployment's data on this node; undefined if it may not. */
  readonly backupGrantFor: (
    dataSet: string,
    from: NodeId,
  ) => Promise<{ readonly keeper: NodeId | null; readonly target: string | null } | undefined>;
}

/** Turns packages into services on clusters. Everything but the signed records and `RecordWatch` is imported on first use. */
export function deploymentsFeature(context: DeploymentsContext, ports: DeploymentsPorts): DeploymentsFeature {
  const records = createDeploymentRecords(context);
  const packages = createPackageVersions(context, async () => (await registry.load()).packages);
  const policies: Policies = createPolicies(context, {
    nodeOfTarget: (target) => ports.repositories.nodeOfTarget(target),
    isDeployed: (name) => records.revisionOf(name) !== "none",
    checkWhole: async (policy) => (await backups.load()).api.checkPolicy(policy),
  });
  const store = new LazyService("deployments", () => createStore(context, records));
  const components = async (): Promise<DeploymentsComponents> => ({
    ...context,
    ...ports,
    deployments: await store.load(),
    ownFigures: gateway.ownFigures,
  });
  const gateway = gatewayFeature({ ...context, ...ports }, components);
  const cluster = new LazyService("deployments in this cluster", async () => {
    const { clusterServices } = await import("./cluster-services.ts");
    return clusterServices(await components(), async () => (await backups.load()).schedule());
  });
  const backups = new LazyService("backups of deployments", async () => {
    const { BackupService } = await import("./backup/backup-service.ts");
    return new BackupService({ ...(await components()), policies });
  });
  const backupEntries = backupEntryPoints({ ...context, ...ports }, () => backups.load());
  let loadedRegistry: Registry | undefined;
  const registry: LazyRegistry = {
    async load() {
      const [{ createRegistry }, deployments] = await Promise.all([
        import("./registry/registry.ts"),
        store.load(),
      ]);
      loadedRegistry ??= createRegistry({
        ...context,
        ...ports,
        deployments,
        versions: packages,
        ownFigures: gateway.ownFigures,
      });
      return loadedRegistry;
    },
    isEmpty: () =>
      store.loaded === undefined && packages.all().length === 0 && records.log.ids().length === 0,
  };
  const watch = new RecordWatch({
    ...context,
    ...ports,
    records,
    onClusterUsed: () => Promise.all([cluster.load(), gateway.watchReplicas()]),
  });
  const latestRequests = async () =>
    registry.isEmpty()
      ? []
      : (await store.load()).all().flatMap(({ revisions }) => revisions.at(-1)?.request ?? []);

  const feature = withResources([packages, policies, records], {
    procedures: [
      ...registryProcedures(registry),
      ...backupEntries.procedures,
      ...planningProcedures(context, ports),
    ],
    actions: backupEntries.actions,
    backupGrantFor: async (dataSet, from) =>
      registry.isEmpty() ? undefined : (await backups.load()).grantFor(dataSet, from),
    problems: {
      current: () => backups.loaded?.findings() ?? uncheckedBackups(ports, registry),
      onRequest: () => listProblems({ ...context, ...ports }, registry),
    },
    hasDeployments: () => records.all().some(({ spec }) => !isDeletion(spec)),
    imageUsers: async () => (registry.isEmpty() ? [] : imageUsers((await store.load()).all())),
    hosts: async () =>
      new Map(
        (await latestRequests()).flatMap(({ functions, name }) =>
          functions.flatMap(({ host }) => (host === undefined ? [] : [[host, name] as const])),
        ),
      ),
    async listApps({ requester }) {
      if (registry.isEmpty() || requester.refusal({ verb: "list", resource: "deployments" }) !== undefined)
        return [];
      const [{ clusterApp }, { deployments }, data] = await Promise.all([
        import("./registry/cluster-apps.ts"),
        registry.load(),
        backups.load(),
      ]);
      return deployments
        .list()
        .map((summary) => clusterApp(summary, ports.findCluster, data.backedUpAt(summary.id)));
    },
    relays: gateway.relays,
    metrics: gateway.metrics,
    services: [store, gateway.service, backups, ...backupEntries.services, cluster, watch],
  } satisfies DeploymentsFeature);
  return { ...feature, backupParts: [jointBackupPart(feature.backupParts ?? [], latestRequests)] };
}

async function listProblems(
  components: DeploymentsContext & DeploymentsPorts,
  registry: LazyRegistry,
): Promise<Problem[]> {
  if (registry.isEmpty()) return [];
  const { deploymentProblem } = await import("./rollout/deployment-problems.ts");
  const { deployments } = await registry.load();
  return deployments.list().flatMap((summary) => deploymentProblem(components, summary) ?? []);
}

/** After a restart, backups are loaded only once this node has caught up. Until then, their verdicts stand. */
function uncheckedBackups({ ownNode }: DeploymentsPorts, registry: LazyRegistry): Finding[] {
  const cluster = ownNode.get()?.cluster.id;
  return cluster === undefined || registry.isEmpty() ? [] : [{ undecided: `app backup ${cluster}/*` }];
}

async function createStore(
  context: DeploymentsContext,
  records: DeploymentRecords,
): Promise<DeploymentStore> {
  const module = await import("./registry/deployment-store.ts");
  return new module.DeploymentStore({
    ...context,
    records,
    onOverruled: ({ createdBy, kind, name, number }, clusters) =>
      context.events.emit("deployments.change.overruled", {
        node: context.nodes.self,
        data: {
          deployment: name,
          revision: number,
          isDeletion: kind === "deletion",
          by: createdBy,
          clusters,
        },
      }),
  });
}

/** The procedures through which a planner reads other nodes' uptime and clusters. */
function planningProcedures(context: DeploymentsContext, ports: DeploymentsPorts): Implementation[] {
  return [
    implement(reportUptime, async () => {
      const { uptimeReport } = await import("./planning/uptime-report.ts");
      return uptimeReport({ ...context, ...ports });
    }),
    implement(reportFreeStorage, async () => {
      const { measureFreeStorage } = await import("./planning/free-storage.ts");
      return { freeBytes: await measureFreeStorage() };
    }),
    implement(inspectCluster, async (input) => {
      const { readCluster } = await import("./planning/cluster-inspection.ts");
      return ports.clusters.withApi(input.cluster, (kube) => readCluster(kube, input.deployment));
    }),
  ];
}
