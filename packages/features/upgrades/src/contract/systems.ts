import { debianReleaseSchema } from "@pi-controller/hosts/contract";
import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Which system a node has, as it said itself when it last started. */
export const nodeSystemViewSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  isAlive: z.boolean(),
  /** Null where it is not known, as is the kernel. */
  operatingSystem: z.string().max(200).nullable(),
  kernel: z.string().max(100).nullable(),
  /** Why it cannot be upgraded from here, and what to do; null when it can. */
  obstacle: z.string().max(300).nullable(),
  /** Packages on hold (`apt-mark hold`), which an upgrade leaves alone. */
  heldPackages: z.array(z.string()).default([]),
  /** Whether the node's machine is simulated: an upgrade goes through its steps there, but installs nothing. */
  simulated: z.boolean().default(false),
});
export type NodeSystemView = z.infer<typeof nodeSystemViewSchema>;

const systems = "/api/v1/upgrades/systems";
const wanted = {
  release: debianReleaseSchema
    .optional()
    .describe("Another release of Debian, such as trixie; newer packages of the same one when left out"),
  node: nodeIdSchema.optional().describe("Only this one; all that can be upgraded when left out"),
  healthyWithinMs: z
    .int()
    .min(60_000)
    .max(3_600_000)
    .default(600_000)
    .describe("How long each node may take to be back in the mesh before it returns to its system"),
};

export const listSystems = procedure({
  name: "upgrades.list-systems",
  summary: "List which system and kernel each node has, and whether they can be upgraded from here",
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
  summary: "Upgrade Debian and the kernel of nodes with two systems, one after the other",
  description:
    "Each node makes the newer system beside the one that runs, and restarts with it. A node that does not come back with it " +
    "returns to the one before by itself; then the upgrade ends, and all others return as well.",
  input: z.strictObject({ ...wanted, password: passwordSchema }),
  output: operationViewSchema,
  right: { verb: "create", resource: "upgrades" },
  effect: "write",
  http: { method: "POST", path: systems, status: 202 },
});
