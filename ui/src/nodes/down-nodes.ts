import type { MeshView, NodeView } from "@pi-controller/schema";

/** How long a peer gets to appear, after it has joined or the serving peer has started. */
const FIRST_CONTACT_MS = 120_000;

/**
 * The peers that do not respond or were shut down, except during a planned restart.
 *
 * @param mesh undefined if the user may not see it
 */
export function downNodes(
  nodes: readonly NodeView[],
  mesh: Pick<MeshView, "startedAt" | "asOf"> | undefined,
): readonly NodeView[] {
  // A node that went down before the serving peer started stays `unknown`.
  const isOverdue = ({ createdAt }: NodeView) =>
    mesh !== undefined &&
    Date.parse(mesh.asOf) - Math.max(Date.parse(mesh.startedAt), Date.parse(createdAt)) > FIRST_CONTACT_MS;
  return nodes.filter((node) => {
    const { state } = node.membership;
    if (node.kind !== "peer" || node.activity !== undefined) return false;
    return state === "dead" || state === "left" || (state === "unknown" && isOverdue(node));
  });
}

const MAX_NAMES = 3;

/** Such as "pi-a and pi-b are down". More than three are only counted. */
export function downSentence(names: readonly string[]): string {
  if (names.length > MAX_NAMES) return `${names.length} nodes are down`;
  return `${new Intl.ListFormat("en-GB").format(names.toSorted())} ${names.length === 1 ? "is" : "are"} down`;
}
