import type { BackupPart } from "@pi-controller/feature/backup";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { AppsComponents } from "../components.ts";
import type { AppRecord } from "../records.ts";

const savedAppSchema = z.object({
  name: z.string(),
  /** The names of the nodes that ran it. */
  nodes: z.array(z.string()),
  /** Their ids, in the same order. Releases up to 0.3.0 saved neither these nor `isStopped`. */
  nodeIds: z.array(nodeIdSchema).optional(),
  isStopped: z.boolean().optional(),
  /** Where its own backups are; null if it has none. */
  backup: z.object({ keeper: z.string(), target: z.string().nullable() }).nullable(),
});
export type SavedApp = z.infer<typeof savedAppSchema>;

/** Saves which apps there are, and where their backups are. Their files and data are only in those backups. */
export function appsBackupPart(components: AppsComponents): BackupPart<SavedApp[]> {
  const { nodes, registry } = components;
  const deployed = () => registry.all().filter(({ state }) => state !== "deleted");
  const nodesOf = ({ instances }: AppRecord): NodeId[] => instances.map(({ node }) => node);
  const toSaved = (record: AppRecord, nodeIds: NodeId[]): SavedApp => ({
    name: record.name,
    nodes: nodeIds.map((node) => nodes.nameOf(node)),
    nodeIds,
    isStopped: record.state === "stopped",
    backup: record.backup && { keeper: nodes.nameOf(record.backup.keeper), target: record.backup.target },
  });
  return {
    name: "apps",
    description: "The list of Compose apps, and where their own backups are",
    stepTitle: "Restore and start app",
    signedKind: "app",
    schema: z.array(savedAppSchema),

    save() {
      const saved = deployed().map((record) => toSaved(record, nodesOf(record)));
      return saved.length === 0 ? undefined : saved;
    },

    // An app's record outlasts the revocation of its node.
    ofNode: ({ id, name }) =>
      deployed()
        .filter((record) => nodesOf(record).includes(id))
        .map((record) => ({ ...toSaved(record, [id]), nodes: [name] })),

    compare: async (saved, request) =>
      (await import("./recovery.ts")).compareApps(components, saved, request),
  };
}
