import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { type FailureReport, failuresCollection, objectLabel } from "@pi-controller/kube/failures";
import { MINUTE_MS } from "@pi-controller/schema";

export const failingPinObjectsCollection = failuresCollection("failing-pin-objects");

const COMMON = {
  severity: "warning",
  manual: "guides/kubernetes",
  right: { verb: "list", resource: "gpio" },
  alert: { topic: "sensors", graceMs: 3 * MINUTE_MS },
} as const;

/**
 * One problem for each failing pin object of a cluster, and one for all that its report has no room for.
 *
 * @param page where the web UI shows the cluster's pins
 */
export function pinObjectProblems(
  { cluster: { id }, failures, hasMore }: FailureReport,
  page: string,
): Problem[] {
  const common = { ...COMMON, page, isMeshWide: true };
  const problems = failures.map(
    (failure): Problem => ({
      ...common,
      key: `pin object ${id} ${objectLabel(failure)}`,
      title: `The ${objectLabel(failure)} in cluster ${id} is not working`,
      text: asSentence(failure.reason),
      remedy: `See its events with: kubectl describe -n ${failure.namespace} ${failure.kind} ${failure.name}`,
      right: { ...common.right, namespace: failure.namespace },
      causes: failure.causes,
    }),
  );
  if (!hasMore) return problems;
  const title = `More pin objects in cluster ${id} are not working`;
  const remedy = "See them with: kubectl get -A gpiopins,pwmcontrollers,i2cdevices,spidevices";
  return [...problems, { ...common, key: `pin objects ${id}`, title, remedy }];
}

/** For a peer in a pod. In a cluster of the mesh, this is among the cluster's own problems. */
export function guestControllerProblem(text: string): Problem {
  return {
    ...COMMON,
    key: "pins controller",
    title: "Kubernetes cannot control pins",
    text: asSentence(text),
    remedy: "Install the Helm chart again, to restore its definitions and roles.",
    page: "nodes",
  };
}
