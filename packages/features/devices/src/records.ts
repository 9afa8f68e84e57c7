import {
  actorSchema,
  channelSchema,
  deviceNameSchema,
  deviceStateSchema,
  protectionSchema,
} from "@pi-controller/device-model";
import { defineCollection } from "@pi-controller/document";
import {
  dnsLabelSchema,
  type NodeId,
  nodeIdSchema,
  sha256Schema,
  timestampSchema,
  ulidSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { deviceSchema, deviceSettingsSchema } from "./contract/index.ts";
import { sharedSettingsSchema } from "./migrations/shared-settings.ts";

const MAX_FORMER_PLACES = 8;

/** Where a device was until a time in ms since 1970. */
const formerPlaceSchema = z.object({
  node: nodeIdSchema,
  name: deviceNameSchema,
  untilMs: z.number().min(0).max(1e14),
});
export type FormerPlace = z.infer<typeof formerPlaceSchema>;

/** A device as its node stores it: the user's settings, and what follows from them. */
export const deviceRecordSchema = z.object({
  /** It stays the same when the device is moved or renamed. Of two devices, the older has the lower id. */
  id: ulidSchema,
  name: deviceNameSchema,
  revision: z.int().min(1),
  settings: deviceSchema.shape.settings,
  channels: z.array(channelSchema).max(16),
  intervalSeconds: z.number().optional(),
  /** The hardware that the device occupies, such as `GPIO17`, `i2c-1:0x76` or `1-wire:28-0316a279b1ff`. Empty if there is none. */
  resource: z.string().max(64),
  /** See `Device.tripsByDefault`. It is not a setting, so that applying a home file does not change it. */
  tripsByDefault: z.literal(true).optional(),
  /** The id of the user with whose rights a formula or text reads its inputs. Absent if the caller had no account in the mesh. */
  author: z.string().max(64).optional(),
  /** When that user saved it, in ms since 1970. Without it, the device counts as older than any theft of their access. */
  authoredAtMs: z.number().min(0).max(1e14).optional(),
  /** See `DeviceInfo.topicName`. */
  topicName: deviceNameSchema.optional(),
  /** Its name before its latest rename. Whatever still uses that name has yet to follow. */
  formerName: deviceNameSchema.optional(),
  /** The nodes and names from which its history has yet to be fetched. */
  formerPlaces: z.array(formerPlaceSchema).max(MAX_FORMER_PLACES).optional(),
  /** It does not run: its node has started from an old card, and only lists it until a user restores it. */
  isMissing: z.literal(true).optional(),
  /** It stands for this thermostat rule, and is not in its node's file of devices. */
  definedByRule: dnsLabelSchema.optional(),
});
export type DeviceRecord = z.infer<typeof deviceRecordSchema>;

/** The former places of a device that now leaves this node, or gives up its name. */
export function withFormerPlace(
  { formerPlaces = [], name }: DeviceRecord,
  left: { readonly node: NodeId; readonly untilMs: number },
): FormerPlace[] {
  return [...formerPlaces, { ...left, name }].slice(-MAX_FORMER_PLACES);
}

/** A device keeps its first name on MQTT. */
export function withName(record: DeviceRecord, name: string): DeviceRecord {
  const { topicName = record.name, ...others } = record;
  return { ...others, name, formerName: record.name, ...(topicName !== name && { topicName }) };
}

/** The lasting part of a device's protection. Only a device that can be blocked or can trip has one. */
export const storedProtectionSchema = protectionSchema.omit({ blocks: true });
export type StoredProtection = z.infer<typeof storedProtectionSchema>;

/** What a restored or moved device inherits besides its settings. */
export const originalSchema = z.object({
  tripsByDefault: deviceRecordSchema.shape.tripsByDefault,
  protection: storedProtectionSchema.optional(),
  topicName: deviceRecordSchema.shape.topicName,
});
export type Original = z.infer<typeof originalSchema>;

/** What a moved device brings along, besides its `Original`. */
export const arrivalSchema = deviceRecordSchema.pick({ id: true, formerPlaces: true }).extend({
  isSetByRule: z.boolean().optional(),
  /** It comes from a backup, so its wiring exists already. */
  isRestored: z.boolean().optional(),
  /** See the fields of `DeviceState`. Only a device that counts by itself has a `count`. */
  total: z
    .object({
      unit: z.string().max(16),
      count: z.number().optional(),
      consumed: z.number().optional(),
      today: z.number().optional(),
    })
    .optional(),
});
export type Arrival = z.infer<typeof arrivalSchema>;

/**
 * A device in its node's file. Strict, because an unknown field may be a damaged one, such as a time limit or a block. Such a
 * device is kept, but does not run.
 */
export const storedDeviceSchema = deviceRecordSchema
  .extend({ settings: deviceSettingsSchema, protection: storedProtectionSchema.optional() })
  .strict();
export type StoredDevice = z.infer<typeof storedDeviceSchema>;

export function withProtection(record: DeviceRecord, protection: StoredProtection | undefined): StoredDevice {
  return protection === undefined ? record : { ...record, protection };
}

export function withoutProtection(device: StoredDevice): DeviceRecord {
  const { protection, ...record } = device;
  return protection === undefined ? device : record;
}

/** In each node's document, by name. It is a copy for listing: the node itself only trusts its own file. */
export const devicesCollection = defineCollection({
  name: "devices",
  backup: { part: "devices" },
  schema: storedDeviceSchema.extend({ settings: sharedSettingsSchema }).strip(),
});

/** What commands have made of a virtual device or a thermostat. It is durable, but no part of the settings. */
export const runtimeValuesSchema = z.object({
  /** The value of a virtual device, or a target that has replaced a thermostat's setting. */
  value: z.number().optional(),
  /** When a virtual switch turns itself off. */
  until: timestampSchema.optional(),
  isOff: z.boolean().optional(),
  /** The thermostat holds its target, although it has a schedule. */
  isManual: z.boolean().optional(),
  override: z
    .object({
      target: z.union([z.number(), z.literal("off")]),
      by: actorSchema,
      /** In ms since 1970. */
      sinceMs: z.number().min(0).max(1e14),
      untilMs: z.number().min(0).max(1e14),
      /** The rules whose demands it overrules. Any other rule's target ends it. */
      overrules: z.array(z.string()),
    })
    .optional(),
  /** A digest of the settings under which the target was set. */
  basis: z.string().max(64).optional(),
  /** The unit in which it was set. */
  unit: z.string().max(16).optional(),
  changedBy: actorSchema.optional(),
  changedAt: timestampSchema.optional(),
});
export type RuntimeValues = z.infer<typeof runtimeValuesSchema>;

/** In each node's document, by device id. Rules on other nodes use it while the node is down, and backups save it. */
export const valuesCollection = defineCollection({
  name: "device-values",
  backup: { part: "devices" },
  schema: z.object({ id: ulidSchema, values: runtimeValuesSchema }),
});

export const READINGS_KEY = "latest";

/** In each node's document, under `READINGS_KEY`: the values that its devices had at a time in ms since 1970. */
export const readingsCollection = defineCollection({
  name: "device-readings",
  backup: { part: "devices" },
  schema: z.object({
    atMs: z.number().min(0).max(1e14),
    readings: z.array(
      z.object({ name: deviceNameSchema, units: z.string(), values: deviceStateSchema.shape.values }),
    ),
  }),
});

/** What a backup holds of a report URL. The key itself is stored nowhere. */
export const savedKeySchema = z.object({
  /** The sensor's id. */
  device: ulidSchema,
  name: deviceNameSchema,
  sha256: sha256Schema,
  createdAt: timestampSchema,
});
export type SavedKey = z.infer<typeof savedKeySchema>;
