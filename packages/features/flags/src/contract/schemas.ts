import { resourceRevisionSchema } from "@pi-controller/procedures/resource";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

export const MAX_FLAGS = 200;
export const MAX_OVERRIDES = 32;
/** Size limit for a flag's type, value, description and overrides together, as JSON. */
export const MAX_FLAG_BYTES = 4_096;
const MAX_DEPTH = 16;

export const flagNameSchema = z
  .string()
  .regex(
    /^[a-z]([a-z0-9._-]{0,98}[a-z0-9])?$/,
    "must be 1 to 100 lower-case letters, digits, dots, underscores and hyphens, such as garden.watering",
  );

/** `json` is an object or an array. */
export const flagTypeSchema = z.enum(["boolean", "number", "string", "json"]);
export type FlagType = z.infer<typeof flagTypeSchema>;

export const flagValueSchema = z
  .union([z.boolean(), z.number(), z.string(), z.array(z.unknown()), z.record(z.string(), z.unknown())])
  .refine((value) => fitsDepth(value, MAX_DEPTH), `must be nested at most ${MAX_DEPTH} levels deep`);
export type FlagValue = z.infer<typeof flagValueSchema>;

export const selectorSchema = z.string().min(1).max(512);

/** Another value for one node, or for the nodes that match a label selector. It has `node` or `labels`, never both. */
export const overrideSchema = z.object({
  node: nodeIdSchema.optional(),
  labels: selectorSchema.optional(),
  value: flagValueSchema,
});
export type Override = z.infer<typeof overrideSchema>;

export const definitionSchema = z.object({
  type: flagTypeSchema,
  /** For nodes that no override matches. */
  value: flagValueSchema,
  description: z.string().max(200),
  /** In order of precedence: the first one that matches a node applies. */
  overrides: z.array(overrideSchema).max(MAX_OVERRIDES),
});
export type FlagDefinition = z.infer<typeof definitionSchema>;

const changeShape = {
  /** Counts the flag's changes. Concurrent changes can share a number. */
  revision: z.int(),
  /** Unique, and the flag's `ETag`. */
  revisionId: z.string(),
  changedAt: timestampSchema,
  changedBy: z.string(),
};

/** A flag with its default value and its overrides. */
export const flagSchema = z.object({ name: flagNameSchema, ...definitionSchema.shape, ...changeShape });
export type Flag = z.infer<typeof flagSchema>;

export const historyEntrySchema = resourceRevisionSchema.extend({
  /** Null if this revision deleted the flag. */
  definition: definitionSchema.nullable(),
});
export type HistoryEntry = z.infer<typeof historyEntrySchema>;

/** The values of flags for one node. */
export const flagValuesSchema = z.object({
  node: nodeIdSchema,
  /** A hash of `values`. */
  version: z.string(),
  values: z.record(z.string(), flagValueSchema),
});
export type FlagValues = z.infer<typeof flagValuesSchema>;

export function typeOfFlagValue(value: FlagValue): FlagType {
  const type = typeof value;
  return type === "boolean" || type === "number" || type === "string" ? type : "json";
}

function fitsDepth(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return true;
  return depth > 0 && Object.values(value).every((inner) => fitsDepth(inner, depth - 1));
}
