import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import {
  dnsLabelSchema,
  type Labels,
  labelsSchema,
  type NodeId,
  nodeIdSchema,
  toLabelValue,
  typedLabelsSchema,
} from "@pi-controller/schema";
import * as z from "zod";

export const MAX_TEMPLATES = 20;
export const MAX_TEMPLATE_ENTRIES = 40;
/** Leaves 32 of a name's 63 characters for the node's name. */
export const MAX_ENTRY_NAME_LENGTH = 30;

/** With their ids, a template stays within its size. */
const MAX_JOB_NODES = 250;

/** The problem of a node that follows a template, but that its `jobNodes` leave out. */
export const DENIED_JOBS =
  "It may not run the template's jobs or commands. Check the node, and add it to the template's jobNodes";

const path = "/api/v2/node-templates";
const name = dnsLabelSchema.describe("The template's name");

/** The devices and the rules features check the other fields. */
const entrySchema = z.looseObject({
  name: dnsLabelSchema.max(MAX_ENTRY_NAME_LENGTH).describe("Each node puts its own name in front of it"),
});
export type Entry = z.infer<typeof entrySchema>;

const entries = z.array(entrySchema).max(MAX_TEMPLATE_ENTRIES).default([]);

export const templateSpecSchema = z.strictObject({
  name,
  labels: typedLabelsSchema
    .refine((labels) => Object.keys(labels).length > 0, "must have a label, such as room=lab")
    .describe("It is for every node that has all these labels"),
  devices: entries.describe("Devices with the fields of a new device, but without a node"),
  rules: entries.describe("Rules with the fields of a new rule. They set only the template's devices"),
  jobNodes: z
    .array(nodeIdSchema)
    .max(MAX_JOB_NODES)
    .optional()
    .describe(
      "The nodes on which its rules may trigger jobs, and its devices may run commands. Labels do not give that right",
    ),
});
export type TemplateSpec = z.infer<typeof templateSpecSchema>;

/** A template's lists, and what each calls an entry. */
export const ENTRY_KINDS = [
  ["devices", "device"],
  ["rules", "rule"],
] as const;
type Entries = Pick<TemplateSpec, "devices" | "rules">;

const templateNodeSchema = z.object({
  node: nodeIdSchema,
  name: z.string(),
  /**
   * `edited`: it has applied the template, but a user has since edited or disabled some instances there.
   * `unsigned`: no user has signed the last change of the node's labels, so the node ignores it.
   */
  state: z.enum(["applied", "edited", "pending", "failed", "unsigned"]),
  problem: z.string().optional(),
  /** In the answer to a save: the labels that nobody had signed, such as `room=lab` or `no room`. The saver signs them. */
  confirms: z.array(z.string()).optional(),
  /** The names of what the template has made there. */
  devices: z.array(z.string()),
  rules: z.array(z.string()),
  /** Those among them that differ from the template. */
  edited: z.array(z.string()).optional(),
});
export type TemplateNode = z.infer<typeof templateNodeSchema>;

/** The devices and rules that every node with certain labels gets. */
export const templateSchema = z.object({
  name,
  labels: z.record(z.string(), z.string()),
  devices: z.array(entrySchema),
  rules: z.array(entrySchema),
  /** The nodes on which it may trigger jobs and run commands. Those that have left the mesh are not listed. */
  jobNodes: z.array(nodeIdSchema).optional(),
  /** A deleted template is listed until all nodes have deleted what it has made. */
  isDeleted: z.literal(true).optional(),
  /** The nodes that have its labels, and those that still follow it. */
  nodes: z.array(templateNodeSchema),
});
export type Template = z.infer<typeof templateSchema>;

/** Its other procedures are written by hand, because their answers have the state of each node. */
export const nodeTemplates = defineResource({
  kind: "node-templates",
  noun: "node template",
  spec: templateSpecSchema,
  limit: MAX_TEMPLATES,
  page: "templates",
  verbs: ["history", "undo"],
  mapNodes: (spec, replace) =>
    spec.jobNodes ? { ...spec, jobNodes: [...new Set(spec.jobNodes.map(replace))] } : spec,
});

export const listTemplates = procedure({
  name: "node-templates.list",
  summary: "List the node templates",
  input: z.strictObject({}),
  output: z.object({ items: z.array(templateSchema) }),
  right: { verb: "list", resource: "node-templates" },
  http: { method: "GET", path },
});

