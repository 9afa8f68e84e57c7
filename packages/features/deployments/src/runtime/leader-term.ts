import type { KubeApi } from "@pi-controller/kube";
import type { Service, Unsubscribe } from "@pi-controller/runtime";
import type { ClassRuntime } from "./class-runtime.ts";
import type { RuntimeView } from "./extension.ts";
import type { ClassRuntimeSpec } from "./spec.ts";
import type { ScalingDecision } from "./status.ts";

export interface RuntimeName {
  readonly namespace: string;
  /** A DNS label; see `objectName`. */
  readonly name: string;
}

export interface WantedRuntime extends RuntimeName {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly spec: ClassRuntimeSpec;
}

/** A cluster's ClassRuntimes. Reads come from the leader's watches and cost no request; each write is one request. */
export interface ClassRuntimes {
  all(): readonly ClassRuntime[];
  get(name: RuntimeName): ClassRuntime | undefined;
  view(runtime: ClassRuntime): RuntimeView;
  /** Calls back when a ClassRuntime is added, changed or deleted. */
  observe(listener: (runtime: ClassRuntime, isGone: boolean) => void): Unsubscribe;
  /** Calls back when a child or pod of a ClassRuntime changes. */
  observeChildren(listener: (name: RuntimeName) => void): Unsubscribe;
  /**
   * Creates a ClassRuntime, with its namespace if need be, or replaces its spec. `get` returns the result at once.
   *
   * @throws KubeError, with status 409 if the spec has changed since `get` last saw it, as when another leader was faster
   */
  put(wanted: WantedRuntime): Promise<ClassRuntime>;
  /** Kubernetes then deletes its children. @throws KubeError, with status 409 if it has changed since it was read */
  delete(runtime: ClassRuntime): Promise<void>;
  /**
   * Records a decision in the status, from where the operator applies it; null removes it.
   *
   * @throws KubeError, with status 409 if the ClassRuntime has changed since it was read
   */
  setScaling(runtime: ClassRuntime, functionKey: string, decision: ScalingDecision | null): Promise<void>;
}

/** The context that a cluster's leader shares with its tasks. */
export interface LeaderTerm {
  /** `id` is the cluster's name in the mesh. A later cluster with the same name has another `uid`. */
  readonly cluster: { readonly id: string; readonly uid: string };
  /** With an admin's rights. */
  readonly kube: KubeApi;
  readonly runtimes: ClassRuntimes;
}

/** Makes a service that runs while this peer leads. It is started once the CRD is installed and the watches are filled. */
export type LeaderTask = (term: LeaderTerm) => Service;
