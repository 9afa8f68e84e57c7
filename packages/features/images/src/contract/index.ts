import { imageArchitectures } from "@pi-controller/kube/images";
import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { uploadProcedure } from "@pi-controller/procedures/upload";
import { nodeIdSchema, sha256Schema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** The size limit for an upload, and for each uncompressed image in it. The root helper accepts no larger file. */
export const MAX_IMAGE_BYTES = 2 * 1024 ** 3;
/** For all images in a backup of the mesh together. It names the others. */
export const MAX_SAVED_IMAGE_BYTES = 2 * 1024 ** 2;

/**
 * `ready`: imported into K3s. `stored`: a node outside clusters keeps a copy. `unsupported`: not built for the node's
 * architecture. `unknown`: the node is offline, or has not reported.
 */
export const imageStates = ["pending", "ready", "stored", "unsupported", "failed", "unknown"] as const;
export type ImageState = (typeof imageStates)[number];

export const imageSchema = z.object({
  /** Normalized, with its tag. */
  name: z.string(),
  digest: z.string(),
  /** False for an earlier upload of the tag, which can only be used by its digest. */
  current: z.boolean(),
  architectures: z.array(z.enum(imageArchitectures)),
  bytes: z.int(),
  uploadedBy: z.string(),
  uploadedAt: timestampSchema,
  /** Whether the node that answered accepts the uploader's signature. Nodes import only such images. */
  confirmed: z.boolean(),
  /** The nodes that should have the image. */
  nodes: z.array(
    z.object({
      node: nodeIdSchema,
      name: z.string(),
      state: z.enum(imageStates),
      reason: z.string().nullable(),
    }),
  ),
});
export type Image = z.infer<typeof imageSchema>;

const imageListSchema = z.object({ items: z.array(imageSchema) });
export type ImageList = z.infer<typeof imageListSchema>;

const path = "/api/v2/images";
const reference = z.string().min(1).max(512);

/** Counts each upload of each tag. */
export const MAX_IMAGES = 300;
export const MAX_EXPOSED_PORTS = 32;

/** One for each tag and digest, so that concurrent uploads never overwrite each other. Only an upload saves one. */
export const uploads = defineResource({
  kind: "images",
  noun: "image",
  limit: MAX_IMAGES,
  key: ["name", "digest"],
  spec: z.strictObject({
    name: reference.describe("The image's full name with its tag, such as docker.io/library/my-app:1.0"),
    digest: z
      .string()
      .regex(/^sha256:[0-9a-f]{64}$/, "must be sha256: and 64 hexadecimal digits")
      .describe("The image's digest, from pictl apps images list -o wide"),
    /** Counts the uploads of the tag; the highest one is current. Clocks play no part. */
    sequence: z.int().min(1),
    file: z.object({ sha256: sha256Schema, bytes: z.int().positive() }),
    architectures: z.array(z.enum(imageArchitectures)).max(imageArchitectures.length),
    by: z.string().max(256),
    /** The nodes that keep a copy even if they are in no cluster. */
    keepers: z.array(nodeIdSchema).max(8),
    /** The TCP ports of the image's `EXPOSE` instructions, as a hint. */
    exposedPorts: z.array(z.int().min(1).max(65_535)).max(MAX_EXPOSED_PORTS),
  }),
  rights: { get: { verb: "list", resource: "images" }, save: { verb: "create", resource: "images" } },
  verbs: ["history", "undo"],
  file: { lists: ["architectures", "exposedPorts"], madeBy: "pictl apps images upload" },
  // A name has slashes, so it cannot be in the path.
  details: {
    history: { http: { path: `${path}/history` } },
    undo: { right: { verb: "delete", resource: "images" }, http: { path: `${path}/undo` } },
  },
});
export type Upload = z.infer<typeof uploads.spec>;

export const listImages = procedure({
  name: "images.list",
  summary: "List the uploaded container images, and the nodes that have them",
  input: z.strictObject({}),
  output: imageListSchema,
  right: { verb: "list", resource: "images" },
  http: { method: "GET", path },
});

export const uploadImages = uploadProcedure({
  name: "images.upload",
  summary: "Upload container images for clusters and Compose apps",
  description:
    "The file is an OCI or Docker archive, such as from `docker save`, plain or compressed with gzip or zstd. " +
    "Every node of a cluster gets them; other nodes keep up to three copies, and fetch what their apps use. " +
    "A tag that already exists moves to the new image.",
  input: z.strictObject({
    name: reference
      .optional()
      .describe("Name for the image, such as my-app:1.0, instead of those in the archive"),
  }),
  output: imageListSchema,
  right: { verb: "create", resource: "images" },
  changes: "configuration",
  http: { method: "PUT", path, status: 201 },
  maxBytes: MAX_IMAGE_BYTES,
});

export const renewImages = procedure({
  name: "images.renew",
  summary: "Sign the uploaded container images again that are under review",
  description:
    "It is needed after an uploader's access was stolen. It covers the images that this node accepts.",
  input: z.strictObject({}),
  output: z.null(),
  right: { verb: "create", resource: "images" },
  changes: "configuration",
  http: { method: "POST", path: `${path}/renew` },
});

export const deleteImage = procedure({
  name: "images.delete",
  summary: "Remove an uploaded container image from all nodes",
  description: "Running containers keep running.",
  input: z.strictObject({
    name: reference.describe("NAME:TAG for all uploads of a tag, or NAME@DIGEST for one image"),
    force: z.boolean().default(false).describe("Delete it even if a deployment or an app uses it"),
  }),
  output: z.null(),
  right: { verb: "delete", resource: "images" },
  changes: "configuration",
  isRevised: true,
  http: { method: "DELETE", path },
});
