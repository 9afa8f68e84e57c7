import type { Handover } from "@pi-controller/feature/recovery";
import type { NodeId } from "@pi-controller/schema";
import { backupPartHandover } from "./backup-parts.ts";
import { nameHandover } from "./name.ts";
import type { ReplacementComponents } from "./ports.ts";
import type { FormerNode } from "./records.ts";
import { revocationHandover } from "./revocation.ts";
import { type Pieces, pack } from "./saved-data.ts";
import { signaturesHandover } from "./signatures.ts";

export interface SavedNode {
  readonly former: FormerNode;
  readonly pieces: Pieces;
}

/** Everything that passes to a new node: the features' own handovers, and each backup part that has `ofNode`. */
export async function allHandovers(components: ReplacementComponents): Promise<Handover[]> {
  const features = components.features();
  const declared = await Promise.all(features.map(async (feature) => feature.handovers?.() ?? []));
  const parts = features.flatMap(({ backupParts = [] }) => backupParts).filter((part) => "ofNode" in part);
  return [
    revocationHandover(components),
    nameHandover(components),
    signaturesHandover(components),
    ...declared.flat(),
    ...parts.map((part) => backupPartHandover(components, part)),
  ];
}

/**
 * Reads everything that revoking a member would delete.
 *
 * @param onFailure if given, a handover that fails is left out
 */
export async function saveNode(
  components: ReplacementComponents,
  node: NodeId,
  onFailure?: (error: unknown) => void,
): Promise<SavedNode> {
  const name = components.nodes.nameOf(node);
  const values: Record<string, unknown> = {};
  for (const handover of await allHandovers(components)) {
    try {
      values[handover.name] = await handover.save?.(node);
    } catch (error) {
      if (onFailure === undefined) throw error;
      onFailure(error);
    }
  }
  const { pieces, saved } = pack(values);
  return { former: { node, name, savedAtMs: components.now(), saved }, pieces };
}
