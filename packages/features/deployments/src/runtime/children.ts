import type { KubeObject } from "@pi-controller/kube";
import type { Condition, PodStatus } from "@pi-controller/kube/pod-status";

/** The kinds that a ClassRuntime can own. Each costs the leader one watch. */
export const CHILD_KINDS = {
  Secret: { apiVersion: "v1", plural: "secrets" },
  Service: { apiVersion: "v1", plural: "services" },
  PersistentVolumeClaim: { apiVersion: "v1", plural: "persistentvolumeclaims" },
  Ingress: { apiVersion: "networking.k8s.io/v1", plural: "ingresses" },
  ResourceClaimTemplate: { apiVersion: "resource.k8s.io/v1", plural: "resourceclaimtemplates" },
  StatefulSet: { apiVersion: "apps/v1", plural: "statefulsets" },
  Deployment: { apiVersion: "apps/v1", plural: "deployments" },
  HorizontalPodAutoscaler: { apiVersion: "autoscaling/v2", plural: "horizontalpodautoscalers" },
  PodDisruptionBudget: { apiVersion: "policy/v1", plural: "poddisruptionbudgets" },
  KnativeService: { apiVersion: "serving.knative.dev/v1", plural: "services", kind: "Service" },
} as const;

export type ChildKind = keyof typeof CHILD_KINDS;

/** An object that a ClassRuntime should own. The operator adds the namespace, the owner reference and `RUNTIME_LABEL`. */
export interface Child {
  readonly kind: ChildKind;
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** Everything but `apiVersion`, `kind` and `metadata`; usually `{ spec }`. */
  readonly body: object;
  /** Created if it is missing, and never updated. For a generated password. While it exists, `body` may be empty. */
  readonly isCreatedOnce?: boolean;
  /** Has no owner reference and is never pruned, so it outlives the ClassRuntime, as stored data does. */
  readonly isRetained?: boolean;
  /** Keeps the operator of a release before 0.2.0 from updating it. That one would render it without its volumes. */
  readonly isFenced?: boolean;
}

/** A child as the Kubernetes API returns it, with the fields that we read from any of the kinds. */
export interface LiveChild extends KubeObject {
  readonly metadata: KubeObject["metadata"] & {
    readonly generation?: number;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly {
      readonly kind: string;
      readonly name: string;
      readonly uid: string;
    }[];
    readonly managedFields?: readonly {
      readonly manager: string;
      readonly operation: "Apply" | "Update";
      readonly fieldsV1?: Readonly<Record<string, object>>;
    }[];
  };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: {
    readonly clusterIP?: string;
    /** Only a Service has this. */
    readonly selector?: Readonly<Record<string, string>>;
    /** Only a bound PersistentVolumeClaim has this. */
    readonly volumeName?: string;
    readonly replicas?: number;
    readonly template?: { readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> } };
  };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly readyReplicas?: number;
    readonly updatedReplicas?: number;
    readonly conditions?: readonly Condition[];
    readonly address?: { readonly url?: string };
  };
}

export interface Pod extends KubeObject {
  readonly metadata: Omit<LiveChild["metadata"], "managedFields">;
  readonly spec: { readonly nodeName?: string };
  readonly status?: PodStatus;
}

/** A Kubernetes event of type `Warning`. */
export interface Warning extends KubeObject {
  readonly involvedObject: { readonly uid?: string };
  readonly reason?: string;
  readonly message?: string;
  readonly lastTimestamp?: string | null;
}

/** Whether a pod can take calls. */
export function isReady({ metadata, status }: Pod): boolean {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return metadata.deletionTimestamp === undefined && ready?.status === "True";
}
