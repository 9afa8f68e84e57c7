import type { ClusterImpact } from "@pi-controller/clusters";
import { type DeploymentSummary, listDeployments } from "@pi-controller/deployments/contract";
import { type ClusterPin, listClusterPins } from "@pi-controller/kubernetes/contract";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { listWorkloads, type Workload } from "@pi-controller/workloads/contract";
import { remarkListing } from "./remark-listing.ts";

/** A broken cluster must still be quick to delete. */
const ASK_WITHIN_MS = 4_000;
/** Those of K3s itself, and of apps, which are named as apps. */
const SKIPPED_NAMESPACES: readonly string[] = ["kube-system", "apps"];

/** For a plan: the pins, apps and other workloads that a change of a cluster affects, as far as the caller may see them. */
export async function clusterRemarks(
  calls: Pick<Procedures, "call">,
  impact: ClusterImpact,
  call: CallContext,
): Promise<readonly string[]> {
  const { cluster } = impact;
  const brief = { ...call, timeoutMs: Math.min(ASK_WITHIN_MS, call.timeoutMs / 2) };
  const groups = await Promise.all([
    orFailure("pins", async () =>
      describePins((await calls.call(listClusterPins, { id: cluster }, brief)).items, impact),
    ),
    orFailure("apps", async () => describeApps((await calls.call(listDeployments, {}, brief)).items, impact)),
    orFailure("workloads", async () =>
      describeWorkloads((await calls.call(listWorkloads, { cluster }, brief)).items, impact),
    ),
  ]);
  return groups.flat();
}

async function orFailure(what: string, describe: () => Promise<string[]>): Promise<string[]> {
  try {
    return await describe();
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return error.code === "PERMISSION_DENIED"
      ? []
      : [`Could not list the ${what} that are affected: ${error.message.slice(0, 400)}`];
  }
}

function isAffected({ kubeNames }: ClusterImpact, kubeName: string | null | undefined): boolean {
  return kubeNames === undefined || kubeNames.includes(kubeName ?? "");
}

function describePins(pins: readonly ClusterPin[], impact: ClusterImpact): string[] {
  const names = pins
    .filter(({ kubeName, state }) => state !== "pending" && kubeName !== null && isAffected(impact, kubeName))
    // Only the pins of pods go with their pods.
    .filter(({ kind }) => impact.change !== "drain" || kind === "ResourceClaim")
    .map(({ kubeName, name, namespace, pods, kind, resources }) => {
      // Kubernetes generates the name of a pod's claim.
      const holder = kind === "ResourceClaim" ? (pods[0] ?? name) : name;
      return `${namespace}/${holder} (${resources.join(" and ")} on ${kubeName})`;
    });
  return remarkListing("Warning: these pins are released, and return to their safe state", names);
}

const MOVE = "lose pods, which start again on another node if they can run there";
const FATES: Readonly<
  Record<Exclude<ClusterImpact["change"], "detach">, { apps: string; workloads: string }>
> = {
  drain: { apps: MOVE, workloads: MOVE },
  remove: { apps: MOVE, workloads: MOVE },
  restore: {
    apps: "stop until the cluster is back",
    workloads: "stop, and come back only if the backup has them",
  },
  delete: {
    apps: "stop in this cluster, and stay listed as degraded until you delete them or apply them again",
    workloads: "are deleted",
  },
};

function describeApps(apps: readonly DeploymentSummary[], impact: ClusterImpact): string[] {
  if (impact.change === "detach") return [];
  const affected = apps.flatMap(({ id, status }) => {
    const unit = status.units.find(({ cluster }) => cluster === impact.cluster);
    if (unit === undefined) return [];
    if (impact.kubeNames === undefined) return [{ id, isTied: false }];
    const isTied = unit.functions.some(({ volumeNode }) => isAffected(impact, volumeNode));
    return isTied || unit.nodes?.some((name) => isAffected(impact, name)) ? [{ id, isTied }] : [];
  });
  const names = (isTied: boolean) => affected.filter((app) => app.isTied === isTied).map(({ id }) => id);
  return [
    ...remarkListing("Warning: these apps stop, because they cannot move without their volumes", names(true)),
    ...remarkListing(`These apps ${FATES[impact.change].apps}`, names(false)),
  ];
}

function describeWorkloads(workloads: readonly Workload[], impact: ClusterImpact): string[] {
  if (impact.change === "detach") return [];
  const losesPods = ({ kind, pods }: Workload) =>
    kind !== "DaemonSet" &&
    pods.some(({ health, nodeName }) => health !== "completed" && isAffected(impact, nodeName));
  const names = workloads
    .filter((workload) => !SKIPPED_NAMESPACES.includes(workload.namespace))
    .filter((workload) => impact.kubeNames === undefined || losesPods(workload))
    .map(({ name, namespace }) => `${namespace}/${name}`);
  return remarkListing(`These workloads ${FATES[impact.change].workloads}`, names);
}
