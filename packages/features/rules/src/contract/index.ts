import { deviceNameSchema } from "@pi-controller/device-model";
import { LARGE_BODY_BYTES, procedure } from "@pi-controller/procedures/contract";
import { passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import { explanationSchema } from "./explanation.ts";
import { ruleBodySchema, ruleSchema, ruleSpecSchema } from "./schemas.ts";

export * from "./as-block.ts";
export * from "./conditions.ts";
export * from "./explanation.ts";
export * from "./formulas.ts";
export * from "./resource.ts";
export * from "./schemas.ts";
export * from "./triggers.ts";
export * from "./uses.ts";

const path = "/api/v2/rules";
const byName = z.strictObject({ name: ruleSpecSchema.shape.name });
const mayUpdate = { verb: "update", resource: "rules", name: "name" } as const;
const saveOptions = {
  allowPending: z
    .boolean()
    .optional()
    .describe("Saves it even if one of its nodes is down, which then applies it when it is back"),
  password: passwordSchema.optional().describe("Your own password, if the rule restarts or shuts down nodes"),
};
const saveSchema = ruleBodySchema.extend(saveOptions);
const MAY_PEND = "A node that is down applies the change when it is back";

export const listRules = procedure({
  name: "rules.list",
  summary: "List the rules",
  input: z.strictObject({
    device: deviceNameSchema.optional().describe("Only rules that watch or set this device"),
  }),
  output: z.object({
    items: z.array(ruleSchema),
    /** Deleted rules that a node still has. Left out if there are none. */
    deleting: z.array(ruleSchema).optional(),
  }),
  right: { verb: "list", resource: "rules" },
  http: { method: "GET", path },
});

export const getRule = procedure({
  name: "rules.get",
  summary: "Show a rule",
  input: byName,
  output: ruleSchema,
  right: { verb: "get", resource: "rules", name: "name" },
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{name}` },
});

export const explainRule = procedure({
  name: "rules.explain",
  summary: "Show which parts of a rule's condition hold, when it fires next, and its latest outcomes",
  description: "It shows readings, so you must also be allowed to see the devices that the rule reads.",
  input: byName,
  output: explanationSchema,
  right: { verb: "get", resource: "rules", name: "name" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{name}/explanation` },
});

export const previewRule = procedure({
  name: "rules.preview",
  summary: "Check and explain a rule without saving it",
  description: "Durations count from now, so a part with one does not hold yet.",
  input: ruleBodySchema,
  output: explanationSchema,
  right: { verb: "list", resource: "rules" },
  effect: "read",
  errors: ["FAILED_PRECONDITION"],
  http: { method: "POST", path: "/api/v2/rule-previews", maxBodyBytes: LARGE_BODY_BYTES },
});

export const createRule = procedure({
  name: "rules.create",
  summary: "Create a rule, a sequence or a thermostat",
  description:
    "It runs on the nodes of its outputs, with your rights: you must be allowed to do everything that it does. Rules that " +
    "would trigger each other in a loop are refused.",
  input: saveSchema,
  output: ruleSchema,
  right: { verb: "create", resource: "rules" },
  changes: "configuration",
  errors: ["ALREADY_EXISTS", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path, status: 201, maxBodyBytes: LARGE_BODY_BYTES, mayBePending: true },
});

export const updateRule = procedure({
  name: "rules.update",
  summary: "Replace a rule",
  description:
    "Fields that you leave out get their defaults, but a time trigger keeps its zone. From then on, the rule has your rights.",
  input: saveSchema,
  output: ruleSchema,
  right: mayUpdate,
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "PUT", path: `${path}/{name}`, maxBodyBytes: LARGE_BODY_BYTES, mayBePending: true },
});

export const enableRule = procedure({
  name: "rules.enable",
  summary: "Enable a rule, or resume a suspended one",
  description: "From then on, the rule has your rights.",
  input: byName.extend(saveOptions),
  output: ruleSchema,
  right: mayUpdate,
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{name}/enable`, mayBePending: true },
});

export const disableRule = procedure({
  name: "rules.disable",
  summary: "Disable a rule",
  description: `A thermostat switches its output off. ${MAY_PEND}.`,
  input: byName,
  output: ruleSchema,
  right: mayUpdate,
  changes: "configuration",
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${path}/{name}/disable`, mayBePending: true },
});

export const deleteRule = procedure({
  name: "rules.delete",
  summary: "Delete a rule",
  description: `A thermostat switches its output off. ${MAY_PEND}; until then, it stays listed as pending.`,
  input: byName.extend({
    allowPending: z
      .boolean()
      .optional()
      .describe("Deletes it even if its only node is down, which may run it until it is back"),
  }),
  output: z.null(),
  right: { verb: "delete", resource: "rules", name: "name" },
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "DELETE", path: `${path}/{name}`, mayBePending: true },
});

export const cancelRuleChange = procedure({
  name: "rules.cancel",
  summary: "Cancel the change of a rule that a node has not applied yet",
  description:
    "The rule goes back to what all its nodes ran before, except that cancelling a disabling keeps an earlier pending edit. Cancelling a new rule deletes it. Grants that ended with a deletion do not come back.",
  input: byName,
  output: z.null(),
  right: mayUpdate,
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{name}/cancel` },
});
