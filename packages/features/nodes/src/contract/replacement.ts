import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema, type RecoveryStep, recoveryStepSchema } from "@pi-controller/schema";
import * as z from "zod";

export type ReplacementStep = RecoveryStep;

export const replacementSchema = z.object({
  node: nodeIdSchema.describe("The old node"),
  name: z.string().describe("The old node's name"),
  newNode: nodeIdSchema.nullable(),
  stolen: z.boolean(),
  keepName: z.boolean(),
  state: z
    .enum(["waiting", "planned", "running", "interrupted", "incomplete", "done"])
    .describe(
      "`waiting`: the node was revoked, and no new one was chosen yet. `interrupted`: the coordinating node went down. " +
        "`incomplete`: some steps have failed",
    ),
  steps: z.array(recoveryStepSchema),
  remarks: z.array(z.string()).describe("What cannot be brought back, and what is left for you to do"),
});
export type Replacement = z.infer<typeof replacementSchema>;

const oldNodeSchema = z.strictObject({
  oldNode: z
    .string()
    .min(1)
    .max(128)
    .describe("The name or id of the old node, which may be revoked already"),
});
const requestSchema = oldNodeSchema.extend({
  newNode: nodeIdSchema.optional().describe("The member that takes over. Omit it to continue a replacement"),
  stolen: z
    .boolean()
    .optional()
    .describe(
      "Somebody else may have the old card. Its API tokens end, and what was signed through it needs your review",
    ),
  keepName: z
    .boolean()
    .optional()
    .describe("The new node keeps its own name, as it does by default after a theft"),
});
export type ReplacementRequest = z.infer<typeof requestSchema>;

export const REPLACE_NODES = { verb: "revoke", resource: "nodes" } as const;
const path = "/api/v2/replacements";

export const planReplacement = procedure({
  name: "replacements.plan",
  summary: "Show what replacing a node would do",
  input: requestSchema,
  output: replacementSchema,
  right: REPLACE_NODES,
  effect: "read",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/plan` },
});

export const replaceNode = procedure({
  name: "nodes.replace",
  summary: "Revoke a node, and have another one take over from it",
  description:
    "The new node gets the old one's name, labels, settings, devices, rules, jobs, backup targets, apps and place in its cluster. Poll the " +
    "replacement while it is `running`. If it is `interrupted` or `incomplete`, repeat the request at any node.",
  input: requestSchema.extend({ password: passwordSchema }),
  output: replacementSchema,
  right: REPLACE_NODES,
  changes: "credentials",
  announcement: "began to replace a node",
  effect: "destructive",
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path, status: 202 },
});

export const listReplacements = procedure({
  name: "replacements.list",
  summary: "List replacements, and the revoked nodes that can still be replaced",
  input: z.strictObject({}),
  output: z.object({ items: z.array(replacementSchema) }),
  right: REPLACE_NODES,
  effect: "read",
  isUntimed: true,
  http: { method: "GET", path },
});

export const getReplacement = procedure({
  name: "replacements.get",
  summary: "Show the progress of a node's replacement",
  input: oldNodeSchema,
  output: replacementSchema,
  right: REPLACE_NODES,
  effect: "read",
  isUntimed: true,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{oldNode}` },
});

export const deleteReplacement = procedure({
  name: "replacements.delete",
  summary: "Forget a revoked node, with the devices and rules that no other node has taken over",
  input: oldNodeSchema,
  output: z.null(),
  right: REPLACE_NODES,
  changes: "configuration",
  effect: "destructive",
  isUntimed: true,
  errors: ["NOT_FOUND", "ABORTED"],
  http: { method: "DELETE", path: `${path}/{oldNode}` },
});
