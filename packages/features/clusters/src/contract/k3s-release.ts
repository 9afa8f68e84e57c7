import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { uploadProcedure } from "@pi-controller/procedures/upload";
import { nodeIdSchema, sha256Schema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

export const releaseFileKinds = ["program", "images"] as const;
export type ReleaseFileKind = (typeof releaseFileKinds)[number];
export const releaseArchitectures = ["arm64", "x64"] as const;
export type ReleaseArchitecture = (typeof releaseArchitectures)[number];

/** The file names of a K3s release, which are the same for every version. */
export const releaseFileNameSchema = z
  .string()
  .regex(
    /^(k3s|k3s-arm64|k3s-airgap-images-(arm64|amd64)\.tar(\.zst|\.gz)?)$/,
    "must be a file of a K3s release: k3s-arm64, k3s, k3s-airgap-images-arm64.tar.zst or k3s-airgap-images-amd64.tar.zst",
  );

/** @param fileName a name that `releaseFileNameSchema` accepts */
export function describeFileName(fileName: string): {
  readonly architecture: ReleaseArchitecture;
  readonly kind: ReleaseFileKind;
} {
  return {
    architecture: fileName.includes("arm64") ? "arm64" : "x64",
    kind: fileName.includes("images") ? "images" : "program",
  };
}

/** A file of a K3s release, identified by its hash. */
export const releaseFileSchema = z.object({
  version: k3sVersionSchema,
  architecture: z.enum(releaseArchitectures),
  kind: z.enum(releaseFileKinds),
  fileName: releaseFileNameSchema,
  sha256: sha256Schema,
  bytes: z.int().positive(),
  /** `download`: verified against the release's checksums. `upload`: supplied by a user. */
  source: z.enum(["download", "upload"]),
  addedBy: z.string(),
  addedAt: timestampSchema,
});
export type ReleaseFile = z.infer<typeof releaseFileSchema>;

export const releaseFileViewSchema = releaseFileSchema.extend({
  /** The nodes that have the file. */
  holders: z.array(nodeIdSchema),
  /** Whether a user with the right to add releases has signed it. Nodes install only confirmed files. */
  confirmed: z.boolean(),
});

/** A transfer of a file into the node that answered the request. */
export const releaseTransferSchema = z.object({
  version: k3sVersionSchema,
  fileName: releaseFileNameSchema,
  source: z.enum(["download", "upload", "import"]),
  /** `waiting`: queued behind other transfers. */
  state: z.enum(["waiting", "running", "done", "failed"]),
  doneBytes: z.int(),
  /** Null while it is not known. */
  totalBytes: z.int().nullable(),
  /** Why the transfer failed. */
  reason: z.string().nullable(),
});
export type ReleaseTransfer = z.infer<typeof releaseTransferSchema>;

export const releaseListSchema = z.object({
  items: z.array(releaseFileViewSchema),
  /** Versions that can be downloaded, the recommended one first; empty without internet. */
  available: z.array(k3sVersionSchema),
  /** The latest transfers of the node that answered the request. */
  transfers: z.array(releaseTransferSchema),
  /** The disk space of that node; null if it cannot be read. */
  room: z.object({ freeBytes: z.int(), usedBytes: z.int() }).nullable(),
});
export type ReleaseList = z.infer<typeof releaseListSchema>;

const releases = "/api/v2/k3s-releases";
const version = k3sVersionSchema.describe("K3s version, such as v1.37.2+k3s1");
const architectures = z
  .array(z.enum(releaseArchitectures))
  .min(1)
  .max(releaseArchitectures.length)
  .default(["arm64"])
  .describe("Processor architectures to download for; x64 is amd64 in the names of the files");

const mayList = { verb: "list", resource: "k3s-releases" } as const;

/** Only a transfer saves one, because that proves that the file exists. */
export const releaseFiles = defineResource({
  kind: "k3s-releases",
  noun: "K3s file",
  limit: 500,
  key: ["version", "fileName"],
  spec: releaseFileSchema.pick({ version: true, fileName: true, sha256: true, bytes: true, source: true }),
  page: "clusters",
  rights: {
    get: mayList,
    save: { verb: "create", resource: "k3s-releases" },
    delete: { verb: "delete", resource: "k3s-releases", name: "version" },
  },
  verbs: ["history", "undo"],
  file: { lists: ["sha256", "bytes"], madeBy: "pictl updates k3s download" },
});

export const listReleases = procedure({
  name: "k3s-releases.list",
  summary: "List the mesh's K3s releases, and the versions that can be downloaded",
  input: z.strictObject({}),
  output: releaseListSchema,
  right: mayList,
  http: { method: "GET", path: releases },
});

export const downloadRelease = procedure({
  name: "k3s-releases.download",
  summary: "Download a K3s release to this node",
  description:
    "Returns at once; `GET /api/v2/k3s-releases` shows the progress. Other nodes fetch the files from this one.",
  input: z.strictObject({ version, architectures }),
  output: z.object({ transfers: z.array(releaseTransferSchema) }),
  right: { verb: "create", resource: "k3s-releases" },
  changes: "configuration",
  http: { method: "POST", path: releases, status: 202 },
});

export const importRelease = procedure({
  name: "k3s-releases.import",
  summary: "Import a K3s release from this node's import directory",
  description:
    "For files that you copied there, for example from a USB drive. Returns at once; `GET /api/v2/k3s-releases` shows the " +
    "progress.",
  input: z.strictObject({ version }),
  output: z.object({ transfers: z.array(releaseTransferSchema) }),
  right: { verb: "create", resource: "k3s-releases" },
  changes: "configuration",
  http: { method: "POST", path: `${releases}/import`, status: 202 },
});

export const confirmRelease = procedure({
  name: "k3s-releases.confirm",
  summary: "Confirm the files of a K3s release again",
  description: "Needed when the access of the user who added them, or the node that they used, was stolen.",
  input: z.strictObject({
    version,
    hashes: z
      .array(sha256Schema)
      .min(1)
      .max(8)
      .describe("SHA-256 checksums of the files to confirm, from pictl updates k3s list -o wide"),
  }),
  output: z.null(),
  right: { verb: "create", resource: "k3s-releases" },
  changes: "configuration",
  http: { method: "POST", path: `${releases}/{version}/confirm` },
});

export const deleteRelease = procedure({
  name: "k3s-releases.delete",
  summary: "Remove the files of a K3s release from all nodes",
  description: "Clusters that run this version keep working.",
  input: z.strictObject({ version }),
  output: z.null(),
  right: { verb: "delete", resource: "k3s-releases", name: "version" },
  changes: "configuration",
  isRevised: true,
  http: { method: "DELETE", path: `${releases}/{version}` },
});

/** The size limit for an upload. */
export const MAX_RELEASE_FILE_BYTES = 2 * 1024 ** 3;

export const uploadReleaseFile = uploadProcedure({
  name: "k3s-releases.upload",
  summary: "Upload a file of a K3s release",
  description:
    "The body is the file, for example from `curl -T k3s-arm64 https://pi-a.local:8080/api/v2/k3s-releases/v1.37.2+k3s1/`.",
  input: z.strictObject({
    version,
    fileName: releaseFileNameSchema.describe("The file to upload"),
    sha256: sha256Schema.optional().describe("Expected SHA-256 checksum of the file"),
  }),
  output: releaseFileSchema,
  right: { verb: "create", resource: "k3s-releases" },
  changes: "configuration",
  http: { method: "PUT", path: `${releases}/{version}/{fileName}`, status: 201 },
  maxBytes: MAX_RELEASE_FILE_BYTES,
});

/** An architecture for messages. K3s's files have another name for x64. */
export function architectureText(architecture: string): string {
  return architecture === "x64" ? "x64 (amd64)" : architecture;
}
