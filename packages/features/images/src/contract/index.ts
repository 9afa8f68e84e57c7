import { imageArchitectures } from "@pi-controller/kube/images";
import { procedure } from "@pi-controller/procedures/contract";
import { uploadProcedure } from "@pi-controller/procedures/upload";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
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
  summary: "Sign the uploaded container images again, so that new nodes accept them",
  description:
    "It is needed after an uploader has changed their password. It covers the images that this node accepts.",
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
  http: { method: "DELETE", path },
});
