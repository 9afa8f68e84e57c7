import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { firewallSettingsSchema, openingSchema } from "./rules.ts";

const { ports, nodePorts } = firewallSettingsSchema.shape;
const settings = {
  ports: ports.describe("Further ports that stay open, as 443/tcp or 6000-6010/udp"),
  nodePorts: nodePorts.describe("Let everybody reach the NodePorts of Kubernetes"),
};

const nodes = z
  .array(nodeIdSchema)
  .min(1, "must have at least one node")
  .max(256)
  .optional()
  .describe("Ids of nodes; all that are on when left out");

/** Whether the node's machine is simulated: its firewall filters nothing. */
const simulated = z.boolean().default(false);

/** The state of a node's firewall. */
export const nodeFirewallSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  /** `unknown` if the node has never reported it. */
  state: z.enum(["off", "on", "unknown"]),
  settings: firewallSettingsSchema.nullable(),
  /** Why it cannot be changed now; null when it can. */
  obstacle: z.string().nullable(),
  simulated,
});
export type NodeFirewall = z.infer<typeof nodeFirewallSchema>;

/** The outcome of a request on one node. */
export const firewallResultSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  state: z.enum(["off", "trying", "on", "unknown"]),
  /** Why it failed there; null on success. */
  problem: z.string().nullable(),
  simulated,
});
export type FirewallResult = z.infer<typeof firewallResultSchema>;

const resultsSchema = z.object({ items: z.array(firewallResultSchema) });

export const firewallPreviewSchema = z.object({
  /** What stays open, and to which addresses. */
  openings: z.array(openingSchema),
  /** Programs that are reachable now, and would be blocked. */
  closes: z.array(
    z.object({ protocol: z.enum(["tcp", "udp"]), port: z.int(), program: z.string().nullable() }),
  ),
  /** The rules in the syntax of nft(8). */
  rules: z.string(),
});
export type FirewallPreview = z.infer<typeof firewallPreviewSchema>;

const firewall = "/api/v1/firewall";

export const listFirewalls = procedure({
  name: "firewall.list",
  summary: "Show on which nodes the firewall is on",
  input: z.strictObject({}),
  output: z.object({ items: z.array(nodeFirewallSchema) }),
  right: { verb: "list", resource: "firewall" },
  http: { method: "GET", path: firewall },
});

export const previewFirewall = procedure({
  name: "firewall.preview",
  summary: "Show what the firewall of a node would let in, and change nothing",
  input: z.strictObject({ id: nodeIdSchema, ...settings }),
  output: firewallPreviewSchema,
  right: { verb: "get", resource: "firewall", name: "id" },
  at: ({ id }) => id,
  http: { method: "POST", path: "/api/v1/nodes/{id}/firewall/preview" },
});

export const tryFirewall = procedure({
  name: "firewall.try",
  summary: "Try the firewall on nodes, until you confirm it",
  description:
    "What is not used is closed at once. Each node takes that back by itself unless the firewall is confirmed within " +
    "`withinSeconds`, also when its peer has ended or the machine has rebooted meanwhile.",
  input: z.strictObject({
    nodes,
    ...settings,
    withinSeconds: z
      .int()
      .min(15, "must be at least 15 seconds")
      .max(600, "must be at most 10 minutes")
      .default(60)
      .describe("Time to confirm it, 60 when left out"),
  }),
  output: resultsSchema,
  right: { verb: "update", resource: "firewall" },
  http: { method: "POST", path: `${firewall}/try` },
});

export const confirmFirewall = procedure({
  name: "firewall.confirm",
  summary: "Keep the firewall that nodes are trying",
  description:
    "The node that you ask has to be reached over a new connection, from another machine: one that was there before would " +
    "go on when you are locked out. While its state is still `trying`, ask again. It connects anew to the others itself.",
  input: z.strictObject({ nodes }),
  output: resultsSchema,
  right: { verb: "update", resource: "firewall" },
  http: { method: "POST", path: `${firewall}/confirm` },
});

export const removeFirewall = procedure({
  name: "firewall.remove",
  summary: "Turn the firewall of nodes off",
  input: z.strictObject({ nodes }),
  output: resultsSchema,
  right: { verb: "delete", resource: "firewall" },
  effect: "write",
  http: { method: "POST", path: `${firewall}/remove` },
});
