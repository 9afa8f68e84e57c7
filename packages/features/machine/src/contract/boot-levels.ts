import { bootLevelSchema } from "@pi-controller/hardware/schemas";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";

const { gpio, level } = bootLevelSchema.shape;

const bootPinSchema = z.object({
  gpio,
  /** The level at which its device is off; null if no device drives the pin. */
  safeLevel: level.nullable(),
  /** The level that the firmware will drive at the next boot; null if it leaves the pin to its pull. */
  bootLevel: level.nullable(),
});
export type BootPin = z.infer<typeof bootPinSchema>;

/** The outputs that the firmware of a node switches off at boot. */
export const nodeBootLevelsSchema = z.object({
  enabled: z.boolean(),
  items: z.array(bootPinSchema).readonly(),
  simulated: z.boolean(),
  /** Why they cannot be turned on; left out if they can. */
  obstacle: z.string().optional(),
  /** Set while they are on, but config.txt does not match the devices. */
  problem: z.string().optional(),
});
export type NodeBootLevels = z.infer<typeof nodeBootLevelsSchema>;

const path = "/api/v2/nodes/{id}/boot-levels";
const right = { verb: "update", resource: "machines", name: "id" } as const;
const changeSchema = z.strictObject({
  id: nodeIdSchema,
  enabled: z.boolean().describe("Whether the firmware switches the node's outputs off at boot"),
});

export const showBootLevels = procedure({
  name: "nodes.boot-levels",
  summary: "Show which outputs the firmware switches off at boot",
  input: z.strictObject({ id: nodeIdSchema }),
  output: nodeBootLevelsSchema,
  right: { verb: "get", resource: "nodes", name: "id" },
  at: ({ id }) => id,
  errors: ["UNAVAILABLE"],
  http: { method: "GET", path, revisedPart: ({ enabled }) => enabled },
});

export const setBootLevels = procedure({
  name: "nodes.set-boot-levels",
  summary: "Have the firmware switch a node's outputs off at boot",
  description:
    "Adds a line to the node's `config.txt` for each output of a device on its header. The lines follow the devices as they " +
    "are added, rewired and deleted.",
  input: changeSchema.extend({ password: passwordSchema }),
  output: nodeBootLevelsSchema,
  right,
  changes: "configuration",
  effect: "write",
  errors: ["FAILED_PRECONDITION", "UNAVAILABLE"],
  isUntimed: true,
  http: { method: "PUT", path, revisedPart: ({ enabled }) => enabled },
});

/** Called by the node that has checked the user's password. */
export const changeBootLevels = procedure({
  name: "nodes.change-boot-levels",
  summary: "Turn this node's boot levels on or off",
  input: changeSchema,
  output: nodeBootLevelsSchema,
  right,
  at: ({ id }) => id,
  effect: "write",
});
