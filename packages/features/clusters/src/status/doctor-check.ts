import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { ClustersComponents } from "../ports.ts";
import { kubeHealthCollection } from "../records.ts";

/** Counts the problems of the last health check. It does not quote them, because the doctor's report must contain no host names. */
export function checkForDoctor({
  documents,
  nodes,
}: Pick<ClustersComponents, "documents" | "nodes">): DoctorFinding {
  const problems = documents.own.collection(kubeHealthCollection).get(nodes.self)?.drift.length ?? 0;
  if (problems === 0) return { status: "ok", detail: "The last check of K3s found no problem." };
  return {
    status: "warning",
    detail: `K3s on this node has ${problems === 1 ? "a problem" : `${problems} problems`}.`,
    fix: "See what is wrong with: pictl clusters list-nodes CLUSTER",
  };
}
