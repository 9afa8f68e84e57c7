import type { EventRecord, KubePod } from "@pi-controller/kube/objects";
import type { Child, ChildKind, LiveChild } from "./children.ts";
import type { ClassRuntime } from "./class-runtime.ts";
import type { WorkloadStatus } from "./status.ts";

/** A ClassRuntime with its existing objects in the cluster, read from the leader's watches. */
export interface RuntimeView {
  readonly runtime: ClassRuntime;
  /** In ms since 1970. */
  readonly nowMs: number;
  child(kind: ChildKind, name: string): LiveChild | undefined;
  /** The pods with this ClassRuntime's `RUNTIME_LABEL` and the given `WORKLOAD_LABEL`. */
  pods(workload: string): readonly KubePod[];
  /** The latest warning about a pod or child. */
  warning(uid: string): EventRecord | undefined;
}

/** A container's environment variable, as Kubernetes writes it. */
export type EnvVar =
  { readonly name: string; readonly value: string } | { readonly name: string; readonly valueFrom: object };

/** Additions to the pods of a function. Changing them restarts the pods. */
export interface PodAdditions {
  /** A function's own variable of the same name wins. Knative refuses `fieldRef`, so those are left out there, with the variables that refer to them. */
  readonly env?: readonly EnvVar[];
  /** Mounted read-only by default. `source` is a volume without its name, such as `{ projected: ... }`. */
  readonly volumes?: readonly {
    readonly name: string;
    readonly mountPath: string;
    readonly source: object;
    readonly isWritable?: boolean;
  }[];
}

/**
 * Adds to what the operator renders; the object store and the gateway are extensions. The methods are called on every
 * reconciliation, make no requests, and must give every leader the same result, except in a child that is created once.
 */
export interface RuntimeExtension {
  /**
   * Applied in order, before the functions. It is called again after a child was created, so a child that needs another's
   * cluster IP can be left out until `view` has that. Children that are no longer returned are deleted.
   *
   * @throws Error to refuse the spec, which makes the ClassRuntime `Degraded` and leaves its children as they are
   */
  children?(view: RuntimeView): Promise<readonly Child[]>;
  /** Called for each function, once `children` exist. */
  podAdditions?(view: RuntimeView, functionKey: string): PodAdditions;
  /** Becomes `status.store`, and counts towards the state. Undefined if the ClassRuntime has no store. */
  storeStatus?(view: RuntimeView): WorkloadStatus | undefined;
}
