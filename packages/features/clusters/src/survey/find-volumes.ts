import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { PlannedVolume } from "../contract/index.ts";
import { readVolumes } from "../node-procedures.ts";
import type { ClustersComponents } from "../ports.ts";

export interface VolumeQuery {
  /** Id of the cluster that is changed. */
  readonly id: string;
  /** Online nodes. One that is listed twice is asked once. */
  readonly nodes: readonly NodeId[];
  readonly action: PlannedVolume["action"];
}

/**
 * Lists the volumes on nodes from which a plan removes K3s.
 *
 * @throws MeshError if a node does not answer
 */
export async function findVolumes(
  components: Pick<ClustersComponents, "calls" | "nodes">,
  { id, nodes, action }: VolumeQuery,
  context: CallContext,
): Promise<readonly PlannedVolume[]> {
  const lists = [...new Set(nodes)].map(async (node): Promise<readonly PlannedVolume[]> => {
    const nodeName = components.nodes.nameOf(node);
    const volumes = await components.calls.call(readVolumes, { node, id }, context);
    return volumes.map((volume) => ({ node, nodeName, ...volume, claim: claimOf(volume.path), action }));
  });
  return (await Promise.all(lists)).flat();
}

/** @returns `namespace/name` for a folder called `VOLUME_NAMESPACE_NAME`; Kubernetes allows no underscore in these names */
function claimOf(path: string): string | null {
  const [, namespace, name] = /\/pvc-[^_/]+_([^_/]+)_([^_/]+)$/.exec(path) ?? [];
  return name === undefined ? null : `${namespace}/${name}`;
}
