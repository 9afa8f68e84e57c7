import type { Finding, Problem } from "@pi-controller/feature/problems";
import { type NodeWear, type StorageProblem, storageAdvice } from "@pi-controller/schema";
import type { OwnNode } from "./own-node.ts";

export type Wear = Pick<NodeWear, "state" | "summary">;

const WEAR_REMEDIES: Partial<Record<Wear["state"], string>> = {
  "near-end": "Check that you have a recent backup on another disk.",
  "wears-fast": "The node's page shows what writes to it. Reduce that, or move to an SSD.",
};

/** The disk's usage does not show a card that has become read-only, or has run out of inodes. */
export function storageFinding({ name, warning }: OwnNode, problem: StorageProblem | null): Finding {
  const key = "storage";
  if (problem === null) return { key, recovery: `${name} can save changes again` };
  const advice = storageAdvice[problem];
  return {
    ...warning,
    key,
    title: `${name} cannot save changes`,
    text: `Its disk ${advice.is}.`,
    remedy: `${advice.remedy}.`,
    manual: "guides/disks#full-or-read-only",
    alert: { topic: "disks" },
  };
}

/** The event `storage.wear.high` sends the alert. */
export function wearProblems({ name, warning }: OwnNode, { state, summary }: Wear): Problem[] {
  const remedy = WEAR_REMEDIES[state];
  if (remedy === undefined) return [];
  const title = `The disk on ${name} is wearing out`;
  // A key for each state, so that accepting heavy writes does not hide the end of the disk's life.
  return [{ ...warning, key: `wear ${state}`, title, text: summary, remedy, manual: "guides/disks#wear" }];
}
