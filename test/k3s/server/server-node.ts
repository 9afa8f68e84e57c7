import type { NodeIdentity } from "../cli/node-options.ts";
import type { KubeClient } from "../client/kube-client.ts";
import type { Etcd } from "../datastore/etcd.ts";
import { waitUntil } from "../polling.ts";
import { MEMBER_ANNOTATION } from "./etcd-members.ts";

export const SERVER_ROLE = "node-role.kubernetes.io/control-plane";

/** Labels a server's node with its roles, which a kubelet is not allowed to do itself. */
export function markServerNode(kube: KubeClient, node: NodeIdentity, etcd: Etcd | undefined): Promise<void> {
  const labels = { [SERVER_ROLE]: "true", ...(etcd && { "node-role.kubernetes.io/etcd": "true" }) };
  const annotations = etcd && {
    [MEMBER_ANNOTATION]: etcd.name,
    "etcd.k3s.cattle.io/node-address": node.addresses[0],
  };
  return waitUntil("Waiting to set the control-plane role label", () =>
    kube.patch(`/api/v1/nodes/${node.name}`, { metadata: { labels, annotations } }).then(
      () => true,
      () => false,
    ),
  );
}
