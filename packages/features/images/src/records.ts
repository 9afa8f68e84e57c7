import { defineCollection } from "@pi-controller/document";
import { imageArchitectures } from "@pi-controller/kube/images";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, sha256Schema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { imageStates } from "./contract/index.ts";

export const MAX_EXPOSED_PORTS = 32;

const uploadSchema = z.object({
  /** Counts the uploads of the tag; the highest one is current. Clocks play no part. */
  sequence: z.int().min(1),
  file: z.object({ sha256: sha256Schema, bytes: z.int().positive() }),
  architectures: z.array(z.enum(imageArchitectures)).max(imageArchitectures.length),
  by: z.string().max(256),
  /** The nodes that keep a copy even if they are in no cluster. */
  keepers: z.array(nodeIdSchema).max(8),
});
export type Upload = z.infer<typeof uploadSchema>;

const recordSchema = z.object({
  /** Normalized, with its tag. */
  name: z.string().max(512),
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/),
  changedAt: timestampSchema,
  /** Null once a user has deleted the image. */
  upload: uploadSchema.nullable(),
  /**
   * The TCP ports of the image's `EXPOSE` instructions, as a hint. They are not signed, so an invalid list must not
   * invalidate the record.
   */
  exposedPorts: z.array(z.int().min(1).max(65_535)).max(MAX_EXPOSED_PORTS).catch([]).optional(),
  /** The user's signature over all other fields, except `exposedPorts`. */
  signature: z.string().max(8_192),
});
export type ImageRecord = z.infer<typeof recordSchema>;

/** In the mesh document, one record for each tag and digest, so that concurrent uploads never overwrite each other. */
export const imagesCollection = defineCollection({
  name: "images",
  backup: { part: "images" },
  schema: recordSchema,
});

const statusSchema = z.object({
  /** The key of the image's record. */
  id: z.string().max(64),
  /** The upload that the state refers to. */
  sequence: z.int(),
  /** The SHA-256 of the archive, so that it can be removed if the image is deleted while this node is off. */
  file: sha256Schema.optional(),
  state: z.enum(imageStates),
  reason: z.string().max(500).nullable(),
});
export type ImageStatus = z.infer<typeof statusSchema>;

/** In each node's own document, by `id`. */
export const statusCollection = defineCollection({
  name: "image-status",
  backup: { omitted: "derived" },
  schema: statusSchema,
});

export const savedImageSchema = recordSchema.pick({ name: true, digest: true }).extend({
  /** In base64; left out if it did not fit, or no running node had it. An image with several tags is saved with the first. */
  archive: z.string().optional(),
});
export type SavedImage = z.infer<typeof savedImageSchema>;

export const restoreImage = procedure({
  name: "images.restore",
  summary: "Upload an image from a backup",
  input: z.strictObject({ name: recordSchema.shape.name, archive: z.string() }),
  output: z.null(),
  right: { verb: "create", resource: "images" },
  changes: "configuration",
  isUntimed: true,
});
