import type { KubeObject } from "@pi-controller/kube";
import type { ClassRuntimeSpec } from "./spec.ts";
import type { ClassRuntimeStatus } from "./status.ts";

/** One deployment's unit in one cluster, as the Kubernetes API returns it. */
export interface ClassRuntime extends KubeObject {
  readonly metadata: KubeObject["metadata"] & {
    readonly namespace: string;
    readonly generation: number;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec: ClassRuntimeSpec;
  readonly status?: ClassRuntimeStatus;
}

/** The status of the current spec: `Pending` until the operator has seen that spec. */
export function currentStatus({ metadata, spec, status }: ClassRuntime): ClassRuntimeStatus {
  if (status?.observedGeneration === metadata.generation) return status;
  const { message: _message, reason: _reason, ...previous } = status ?? {};
  return { ...previous, state: "Pending", revision: spec.revision };
}
