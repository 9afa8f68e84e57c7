import {
  deviceAlarmSchema,
  deviceInfoSchema,
  deviceNameSchema,
  deviceStateSchema,
} from "@pi-controller/device-model";
import { batchSchema, pollSchema, procedure } from "@pi-controller/procedures/contract";
import {
  displayNameSchema,
  dnsLabelSchema,
  nodeIdSchema,
  passwordSchema,
  timestampSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { pendingChangeSchema } from "./pending.ts";
import { deviceSettingsSchema, durationSecondsSchema, MAX_LIFT_SECONDS, REPORT_RATE } from "./settings.ts";

export { commandsOf } from "@pi-controller/device-model";
export * from "./batch.ts";
export * from "./cover.ts";
export * from "./kind-advice.ts";
export * from "./pending.ts";
export * from "./rights.ts";
export * from "./settings.ts";
export * from "./text.ts";
export * from "./thermostat.ts";

/** A switch, sensor, thermostat or other device, with its settings and its state. */
export const deviceSchema = deviceInfoSchema.extend({
  /** The name of its node. */
  nodeName: z.string(),
  /** Set if its node has a simulated board, so that nothing real is switched or measured. */
  simulated: z.boolean().optional(),
  /** As they were given, without defaults. */
  settings: z.object(deviceSettingsSchema.shape),
  /** Its current values. */
  state: deviceStateSchema,
  /** Whether it trips at its longest time on if it is a heater, pump or valve without `afterMaxOn`. True for every device that is added now. */
  tripsByDefault: z.boolean().optional(),
  /** Why its wiring can switch it on while its Pi boots or is shut down, and what to do about that. */
  bootWarning: z.string().optional(),
  /** The raised alarms of the rules whose conditions read it, oldest first. Left out if there are none. */
  alarms: z.array(deviceAlarmSchema).optional(),
  /** Only in lists: whether an enabled rule switches it off, and leaves it off. */
  hasOffRule: z.boolean().optional(),
  /** Only in lists: the display names of the enabled rules that set or block it, which its reasons mention by name. */
  ruleNames: z.record(dnsLabelSchema, displayNameSchema).optional(),
  /** Only in lists: the sequences that switch it on for a time. */
  runBy: z.array(deviceNameSchema).optional(),
  /** Set if it is only listed, because its node started from an old card that lacks it. Creating it brings it back. */
  missing: z.boolean().optional(),
  /** Other nodes with a device of this name, which can happen when the mesh was split. */
  duplicates: z.array(nodeIdSchema).optional(),
  /** Set until its node has applied its latest change. Unless that has failed, the other fields show the device with it. */
  pending: pendingChangeSchema.optional(),
  /** Only in the answer to a change: what it has left to check, such as a rule that could not follow a move. */
  warnings: z.array(z.string()).optional(),
});
export type Device = z.infer<typeof deviceSchema>;

export const deviceChangeSchema = z.object({
  /** The whole list. It is in the first message, and in the next one after a device was added, changed or deleted, or an alarm began or ended. */
  devices: z.array(deviceSchema).optional(),
  /** The states that have changed since the previous message, by name. Empty if `devices` is there. */
  states: z.record(deviceNameSchema, deviceStateSchema),
});
export type DeviceChange = z.infer<typeof deviceChangeSchema>;

export const deviceValueSchema = z.union(
  [z.enum(["on", "off", "toggle", "manual", "auto", "open", "close", "stop"]), z.number()],
  "must be a number or a word that suits the device, such as on or off for a switch, open or close for a cover, or auto for a thermostat",
);
export type DeviceValue = z.infer<typeof deviceValueSchema>;

const path = "/api/v2/devices";
const name = deviceNameSchema.describe("The device's name, such as garden-pump");
const whichNode = nodeIdSchema.optional().describe("Its node, if two nodes have a device of this name");

const secrets = z
  .record(z.string(), z.string())
  .optional()
  .describe("Variables that only the device's command may see; they are not stored in its settings");

const allowPending = z
  .boolean()
  .optional()
  .describe("Saves it even if its node is down, which then applies it when it is back");

const NOT_NEEDED = "Has no effect";

const deviceFilterSchema = z.strictObject({
  node: nodeIdSchema.optional().describe("Only the devices of this node"),
  room: displayNameSchema.optional().describe("Only the devices in this room"),
  name: deviceNameSchema.optional().describe("Only the device of this name"),
  includeNodes: z.boolean().optional().describe("Also the sensors that stand for the nodes themselves"),
});
export type DeviceFilter = z.infer<typeof deviceFilterSchema>;

export const listDevices = procedure({
  name: "devices.list",
  summary: "List the devices with their states and readings",
  input: deviceFilterSchema,
  output: z.object({
    items: z.array(deviceSchema),
    /** Deleted devices that their node still has, and new ones that it has refused. Left out if there are none. */
    unlisted: z
      .array(
        deviceSchema
          .pick({ name: true, node: true, nodeName: true })
          .extend({ pending: pendingChangeSchema }),
      )
      .optional(),
  }),
  right: { verb: "list", resource: "devices", anyName: true },
  http: { method: "GET", path, fromOtherNodes: true },
});

export const getDevice = procedure({
  name: "devices.get",
  summary: "Show a device with its state and settings",
  input: z.strictObject({ name, node: whichNode }),
  output: deviceSchema,
  right: { verb: "get", resource: "devices", name: "name" },
  findsOutput: () => true,
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{name}` },
});

export const createDevice = procedure({
  name: "devices.create",
  summary: "Add a device, such as a switch, sensor or thermostat",
  description:
    "A sensor needs a chip or a source, and a thermostat a sensor, heat or cool, and a target or schedule. Numbers and virtual switches " +
    "need no wiring. A cover needs a travel time, and two relays or a relay and a contact. Other kinds need a GPIO, which the device reserves, an MQTT address or a command.",
  input: z.strictObject({
    name,
    node: nodeIdSchema.describe("The node that it is wired to"),
    ...deviceSettingsSchema.shape,
    secrets,
    allowPending,
  }),
  output: deviceSchema,
  right: { verb: "create", resource: "devices" },
  changes: "configuration",
  errors: ["NOT_FOUND", "ALREADY_EXISTS", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path, status: 201, mayBePending: true },
});
export type NewDevice = Omit<z.infer<typeof createDevice.input>, "allowPending" | "secrets">;

export const updateDevice = procedure({
  name: "devices.update",
  summary: "Change a device's settings, or move it to another node",
  description:
    "Settings that you leave out keep their values, unless you set replace. A moved device takes its history, total, report URL, rules and thermostat along.",
  input: z.strictObject({
    name,
    node: nodeIdSchema.optional().describe("The node to move it to"),
    ...deviceSettingsSchema.partial().shape,
    secrets,
    unset: z.array(deviceSettingsSchema.keyof()).max(64).optional().describe("Settings to remove"),
    replace: z.boolean().optional().describe("Remove all settings that are left out"),
    allowPending,
  }),
  output: deviceSchema,
  right: { verb: "update", resource: "devices", name: "name" },
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND", "ALREADY_EXISTS", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "PATCH", path: `${path}/{name}`, mayBePending: true },
});
export type DeviceUpdate = Omit<z.infer<typeof updateDevice.input>, "allowPending" | "secrets">;

export const renameDevice = procedure({
  name: "devices.rename",
  summary: "Rename a device",
  description:
    "It goes on running, even if its node is down. Its rules, formulas, views, roles and API tokens show the new name. It keeps its history, report URL and MQTT topics.",
  input: z.strictObject({
    name,
    newName: dnsLabelSchema.describe("Its new name"),
    node: whichNode,
    secrets: secrets.describe(NOT_NEEDED),
    password: passwordSchema.optional().meta({ description: NOT_NEEDED, deprecated: true }),
    allowPending: allowPending.describe(NOT_NEEDED),
  }),
  output: deviceSchema,
  right: { verb: "update", resource: "devices", name: "name" },
  changes: "configuration",
  idempotency: "none",
  errors: ["NOT_FOUND", "ALREADY_EXISTS", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{name}/rename` },
});

