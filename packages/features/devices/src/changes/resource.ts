// How the resource store keeps a change of a device. Users read and write devices instead, through the procedures of the contract.
import { deviceNameSchema } from "@pi-controller/device-model";
import { defineResource } from "@pi-controller/procedures/resource";
import { nodeIdSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { deviceRecordSchema } from "../records.ts";

export const MAX_REPLACED = 32;

const placeSchema = z.object({
  node: nodeIdSchema,
  /** The device's id. */
  id: ulidSchema,
  /** The fingerprints of the versions that it may replace on that node. The first is what the node had published. */
  replaces: z.array(z.string().max(16)).min(1).max(MAX_REPLACED),
  /** For a deletion or a move: the fingerprint of the labels that its author saw on the node. A move takes only those along. */
  labelsSeen: z.string().max(16).optional(),
});

const departureSchema = placeSchema.extend({
  /** Set if both nodes were up. This one then runs the device until the new one has taken over. */
  waits: z.literal(true).optional(),
});
export type Departure = z.infer<typeof departureSchema>;

export const changeSchema = placeSchema.extend({
  name: deviceNameSchema,
  /** What it decides: the labels, all other settings, or the device's name. Only the wiring creates, moves or deletes a device. */
  part: z.enum(["wiring", "labels", "name"]),
  /** All its settings as JSON, so that a release which lacks one can still accept the change. Null deletes it. Empty for a rename. */
  text: z.string().nullable(),
  /** For a rename: the name under which its author saw the device. */
  formerName: deviceNameSchema.optional(),
  /** For a device that comes from another node: a `PendingMove` as JSON. */
  move: z.string().optional(),
  /** For listing the device until its node has worked this out itself. */
  plan: deviceRecordSchema.pick({ channels: true, intervalSeconds: true, resource: true }).optional(),
  /** The other nodes that have a device of this name, and are to let go of it. */
  departures: z.array(departureSchema).optional(),
  /** Release 0.4.0 has saved it. That kept the changes of one device apart by node. */
  isFormer: z.literal(true).optional(),
});
export type Change = z.infer<typeof changeSchema>;

type Key = Pick<Change, "id" | "isFormer" | "name" | "node" | "part">;

const deviceChanges = defineResource({
  kind: "devices",
  noun: "device",
  // The size of the mesh document comes first.
  limit: 10_000,
  verbs: [],
  spec: changeSchema,
  key: ["name", "part"],
  // The procedures of the contract check the rights for a device's name.
  rights: {
    get: { verb: "get", resource: "devices" },
    save: { verb: "update", resource: "devices" },
    delete: { verb: "delete", resource: "devices" },
  },
});

export const changeResource = { ...deviceChanges, nameOf: (change: object) => keyOf(change as Key) };

/** The name of its resource. A rename goes by the device's id, so that two renames of one device are edits of one resource. */
export function keyOf({ id, isFormer, name, node, part }: Key): string {
  const key = `${part === "name" ? id : name}/${part}`;
  return isFormer === true ? `${node}/${key}` : key;
}

/** Identifies one part of one device on one node. */
export function keyOnNode(change: Key): string {
  return keyOf({ ...change, isFormer: true });
}
