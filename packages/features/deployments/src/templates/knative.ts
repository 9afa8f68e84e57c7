import type { Child } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import type { EnvVar, PodAdditions } from "../runtime/extension.ts";
import { functionContainer, functionEnv, podVolumes } from "./container.ts";
import type { FunctionWorkload } from "./function-workload.ts";
import { podIsolation, workloadLabels } from "./pod.ts";

/** Knative sets these itself, and refuses a Service that does. */
const RESERVED_ENV: ReadonlySet<string> = new Set(["PORT", "K_SERVICE", "K_CONFIGURATION", "K_REVISION"]);

/** A function as a Knative Service, with only those fields that Knative's webhook accepts by default (its `fieldmask.go`). */
export function knativeChildren(
  runtime: ClassRuntime,
  { minReplicas, name, spec }: FunctionWorkload,
  additions: PodAdditions,
): readonly Child[] {
  const labels = workloadLabels(runtime, name);
  const annotations = {
    "autoscaling.knative.dev/min-scale": String(minReplicas),
    "autoscaling.knative.dev/max-scale": String(spec.replicas.max),
  };
  const container = {
    ...functionContainer(spec, additions),
    env: allowedEnv(functionEnv(spec, additions)),
    ports: [{ name: spec.protocol === "grpc" ? "h2c" : "http1", containerPort: spec.port }],
    resources: spec.resources,
    ...(spec.healthPath !== undefined && { readinessProbe: { httpGet: { path: spec.healthPath } } }),
  };
  const pod = {
    ...podIsolation,
    ...podVolumes(additions),
    containerConcurrency: spec.maxConcurrency,
    containers: [container],
  };
  return [
    {
      kind: "KnativeService",
      name,
      // Knative would otherwise publish the function, past the gateway's check of the caller's rights.
      labels: { ...labels, "networking.knative.dev/visibility": "cluster-local" },
      body: { spec: { template: { metadata: { labels, annotations }, spec: pod } } },
    },
  ];
}

/** Also leaves out a variable that refers to a refused one, since it would not be expanded. */
function allowedEnv(env: readonly EnvVar[]): EnvVar[] {
  const refused = env.filter((variable) => !isAllowed(variable)).map(({ name }) => `$(${name})`);
  const refersToRefused = (variable: EnvVar): boolean =>
    "value" in variable &&
    refused.some((reference) => variable.value.replaceAll("$$", "").includes(reference));
  return env.filter((variable) => isAllowed(variable) && !refersToRefused(variable));
}

function isAllowed(variable: EnvVar): boolean {
  if (RESERVED_ENV.has(variable.name)) return false;
  return (
    "value" in variable || "secretKeyRef" in variable.valueFrom || "configMapKeyRef" in variable.valueFrom
  );
}
