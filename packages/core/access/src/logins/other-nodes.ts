import { MeshError, type NodeId, type UnansweredNode } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";

export interface OtherNodes {
  /** This node. */
  readonly node: NodeId;
  readonly trust: Pick<Trust, "view">;
  readonly nameOf: (node: NodeId) => string;
  /** Whether a member is believed to be down, so that waiting for it is pointless. */
  readonly isDown: (node: NodeId) => boolean;
}

/** Asks all other members at once, and names those that give no answer. */
export async function askOthers<Answer>(
  { isDown, nameOf, node: self, trust }: OtherNodes,
  ask: (node: NodeId) => Promise<Answer>,
): Promise<{ readonly answers: Answer[]; readonly unanswered: UnansweredNode[] }> {
  const answers: Answer[] = [];
  const unanswered: UnansweredNode[] = [];
  const askOne = async (node: NodeId): Promise<void> => {
    try {
      if (isDown(node)) unanswered.push({ node, name: nameOf(node), reason: "unreachable" });
      else answers.push(await ask(node));
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      unanswered.push({ node, name: nameOf(node), reason: reasonOf(error) });
    }
  };
  await Promise.all([...trust.view.members.keys()].filter((node) => node !== self).map(askOne));
  return { answers, unanswered: unanswered.toSorted((one, other) => (one.name < other.name ? -1 : 1)) };
}

export function reasonOf({ code }: MeshError): UnansweredNode["reason"] {
  return code === "PERMISSION_DENIED" || code === "UNAUTHENTICATED" ? "refused" : "unreachable";
}
