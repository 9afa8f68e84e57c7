import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import { debianReleaseSchema } from "./machine-state.ts";

/** A node's operating system, as it last reported it. */
export const nodeSystemViewSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  isAlive: z.boolean(),
  /** Null if unknown, like `kernel`. */
  operatingSystem: z.string().max(200).nullable(),
  kernel: z.string().max(100).nullable(),
  /** Why the mesh cannot upgrade this node, with advice; null if it can. */
  obstacle: z.string().max(300).nullable(),
  /** Packages on hold (`apt-mark hold`), which an upgrade leaves alone. */
  heldPackages: z.array(z.string()).default([]),
  /** Whether the node's machine is simulated: an upgrade goes through its steps there, but installs nothing. */
  simulated: z.boolean().default(false),
});
export type NodeSystemView = z.infer<typeof nodeSystemViewSchema>;

const systems = "/api/v2/upgrades/systems";
const wanted = {
  release: debianReleaseSchema
    .optional()
    .describe("Debian release to upgrade to, such as trixie (default: only update the current release)"),
  node: nodeIdSchema.optional().describe("Upgrade only this node (default: all that can be upgraded)"),
  healthyWithinMs: z
    .int()
    .min(60_000)
    .max(3_600_000)
    .default(600_000)
    .describe("How long each node may take to rejoin the mesh before it rolls back"),
};

export const listSystems = procedure({
  name: "upgrades.list-systems",
  summary: "List each node's operating system and kernel, and whether it can be upgraded",
  input: z.strictObject({}),
  output: z.object({ items: z.array(nodeSystemViewSchema) }),
  right: { verb: "list", resource: "upgrades" },
  effect: "read",
  http: { method: "GET", path: systems },
});

export const planSystemUpgrade = procedure({
  name: "upgrades.plan-systems",
  summary: "Show what an upgrade of Debian and the kernel would do",
  input: z.strictObject(wanted),
  output: operationViewSchema,
  right: { verb: "list", resource: "upgrades" },
  effect: "read",
  http: { method: "GET", path: `${systems}/plan` },
});

export const startSystemUpgrade = procedure({
  name: "upgrades.start-systems",
  summary: "Upgrade Debian and the kernel on nodes with two systems, one at a time",
  description:
    "Each node builds the new system next to the running one, and reboots into it. A node that does not come back rolls back by " +
    "itself. The upgrade then stops, and all other nodes roll back too.",
  input: z.strictObject({ ...wanted, password: passwordSchema }),
  output: operationViewSchema,
  right: { verb: "create", resource: "upgrades" },
  changes: "configuration",
  effect: "write",
  isUntimed: true,
  http: { method: "POST", path: systems, status: 202 },
});
