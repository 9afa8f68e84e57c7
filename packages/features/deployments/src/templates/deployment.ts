import { STARTUP_ANNOTATION } from "@pi-controller/kube/pod-diagnosis";
import type { Child } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import type { PodAdditions } from "../runtime/extension.ts";
import { claimTemplate } from "./claims.ts";
import { functionContainer, functionEnv, podVolumes } from "./container.ts";
import type { FunctionWorkload } from "./function-workload.ts";
import { disruptionBudget, podIsolation, podScheduling, workloadLabels } from "./pod.ts";
import { volumeClaims, withVolumes } from "./volumes.ts";

const DEFAULT_CPU_TARGET = 0.8;
/** A CPU target is a fraction of the request, so an HPA needs one. */
export const DEFAULT_CPU_REQUEST = "100m";
/** A stopping replica keeps serving until the gateways have learned that it is stopping. */
const DRAIN_SECONDS = 3;
const CLAIM = "devices";

/** A function as a Deployment with a Service and, where they apply, claims, an Ingress, an HPA and a disruption budget. */
export function deploymentChildren(
  runtime: ClassRuntime,
  workload: FunctionWorkload,
  additions: PodAdditions,
): readonly Child[] {
  const { autoscaler, minReplicas, name, spec } = workload;
  const labels = workloadLabels(runtime, name);
  const claims = spec.placement?.claims ?? [];
  const claim = claims.length > 0 ? claimTemplate(name, claims) : undefined;
  const hasHpa = autoscaler === "hpa";
  const hasVolumes = spec.volumes !== undefined;
  // A new replica can get a pin only after the old one has released it.
  const rollingUpdate =
    claim === undefined ? { maxSurge: "25%", maxUnavailable: 0 } : { maxSurge: 0, maxUnavailable: 1 };
  const startup = spec.startupSeconds !== undefined && {
    annotations: { [STARTUP_ANNOTATION]: String(spec.startupSeconds) },
  };
  const deployment = {
    // Under an HPA the field is the HPA's, and applying it would undo its scaling.
    ...(!hasHpa && { replicas: minReplicas }),
    selector: { matchLabels: labels },
    // Undo goes through the mesh's revisions.
    revisionHistoryLimit: 1,
    // A rolling update does not wait for the old process to exit, and both would write to the same files.
    strategy: hasVolumes ? { type: "Recreate" } : { type: "RollingUpdate", rollingUpdate },
    template: {
      metadata: { labels, ...startup },
      spec: podSpec(workload, withVolumes(runtime, spec, additions), claim),
    },
  };
  const port = { name: spec.protocol, port: spec.port, targetPort: "function" };
  const children: readonly (Child | false | undefined)[] = [
    claim,
    ...volumeClaims(runtime, spec),
    { kind: "Deployment", name, labels, body: { spec: deployment } },
    { kind: "Service", name, labels, body: { spec: { selector: labels, ports: [port] } } },
    ingress(workload, labels),
    hasHpa && { kind: "HorizontalPodAutoscaler", name, labels, body: { spec: hpaSpec(runtime, workload) } },
    (hasHpa || minReplicas > 1) && disruptionBudget(runtime, name),
  ];
  return children.filter((child) => typeof child === "object");
}

function podSpec(
  { autoscaler, name, spec }: FunctionWorkload,
  additions: PodAdditions,
  claim: Child | undefined,
): object {
  const { healthPath, placement, port, resources: { limits, requests } = {} } = spec;
  // Kubernetes takes the limit as the request if there is none.
  const lacksCpuRequest = autoscaler === "hpa" && (requests?.cpu ?? limits?.cpu) === undefined;
  const container = {
    ...functionContainer(spec, additions),
    env: functionEnv(spec, additions),
    ports: [{ name: "function", containerPort: port }],
    resources: {
      requests: lacksCpuRequest ? { ...requests, cpu: DEFAULT_CPU_REQUEST } : requests,
      limits,
      claims: claim && [{ name: CLAIM }],
    },
    readinessProbe: {
      ...(healthPath === undefined ? { tcpSocket: { port } } : { httpGet: { path: healthPath, port } }),
      periodSeconds: 2,
      // A busy replica that is taken out of service only makes the others busier.
      timeoutSeconds: 5,
      failureThreshold: 5,
    },
    lifecycle: { preStop: { sleep: { seconds: DRAIN_SECONDS } } },
  };
  const isTiedToNode = spec.volumes !== undefined;
  return {
    ...podIsolation,
    // The scheduler does not know that two replicas would need the same address on a bus. It would also let a deleted pod's
    // successor mount a volume that is still in use.
    ...podScheduling(placement, name, { isOnePerNode: claim !== undefined || isTiedToNode, isTiedToNode }),
    ...podVolumes(additions),
    resourceClaims: claim && [{ name: CLAIM, resourceClaimTemplateName: claim.name }],
    containers: [container],
  };
}

function hpaSpec(
  { spec: { requirements } }: ClassRuntime,
  { minReplicas, name, spec }: FunctionWorkload,
): object {
  const averageUtilization = Math.round((requirements?.cpuUtilizationTarget ?? DEFAULT_CPU_TARGET) * 100);
  return {
    scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name },
    minReplicas,
    maxReplicas: spec.replicas.max,
    metrics: [
      { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization } } },
    ],
  };
}

/** Routes a function's host to its Service. It names no class, so the cluster's default controller serves it. */
function ingress(
  { name, spec }: FunctionWorkload,
  labels: Readonly<Record<string, string>>,
): Child | undefined {
  const { host, port, tlsSecret } = spec;
  if (host === undefined) return undefined;
  const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name, port: { number: port } } } }];
  const rules = [{ host, http: { paths } }];
  if (tlsSecret === undefined) return { kind: "Ingress", name, labels, body: { spec: { rules } } };
  // Traefik would otherwise also serve the host in plain text.
  const annotations = { "traefik.ingress.kubernetes.io/router.tls": "true" };
  const tls = [{ hosts: [host], secretName: tlsSecret }];
  return { kind: "Ingress", name, labels, annotations, body: { spec: { rules, tls } } };
}
