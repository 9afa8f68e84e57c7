import { createHash, hash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { fieldProblems, problemText } from "@pi-controller/schema";
import * as z from "zod";
import { entryOf, invalidArchive, type TarEntry, type TarLookup } from "./tar.ts";

/** The limit that registries set for a manifest. */
const MAX_JSON_BYTES = 4 * 1024 * 1024;

export const mediaTypes = {
  index: "application/vnd.oci.image.index.v1+json",
  manifest: "application/vnd.oci.image.manifest.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  layer: "application/vnd.oci.image.layer.v1.tar",
} as const;

export const descriptorSchema = z.object({
  mediaType: z.string().max(255),
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/, "must be a SHA-256 digest"),
  size: z.int().min(0),
  annotations: z.record(z.string(), z.string()).nullish(),
});
export type Descriptor = z.infer<typeof descriptorSchema>;

/** A file with the digest that was computed from its content. */
export interface ImageBlob extends TarEntry {
  readonly digest: string;
}

/** An image for one platform, as it was found in an archive. */
export interface PlatformImage {
  /** As written in the archive; not yet validated. */
  readonly names: readonly string[];
  /** Such as `linux/arm64`. */
  readonly platform: string;
  /** The TCP ports of its `EXPOSE` instructions. */
  readonly exposedPorts: readonly number[];
  readonly manifest: ImageBlob;
  readonly mediaType: string;
  /** The configuration and, for a platform that nodes can have, the layers. */
  readonly content: readonly ImageBlob[];
}

export function jsonBlob(value: unknown): ImageBlob {
  const content = Buffer.from(JSON.stringify(value));
  return { ...entryOf(content), digest: `sha256:${hash("sha256", content)}` };
}

export function describe(mediaType: string, { bytes, digest }: ImageBlob): Descriptor {
  return { mediaType, digest, size: bytes };
}

export function blobPath(digest: string): string {
  return `blobs/${digest.replace(":", "/")}`;
}

/** The files of an archive. All methods throw MeshError INVALID_ARGUMENT for a missing or malformed file. */
export class ArchiveFiles {
  readonly #lookup: TarLookup;
  /** Images share layers, which are hashed only once. */
  readonly #blobs = new Map<TarEntry, ImageBlob>();

  constructor(lookup: TarLookup) {
    this.#lookup = lookup;
  }

  has(path: string): boolean {
    return this.#lookup(path) !== undefined;
  }

  async json<T>(path: string, schema: z.ZodType<T>): Promise<T> {
    const entry = this.#entry(path);
    if (entry.bytes > MAX_JSON_BYTES) throw invalidArchive(`${path} is larger than 4 MiB`);
    const text = (await buffer(entry.read())).toString();
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch {
      throw invalidArchive(`${path} is not JSON`);
    }
    const parsed = schema.safeParse(value);
    if (parsed.success) return parsed.data;
    throw invalidArchive(`${path}: ${problemText(fieldProblems(parsed.error).slice(0, 3))}`);
  }

  async blob(path: string): Promise<ImageBlob> {
    const entry = this.#entry(path);
    const known = this.#blobs.get(entry);
    if (known !== undefined) return known;
    const sha256 = createHash("sha256");
    for await (const chunk of entry.read()) sha256.update(chunk);
    const blob = { ...entry, digest: `sha256:${sha256.digest("hex")}` };
    this.#blobs.set(entry, blob);
    return blob;
  }

  /** Finds the blob that a descriptor refers to, and verifies its content. */
  async verified({ digest, size }: Descriptor): Promise<ImageBlob> {
    const blob = await this.blob(blobPath(digest));
    if (blob.digest !== digest || blob.bytes !== size) throw damaged(blobPath(digest));
    return blob;
  }

  #entry(path: string): TarEntry {
    const entry = this.#lookup(path);
    if (entry === undefined) throw invalidArchive(`${path} is missing`);
    return entry;
  }
}

export function damaged(path: string): Error {
  return invalidArchive(`${path} does not match its digest`);
}

const platformPart = z.string().regex(/^\w{0,32}$/, "must be a word such as linux or arm64");

/** The fields that we read from an image's configuration. */
export const configSchema = z.object({
  os: platformPart.default(""),
  architecture: platformPart.default(""),
  rootfs: z.object({ diff_ids: z.array(z.string()).nullish() }).optional(),
  // Only a hint, so a malformed one is no reason to refuse the image.
  config: z.object({ ExposedPorts: z.record(z.string(), z.unknown()) }).catch({ ExposedPorts: {} }),
});

export function exposedPortsOf({ config }: z.infer<typeof configSchema>): number[] {
  return Object.keys(config.ExposedPorts)
    .map((port) => Number(/^(\d+)(?:\/tcp)?$/.exec(port)?.[1]))
    .filter((port) => port >= 1 && port <= 65_535);
}

export function platformOf({ architecture, os }: z.infer<typeof configSchema>): string {
  return `${os || "unknown"}/${architecture || "unknown"}`;
}
