// Kubernetes knows nothing of the mesh's users, so each server stops the jobs whose user or node was stolen.
import type { FeatureContext } from "@pi-controller/feature";
import type { ClusterAccess, KubeApi } from "@pi-controller/kube";
import { backgroundService, Reconciler, type Service } from "@pi-controller/runtime";
import { type TrustView, wasNodeStolen, wasUserStolen } from "@pi-controller/trust";
import type { StoredJob, Submission } from "./kube-objects.ts";

/** K3s may be down for long. On a node that is no server, each attempt fails without a request. */
const RETRY = { initialMs: 5_000, maximumMs: 300_000, jitterFraction: 0.2 } as const;

export interface TheftWatchComponents extends Pick<FeatureContext, "clock" | "logger" | "random"> {
  readonly clusters: Pick<ClusterAccess, "names" | "withApi">;
  readonly trust: Pick<FeatureContext["trust"], "observe" | "view">;
}

export function clusterTheftWatch(components: TheftWatchComponents): Service {
  const { clusters, trust } = components;
  const passes = new Reconciler(components, {
    async pass() {
      const names = clusters.names();
      if (names.length === 0 || !knowsOfTheft(trust.view)) return;
      // A node serves at most one cluster.
      await Promise.any(names.map((name) => clusters.withApi(name, (kube) => stopStolen(kube, trust.view))));
    },
    failureMessage: "Could not look for a thief's jobs in a cluster",
    logLevel: "debug",
    retry: RETRY,
  });
  return backgroundService("thefts of cluster jobs", (subscriptions) => {
    subscriptions.add(
      trust.observe(() => passes.trigger()),
      () => passes.stop(),
    );
    passes.trigger();
  });
}

function knowsOfTheft(view: TrustView): boolean {
  const { revocations, stolenUntilMs } = view;
  return (stolenUntilMs?.size ?? 0) > 0 || [...revocations.keys()].some((node) => wasNodeStolen(view, node));
}

async function stopStolen(kube: KubeApi, view: TrustView): Promise<void> {
  const [{ JobStore }, { THEFT_ANNOTATION }] = await Promise.all([
    import("./job-store.ts"),
    import("./kube-objects.ts"),
  ]);
  const store = new JobStore(kube);
  const isDue = ({ cronJob, submission }: StoredJob) =>
    cronJob?.metadata.annotations?.[THEFT_ANNOTATION] === undefined && wasStolen(view, submission);
  for (const { cronJob } of (await store.list()).filter(isDue)) if (cronJob) await store.pause(cronJob);
  // Listed again, because a schedule may have started a Job just before its pause.
  for (const job of (await store.list()).filter(isDue)) {
    await store.cancel(job);
    if (job.cronJob !== undefined) await store.noteTheft(job.cronJob, "paused");
  }
}

function wasStolen(view: TrustView, { signer, submittedAt, submittedBy }: Submission): boolean {
  const isSubmitter = (id: string) =>
    signer === undefined
      ? (view.users.get(id)?.name ?? view.deletedUserNames?.get(id)) === submittedBy
      : id === signer.user;
  const suspects = [...(view.stolenUntilMs?.keys() ?? [])].filter(isSubmitter);
  return (
    suspects.some((id) => wasUserStolen(view, id, Date.parse(submittedAt))) ||
    wasNodeStolen(view, signer?.node ?? "")
  );
}
