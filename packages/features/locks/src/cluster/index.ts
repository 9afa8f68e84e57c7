import type { ClusterAccess, KubeApi } from "@pi-controller/kube";
import { type Implementation, implement } from "@pi-controller/procedures";
import type { ClusterLocks } from "../backend.ts";
import { ClusterBackend, type ClusterBackendComponents } from "./cluster-backend.ts";
import type { LeaseStore } from "./lease-store.ts";
import {
  acquireOnServer,
  getOnServer,
  listOnServer,
  releaseOnServer,
  renewOnServer,
  revokeOnServer,
} from "./procedures.ts";

export interface ClusterLocksFeature {
  readonly backend: ClusterLocks;
  /** The procedures that other nodes call on a cluster server to reach its Leases. */
  readonly procedures: readonly Implementation[];
}

/** Locks that are kept in the Leases of a Kubernetes cluster. */
export function clusterLocksFeature(
  { calls, clock }: Pick<ClusterBackendComponents, "calls" | "clock">,
  clusters: ClusterAccess,
): ClusterLocksFeature {
  const stores = new WeakMap<KubeApi, LeaseStore>();
  const withStore = <T>(cluster: string, work: (store: LeaseStore) => Promise<T | undefined>) =>
    clusters.withApi(cluster, async (kube) => {
      const leases = await import("./lease-store.ts");
      const store = stores.get(kube) ?? new leases.LeaseStore({ clock, kube });
      stores.set(kube, store);
      return (await work(store)) ?? null;
    });
  return {
    backend: (cluster, call) => new ClusterBackend({ calls, clock, clusters }, cluster, call),
    procedures: [
      implement(acquireOnServer, (input) => withStore(input.cluster, (store) => store.acquire(input))),
      implement(renewOnServer, (input) => withStore(input.cluster, (store) => store.renew(input))),
      implement(releaseOnServer, (input) => withStore(input.cluster, (store) => store.release(input))),
      implement(revokeOnServer, ({ cluster, name }) => withStore(cluster, (store) => store.revoke(name))),
      implement(getOnServer, ({ cluster, name }) => withStore(cluster, (store) => store.get(name))),
      implement(
        listOnServer,
        async ({ cluster }) => (await withStore(cluster, (store) => store.list())) ?? [],
      ),
    ],
  };
}
