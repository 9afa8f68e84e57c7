import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { membershipStateLabels, nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";

/** The subject of all restarts and shutdowns, so only one of them runs at a time. */
export const POWER_SUBJECT = "power";

export const powerActionSchema = z.enum(["restart", "shutdown"]);
export type PowerAction = z.infer<typeof powerActionSchema>;

/** `off`: it was shut down from the mesh. `offline`: it does not respond, for any other reason. */
export const powerStateSchema = z.enum(["on", "restarting", "shutting down", "off", "offline"]);
export type PowerState = z.infer<typeof powerStateSchema>;

/** The labels shown to users, which match those of the node list. */
export const powerStateLabels: Readonly<Record<PowerState, string>> = {
  on: "on",
  restarting: "restarting",
  "shutting down": "shutting down",
  off: membershipStateLabels.left,
  offline: membershipStateLabels.dead,
};

export const nodePowerSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  state: powerStateSchema,
  cluster: z.string().nullable(),
  /** Set if restarts and shutdowns skip this node. */
  protection: z.object({ reason: z.string() }).nullable(),
});
export type NodePower = z.infer<typeof nodePowerSchema>;

export const powerPlanSchema = z.object({
  /** For example `Restart 3 nodes`. */
  title: z.string(),
  /** The nodes that go down, in this order. */
  nodes: z.array(
    z.object({
      id: nodeIdSchema,
      name: z.string(),
      /** The number of reserved pins. */
      pins: z.int(),
      /** The number of pods, without those of DaemonSets; null if Kubernetes did not answer. */
      pods: z.int().nullable(),
      cluster: z.string().nullable(),
      /** Whether its pods are moved to other nodes first. */
      isDrained: z.boolean(),
    }),
  ),
  skipped: z.array(z.object({ id: nodeIdSchema, name: z.string(), reason: z.string() })),
  remarks: z.array(z.string()),
});
export type PowerPlan = z.infer<typeof powerPlanSchema>;

/** Exactly one of the three must be given. */
const selectionSchema = z.strictObject({
  nodes: z.array(nodeIdSchema).max(500).optional().describe("Select these nodes"),
  labels: z.string().min(1).max(1_024).optional().describe("Select by label, such as room=garden,role=pump"),
  all: z.boolean().optional().describe("Select all nodes"),
});
export type NodeSelection = z.infer<typeof selectionSchema>;

/** The nodes to restart or shut down, and your password. */
const confirmedSelectionSchema = selectionSchema.extend({ password: passwordSchema });
const path = "/api/v2/power";

export const listPower = procedure({
  name: "power.list",
  summary: "List which nodes are on, restarting or off, and which are protected",
  input: z.strictObject({}),
  output: z.object({ items: z.array(nodePowerSchema) }),
  right: { verb: "list", resource: "power" },
  http: { method: "GET", path },
});

export const planPower = procedure({
  name: "power.plan",
  summary: "Show what a restart or shutdown would do",
  input: z.strictObject({ action: powerActionSchema.describe("What to plan"), ...selectionSchema.shape }),
  output: powerPlanSchema,
  right: { verb: "list", resource: "power" },
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${path}/plan` },
});

export const restartNodes = procedure({
  name: "power.restart",
  summary: "Restart nodes, one at a time",
  description:
    "Each node is drained if it is in a cluster, and its outputs go to their safe states. During the boot, a pin's pull " +
    "resistor can switch a relay on. The next node follows when this one is back and ready. A node that does not come back stops the operation.",
  input: confirmedSelectionSchema,
  output: operationViewSchema,
  right: { verb: "create", resource: "power" },
  changes: "configuration",
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  isUntimed: true,
  http: { method: "POST", path: `${path}/restart`, status: 202 },
});

export const shutDownNodes = procedure({
  name: "power.shutdown",
  summary: "Shut down nodes",
  description:
    "Each node is drained if its cluster keeps running, and its outputs go to their safe states. Once it has halted, a pin's " +
    "pull resistor can switch a relay on; the plan names such devices. The mesh cannot switch a node on again.",
  input: confirmedSelectionSchema,
  output: operationViewSchema,
  right: { verb: "create", resource: "power" },
  changes: "configuration",
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  isUntimed: true,
  http: { method: "POST", path: `${path}/shutdown`, status: 202 },
});

const mayList = { verb: "list", resource: "power" } as const;
const mayProtect = { verb: "update", resource: "power" } as const;

export const powerProtections = defineResource({
  kind: "power-protections",
  noun: "power protection",
  limit: 2_000,
  path: `${path}/protections`,
  page: "power",
  spec: z.strictObject({
    node: nodeIdSchema.describe("The protected node"),
    reason: z.string().trim().max(200).default("").describe("Shown in every plan that skips the node"),
  }),
  key: ["node"],
  rights: { list: mayList, get: mayList, save: mayProtect, delete: mayProtect },
  verbs: ["get", "history", "undo"],
  names: { get: "power.protection" },
  details: { get: { summary: "Show why a node is protected from restarts and shutdowns" } },
  file: { isWritable: true },
  mapNodes: (protection, replace) => ({ ...protection, node: replace(protection.node) }),
});

export const getProtection = powerProtections.procedures.get;

export const protectNode = procedure({
  name: "power.protect",
  summary: "Protect a node, so that restarts and shutdowns skip it",
  input: powerProtections.spec,
  output: z.null(),
  right: mayProtect,
  changes: "configuration",
  errors: ["NOT_FOUND"],
  isRevised: true,
  http: { method: "PUT", path: `${path}/protections/{node}` },
});

export const unprotectNode = procedure({
  name: "power.unprotect",
  summary: "Let restarts and shutdowns include a node again",
  input: getProtection.input,
  output: z.null(),
  isRevised: true,
  right: mayProtect,
  changes: "configuration",
  http: { method: "DELETE", path: `${path}/protections/{node}` },
});
