import { batchSchema, pollSchema, procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  definitionSchema,
  flagNameSchema,
  flagSchema,
  flagTypeSchema,
  flagValueSchema,
  flagValuesSchema,
  historyEntrySchema,
  MAX_FLAG_BYTES,
  MAX_FLAGS,
  MAX_OVERRIDES,
  overrideSchema,
  selectorSchema,
  typeOfFlagValue,
} from "./schemas.ts";

export * from "./schemas.ts";

const path = "/api/v2/flags";
const valuesPath = "/api/v2/flag-values";
const name = flagNameSchema.describe("The flag's name");
const mayRead = { verb: "get", resource: "flags", name: "name" } as const;
const mayUpdate = { verb: "update", resource: "flags", name: "name" } as const;

/** Programs send `value`, and people type `text`. */
const valueShape = {
  text: z.string().max(MAX_FLAG_BYTES).optional().describe("The value as text, read as the flag's type"),
  value: flagValueSchema.optional().describe("The value as JSON, for programs; use it or text"),
};
export type GivenValue = z.infer<z.ZodObject<typeof valueShape>>;

const targetShape = {
  node: nodeIdSchema.optional().describe("The node that the override is for"),
  labels: selectorSchema.optional().describe("The labels that it is for, such as room=garden,role=pump"),
};
export type OverrideTarget = z.infer<z.ZodObject<typeof targetShape>>;

const forNode = nodeIdSchema
  .optional()
  .describe("The node whose values you want; by default the node that receives the request");
const valuesQuerySchema = z.strictObject({
  node: forNode,
  prefix: z.string().max(100).optional().describe("Only flags whose names start with this"),
});
export type ValuesQuery = z.infer<typeof valuesQuerySchema>;

/** A flag in a home file. */
const fileItemSchema = z.strictObject({
  name,
  value: flagValueSchema.describe("Its default value, which also gives its type"),
  description: definitionSchema.shape.description.default("").describe("What the flag is for"),
  overrides: z
    .array(
      z.strictObject({
        node: overrideSchema.shape.node.describe("The node that it is for"),
        labels: overrideSchema.shape.labels.describe(
          "The labels that it is for, such as room=garden,role=pump",
        ),
        value: flagValueSchema.describe("The value there"),
      }),
    )
    .max(MAX_OVERRIDES)
    .default([])
    .describe("Other values for some nodes; each has node or labels"),
});

export const flags = defineResource({
  kind: "flags",
  noun: "flag",
  limit: MAX_FLAGS,
  spec: z.strictObject({ name, ...definitionSchema.shape }),
  shown: flagSchema,
  verbs: ["get", "delete"],
  details: {
    get: { summary: "Show a flag with its overrides", http: { isConditional: true } },
    // It can be undone.
    delete: { effect: "write" },
  },
  file: {
    isWritable: true,
    schema: fileItemSchema,
    toSpec: (flag: z.output<typeof fileItemSchema>) => ({ ...flag, type: typeOfFlagValue(flag.value) }),
  },
  mapNodes: (flag, replace) => ({
    ...flag,
    overrides: flag.overrides.map((each) => {
      const node = each.node && replace(each.node);
      // A node's successor keeps an override of its own.
      return node === undefined || flag.overrides.some((other) => other.node === node)
        ? each
        : { ...each, node };
    }),
  }),
});
export type FlagSpec = z.infer<typeof flags.spec>;
export const { get: getFlag, delete: deleteFlag } = flags.procedures;

export const listFlags = procedure({
  name: "flags.list",
  summary: "List the flags",
  input: z.strictObject({}),
  output: z.object({
    items: z.array(flagSchema),
    /** Flags that still apply here, but that a new node would reject. `flags.sign` repairs them. */
    needSigning: z.array(z.string()),
    /** Flags with a newer revision whose signature this node cannot verify, and so ignores. */
    unverified: z.array(z.string()),
  }),
  right: { verb: "list", resource: "flags" },
  http: { method: "GET", path },
});

