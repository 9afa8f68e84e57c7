import { defineCollection } from "@pi-controller/document";
import { lineageField } from "@pi-controller/feature/lineage";
import { displayNameSchema, sha256Schema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { channelKindSchema, channelNameSchema, channelOptionsSchema } from "./contract/index.ts";
import { unsignedField } from "./migrations/old-channels.ts";

/** One version of a channel, without its secret. A deleted channel keeps its record, so that no node brings it back. */
export const channelRecordSchema = z.object({
  name: channelNameSchema,
  /** Null for none. Read it and `topics` through `ChannelStore.decode`. */
  displayName: displayNameSchema.nullable().optional(),
  /** Stays the same until the channel is deleted. */
  id: ulidSchema,
  /** The higher one wins. */
  version: z.int().positive(),
  /** The change that made this version, and so the right that its signer needs. */
  verb: z.enum(["create", "update", "delete"]),
  kind: channelKindSchema,
  ...channelOptionsSchema.shape,
  to: z.array(z.string().max(254)).max(10),
  secretDigest: sha256Schema,
  signature: z.string().max(8_192),
  ...lineageField,
  ...unsignedField,
});
export type ChannelRecord = z.infer<typeof channelRecordSchema>;

/** See `SignedRecordSource.kind`. */
export const CHANNEL_KIND = "alert-channel";

/** In the mesh document, by name. */
export const channelsCollection = defineCollection({
  name: "alert-channels",
  backup: { part: "alerts" },
  schema: channelRecordSchema,
});

/** In a node's own document, by digest: the secrets that it holds. */
export const holdingsCollection = defineCollection({
  name: "alert-holdings",
  backup: { omitted: "derived" },
  schema: z.object({ secretDigest: sha256Schema }),
});

export const MAX_ADDRESS_CHARACTERS = 200;

/** In a node's own document, as its only record: the address that its owner has configured for its web UI. */
export const pageAddressCollection = defineCollection({
  name: "alert-page-address",
  backup: { omitted: "derived" },
  schema: z.object({
    url: z
      .string()
      .max(MAX_ADDRESS_CHARACTERS)
      .regex(/^https?:\/\/[\w.:/~%[\]-]+$/),
  }),
});

/** The requests between peers. See `requests.ts`. */
export const METHODS = ["alerts.vouch", "alerts.hand-over", "alerts.sync", "alerts.report"] as const;
export type Method = (typeof METHODS)[number];
