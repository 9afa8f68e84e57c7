import { procedure } from "@pi-controller/procedures/contract";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const deletionSchema = z.object({
  kind: z.string().describe("What was deleted, such as `view`"),
  title: z.string().describe("What users call it"),
  undo: z.string().describe("The procedure that undoes the deletion, such as `views.undo`"),
  key: z.record(z.string(), z.string()).describe("The input of that procedure"),
  remedy: z.string().optional().describe("Set if it cannot be brought back: why, or what to do instead"),
  deletedBy: z.string(),
  deletedAt: timestampSchema,
});
export type DeletionView = z.infer<typeof deletionSchema>;

export const listDeletions = procedure({
  name: "deletions.list",
  summary: "List the flags, views and other resources that were deleted, newest first",
  description:
    "It has the latest 50 of each kind whose history you may read. To bring one back, use the `undo` of its kind, unless it has a `remedy`.",
  input: z.strictObject({}),
  output: z.object({ items: z.array(deletionSchema) }),
  right: "authenticated",
  effect: "read",
  http: { method: "GET", path: "/api/v2/deletions" },
});
