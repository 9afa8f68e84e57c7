import type { OwnedObject } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { RUN_JOBS } from "../contract/index.ts";
import { type ClusterSearchComponents, listInClusters } from "./cluster-search.ts";

/** One plan may ask about many users, and each search can wait for a cluster that hangs. */
const searches = new WeakMap<CallContext, ReturnType<typeof listInClusters>>();

/** A user's schedules in clusters, for the plan of a removal. They keep running without a takeover. */
export async function schedulesOwnedBy(
  components: ClusterSearchComponents,
  userName: string | undefined,
  call: CallContext,
): Promise<OwnedObject[]> {
  if (call.requester.refusal(RUN_JOBS) !== undefined) return [];
  const search = searches.get(call) ?? listInClusters(components, call);
  searches.set(call, search);
  const { found, silent } = await search;
  const descriptions = [
    ...found.flatMap(({ id, kind, placement, submittedBy }) =>
      kind === "schedule" && submittedBy === userName && placement.kind === "cluster"
        ? [`Scheduled job ${id} in the cluster ${placement.cluster}`]
        : [],
    ),
    ...silent.map(
      ({ cluster }) => `Any schedules of ${userName} in the cluster ${cluster}, which did not answer`,
    ),
  ];
  return descriptions.map((description) => ({
    kind: "cluster-job",
    description,
    rights: [RUN_JOBS],
    obstacle: "Kubernetes runs it",
    takeOver: async () => {},
  }));
}
