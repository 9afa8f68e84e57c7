// Follows K3s' pkg/etcd/member_controller.go at commit 0663681a.
import type { KubeClient } from "../client/kube-client.ts";
import type { JsonObject, KubeObject } from "../client/object.ts";
import type { Etcd } from "../datastore/etcd.ts";
import { repeat } from "../polling.ts";

export const MEMBER_ANNOTATION = "etcd.k3s.cattle.io/node-name";
const ADDRESS = "etcd.k3s.cattle.io/node-address";
const REMOVE = "etcd.k3s.cattle.io/remove";
const REMOVED = "etcd.k3s.cattle.io/removed-node-name";
const FINALIZER = "wrangler.cattle.io/managed-etcd-controller";
const EVERY_MS = 1000;

/** Starts K3s' controller that removes a server from etcd when its node is deleted, or is annotated for removal. */
export function watchEtcdMembers(kube: KubeClient, etcd: Etcd): void {
  repeat("reconcile the members of etcd", EVERY_MS, async () => {
    for (const node of (await kube.list("/api/v1/nodes")).items) {
      const change = await reconcile(node, etcd);
      const { name, resourceVersion } = node.metadata;
      if (change !== undefined)
        await kube.patch(`/api/v1/nodes/${name}`, { metadata: { ...change, resourceVersion } });
    }
  });
}

/** @returns a patch for the node's metadata; undefined if it needs none */
async function reconcile({ metadata }: KubeObject, etcd: Etcd): Promise<JsonObject | undefined> {
  const { annotations = {}, finalizers = [], deletionTimestamp } = metadata;
  const { [MEMBER_ANNOTATION]: name, [REMOVE]: request, [REMOVED]: removed } = annotations;
  const hasFinalizer = finalizers.includes(FINALIZER);
  if (deletionTimestamp !== undefined) {
    if (!hasFinalizer) return undefined;
    if (name !== undefined) await removeMember(etcd, name);
    return { finalizers: finalizers.filter((finalizer) => finalizer !== FINALIZER) };
  }
  if (name === undefined) return undefined;
  if (request !== undefined && removed !== undefined) {
    // Under another name, the server has joined again.
    return name === removed ? undefined : { annotations: { [REMOVE]: "false", [REMOVED]: null } };
  }
  if (request === "true") {
    await removeMember(etcd, name);
    return { annotations: { [REMOVED]: name, [MEMBER_ANNOTATION]: null, [ADDRESS]: null } };
  }
  return hasFinalizer ? undefined : { finalizers: [...finalizers, FINALIZER] };
}

async function removeMember(etcd: Etcd, name: string): Promise<void> {
  const member = (await etcd.members()).find((candidate) => candidate.name === name);
  if (member !== undefined) await etcd.remove(member.id);
}
