import {
  type BackupPart,
  type Difference,
  describeChanges,
  isRegisteredMachine,
  type PartRestoreRequest,
  type SavedNode,
  savedNodeSchema,
} from "@pi-controller/feature/backup";
import type { NodeUseCases } from "@pi-controller/roster";
import type { NodeView } from "@pi-controller/schema";
import * as z from "zod";
import { updateNode } from "./contract/index.ts";

/**
 * The names and labels of all nodes. In a restored mesh, those of peers belong to lost nodes until a user says which machine
 * replaces each. Machines that were added by their address come back at once.
 */
export function nodesBackupPart(
  roster: Pick<NodeUseCases, "all" | "restoreMachine">,
): BackupPart<readonly SavedNode[]> {
  const save = () => roster.all().map(toSavedNode);
  return {
    name: "nodes",
    description: "Node names and labels",
    schema: z.array(savedNodeSchema),
    save,
    async restore(saved) {
      for (const node of saved.filter(isRegisteredMachine)) await roster.restoreMachine(node);
    },
    compare(saved, request) {
      const current = new Map(save().map((node) => [node.id, node]));
      return {
        names: saved.map(({ name }) => name),
        differences: saved.flatMap((node) => compareNode(node, current.get(node.id), request) ?? []),
      };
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

function compareNode(
  { displayName, id, labels, name }: SavedNode,
  current: SavedNode | undefined,
  { calls, context }: PartRestoreRequest,
): Difference | undefined {
  if (current === undefined) {
    const problem = "This node is no longer in the mesh: add a machine, and give it this name manually";
    return { name, change: "Give the node its name and labels", problem };
  }
  const saved = { name, displayName: displayName ?? null, labels };
  const change = describeChanges(current, saved);
  if (change === undefined) return undefined;
  return { name, change, apply: () => calls.call(updateNode, { id, ...saved }, context) };
}
