import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import { systemProtectionSchema } from "./system-protection.ts";

export * from "./boot-levels.ts";
export * from "./doctor.ts";
export * from "./interfaces.ts";

/** Whether a node's system partition is read-only. */
export const nodeProtectionSchema = systemProtectionSchema.extend({
  /** Why this node cannot be made read-only or restarted remotely; omitted if it can. */
  obstacle: z.string().optional(),
});
export type NodeProtection = z.infer<typeof nodeProtectionSchema>;

const node = "/api/v2/nodes/{id}";
const right = { verb: "update", resource: "machines", name: "id" } as const;

export const showProtection = procedure({
  name: "nodes.protection",
  summary: "Show whether a node's system partition is read-only, so that power cuts cannot damage it",
  description: "`afterRestart` is the configured state, which takes effect at the next boot.",
  input: z.strictObject({ id: nodeIdSchema }),
  output: nodeProtectionSchema,
  right: { verb: "get", resource: "nodes", name: "id" },
  at: ({ id }) => id,
  errors: ["UNAVAILABLE"],
  http: { method: "GET", path: `${node}/protection`, revisedPart: ({ afterRestart }) => afterRestart },
});

export const protectNode = procedure({
  name: "nodes.protect",
  summary: "Make a node's system partition read-only, or writable again",
  description:
    "Writes `read-only-root` into `pi-controller.yaml` on the card's boot partition, which the machine reads at each boot. It " +
    "takes effect at the next boot.",
  input: z.strictObject({
    id: nodeIdSchema,
    protected: z.boolean().describe("Whether the system partition is read-only"),
    password: passwordSchema,
  }),
  output: nodeProtectionSchema,
  right,
  changes: "configuration",
  effect: "write",
  errors: ["FAILED_PRECONDITION", "UNAVAILABLE"],
  isUntimed: true,
  http: { method: "PUT", path: `${node}/protection`, revisedPart: ({ afterRestart }) => afterRestart },
});

export const restartNode = procedure({
  name: "nodes.restart",
  summary: "Restart a node's machine",
  description:
    "Everything on the machine shuts down cleanly. Its pins are inputs until their holders set them again, so a pull resistor can switch a relay on.",
  input: z.strictObject({ id: nodeIdSchema, password: passwordSchema }),
  output: z.null(),
  right,
  changes: "configuration",
  effect: "destructive",
  errors: ["UNAVAILABLE"],
  isUntimed: true,
  http: { method: "POST", path: `${node}/restart` },
});

export const blinkNode = procedure({
  name: "nodes.blink",
  summary: "Blink a node's activity LED, so that you can find the Pi",
  description: "Returns at once. Afterwards, the LED shows what it showed before.",
  input: z.strictObject({
    id: nodeIdSchema,
    durationMs: z
      .int()
      .min(0)
      .max(600_000)
      .default(60_000)
      .describe("How long it blinks, at most 10 minutes; 0 stops it"),
  }),
  output: z.object({
    isBlinking: z.boolean(),
    /** Whether the board is simulated, and so has no real LED. */
    simulated: z.boolean(),
  }),
  right,
  at: ({ id }) => id,
  changes: "state",
  effect: "write",
  errors: ["FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "POST", path: `${node}/blink` },
});

const deviceFileSchema = z.object({
  path: z.string().describe("Where it has one, the name that does not depend on the order of plugging in"),
  type: z.string().describe("Such as I2C bus or Serial port"),
  name: z.string().describe("The name of its USB device or driver; may be empty"),
});
export type DeviceFile = z.infer<typeof deviceFileSchema>;

const usbDeviceSchema = z.object({
  id: z.string().describe("The vendor's and the product's id, such as 1a86:7523"),
  name: z.string(),
  vendor: z.string(),
  type: z.string().describe("Such as Hub or Storage; may be empty"),
});

const volumeSchema = z.object({
  path: z.string(),
  label: z.string(),
  fileSystem: z.string(),
  mountPoint: z.string().describe("Empty if it is not mounted"),
  sizeBytes: z.number(),
});

const attachedDiskSchema = z.object({
  path: z.string(),
  model: z.string(),
  connection: z.string().describe("Such as usb, nvme or mmc; may be empty"),
  sizeBytes: z.number(),
  volumes: z.array(volumeSchema),
});

const wifiAdapterSchema = z.object({
  interface: z.string(),
  network: z.string().nullable().describe("The SSID; null if it is not connected"),
  signalDbm: z.number().nullable().describe("Below about -75, a connection is unreliable"),
});

export const peripheralsSchema = z.object({
  usb: z.array(usbDeviceSchema),
  disks: z.array(attachedDiskSchema),
  wifi: z.array(wifiAdapterSchema),
  deviceFiles: z.array(deviceFileSchema).describe("Those that a script or job may be given"),
  warnings: z.array(z.string()).describe("Why a list may be incomplete"),
});
export type Peripherals = z.infer<typeof peripheralsSchema>;

export const listPeripherals = procedure({
  name: "nodes.peripherals",
  summary: "List what is plugged into a node: USB devices, disks, Wi-Fi adapters and device files",
  description: "Each request scans the node, which takes a second or two.",
  input: z.strictObject({ id: nodeIdSchema }),
  output: peripheralsSchema,
  right: { verb: "get", resource: "metrics", name: "id" },
  at: ({ id }) => id,
  errors: ["UNAVAILABLE"],
  http: { method: "GET", path: `${node}/peripherals` },
});

/** Called by the node that has checked the user's password. */
export const changeMachine = procedure({
  name: "nodes.change-machine",
  summary: "Change this node's machine",
  input: z.strictObject({ id: nodeIdSchema, change: z.enum(["protect", "unprotect", "restart"]) }),
  output: z.null(),
  right,
  at: ({ id }) => id,
  effect: "write",
});
