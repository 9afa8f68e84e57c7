// Backups hold only the names of the job directories that have files, so that a recovery can say which jobs start empty.
import { defineCollection } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { nodeSettingPart, type SavedSettings } from "@pi-controller/feature/node-settings";
import * as z from "zod";
import { jobNameSchema } from "../contract/spec.ts";

/** In a node's own document, by the directory's key. */
export const usedDirectoriesCollection = defineCollection({
  name: "job-directories",
  backup: { part: "job-directories" },
  schema: z.object({ job: jobNameSchema }),
});

export function directoriesBackupPart({
  documents,
  nodes,
}: Pick<FeatureContext, "documents" | "nodes">): BackupPart<SavedSettings<string[]>> {
  return {
    ...nodeSettingPart(nodes, {
      name: "job-directories",
      description: "The names of the jobs that keep files in their directories",
      schema: z.array(jobNameSchema),
      valueOf(node) {
        const used = documents.node(node).collection(usedDirectoriesCollection).all();
        return used.length === 0 ? undefined : [...new Set(used.map(({ job }) => job))];
      },
      describe: (jobs) => jobs.join(", "),
      restorationOf: () => undefined,
    }),
    compare: () => ({ names: [], differences: [] }),
    remarks(saved, { occasion }) {
      if (saved.length === 0 || (occasion !== "restore" && occasion !== "replacement")) return [];
      const list = saved.map(({ name, value }) => `${value.join(", ")} on ${name}`).join("; ");
      return [
        `Backups do not hold the files in jobs' directories. On a new card, these jobs start without theirs: ${list}.`,
      ];
    },
  };
}
