import type { FeatureContext } from "@pi-controller/feature";
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { clusterOutageKey } from "@pi-controller/kube/failures";
import type { DeploymentSummary } from "../contract/deployments.ts";
import type { UnitView } from "../contract/status.ts";
import type { DeploymentsPorts } from "../ports.ts";

interface Components extends Pick<DeploymentsPorts, "findCluster"> {
  readonly nodes: Pick<FeatureContext["nodes"], "isAlive">;
}

/** The problem of an app that is degraded, or whose update was rolled back. Its failing workloads send the alerts. */
export function deploymentProblem(
  components: Components,
  { id, status }: Pick<DeploymentSummary, "id" | "status">,
): Problem | undefined {
  const common = {
    severity: "warning",
    text: status.summary,
    page: `apps/${id}`,
    manual: "guides/apps",
    right: { verb: "list", resource: "deployments" },
    isMeshWide: true,
  } as const;
  if (status.state === "Degraded") {
    return {
      ...common,
      key: `deployment ${id}`,
      title: `The app ${id} is degraded`,
      remedy: "See its replicas and their logs on its page.",
      causes: status.units.flatMap((unit) => causesOf(components, unit)),
    };
  }
  if (status.rollout !== "rolled-back") return undefined;
  return {
    ...common,
    key: `rollout ${id}`,
    title: `The update of the app ${id} was rolled back`,
    remedy: "Correct the app and deploy it again, or dismiss this to stay with the previous revision.",
  };
}

function causesOf({ findCluster, nodes }: Components, { cluster, reason }: UnitView): string[] {
  const members = findCluster(cluster)?.nodes ?? [];
  const offline = members.filter(({ node }) => !nodes.isAlive(node)).map(({ node }) => nodeProblemKey(node));
  if (reason === "ClusterUnreachable")
    return [clusterOutageKey(cluster), "cluster data", "cluster quorum", "cluster k3s", ...offline];
  return reason === "NodeNotReady" || reason === "Unschedulable" ? offline : [];
}
