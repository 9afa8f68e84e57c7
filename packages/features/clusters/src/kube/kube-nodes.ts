import type { Host } from "@pi-controller/hosts";
import { type KubeClient, KubeError, withKube } from "@pi-controller/kube";
import { MeshError } from "@pi-controller/schema";

export interface KubeNode {
  readonly metadata: {
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: { readonly unschedulable?: boolean };
  readonly status?: {
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly message?: string;
    }[];
    readonly nodeInfo?: { readonly kubeletVersion?: string };
  };
}

/** Names the operation that has cordoned a node, so that nobody takes back somebody else's cordon. */
const CORDONED_BY = "pi-controller.io/cordoned-by";
/** K3s takes an etcd member out when its node is annotated so, and says which one is gone (its "etcd" controller). */
const REMOVE_MEMBER = "etcd.k3s.cattle.io/remove";
const REMOVED_MEMBER = "etcd.k3s.cattle.io/removed-node-name";

const passwordOf = (name: string) =>
  `/api/v1/namespaces/kube-system/secrets/${encodeURIComponent(name)}.node-password.k3s`;
const pathOf = (name: string) => `/api/v1/nodes/${encodeURIComponent(name)}`;

/** @param labelSelector as `key=value`; all nodes when left out */
export async function listKubeNodes(kube: KubeClient, labelSelector?: string): Promise<readonly KubeNode[]> {
  const query = labelSelector === undefined ? "" : `?labelSelector=${encodeURIComponent(labelSelector)}`;
  return (await kube.get<{ readonly items: readonly KubeNode[] }>(`/api/v1/nodes${query}`)).items;
}

/** @returns undefined when there is none of that name */
export async function findKubeNode(kube: KubeClient, name: string): Promise<KubeNode | undefined> {
  return (await listKubeNodes(kube)).find(({ metadata }) => metadata.name === name);
}

export function isReady({ status }: KubeNode): boolean {
  return status?.conditions?.some((it) => it.type === "Ready" && it.status === "True") ?? false;
}

/** Whether a node lacks nothing that K3s brings: where people install a network of their own, it is that alone. */
export function isUp(node: KubeNode, { flannelBackend }: { readonly flannelBackend: string }): boolean {
  if (isReady(node)) return true;
  const ready = node.status?.conditions?.find(({ type }) => type === "Ready");
  return flannelBackend === "none" && (ready?.message?.includes("NetworkPluginNotReady") ?? false);
}

export function isCordoned({ spec }: KubeNode): boolean {
  return spec?.unschedulable === true;
}

/** Keeps new pods off a node. One that is cordoned already stays as it is, with the name of the operation that did it. */
export async function cordon(kube: KubeClient, node: KubeNode, operation: string): Promise<void> {
  if (isCordoned(node)) return;
  await kube.merge(pathOf(node.metadata.name), {
    metadata: { annotations: { [CORDONED_BY]: operation } },
    spec: { unschedulable: true },
  });
}

/** Takes back the cordon of an operation; a node that somebody else has cordoned stays so. */
export async function uncordon(kube: KubeClient, name: string, operation: string): Promise<void> {
  const node = await findKubeNode(kube, name);
  if (node?.metadata.annotations?.[CORDONED_BY] !== operation) return;
  await kube.merge(pathOf(name), {
    metadata: { annotations: { [CORDONED_BY]: null } },
    spec: { unschedulable: null },
  });
}

/** Asks K3s to take the node out of etcd. @returns whether it has */
export async function leaveEtcd(kube: KubeClient, { metadata }: KubeNode): Promise<boolean> {
  if (metadata.annotations?.[REMOVED_MEMBER] !== undefined) return true;
  if (metadata.annotations?.[REMOVE_MEMBER] !== "true") {
    await kube.merge(pathOf(metadata.name), { metadata: { annotations: { [REMOVE_MEMBER]: "true" } } });
  }
  return false;
}

/** Forgets a node, with the password by which K3s tells it from another machine of the same name. */
export async function deleteKubeNode(kube: KubeClient, name: string): Promise<void> {
  await kube.delete(pathOf(name));
  await kube.delete(passwordOf(name));
}

/**
 * In data that were restored, makes room for the machine that has them now: an older one of its name had another password.
 * Nodes that have not joined since are forgotten.
 *
 * @param sinceMs when K3s can have started here at the earliest, in ms since 1970
 * @returns whether the kubelet of this machine is there
 */
export async function takeOverNodes(kube: KubeClient, kubeName: string, sinceMs: number): Promise<boolean> {
  const leases = await kube.get<{
    readonly items: readonly { readonly metadata: { readonly name: string }; readonly spec?: Renewal }[];
  }>("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases");
  const own = leases.items.find(({ metadata }) => metadata.name === kubeName);
  if (Date.parse(own?.spec?.renewTime ?? "") >= sinceMs) {
    for (const { metadata } of await listKubeNodes(kube))
      if (metadata.name !== kubeName) await deleteKubeNode(kube, metadata.name);
    return true;
  }
  await kube.delete(passwordOf(kubeName));
  return false;
}

interface Renewal {
  readonly renewTime?: string;
}

/** Tells one cluster from another, also after its data has moved: the id of a namespace that all have. */
export async function identityOf(kube: KubeClient): Promise<string> {
  const namespace = await kube.get<{ readonly metadata: { readonly uid: string } }>(
    "/api/v1/namespaces/kube-system",
  );
  return namespace.metadata.uid;
}

export interface ExpectedServer {
  readonly kubeName: string;
  readonly network: { readonly flannelBackend: string };
  /** Any, when left out. */
  readonly version?: string;
}

/** What is wrong with the API server on this machine, its database and its own node; undefined when all is well. */
export function serverProblem(
  host: Pick<Host, "kubeconfig">,
  { kubeName, network, version }: ExpectedServer,
): Promise<string | undefined> {
  return withKube(host, async (kube) => {
    // Asks the database, too: without its quorum this is an error.
    await kube.get("/readyz");
    const node = await findKubeNode(kube, kubeName);
    if (node === undefined || !isUp(node, network)) return "Kubernetes does not report its node as ready";
    const isOther = version !== undefined && node.status?.nodeInfo?.kubeletVersion !== version;
    return isOther ? "Kubernetes still sees another version on its node" : undefined;
  }).catch(whyNoAnswer);
}

/** Why the API server could not be asked, for people. @throws what is a defect */
export function whyNoAnswer(error: unknown): string {
  if (error instanceof KubeError || error instanceof MeshError) return error.message;
  throw error;
}
