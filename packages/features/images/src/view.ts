import type { NodeId } from "@pi-controller/schema";
import type { CatalogImage } from "./catalog.ts";
import type { Image } from "./contract/index.ts";
import { keepersOf } from "./keepers.ts";
import type { ImagesComponents } from "./ports.ts";
import { type ImageStatus, statusCollection } from "./records.ts";

/** A node that has not reported for this long has not finished joining its cluster. */
const REPORT_WITHIN_MS = 60_000;

type ViewComponents = Pick<ImagesComponents, "documents" | "isInCluster" | "nodes" | "now">;

/** Combines an image's record with what the nodes report about it. */
export function imageView(image: CatalogImage, components: ViewComponents): Image {
  const { documents, isInCluster, nodes } = components;
  const keepers = keepersOf(components, image);
  const hasReported = (node: NodeId) =>
    documents.node(node).collection(statusCollection).get(image.id) !== undefined;
  return {
    name: image.name,
    digest: image.digest,
    current: image.isCurrent,
    architectures: image.architectures,
    bytes: image.file.bytes,
    uploadedBy: image.by,
    uploadedAt: image.uploadedAt,
    confirmed: image.isConfirmed,
    nodes: nodes
      .all()
      .filter((node) => isInCluster(node) || keepers.includes(node) || hasReported(node))
      .map((node) => ({ node, name: nodes.nameOf(node), ...stateAt(node, image, components) }))
      .toSorted((a, b) => a.name.localeCompare(b.name)),
  };
}

function stateAt(
  node: NodeId,
  image: CatalogImage,
  { documents, nodes, now }: ViewComponents,
): Pick<ImageStatus, "reason" | "state"> {
  if (!nodes.isAlive(node)) return { state: "unknown", reason: "The node is down" };
  const status = documents.node(node).collection(statusCollection).get(image.id);
  if (status?.sequence === image.sequence) return { state: status.state, reason: status.reason };
  return now() - Date.parse(image.uploadedAt) < REPORT_WITHIN_MS
    ? { state: "pending", reason: null }
    : { state: "unknown", reason: "The node has not reported on this image" };
}
