import type { KnownNodes } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";

/** @param saveError why the history or the lists of changes could not be saved at the last attempt */
export function savingProblems(nodes: KnownNodes, saveError: string | undefined): Problem[] {
  if (saveError === undefined) return [];
  return [
    {
      key: "history",
      severity: "warning",
      title: `${nodes.nameOf(nodes.self)} cannot save its history`,
      text: asSentence(saveError.slice(0, 400)),
      remedy: "Check the node's disk. If the history is full, delete that of devices that no longer exist.",
      page: `nodes/${nodes.self}`,
      manual: "guides/history#disk-space-wear-and-failures",
      right: { verb: "get", resource: "metrics", name: nodes.self },
      causes: ["storage", "disk"],
    },
  ];
}
