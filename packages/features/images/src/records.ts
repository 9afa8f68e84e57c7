import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import { sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { imageStates, uploads } from "./contract/index.ts";

/** Identifies an image in the nodes' states. Hashed, because a name can be longer than a key. */
export function idOf({ digest, name }: { readonly digest: string; readonly name: string }): string {
  return hash("sha256", `${name}@${digest}`).slice(0, 32);
}

const statusSchema = z.object({
  /** See `idOf`. */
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

export const savedImageSchema = z.object({
  name: uploads.spec.shape.name,
  digest: uploads.spec.shape.digest,
  /** In base64; left out if it did not fit, or no running node had it. An image with several tags is saved with the first. */
  archive: z.string().optional(),
});
export type SavedImage = z.infer<typeof savedImageSchema>;
