import {
  type BackupPart,
  isRegisteredMachine,
  type SavedNode,
  savedNodeSchema,
} from "@pi-controller/feature/backup";
import type { NodeUseCases } from "@pi-controller/roster";
import type { NodeView } from "@pi-controller/schema";
import * as z from "zod";

/**
 * The machines of the mesh. In a restored mesh, the peers are lost nodes until a user says which machine replaces each.
 * Machines that were added by their address come back at once.
 */
export function machinesBackupPart(
  roster: Pick<NodeUseCases, "all" | "restoreMachine">,
): BackupPart<readonly SavedNode[]> {
  return {
    name: "machines",
    description: "The machines of the mesh",
    schema: z.array(savedNodeSchema),
    save: () => roster.all().map(toSavedNode),
    async restore(saved) {
      for (const node of saved.filter(isRegisteredMachine)) await roster.restoreMachine(node);
    },
  };
}

function toSavedNode(node: NodeView): SavedNode {
  const { address, board, displayName, id, kind, labelTexts, labels, macAddress, name } = node;
  return {
    id,
    name,
    ...(displayName === undefined ? {} : { displayName }),
    labels: { ...labels, ...labelTexts },
    model: board?.model ?? null,
    ...(kind === "manual" && { address, ...(macAddress === undefined ? {} : { macAddress }) }),
  };
}
