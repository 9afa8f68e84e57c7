import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { ClusterAccess, KubeApi } from "@pi-controller/kube";
import { implement } from "@pi-controller/procedures";
import { askClusters } from "./ask-clusters.ts";
import { deleteQuota, listQuotas, listWorkloads, readPodLog, setQuota } from "./contract/index.ts";
import type * as Server from "./server.ts";
import {
  deleteQuotaOnServer,
  listQuotasOnServer,
  listWorkloadsOnServer,
  readPodLogOnServer,
  setQuotaOnServer,
} from "./server-procedures.ts";

/** The workloads, pod logs and quotas of clusters. Everything is read from Kubernetes on demand, so nothing runs in the background. */
export function workloadsFeature(
  { calls, clock }: Pick<FeatureContext, "calls" | "clock">,
  clusters: ClusterAccess,
): Feature {
  const onServer = <T>(cluster: string, work: (server: typeof Server, kube: KubeApi) => Promise<T>) =>
    clusters.withApi(cluster, async (kube) => work(await import("./server.ts"), kube));
  return {
    procedures: [
      implement(listWorkloads, async (input, context) => {
        const { answers, unreachable } = await askClusters(clusters, input.cluster, (server) =>
          calls.call(listWorkloadsOnServer, { ...input, ...server }, context),
        );
        const items = answers.flatMap((answer) => answer.items);
        return { items, isTruncated: answers.some(({ isTruncated }) => isTruncated), unreachable };
      }),
      implement(listQuotas, async (input, context) => {
        const { answers, unreachable } = await askClusters(clusters, input.cluster, (server) =>
          calls.call(listQuotasOnServer, { ...input, ...server }, context),
        );
        return { items: answers.flat(), unreachable };
      }),
      implement(readPodLog, (input, context) =>
        clusters.askServer(input.cluster, (node) =>
          calls.call(readPodLogOnServer, { ...input, node }, context),
        ),
      ),
      implement(setQuota, (input, context) =>
        clusters.askServer(input.cluster, (node) =>
          calls.call(setQuotaOnServer, { ...input, node }, context),
        ),
      ),
      implement(deleteQuota, (input, context) =>
        clusters.askServer(input.cluster, (node) =>
          calls.call(deleteQuotaOnServer, { ...input, node }, context),
        ),
      ),
      implement(listWorkloadsOnServer, (input) =>
        onServer(input.cluster, (server, kube) => server.readWorkloads(kube, input, clock.now())),
      ),
      implement(readPodLogOnServer, (input) =>
        onServer(input.cluster, (server, kube) => server.readLog(kube, input)),
      ),
      implement(listQuotasOnServer, (input) =>
        onServer(input.cluster, (server, kube) => server.readQuotas(kube, input)),
      ),
      implement(setQuotaOnServer, (input) =>
        onServer(input.cluster, (server, kube) => server.writeQuota(kube, input)),
      ),
      implement(deleteQuotaOnServer, (input) =>
        onServer(input.cluster, (server, kube) => server.removeQuota(kube, input)),
      ),
    ],
  };
}
