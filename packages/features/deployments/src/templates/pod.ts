// Settings shared by the pods of functions and of the object store.
import type { Child } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import { RUNTIME_LABEL, WORKLOAD_LABEL } from "../runtime/names.ts";
import type { Placement } from "../runtime/spec.ts";

const HOSTNAME = "kubernetes.io/hostname";
/**
 * Kubernetes needs 50 s to notice that a node is down, and by default waits another 300 s before it replaces the node's
 * pods.
 */
const NODE_LOSS_TOLERATION_SECONDS = 10;

/**
 * Meets Kubernetes' baseline Pod Security Standard. Not all capabilities are dropped, because common images such as nginx start
 * as root and then change their user, and Knative does not allow adding any back.
 */
export const containerSecurity = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["AUDIT_WRITE", "FSETID", "MKNOD", "NET_RAW", "SETFCAP", "SETPCAP", "SYS_CHROOT"] },
  seccompProfile: { type: "RuntimeDefault" },
} as const;

/** Keeps the Kubernetes API's token and the addresses of other apps out of a pod. */
export const podIsolation = { automountServiceAccountToken: false, enableServiceLinks: false } as const;

/** The labels of a workload's pods, and its selector. */
export function workloadLabels({ metadata }: ClassRuntime, workload: string): Record<string, string> {
  return { [RUNTIME_LABEL]: metadata.name, [WORKLOAD_LABEL]: workload };
}

/**
 * The fields of a pod's spec that decide where it runs.
 *
 * @param options.isOnePerNode forbids two replicas on a node. Otherwise they share one only if they must
 * @param options.isTiedToNode for a pod with a volume. Evicting it from a node that is down would only delay its return
 */
export function podScheduling(
  { nodes, nodeSelector, priorityClassName }: Placement = {},
  workload: string,
  { isOnePerNode = false, isTiedToNode = false } = {},
): object {
  const labelSelector = { matchLabels: { [WORKLOAD_LABEL]: workload } };
  const affinity = {
    ...(nodes !== undefined && { nodeAffinity: nodeAffinity(nodes) }),
    ...(isOnePerNode && {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: HOSTNAME, labelSelector }],
      },
    }),
  };
  return {
    nodeSelector,
    priorityClassName,
    ...(Object.keys(affinity).length > 0 && { affinity }),
    topologySpreadConstraints: [
      {
        topologyKey: HOSTNAME,
        maxSkew: 1,
        whenUnsatisfiable: "ScheduleAnyway",
        labelSelector,
        // Counting the old pods of a rolling update would leave the new ones unevenly spread.
        matchLabelKeys: ["pod-template-hash"],
      },
    ],
    tolerations: ["not-ready", "unreachable"].map((taint) => ({
      key: `node.kubernetes.io/${taint}`,
      operator: "Exists",
      effect: "NoExecute",
      ...(!isTiedToNode && { tolerationSeconds: NODE_LOSS_TOLERATION_SECONDS }),
    })),
  };
}

function nodeAffinity(nodes: readonly string[]): object {
  const matchExpressions = [{ key: HOSTNAME, operator: "In", values: nodes.toSorted() }];
  return { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } };
}

/** Lets a drain take one replica at a time. */
export function disruptionBudget(runtime: ClassRuntime, workload: string): Child {
  const labels = workloadLabels(runtime, workload);
  const spec = {
    selector: { matchLabels: labels },
    maxUnavailable: 1,
    unhealthyPodEvictionPolicy: "AlwaysAllow",
  };
  return { kind: "PodDisruptionBudget", name: workload, labels, body: { spec } };
}
