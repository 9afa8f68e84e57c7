import { canonicalJson } from "@pi-controller/document";
import { urlHost } from "@pi-controller/runtime";
import type { RuntimeView } from "../runtime/extension.ts";
import type { ClassRuntimeStatus, FunctionStatus, Health, WorkloadStatus } from "../runtime/status.ts";
import type { FunctionWorkload } from "../templates/function-workload.ts";
import { workloadHealth, worst } from "./workload-health.ts";

/** Messages of Kubernetes can be long, and the status is copied into the mesh. */
const MAX_MESSAGE_LENGTH = 600;

export interface Findings {
  readonly workloads: readonly FunctionWorkload[];
  readonly store: WorkloadStatus | undefined;
  /** The problem that kept children from being rendered or applied. */
  readonly problems: readonly Health[];
}

/** The operator's part of the status, which is all but `scaling`. The state is the worst of the parts' states. */
export function runtimeStatus(
  view: RuntimeView,
  { problems, store, workloads }: Findings,
): ClassRuntimeStatus {
  const { metadata, spec, status: previous } = view.runtime;
  const functions = workloads.map((workload) => shortened(functionStatus(view, workload)));
  const parts = store === undefined ? functions : [store, ...functions];
  const { message, reason, state } = shortened(worst([...problems, ...parts]));
  const sum = (field: "readyReplicas" | "replicas") => parts.reduce((total, part) => total + part[field], 0);
  const availability = state === "Available" ? "True" : "False";
  const unchanged = previous?.conditions?.find(({ status }) => status === availability);
  return {
    state,
    ...(state !== "Available" && { reason, message }),
    observedGeneration: metadata.generation,
    revision: spec.revision,
    ready: `${sum("readyReplicas")}/${sum("replicas")}`,
    functions,
    ...(store !== undefined && { store: shortened(store) }),
    conditions: [
      {
        type: "Available",
        status: availability,
        reason: reason ?? state,
        message: message ?? "",
        observedGeneration: metadata.generation,
        lastTransitionTime: unchanged?.lastTransitionTime ?? new Date(view.nowMs).toISOString(),
      },
    ],
  };
}

/** `minor` if it is still progressing with as many ready replicas, and only the details differ. */
export function statusChange(
  written: ClassRuntimeStatus | undefined,
  next: ClassRuntimeStatus,
): "none" | "minor" | "major" {
  if (written === undefined) return "major";
  const differs = (part: (status: ClassRuntimeStatus) => unknown) =>
    canonicalJson(part(written)) !== canonicalJson(part(next));
  if (!differs((status) => ({ ...status, scaling: undefined }))) return "none";
  const hasAdvanced = differs(({ observedGeneration, ready, state }) => [state, observedGeneration, ready]);
  return next.state === "Progressing" && !hasAdvanced ? "minor" : "major";
}

function functionStatus(view: RuntimeView, workload: FunctionWorkload): FunctionStatus {
  const { autoscaler, kind, name, obstacle, spec } = workload;
  // A pod on a lost node stays listed as terminating.
  const pods = view.pods(name).filter((pod) => pod.metadata.deletionTimestamp === undefined);
  const nodes = [...new Set(pods.flatMap((pod) => pod.spec.nodeName ?? []))].sort();
  const status: FunctionStatus = {
    key: spec.key,
    workload: name,
    autoscaler,
    ...(nodes.length > 0 && { nodes }),
    ...workloadHealth(view, { ...workload, startupSeconds: spec.startupSeconds }),
    ...(obstacle !== undefined && { state: "Degraded", ...obstacle }),
  };
  if (kind === "KnativeService") return { ...status, url: view.child(kind, name)?.status?.address?.url };
  const clusterIp = view.child("Service", name)?.spec?.clusterIP;
  const volumeNode = spec.volumes && view.pods(name).find((pod) => pod.spec.nodeName)?.spec.nodeName;
  return {
    ...status,
    address: clusterIp && `${urlHost(clusterIp)}:${spec.port}`,
    ...(volumeNode && { volumeNode }),
  };
}

function shortened<T extends Health>(health: T): T {
  const { message = "" } = health;
  if (message.length <= MAX_MESSAGE_LENGTH) return health;
  return { ...health, message: `${message.slice(0, MAX_MESSAGE_LENGTH - 1).toWellFormed()}…` };
}