export const getTemplate = procedure({
  name: "node-templates.get",
  summary: "Show a node template, and its state on each node",
  input: z.strictObject({ name }),
  output: templateSchema,
  right: { verb: "get", resource: "node-templates", name: "name" },
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{name}` },
});

export const setTemplate = procedure({
  name: "node-templates.set",
  summary: "Give devices and rules to every node with a label",
  description:
    "Nodes that are off, or get the label later, catch up by themselves. You also need the rights to its devices and rules.",
  input: templateSpecSchema.extend({
    prune: z.boolean().optional().describe("Let nodes delete the entries left out"),
    dryRun: z.boolean().optional().describe("Only check it, and show its nodes"),
  }),
  output: templateSchema,
  right: { verb: "update", resource: "node-templates", name: "name" },
  changes: "configuration",
  isRevised: true,
  errors: ["FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "PUT", path: `${path}/{name}`, inQuery: ["dryRun"], mayBePending: true },
});

export const deleteTemplate = procedure({
  name: "node-templates.delete",
  summary: "Delete a node template, with its devices and rules on all its nodes",
  input: z.strictObject({ name }),
  output: templateSchema,
  right: { verb: "delete", resource: "node-templates", name: "name" },
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "DELETE", path: `${path}/{name}`, mayBePending: true },
});

/** Each of these rules is a device too, to which the other rules refer by its name. */
export function sequencesOf({ rules }: Entries): string[] {
  return rules.filter((rule) => rule["kind"] === "sequence").map(({ name }) => name);
}

const enabledRuleSchema = z.object({
  enabled: z.literal(true).optional(),
  actions: z.array(z.object({ type: z.string(), job: z.string().optional() })),
});

/** The jobs that a template's enabled rules run. */
export function jobsOf({ rules }: { readonly rules: readonly Entry[] }): string[] {
  return rules
    .flatMap((rule) => enabledRuleSchema.safeParse(rule).data?.actions ?? [])
    .flatMap(({ job, type }) => (type === "job" && job !== undefined ? job : []));
}

export function hasCommands({ devices }: { readonly devices: readonly Entry[] }): boolean {
  return devices.some((device) => device["source"] === "command");
}

/** Whether a template's rules run jobs, or its devices have commands. */
export function needsJobNodes(template: Record<keyof Entries, readonly Entry[]>): boolean {
  return jobsOf(template).length > 0 || hasCommands(template);
}

/** Whether a template runs jobs or commands, but may not do so on this node. */
export function isDeniedJobs(template: Entries & Pick<TemplateSpec, "jobNodes">, node: NodeId): boolean {
  return needsJobNodes(template) && template.jobNodes?.includes(node) !== true;
}

/** The entries whose instances nodes delete if `after` replaces `before`, such as `device led`. */
export function droppedEntries(before: Entries | undefined, after: Entries | undefined): string[] {
  return ENTRY_KINDS.flatMap(([kind, noun]) =>
    (before?.[kind] ?? [])
      .filter(({ name }) => !after?.[kind].some((each) => each.name === name))
      .map(({ name }) => `${noun} ${name}`),
  );
}

/** Going back to another version deletes nothing. @returns undefined if it can be done */
export function whyNotRestorable(wanted: Entries, current: Entries | undefined): string | undefined {
  const dropped = droppedEntries(current, wanted).join(", ");
  return dropped === "" ? undefined : `Nodes would delete its ${dropped}. Edit the template first`;
}

/** @param typed values as people write them */
export function inLabelSyntax(typed: Labels): Labels {
  return Object.fromEntries(
    Object.entries(typed).map(([key, text]) => [
      key,
      labelsSchema.safeParse({ [key]: text }).success ? text : toLabelValue(text),
    ]),
  );
}

/** What a node adds to the display names of its instances, so that people can tell them from other nodes'. */
export function displaySuffix(prefix: string): string {
  return ` (${prefix})`;
}

export function selectorText(labels: Labels): string {
  return Object.entries(labels)
    .map((pair) => pair.join("="))
    .join(",");
}

/** Such as `12 applied, 1 pending`. */
export function progressText({ nodes }: Pick<Template, "nodes">): string {
  const counts = templateNodeSchema.shape.state.options.flatMap((state) => {
    const count = nodes.filter((node) => node.state === state).length;
    return count === 0 ? [] : `${count} ${state}`;
  });
  return counts.join(", ") || "none";
}

export function labelText(key: string, value: string | null | undefined): string {
  return typeof value === "string" ? `${key}=${value}` : `no ${key}`;
}

/** A line for each node that will not catch up by itself. */
export function faultLines({ name, nodes }: Template): string[] {
  return nodes
    .filter(({ problem, state }) => (problem !== undefined && problem !== DENIED_JOBS) || state === "failed")
    .map((node) => `Template ${name} on ${node.name}: ${node.problem ?? "it has failed"}`);
}

/** A line for each node that its `jobNodes` leave out. That is no fault, because the user may want it. */
export function deniedLines({ name, nodes }: Template): string[] {
  return nodes
    .filter(({ problem }) => problem === DENIED_JOBS)
    .map((node) => `Template ${name} on ${node.name}: ${DENIED_JOBS}`);
}

/** One line, or none if no node is pending. */
export function pendingLines({ name, nodes }: Template): string[] {
  const names = nodes.filter(({ state }) => state === "pending").map((node) => node.name);
  return names.length === 0 ? [] : [`Template ${name} is pending on ${names.join(", ")}`];
}

/** A line for each node whose instances differ from the template. */
export function editedLines({ name, nodes }: Template): string[] {
  return nodes.flatMap((node) =>
    node.edited === undefined
      ? []
      : `Template ${name} on ${node.name}: edited or disabled there: ${node.edited.join(", ")}`,
  );
}
