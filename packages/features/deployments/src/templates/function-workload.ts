import { priorityClassName } from "@pi-controller/kube/priority-classes";
import type { RuntimeView } from "../runtime/extension.ts";
import { objectName } from "../runtime/names.ts";
import type { FunctionSpec } from "../runtime/spec.ts";
import type { FunctionStatus } from "../runtime/status.ts";

/** The optional APIs that a cluster serves. */
export interface ClusterFeatures {
  readonly hasKnative: boolean;
  /** `metrics.k8s.io`, without which a HorizontalPodAutoscaler cannot read CPU usage. */
  readonly hasMetrics: boolean;
  /** `resource.k8s.io/v1`, through which pods claim pins. */
  readonly hasDeviceClaims: boolean;
}

/** How one function runs in a cluster. */
export interface FunctionWorkload {
  readonly spec: FunctionSpec;
  readonly kind: "Deployment" | "KnativeService";
  readonly name: string;
  readonly autoscaler: FunctionStatus["autoscaler"];
  /** The replica count, or its lower bound under an autoscaler. */
  readonly minReplicas: number;
  /** Why the cluster cannot run it in this way. */
  readonly obstacle?: { readonly reason: string; readonly message: string };
}

/** Used by Knative's sidecar. */
const KNATIVE_PORTS: ReadonlySet<number> = new Set([8008, 8012, 8013, 8022, 8112, 9090, 9091]);

/** Chooses a function's template and replica count. */
export function functionWorkload(
  view: RuntimeView,
  spec: FunctionSpec,
  features: ClusterFeatures,
): FunctionWorkload {
  const { metadata, status } = view.runtime;
  const { requirements = {}, template = "auto" } = view.runtime.spec;
  const name = objectName(metadata.name, spec.key);
  const decided = requirements.recommendOnly ? undefined : status?.scaling?.[spec.key]?.replicas;
  const maxReplicas = spec.volumes === undefined ? spec.replicas.max : 1;
  const minReplicas = Math.min(maxReplicas, Math.max(spec.replicas.min, decided ?? 0));

  const obstacle = knativeObstacle(spec, features);
  // Installing Knative must not interrupt the functions that already run.
  const prefersKnative = obstacle === undefined && view.child("Deployment", name) === undefined;
  if (template === "knative" || (template === "auto" && prefersKnative)) {
    // Knative creates a Service of the same name, which must not collide with ours when the template changes.
    const workload = {
      spec,
      kind: "KnativeService",
      name: `${name}-kn`,
      autoscaler: "knative",
      minReplicas,
    } as const;
    return { ...workload, ...(obstacle && { obstacle }) };
  }

  const hasCpuGoal =
    requirements.cpuUtilizationTarget !== undefined || spec.resources?.requests?.cpu !== undefined;
  const canScale = maxReplicas > Math.max(1, spec.replicas.min) && !requirements.recommendOnly;
  const needsClaims = (spec.placement?.claims ?? []).length > 0;
  const message = `Function ${spec.key} claims pins or buses, which needs Kubernetes 1.34 or later`;
  return {
    spec,
    kind: "Deployment",
    name,
    autoscaler: features.hasMetrics && hasCpuGoal && canScale ? "hpa" : "none",
    minReplicas: Math.max(1, minReplicas),
    ...(needsClaims && !features.hasDeviceClaims && { obstacle: { reason: "ClaimsUnsupported", message } }),
  };
}

/** Knative's webhook refuses these unless an administrator enables them, which we cannot rely on. A host needs our Service. */
function knativeObstacle(
  { host, key, placement = {}, port, volumes }: FunctionSpec,
  { hasKnative }: ClusterFeatures,
) {
  if (!hasKnative) {
    const message = `Function ${key} requests the knative template, but Knative Serving is not installed`;
    return { reason: "KnativeNotInstalled", message };
  }
  const normal = priorityClassName("normal");
  const refused = [
    (placement.claims ?? []).length > 0 && "pins or buses",
    (placement.nodes !== undefined || Object.keys(placement.nodeSelector ?? {}).length > 0) &&
      "node selection",
    (placement.priorityClassName ?? normal) !== normal && "a priority class",
    volumes !== undefined && "volumes",
    host !== undefined && "a host",
    KNATIVE_PORTS.has(port) && `port ${port}`,
  ].filter((what) => what !== false);
  if (refused.length === 0) return undefined;
  const message = `Function ${key} needs ${refused.join(" and ")}, which Knative does not allow; use the deployment template`;
  return { reason: "UnsupportedByKnative", message };
}
