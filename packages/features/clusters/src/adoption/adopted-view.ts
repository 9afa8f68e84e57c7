import type { ClusterNodeView, ClusterView } from "../contract/index.ts";
import { clusterView, type ViewedCluster } from "../views/cluster-view.ts";
import { adviceFor } from "./advice.ts";

/** In the API, `kubeName` is a single label. */
export function shownKubeName(name: string): Pick<ClusterNodeView, "fullKubeName" | "kubeName"> {
  const kubeName = name.replace(/\..*/, "").slice(0, 63).replace(/-+$/, "");
  return { kubeName, ...(kubeName !== name && { fullKubeName: name }) };
}

/** The view of an adopted cluster, in which machines without a peer are ordinary nodes and not strays. */
export function adoptedView(cluster: ViewedCluster): ClusterView {
  const { nodes, record, seen } = cluster;
  const isMember = ({ kubeName }: { readonly kubeName: string }): boolean =>
    nodes.some((node) => node.record.kubeName === kubeName);
  const view = clusterView({ ...cluster, seen: { ...seen, nodes: seen.nodes?.filter(isMember) } });
  const recorded = record.adopted?.nodes ?? [];
  const listed = seen.nodes?.map(({ isCordoned, isReady, kubeName, version }) => {
    const state = isReady ? (isCordoned ? "cordoned" : "ready") : "not-ready";
    return { kubeName, state, version } as const;
  });
  const nodesWithoutPeer = (
    listed ?? recorded.map(({ kubeName }) => ({ kubeName, state: "unknown", version: null }) as const)
  ).filter((node) => !isMember(node));
  return {
    ...view,
    ...stateOf(view, nodesWithoutPeer),
    needsRecovery: false,
    nodes: view.nodes.map((node, index) => {
      const drift = node.drift.map((text) =>
        adviceFor(nodes[index]?.record ?? { cluster: record }, node.name, text).slice(0, 300),
      );
      return { ...node, ...shownKubeName(node.kubeName), drift: [...new Set(drift)] };
    }),
    adoption: { hasExternalDatastore: record.adopted?.hasExternalDatastore ?? false, nodesWithoutPeer },
  };
}

function stateOf(
  { id, nodes, state, summary }: ClusterView,
  others: NonNullable<ClusterView["adoption"]>["nodesWithoutPeer"],
): Pick<ClusterView, "state" | "summary"> {
  const again = `run pictl clusters adopt ${id} again, or pictl clusters detach ${id}`;
  if (state === "failed")
    return { state, summary: `None of its servers is in the mesh: add one and ${again}` };
  if (state === "changing") return { state, summary };
  if (nodes.some((node) => node.state === "joining")) {
    return { state: "degraded", summary: `It is only partly adopted: ${again}` };
  }
  if (state === "unreachable") return { state, summary: "None of its servers in the mesh is responding" };
  if (state !== "ready" || others.length === 0) return { state, summary };
  const unready = others.find((node) => node.state === "not-ready");
  if (unready !== undefined) return { state: "degraded", summary: `${unready.kubeName} is not ready` };
  return { state, summary: `All ${nodes.length + others.length} nodes are ready` };
}
