import { type KubeClient, unlessConflict } from "./kube-client.ts";

/** The priorities that an app can ask for, lowest first. */
export const PRIORITIES = ["low", "normal", "high", "critical"] as const;
export type Priority = (typeof PRIORITIES)[number];

interface PriorityClass {
  readonly value: number;
  readonly description: string;
  readonly preemptionPolicy?: "Never";
}

/**
 * A class's value cannot be changed once it exists. `normal` equals a pod that names no class, so neither displaces the other.
 * All are far below `system-node-critical`, which our own pods and those of K3s use.
 */
const CLASSES: Readonly<Record<Priority, PriorityClass>> = {
  low: { value: -1_000, description: "Apps that give way to all others", preemptionPolicy: "Never" },
  normal: { value: 0, description: "Ordinary apps" },
  high: { value: 1_000, description: "Apps that may displace ordinary ones when nodes are full" },
  critical: { value: 100_000, description: "Apps that may displace all other apps" },
};

/** The value for a pod's `priorityClassName`. Kubernetes refuses the pod until `ensurePriorityClasses` has run. */
export function priorityClassName(priority: Priority): string {
  return `pi-controller-${priority}`;
}

/** Creates the built-in priority classes that a cluster lacks. Existing ones stay as they are. @throws KubeError */
export async function ensurePriorityClasses(kube: Pick<KubeClient, "create">): Promise<void> {
  await Promise.all(
    PRIORITIES.map((priority) =>
      kube
        .create("/apis/scheduling.k8s.io/v1/priorityclasses", {
          apiVersion: "scheduling.k8s.io/v1",
          kind: "PriorityClass",
          metadata: {
            name: priorityClassName(priority),
            labels: { "app.kubernetes.io/managed-by": "pi-controller" },
          },
          ...CLASSES[priority],
        })
        .catch(unlessConflict),
    ),
  );
}
