import { LARGE_BODY_BYTES, procedure } from "@pi-controller/procedures/contract";
import { problemSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Few enough for a slow card to store them all within the deadline. */
export const MAX_BATCH_SAVES = 20;
/** The deadline of each save, which may have to wait for all the others. */
export const BATCH_TIMEOUT_MS = 60_000;

const batchedSaveSchema = z.strictObject({
  procedure: z
    .enum(["devices.create", "devices.update", "rules.create", "rules.update"])
    .describe("The procedure to call"),
  input: z.record(z.string(), z.unknown()).describe("The procedure's input, including the name"),
});
export type BatchedSave = z.infer<typeof batchedSaveSchema>;

const saveResultSchema = z.object({
  /** Left out if the save has succeeded. */
  error: problemSchema
    .pick({ code: true, reason: true, detail: true, fields: true, manual: true })
    .partial({ reason: true })
    .optional(),
});
export type SaveResult = z.infer<typeof saveResultSchema>;

export const saveBatch = procedure({
  name: "devices.save-batch",
  summary: "Save several devices and rules in one request",
  description:
    "The saves run concurrently, so none may depend on another. Each also needs the rights of its own procedure, has its own audit record, " +
    "and succeeds or fails by itself.",
  input: z.strictObject({
    saves: z.array(batchedSaveSchema).min(1).max(MAX_BATCH_SAVES).describe("The devices and rules to save"),
  }),
  output: z.object({ results: z.array(saveResultSchema) }),
  returns: "One result for each save, in order",
  right: { verb: "create", resource: "devices" },
  changes: "configuration",
  isUntimed: true,
  errors: [],
  http: { method: "POST", path: "/api/v2/save-batches", maxBodyBytes: LARGE_BODY_BYTES },
});
