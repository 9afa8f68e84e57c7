import { channelSchema, type DeviceInfo, deviceNameSchema } from "@pi-controller/device-model";
import { defineCollection } from "@pi-controller/document";
import { type NodeId, nodeIdSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { deviceSchema } from "./contract/index.ts";

/** A device as its node stores and publishes it: the user's settings, and what follows from them. */
export const deviceRecordSchema = z.object({
  /** Distinguishes a device from an earlier one of the same name. The older device has the lower id. */
  id: ulidSchema,
  name: deviceNameSchema,
  revision: z.int().min(1),
  settings: deviceSchema.shape.settings,
  channels: z.array(channelSchema).max(16),
  intervalSeconds: z.number().optional(),
  /** The hardware that the device occupies, such as `GPIO17`, `i2c-1:0x76` or `1-wire:28-0316a279b1ff`. */
  resource: z.string().max(64),
  /** It does not run: its node has started from an old card, and only lists it until a user restores it. */
  isMissing: z.literal(true).optional(),
});
export type DeviceRecord = z.infer<typeof deviceRecordSchema>;

/** In each node's document, by name. It is a copy for listing: the node itself only trusts its own file. */
export const devicesCollection = defineCollection({ name: "devices", schema: deviceRecordSchema });

const deletionSchema = z.object({
  /** The device's id. */
  id: ulidSchema,
  node: nodeIdSchema,
  signature: z.string().max(8_192),
});
export type Deletion = z.infer<typeof deletionSchema>;

/** In the mesh document, by device id: devices that users deleted while their nodes were down. */
export const deletionsCollection = defineCollection({ name: "device-deletions", schema: deletionSchema });

export function infoOf(record: DeviceRecord, node: NodeId): DeviceInfo {
  const { channels, intervalSeconds, name, settings } = record;
  const { displayName = name, kind, meter, pulseMs, room } = settings;
  return {
    name,
    displayName,
    ...(room !== undefined && { room }),
    node,
    kind,
    channels,
    ...(pulseMs !== undefined && { momentary: true }),
    ...(meter !== undefined && { meter }),
    ...(intervalSeconds !== undefined && { intervalSeconds }),
  };
}