export const setFlag = procedure({
  name: "flags.set",
  summary: "Create a flag, or change its default value",
  description: "Fields that you leave out keep their values. A new flag takes its type from its first value.",
  input: z.strictObject({
    name,
    ...valueShape,
    type: flagTypeSchema.optional().describe("The type of all its values; json is an object or an array"),
    description: definitionSchema.shape.description.optional().describe("What the flag is for"),
    overrides: definitionSchema.shape.overrides.optional().describe("Replace all of its overrides"),
    force: z
      .boolean()
      .optional()
      .describe("Has no effect: every change replaces one that this node cannot verify"),
  }),
  output: flagSchema,
  right: mayUpdate,
  changes: "configuration",
  isRevised: true,
  errors: ["FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "PATCH", path: `${path}/{name}` },
});
export type FlagUpdate = Omit<z.infer<typeof setFlag.input>, "name" | "force">;

export const overrideFlag = procedure({
  name: "flags.override",
  summary: "Override a flag's value for one node, or for nodes with certain labels",
  description:
    "An override for a node wins over those for labels. Among those, the one with the most labels wins, and then the one " +
    "that was added last.",
  input: z.strictObject({ name, ...valueShape, ...targetShape }),
  output: flagSchema,
  right: mayUpdate,
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: `${path}/{name}/overrides` },
});

export const removeOverride = procedure({
  name: "flags.remove-override",
  summary: "Remove an override from a flag",
  input: z.strictObject({ name, ...targetShape }),
  output: flagSchema,
  right: mayUpdate,
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "DELETE", path: `${path}/{name}/overrides` },
});

export const getFlagHistory = procedure({
  name: "flags.history",
  summary: "List the latest revisions of a flag, newest first",
  input: z.strictObject({ name }),
  output: z.object({ items: z.array(historyEntrySchema) }),
  right: mayRead,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{name}/history` },
});

export const undoFlag = procedure({
  name: "flags.undo",
  summary: "Undo the last change of a flag, or go back to an earlier revision",
  description: "The earlier state is stored as a new revision, so a second undo reverts the first.",
  input: z.strictObject({
    name,
    to: z.string().min(1).max(32).optional().describe("The number or id of the revision to go back to"),
  }),
  output: historyEntrySchema,
  returns: "The new revision",
  right: mayUpdate,
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: `${path}/{name}/undo` },
});

export const getFlagValue = procedure({
  name: "flags.value",
  summary: "Show the value of a flag for a node",
  input: z.strictObject({ name, node: forNode }),
  output: z.object({
    node: nodeIdSchema,
    value: flagValueSchema,
    /** The override that applies; null for the default value. */
    override: overrideSchema.nullable(),
  }),
  right: mayRead,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{name}/value` },
});

export const getFlagValues = procedure({
  name: "flags.values",
  summary: "Show the values of all flags for a node",
  input: valuesQuerySchema,
  output: flagValuesSchema,
  right: { verb: "list", resource: "flags" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: valuesPath },
});

export const watchFlags = procedure({
  name: "flags.watch",
  summary: "Watch the values of flags for a node",
  description: "It sends all values at once, and again whenever one of them changes.",
  input: valuesQuerySchema.extend(pollSchema.shape),
  output: batchSchema(flagValuesSchema),
  right: { verb: "watch", resource: "flags" },
  yields: true,
  http: { method: "GET", path: `${valuesPath}/changes` },
});

export const signFlags = procedure({
  name: "flags.sign",
  summary: "Sign again the flags that new nodes would reject",
  description:
    "A flag is up for review if the user, API token or node that signed it is revoked as stolen. " +
    "Nodes that have already accepted the flag keep it.",
  input: z.strictObject({}),
  output: z.object({ signed: z.array(z.string()) }),
  right: { verb: "update", resource: "flags" },
  changes: "configuration",
  isUntimed: true,
  http: { method: "POST", path: "/api/v2/flag-signatures" },
});
