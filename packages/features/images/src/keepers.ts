import { rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Upload } from "./contract/index.ts";
import type { ImagesComponents } from "./ports.ts";

export const MIN_COPIES = 3;

/**
 * The nodes outside clusters that keep an image: those chosen at its upload, and others while the mesh has too few copies.
 * That is so after an upload to a mesh that was still small.
 */
export function keepersOf(
  { isInCluster, nodes }: Pick<ImagesComponents, "isInCluster" | "nodes">,
  { file, keepers }: { readonly file: { readonly sha256: string }; readonly keepers: readonly NodeId[] },
): NodeId[] {
  const members = nodes.all();
  const spare = members.filter((node) => !isInCluster(node) && !keepers.includes(node));
  const missing = Math.max(0, MIN_COPIES - (members.length - spare.length));
  return [...keepers, ...rendezvousOrder(`${file.sha256}/`, spare).slice(0, missing)];
}

/** Whether this node keeps an image even outside a cluster: as one of its keepers, or because an app has fetched it. */
export function keepsCopy(
  components: Pick<ImagesComponents, "files" | "isInCluster" | "nodes">,
  upload: Upload,
): boolean {
  const { files, nodes } = components;
  return files.has(upload.file.sha256) || keepersOf(components, upload).includes(nodes.self);
}
