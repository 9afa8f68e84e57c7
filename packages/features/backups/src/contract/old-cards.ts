import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { partRestoreResultSchema, partRestoreSchema } from "./part.ts";

const oldCards = "/api/v2/old-cards";

export const listOldCards = procedure({
  name: "old-cards.list",
  summary: "List the nodes that have booted from an old copy of their SD card",
  description: "A node is listed until a user dismisses it.",
  input: z.strictObject({}),
  output: z.object({
    items: z.array(z.object({ node: nodeIdSchema, nodeName: z.string(), foundAt: timestampSchema })),
  }),
  right: { verb: "list", resource: "nodes" },
  effect: "read",
  http: { method: "GET", path: oldCards },
});

export const restoreOldCard = procedure({
  name: "old-cards.restore",
  summary: "Restore the devices and rules that an old card lacks",
  description:
    "Creates or updates them as other nodes last saw them, with your rights. Outputs begin off, and enabled rules run at " +
    "once. Nothing is deleted. With `dryRun`, only shows what would change.",
  input: z.strictObject({
    node: nodeIdSchema,
    part: z
      .string()
      .min(1)
      .max(64)
      .optional()
      .describe("Restore only devices, or only rules (default: both)"),
    names: z
      .array(z.string().min(1).max(100))
      .max(1_000)
      .optional()
      .describe("Restore only the objects with these names (default: all)"),
    dryRun: partRestoreSchema.shape.dryRun,
  }),
  output: z.object({
    /** The objects that differ from the newer copy. */
    changes: z.array(partRestoreResultSchema.shape.changes.element.extend({ part: z.string() })),
  }),
  right: { verb: "update", resource: "backups" },
  changes: "configuration",
  effect: "destructive",
  http: { method: "POST", path: `${oldCards}/{node}/restore` },
});
export type OldCardRestore = z.infer<typeof restoreOldCard.input>;
export type OldCardChange = z.infer<typeof restoreOldCard.output>["changes"][number];

export const dismissOldCard = procedure({
  name: "old-cards.dismiss",
  summary: "Dismiss the notice of an old card",
  description:
    "Discards the devices and rules that were not restored. It switches nothing on: suspended rules stay suspended, and held " +
    "outputs stay off.",
  input: z.strictObject({ node: nodeIdSchema }),
  output: z.null(),
  right: { verb: "update", resource: "backups" },
  changes: "configuration",
  at: ({ node }) => node,
  effect: "destructive",
  http: { method: "DELETE", path: `${oldCards}/{node}` },
});