export const cancelDeviceChange = procedure({
  name: "devices.cancel",
  summary: "Cancel the change of a device that its node has not applied yet",
  description: "Grants that ended with a deletion do not come back.",
  input: z.strictObject({ name, node: whichNode }),
  output: z.object({ warnings: z.array(z.string()) }),
  right: { verb: "update", resource: "devices", name: "name" },
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{name}/cancel` },
});

export const deleteDevice = procedure({
  name: "devices.delete",
  summary: "Delete a device, and release its pin",
  input: z.strictObject({
    name,
    node: whichNode,
    force: z
      .boolean()
      .optional()
      .describe("Delete it even if its node is down; the node removes it when it is back"),
  }),
  output: z.null(),
  right: { verb: "delete", resource: "devices", name: "name" },
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "DELETE", path: `${path}/{name}`, mayBePending: true },
});

export const setDevice = procedure({
  name: "devices.set",
  summary: "Operate a device, or set a thermostat's target",
  input: z.strictObject({
    name,
    value: deviceValueSchema.describe(
      "on, off, toggle, a number such as a level, angle, target or position, a thermostat's mode (manual, auto), or for a cover open, close or stop",
    ),
    forSeconds: durationSecondsSchema
      .optional()
      .describe(
        "Turn it off again after this time; after off, and for a thermostat, the earlier state returns",
      ),
    overSeconds: durationSecondsSchema
      .optional()
      .describe("Fade a dimmer or servo to the value in this time"),
    node: whichNode,
  }),
  output: deviceStateSchema,
  returns: "The device's new state",
  right: { verb: "update", resource: "device-controls", name: "name" },
  changes: "state",
  isFenced: true,
  turnsOff: ({ value }) => value === "off" || value === "stop" || value === 0,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  meanings: {
    FAILED_PRECONDITION:
      "It is blocked or has tripped, an emergency stop is active, or two nodes have a device of this name",
  },
  http: { method: "POST", path: `${path}/{name}/state`, fromOtherNodes: true },
});

export const resetDevice = procedure({
  name: "devices.reset",
  summary: "Reset a device that has tripped",
  description: "A standing rule or a thermostat can then switch it on at once. Jobs cannot reset a device.",
  input: z.strictObject({ name, node: whichNode }),
  output: deviceStateSchema,
  returns: "The device's new state",
  right: { verb: "update", resource: "device-trips", name: "name" },
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  meanings: { FAILED_PRECONDITION: "The condition that tripped it still holds" },
  http: { method: "POST", path: `${path}/{name}/reset` },
});

export const liftBlocks = procedure({
  name: "devices.lift",
  summary: "Lift a device's blocks for a while, for example to prime a pump",
  description: "Other rules can still block it meanwhile. A restart of its node ends the lift.",
  input: z.strictObject({
    name,
    forSeconds: z.number().min(0).max(MAX_LIFT_SECONDS).describe("How long, at most an hour; 0 ends a lift"),
    rule: dnsLabelSchema.optional().describe("Only this rule's block; by default all that apply now"),
    node: whichNode,
  }),
  output: deviceStateSchema,
  returns: "The device's new state",
  right: { verb: "update", resource: "device-blocks", name: "name" },
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  meanings: { FAILED_PRECONDITION: "It is not blocked" },
  http: { method: "POST", path: `${path}/{name}/lift` },
});

const reportedValuesSchema = z.record(
  z.string(),
  z.union([z.number(), z.boolean(), z.string(), z.null()], "must be a number, a boolean or a word"),
);
export type ReportedValues = z.infer<typeof reportedValuesSchema>;

export const reportValues = procedure({
  name: "devices.report",
  summary: "Report values to a sensor whose source is the API",
  description:
    "Channels that you leave out keep their values. If only some values can be read, the state has a warning. " +
    "Over HTTP, the values can also be any JSON, a form, a query or a bare value. " +
    `A sensor publishes ${REPORT_RATE.burst} reports at once, and then its newest values ${REPORT_RATE.perSecond} times a second.`,
  input: z.strictObject({
    name,
    values: reportedValuesSchema.describe(
      "By channel, such as power=5; a sensor's only channel is also called value",
    ),
    node: whichNode,
  }),
  output: deviceStateSchema,
  returns: "The sensor's new state",
  right: { verb: "update", resource: "device-readings", name: "name" },
  changes: "state",
  isFrequent: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: `${path}/{name}/readings`, looseField: "values" },
});

export const watchDevices = procedure({
  name: "devices.watch",
  summary: "Watch devices and their states",
  description: "It sends the whole list first, and then the states that change.",
  input: deviceFilterSchema.extend(pollSchema.shape),
  output: batchSchema(deviceChangeSchema),
  right: { verb: "watch", resource: "devices", anyName: true },
  yields: true,
  http: { method: "GET", path: "/api/v2/device-changes" },
});

const urlPath = `${path}/{name}/report-url`;
const sensorTargetSchema = z.strictObject({ name, node: whichNode });
export type SensorTarget = z.infer<typeof sensorTargetSchema>;

export const createReportUrl = procedure({
  name: "devices.create-url",
  summary: "Create a secret URL at which a device can report to one sensor",
  description:
    "It replaces the sensor's earlier URL, works without TLS, and is shown only once. You also need the right to report to the sensor.",
  input: sensorTargetSchema,
  output: z.object({ url: z.string() }),
  right: { verb: "update", resource: "devices", name: "name" },
  changes: "credentials",
  announcement: "created a sensor's report URL",
  idempotency: "none",
  at: ({ node }) => node,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: urlPath, status: 201 },
});

export const getReportUrl = procedure({
  name: "devices.url-status",
  summary: "Show whether a sensor has a report URL, and who created it",
  input: sensorTargetSchema,
  output: z.object({
    exists: z.boolean(),
    createdBy: z.string().optional(),
    createdAt: timestampSchema.optional(),
    problem: z.string().optional(),
    pendingRevocation: z.object({ nodeName: z.string(), since: timestampSchema }).optional(),
  }),
  right: { verb: "get", resource: "devices", name: "name" },
  at: ({ node }) => node,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: urlPath },
});

export const revokeReportUrl = procedure({
  name: "devices.revoke-url",
  summary: "Revoke a sensor's report URL",
  input: sensorTargetSchema.extend({
    allowPending: z
      .boolean()
      .optional()
      .describe("Revokes it even if its node is down, which may accept reports until it is back"),
  }),
  output: z.null(),
  right: { verb: "update", resource: "devices", name: "name" },
  effect: "destructive",
  changes: "credentials",
  announcement: "revoked a sensor's report URL",
  idempotency: "none",
  at: ({ node }) => node,
  errors: ["NOT_FOUND"],
  http: { method: "DELETE", path: urlPath, mayBePending: true },
});

export const foundDeviceSchema = z.object({
  /** Such as its make and model. */
  description: z.string(),
  /** Ready for `devices.create`. */
  settings: deviceSchema.shape.settings,
  /** The device that already has this address. */
  usedBy: deviceNameSchema.optional(),
});
export type FoundDevice = z.infer<typeof foundDeviceSchema>;

export const discoverDevices = procedure({
  name: "devices.discover",
  summary: "Look for Zigbee2MQTT, Tasmota, Shelly and ESPHome devices on the MQTT broker",
  description: "This takes a few seconds, and also needs the rights to set up the MQTT connection.",
  input: z.strictObject({}),
  output: z.object({ items: z.array(foundDeviceSchema) }),
  right: { verb: "create", resource: "devices" },
  changes: "state",
  errors: ["FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "POST", path: "/api/v2/mqtt/discover" },
});
