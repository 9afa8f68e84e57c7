import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { withResources } from "@pi-controller/feature/resources";
import type { KubeApi } from "@pi-controller/kube";
import { implement, withDryRun } from "@pi-controller/procedures";
import {
  backgroundService,
  Emitter,
  Reconciler,
  type Service,
  type Timer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { askClusters } from "./ask-clusters.ts";
import {
  deleteQuota,
  getQuota,
  listQuotas,
  listServiceOffers,
  listWorkloads,
  planQuota,
  readPodLog,
  requestOf,
  setQuota,
} from "./contract/index.ts";
import { eventDataOf, OfferStore } from "./offers/offer-store.ts";
import type { ClusterKey, OfferedPort, OffersContext, OffersPorts } from "./offers/ports.ts";
import type { ClustersPort, WorkloadsContext } from "./ports.ts";
import { failingWorkloadsCollection, workloadProblems } from "./problems/workload-problems.ts";
import type * as Server from "./server.ts";
import {
  deleteQuotaOnServer,
  listQuotasOnServer,
  listWorkloadsOnServer,
  readPodLogOnServer,
  reportKeyOnServer,
  setQuotaOnServer,
} from "./server-procedures.ts";

/** The workloads, pod logs and quotas of clusters. They are read on demand; only the check for failures runs in the background. */
export function workloadsFeature(context: WorkloadsContext, port: ClustersPort): Feature {
  const { calls, clock, documents } = context;
  const clusters = port.access;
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
      implement(getQuota, async (input, context) => {
        const quotas = await clusters.askServer(input.cluster, (node) =>
          calls.call(listQuotasOnServer, { ...input, node }, context),
        );
        const quota = quotas.find(({ isManaged }) => isManaged);
        if (quota === undefined)
          throw new MeshError("NOT_FOUND", `Namespace ${input.namespace} has no quota set by Pi-Controller`);
        return { ...quota, ...requestOf(quota) };
      }),
      withDryRun(
        implement(setQuota, async (input, context) => {
          planQuota(input);
          return clusters.askServer(input.cluster, (node) =>
            calls.call(setQuotaOnServer, { ...input, node }, context),
          );
        }),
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
    services: [workloadWatch(context, port)],
    problems: {
      current: () =>
        documents.mesh
          .collection(failingWorkloadsCollection)
          .all()
          .filter(({ cluster }) => port.find(cluster.id)?.uid === cluster.uid)
          .flatMap(workloadProblems),
    },
  };
}

/** Loads nothing, and has no timer, unless this node is a server of a cluster. */
function workloadWatch(context: WorkloadsContext, clusters: ClustersPort): Service {
  return backgroundService("watch of workloads", (subscriptions) => {
    let watched: { readonly uid: string; timer?: Timer } | undefined;
    const watch = async (cluster: ClusterKey | undefined): Promise<void> => {
      if (cluster?.uid === watched?.uid) return;
      watched?.timer?.cancel();
      watched = cluster && { uid: cluster.uid };
      if (cluster === undefined) return;
      const { watchWorkloads } = await import("./problems/workload-watch.ts");
      if (watched?.uid === cluster.uid) watched.timer ??= watchWorkloads(context, clusters, cluster);
    };
    const update = (): void => {
      const own = clusters.ownNode.get();
      watch(own?.role === "server" ? own.cluster : undefined).catch((error: unknown) =>
        context.logger.error({ error }, "Could not watch the cluster's workloads"),
      );
    };
    subscriptions.add(clusters.ownNode.observe(update), () => void watch(undefined));
    update();
  });
}

export interface ServiceOffers extends Feature {
  /** The node ports that this node's cluster offers, for the firewall. It loads nothing. */
  readonly offeredPorts: () => readonly OfferedPort[];
  /** False while further ports may be open, as when an offer has just been changed or withdrawn. */
  readonly knowsOfferedPorts: () => boolean;
  /** For the firewall, whenever it has filtered these ports. A new port leads nowhere until every node has done so, and null closes all. */
  readonly noteFiltered: (ports: readonly OfferedPort[] | null) => void;
  /** Calls back when the offered ports, or their callers, may have changed. */
  readonly observeOffers: (listener: () => void) => Unsubscribe;
}

/** Offers Services of one cluster in another. Everything but the signed records is imported on first use. */
export function serviceOffersFeature(context: OffersContext, ports: OffersPorts): ServiceOffers {
  const { events, nodes } = context;
  const { clusters } = ports;
  const store: OfferStore = new OfferStore(
    { ...context, clusters },
    {
      check: async (offer, _before, call) => (await api()).check(offer, call),
      show: async (stored) => (await api()).describe(store.offerOf(stored)),
      afterEdit: ({ after, name }, { requester }) =>
        events.emit(after === undefined ? "workloads.offer.deleted" : "workloads.offer.set", {
          node: nodes.self,
          data: { ...eventDataOf(name), by: requester.userName },
        }),
    },
  );
  const changed = new Emitter<void>((error) =>
    context.logger.error({ error }, "A listener for offered ports failed"),
  );
  const offers = new LazyService("service offers", async () => {
    const { OfferService } = await import("./offers/offer-service.ts");
    return new OfferService({ ...context, ...ports, store }, () => changed.emit());
  });
  const api = async () => (await offers.load()).api;
  /** The cluster's page asks in every mesh, and must not load the rest for an empty list. */
  const describeAll = (cluster?: string) =>
    Promise.all(store.active(cluster).map(async (offer) => (await api()).describe(offer)));
  const updates = new Reconciler(context, {
    async pass() {
      if (offers.loaded !== undefined || store.hasWorkHere()) await (await offers.load()).update();
      changed.emit();
    },
    failureMessage: "Could not update this node's part in offers of Services; retrying",
    logLevel: "info",
    retry: { initialMs: 500, maximumMs: 30_000, jitterFraction: 0.2 },
  });
  /** Until then, the store looks empty. */
  let isLoaded = false;
  const watch = backgroundService("watch of service offers", (subscriptions) => {
    isLoaded = true;
    const update = () => updates.trigger();
    subscriptions.add(store.observe(update), clusters.observe(update), clusters.ownNode.observe(update), () =>
      updates.stop(),
    );
    update();
  });
  return withResources([store.resources], {
    procedures: [
      implement(listServiceOffers, async ({ cluster }) => {
        if (cluster !== undefined) store.requireCluster(cluster);
        return { items: await describeAll(cluster) };
      }),
      implement(reportKeyOnServer, async ({ cluster }) => (await api()).ownKey(cluster)),
    ],
    problems: {
      async onRequest() {
        if (store.active().length === 0) return [];
        const { offerProblems } = await import("./offers/offer-problems.ts");
        return offerProblems(await describeAll());
      },
    },
    offeredPorts: () => offers.loaded?.offeredPorts() ?? [],
    knowsOfferedPorts() {
      const cluster = clusters.ownNode.get()?.cluster;
      if (cluster === undefined || !isLoaded) return false;
      if (store.active(cluster.id).length === 0) return store.isCleanedUp(cluster);
      return offers.loaded?.hasReportedAll(cluster.id) === true;
    },
    noteFiltered: (filtered) => offers.loaded?.noteFiltered(filtered),
    observeOffers: (listener) => changed.on(listener),
    services: [offers, watch],
  } satisfies ServiceOffers);
}
