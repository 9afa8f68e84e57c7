import { K3S_VOLUMES_FOLDER } from "@pi-controller/hosts/contract";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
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
 * @throws MeshError FAILED_PRECONDITION if volumes are to be kept on a node with an early 0.1.0 release, which would delete them; the error of
 *   a node that does not answer
 */
export async function findVolumes(
  components: Pick<ClustersComponents, "calls" | "nodes">,
  { id, nodes, action }: VolumeQuery,
  context: CallContext,
): Promise<readonly PlannedVolume[]> {
  const lists = [...new Set(nodes)].map(async (node): Promise<readonly PlannedVolume[]> => {
    const nodeName = components.nodes.nameOf(node);
    try {
      const volumes = await components.calls.call(readVolumes, { node, id }, context);
      return volumes.map((volume) => ({ node, nodeName, ...volume, claim: claimOf(volume.path), action }));
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "UNIMPLEMENTED") throw error;
      // An early 0.1.0 release cannot list its volumes, so the whole folder stands in for them.
      if (action === "delete") {
        return [{ node, nodeName, path: K3S_VOLUMES_FOLDER, claim: null, bytes: null, action }];
      }
      const message = `${nodeName} runs an older version of Pi-Controller, which would delete its volumes: upgrade it first`;
      throw new MeshError("FAILED_PRECONDITION", message, { cause: error });
    }
  });
  return (await Promise.all(lists)).flat();
}

/** Whether this is the placeholder that `findVolumes` lists for a peer that is too old to list its volumes. */
export function isFromOlderPeer({ path }: PlannedVolume): boolean {
  return path === K3S_VOLUMES_FOLDER;
}

/** @returns `namespace/name` for a folder called `VOLUME_NAMESPACE_NAME`; Kubernetes allows no underscore in these names */
function claimOf(path: string): string | null {
  const [, namespace, name] = /\/pvc-[^_/]+_([^_/]+)_([^_/]+)$/.exec(path) ?? [];
  return name === undefined ? null : `${namespace}/${name}`;
}
