import type {
  ConfigMap,
  Deployment,
  KubePod,
  KubeService,
  NamespacedObject,
  PersistentVolumeClaim,
} from "@pi-controller/kube/objects";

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
  readonly annotations?: Readonly<Record<string, string>>;
  /** Everything but `apiVersion`, `kind` and `metadata`; usually `{ spec }`. */
  readonly body: object;
  /** Created if it is missing, and never updated. For a generated password. While it exists, `body` may be empty. */
  readonly isCreatedOnce?: boolean;
  /** Has no owner reference and is never pruned, so it outlives the ClassRuntime, as stored data does. */
  readonly isRetained?: boolean;
}

/** An object of any kind that an app consists of. Each has only some of these fields. */
export interface LiveChild extends NamespacedObject, Pick<ConfigMap, "data"> {
  readonly spec?: Partial<
    Omit<Deployment["spec"], "selector"> &
      Pick<KubeService["spec"], "clusterIP" | "selector"> &
      Pick<PersistentVolumeClaim["spec"], "volumeName">
  >;
  /** `address` is that of a Knative Service. */
  readonly status?: Deployment["status"] & { readonly address?: { readonly url?: string } };
}

/** Whether a pod can take calls. */
export function isReady({ metadata, status }: KubePod): boolean {
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return metadata.deletionTimestamp === undefined && ready?.status === "True";
}
