import { unlessNotFound, withKube } from "@pi-controller/kube";
import type { KubeNode } from "@pi-controller/kube/objects";
import type { Labels } from "@pi-controller/schema";
import type { ClustersComponents } from "../ports.ts";
import type { KubeNodeRecord } from "../records.ts";
import { COPIED_LABELS, copiedLabelChanges, labelChanges, NODE_LABEL } from "../survey/node-labels.ts";

/** This node's labels in the mesh; undefined if the roster does not list it. */
export function ownLabels({
  nodes,
  roster,
}: Pick<ClustersComponents, "nodes" | "roster">): Labels | undefined {
  return roster.all().find(({ id }) => id === nodes.self)?.labels;
}

/** Updates this node's Node from its board, and from its labels in the mesh. It acts as its kubelet, which can change no other node. */
export function updateLabels(
  components: Pick<ClustersComponents, "detectBoard" | "host" | "nodes" | "roster">,
  { kubeName, node }: KubeNodeRecord,
): Promise<void> {
  const { detectBoard, host } = components;
  return withKube({ kubeconfig: () => host.nodeKubeconfig() }, async (kube) => {
    const path = `/api/v1/nodes/${kubeName}`;
    const found = await kube.get<KubeNode>(path).catch(unlessNotFound);
    const { annotations = {}, labels: current = {} } = found?.metadata ?? {};
    const meshLabels = ownLabels(components);
    if (found === undefined || meshLabels === undefined || (current[NODE_LABEL] ?? node) !== node) return;
    const { copied, labels: fromMesh } = copiedLabelChanges(current, annotations[COPIED_LABELS], meshLabels);
    const labels = { ...fromMesh, ...labelChanges(current, node, await detectBoard()) };
    if (Object.keys(labels).length === 0 && copied === annotations[COPIED_LABELS]) return;
    await kube.merge(path, { metadata: { labels, annotations: { [COPIED_LABELS]: copied ?? null } } });
  });
}
