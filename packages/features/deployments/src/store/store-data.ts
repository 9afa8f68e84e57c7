import type { KubeApi } from "@pi-controller/kube";
import type { RuntimeName } from "../runtime/leader-term.ts";
import { storeName, storeSelector } from "./location.ts";

/**
 * Deletes the volumes and credentials that a ClassRuntime's store leaves behind. Call it after deleting the ClassRuntime. It
 * succeeds if there are none.
 *
 * @throws KubeError
 */
export async function deleteStoreData(kube: KubeApi, { namespace, name }: RuntimeName): Promise<void> {
  const store = storeName(name);
  // Until the garbage collector gets to it, the StatefulSet could claim new volumes.
  await kube.delete(`/apis/apps/v1/namespaces/${namespace}/statefulsets/${store}`);
  await kube.delete(`/api/v1/namespaces/${namespace}/persistentvolumeclaims?${storeSelector(store)}`);
  // Left over from replacing an etcd member, it would keep the next store of this name from starting.
  await kube.delete(`/api/v1/namespaces/${namespace}/configmaps/${store}`);
  await kube.delete(`/api/v1/namespaces/${namespace}/secrets/${store}`);
}
