import { procedure } from "@pi-controller/procedures/contract";
import { passwordSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const versionSchema = z.object({
  content: z.record(z.string(), z.unknown()).nullable().describe("Its settings, or null for a deletion"),
  changedBy: z.string().optional(),
  changedAt: timestampSchema.optional(),
});

export const conflictViewSchema = z.object({
  id: z.string().describe("Its problem has the key `conflict ID`"),
  kind: z.string().describe("What was edited, such as `view`"),
  lost: z.string().describe("The edit that was lost"),
  current: z.string().describe("The edit that is in effect"),
  differences: z.array(z.object({ field: z.string(), lost: z.string(), current: z.string() })),
  versions: z.object({ lost: versionSchema, current: versionSchema }),
  needsPassword: z.boolean().describe("Restoring it changes who has access, and so takes your password"),
  remedy: z.string().nullable().describe("What to do instead, if it cannot be restored"),
});
export type ConflictView = z.infer<typeof conflictViewSchema>;

const path = "/api/v2/conflicts";
const id = z.string().trim().min(1).max(64).describe("The conflict's id");
const password = passwordSchema.optional().describe("Your own password, if the edit changes who has access");

export const listConflicts = procedure({
  name: "conflicts.list",
  summary: "List the edits that were lost when a split mesh healed",
  description: "It lists only the edits that you may see.",
  input: z.strictObject({}),
  output: z.object({ items: z.array(conflictViewSchema) }),
  right: "authenticated",
  effect: "read",
  http: { method: "GET", path },
});

export const getConflict = procedure({
  name: "conflicts.get",
  summary: "Compare a lost edit with the one that is in effect",
  input: z.strictObject({ id }),
  output: conflictViewSchema,
  right: "authenticated",
  effect: "read",
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{id}` },
});

export const restoreConflict = procedure({
  name: "conflicts.restore",
  summary: "Make a lost edit again, in place of the one that is in effect",
  description: "You need the rights to make that edit.",
  input: z.strictObject({ id, password }),
  output: z.null(),
  right: "authenticated",
  effect: "destructive",
  changes: "configuration",
  changesWithPassword: "credentials",
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{id}/restore` },
});

export const discardConflict = procedure({
  name: "conflicts.discard",
  summary: "Discard a lost edit, and keep the one that is in effect",
  description: "You need the rights to make both edits.",
  input: z.strictObject({ id }),
  output: z.null(),
  right: "authenticated",
  effect: "destructive",
  changes: "configuration",
  errors: ["NOT_FOUND"],
  http: { method: "DELETE", path: `${path}/{id}` },
});
