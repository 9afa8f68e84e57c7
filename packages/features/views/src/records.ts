import { defineCollection } from "@pi-controller/document";
import { lineageField } from "@pi-controller/feature/lineage";
import { stateMap } from "@pi-controller/feature/state";
import { dnsLabelSchema } from "@pi-controller/schema";
import * as z from "zod";

export const namedRecordSchema = z.object({
  name: dnsLabelSchema,
  version: z.int().min(1),
  /** JSON text, so that a node can verify fields that it does not know. Null after a deletion. */
  content: z.string().nullable(),
  signature: z.string().max(8_192),
  ...lineageField,
});
export type NamedRecord = z.infer<typeof namedRecordSchema>;

/** The records that this node has accepted, by name. */
export const ownCopyFormat = stateMap(namedRecordSchema);

export const viewsCollection = defineCollection({
  name: "views",
  backup: { part: "views" },
  schema: namedRecordSchema,
});
export const tabletsCollection = defineCollection({
  name: "tablets",
  backup: { part: "tablets" },
  schema: namedRecordSchema,
});

/** Devices that were deleted after a version of a view was saved, by `VIEW/DEVICE`. They only take away, so they are not signed. */
export const deletedDevicesCollection = defineCollection({
  name: "view-deleted-devices",
  backup: { part: "views" },
  schema: z.object({ view: dnsLabelSchema, version: z.int(), device: dnsLabelSchema }),
});
