import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import { interfaceChangeSchema, interfaceStateSchema } from "./interface-types.ts";

export { unknownOverlayText } from "@pi-controller/hardware/schemas";
export { headerInterfaces, type InterfaceState } from "./interface-types.ts";

/** Which interfaces of a node are on, such as I2C and SPI. */
export const nodeInterfacesSchema = z.object({
  /** Empty on a machine without a config.txt. */
  items: z.array(interfaceStateSchema).readonly(),
  /** Whether a change is waiting for the next boot. */
  restartNeeded: z.boolean(),
  simulated: z.boolean(),
  /** The lines of config.txt whose overlays may use any pin; left out if there are none. */
  unknownOverlays: z.array(z.string()).optional(),
  /** Why they cannot be changed from here; left out if they can. */
  obstacle: z.string().optional(),
});
export type NodeInterfaces = z.infer<typeof nodeInterfacesSchema>;

const path = "/api/v2/nodes/{id}/interfaces";
const right = { verb: "update", resource: "machines", name: "id" } as const;

export const showInterfaces = procedure({
  name: "nodes.interfaces",
  summary: "Show whether I2C, SPI, hardware PWM, 1-Wire and UART are on",
  input: z.strictObject({ id: nodeIdSchema }),
  output: nodeInterfacesSchema,
  right: { verb: "get", resource: "nodes", name: "id" },
  at: ({ id }) => id,
  errors: ["UNAVAILABLE"],
  http: { method: "GET", path, revisedPart: ({ items }) => items.map(({ afterRestart }) => afterRestart) },
});

export const setInterface = procedure({
  name: "nodes.set-interface",
  summary: "Turn I2C, SPI, hardware PWM, 1-Wire or UART on or off",
  description:
    "Edits the node's `config.txt` and keeps a copy of it. The change takes effect when the machine restarts. An interface " +
    "cannot be turned on while one of its pins is reserved, or used by an overlay.",
  input: z.strictObject({
    id: nodeIdSchema,
    ...interfaceChangeSchema.shape,
    password: passwordSchema,
  }),
  output: nodeInterfacesSchema,
  right,
  changes: "configuration",
  effect: "write",
  errors: ["FAILED_PRECONDITION", "UNAVAILABLE"],
  isUntimed: true,
  http: { method: "PUT", path, revisedPart: ({ items }) => items.map(({ afterRestart }) => afterRestart) },
});

/** Called by the node that has checked the user's password. */
export const changeInterface = procedure({
  name: "nodes.change-interface",
  summary: "Turn an interface of this node on or off",
  input: interfaceChangeSchema.extend({ id: nodeIdSchema }),
  output: nodeInterfacesSchema,
  right,
  at: ({ id }) => id,
  effect: "write",
});
