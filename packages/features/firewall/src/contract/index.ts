import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { firewallSettingsSchema, openingSchema } from "./rules.ts";

const { ports, nodePorts } = firewallSettingsSchema.shape;
const settings = {
  ports: ports.describe("Extra ports to keep open, such as 443/tcp or 6000-6010/udp"),
  nodePorts: nodePorts.describe("Allow access to Kubernetes NodePorts from anywhere"),
};

const nodes = z
  .array(nodeIdSchema)
  .min(1, "must have at least one node")
  .max(256)
  .optional()
  .describe("Node ids; defaults to all running nodes");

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
  /** The ports that Docker publishes for its apps, such as `8080/tcp`. */
  dockerPorts: z.array(z.string()).optional(),
  /** Its rules were confirmed with an earlier release, and do not filter the ports that Docker publishes. */
  leavesDockerOpen: z.literal(true).optional(),
  simulated,
});
export type NodeFirewall = z.infer<typeof nodeFirewallSchema>;

/** What to tell users beside the state of a node's firewall; null if nothing. */
export function firewallNote({ dockerPorts, leavesDockerOpen, obstacle }: NodeFirewall): string | null {
  const published = leavesDockerOpen
    ? "All ports that Docker publishes stay open until you confirm its rules again"
    : dockerPorts && `Open for its apps: ${dockerPorts.join(", ")}`;
  return [obstacle, published].filter(Boolean).join(". ") || null;
}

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

/** The result of a firewall change on each node. */
const resultsSchema = z.object({ items: z.array(firewallResultSchema) });

export const firewallPreviewSchema = z.object({
  /** The ports that stay open, and the addresses that may reach them. */
  openings: z.array(openingSchema),
  /** Programs that are reachable now, and would be blocked. */
  closes: z.array(
    z.object({ protocol: z.enum(["tcp", "udp"]), port: z.int(), program: z.string().nullable() }),
  ),
  /** The rules in the syntax of nft(8). */
  rules: z.string(),
});
export type FirewallPreview = z.infer<typeof firewallPreviewSchema>;

const firewall = "/api/v2/firewall";

export const listFirewalls = procedure({
  name: "firewall.list",
  summary: "Show which nodes have the firewall on",
  input: z.strictObject({}),
  output: z.object({ items: z.array(nodeFirewallSchema) }),
  right: { verb: "list", resource: "firewall" },
  http: { method: "GET", path: firewall },
});

export const previewFirewall = procedure({
  name: "firewall.preview",
  summary: "Preview what a node's firewall would allow",
  input: z.strictObject({ id: nodeIdSchema, ...settings }),
  output: firewallPreviewSchema,
  right: { verb: "get", resource: "firewall", name: "id" },
  at: ({ id }) => id,
  http: { method: "POST", path: "/api/v2/nodes/{id}/firewall/preview" },
});

export const tryFirewall = procedure({
  name: "firewall.try",
  summary: "Turn the firewall on for a trial period, until you confirm it",
  description:
    "Unused ports are closed immediately. Each node rolls the change back by itself unless the firewall is confirmed within " +
    "`withinSeconds`, even if its peer has stopped or the machine has rebooted in the meantime.",
  input: z.strictObject({
    nodes,
    ...settings,
    withinSeconds: z
      .int()
      .min(15, "must be at least 15 seconds")
      .max(600, "must be at most 10 minutes")
      .default(60)
      .describe("Time allowed for the confirmation; defaults to 60"),
  }),
  output: resultsSchema,
  right: { verb: "update", resource: "firewall" },
  changes: "configuration",
  isUntimed: true,
  http: { method: "POST", path: `${firewall}/try` },
});

export const confirmFirewall = procedure({
  name: "firewall.confirm",
  summary: "Confirm the firewall trial on nodes, and keep the rules",
  description:
    "Send this from another machine over a new connection, because an existing one would keep working even if you were " +
    "locked out. Retry while the node's state is still `trying`. The node itself opens new connections to the others.",
  input: z.strictObject({ nodes }),
  output: resultsSchema,
  right: { verb: "update", resource: "firewall" },
  changes: "configuration",
  isUntimed: true,
  http: { method: "POST", path: `${firewall}/confirm` },
});

export const removeFirewall = procedure({
  name: "firewall.remove",
  summary: "Turn the firewall off on nodes",
  input: z.strictObject({ nodes }),
  output: resultsSchema,
  right: { verb: "delete", resource: "firewall" },
  changes: "configuration",
  isUntimed: true,
  effect: "write",
  http: { method: "POST", path: `${firewall}/remove` },
});
