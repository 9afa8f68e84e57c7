// The two archive formats: the OCI image layout, and the older format of `docker save`.
import { imageArchitectures } from "@pi-controller/kube/images";
import * as z from "zod";
import {
  type ArchiveFiles,
  blobPath,
  configSchema,
  type Descriptor,
  damaged,
  describe,
  descriptorSchema,
  exposedPortsOf,
  type ImageBlob,
  jsonBlob,
  mediaTypes,
  type PlatformImage,
  platformOf,
} from "./blobs.ts";
import { compressionOf } from "./compression.ts";
import { invalidArchive } from "./tar.ts";

const MAX_MANIFESTS = 500;
const MAX_LAYERS = 256;
const INDEX_TYPES: readonly string[] = [
  mediaTypes.index,
  "application/vnd.docker.distribution.manifest.list.v2+json",
];
const MANIFEST_TYPES: readonly string[] = [
  mediaTypes.manifest,
  "application/vnd.docker.distribution.manifest.v2+json",
];

const indexSchema = z.object({ manifests: z.array(descriptorSchema).max(MAX_MANIFESTS).nullish() });
const manifestSchema = z.object({
  config: descriptorSchema,
  layers: z.array(descriptorSchema).max(MAX_LAYERS).nullish(),
});
const pathSchema = z.string().max(1_024);
const dockerImageSchema = z.object({
  Config: pathSchema,
  RepoTags: z.array(z.string().max(512)).max(MAX_MANIFESTS).nullish(),
  Layers: z.array(pathSchema).max(MAX_LAYERS).nullish(),
});

/**
 * Reads and verifies the images of an archive.
 *
 * @throws MeshError INVALID_ARGUMENT
 */
export async function readImages(files: ArchiveFiles): Promise<readonly PlatformImage[]> {
  if (await usesOciLayout(files)) return readOciLayout(files);
  if (!files.has("manifest.json")) {
    throw invalidArchive(
      "it has neither oci-layout nor manifest.json; create it with `docker save`, not `docker export`",
    );
  }
  const images: PlatformImage[] = [];
  for (const image of await files.json("manifest.json", z.array(dockerImageSchema).max(MAX_MANIFESTS)))
    images.push(await readDockerImage(files, image));
  return images;
}

/**
 * Of the two formats, only the OCI layout can hold several platforms. But Docker's classic image store, which alone adds
 * `repositories`, omits untagged images from it, and in early releases of version 25 wrote wrong lists of layers.
 */
async function usesOciLayout(files: ArchiveFiles): Promise<boolean> {
  if (!files.has("oci-layout")) return false;
  if (!files.has("manifest.json")) return true;
  return !files.has("repositories") && (await readIndex(files, "index.json")).length > 0;
}

async function readIndex(files: ArchiveFiles, path: string): Promise<readonly Descriptor[]> {
  return (await files.json(path, indexSchema)).manifests ?? [];
}

async function readOciLayout(files: ArchiveFiles): Promise<readonly PlatformImage[]> {
  const manifests = await readIndex(files, "index.json");
  const pending = manifests.map((descriptor) => ({
    descriptor,
    names: namesOf(descriptor),
    isNested: false,
  }));
  const images: PlatformImage[] = [];
  // The loop also visits the entries that it appends.
  for (const { descriptor, isNested, names } of pending) {
    // An index lists all platforms, even if only some were saved.
    if (isNested && !(await isSaved(files, descriptor))) continue;
    if (MANIFEST_TYPES.includes(descriptor.mediaType)) {
      images.push(await readOciImage(files, descriptor, names));
    } else if (INDEX_TYPES.includes(descriptor.mediaType)) {
      await files.verified(descriptor);
      const nested = await readIndex(files, blobPath(descriptor.digest));
      pending.push(...nested.map((child) => ({ descriptor: child, names, isNested: true })));
      if (pending.length > MAX_MANIFESTS) throw invalidArchive(`it has more than ${MAX_MANIFESTS} manifests`);
    }
  }
  return images;
}

function namesOf({ annotations }: Descriptor): readonly string[] {
  const name =
    annotations?.["io.containerd.image.name"] ?? annotations?.["org.opencontainers.image.ref.name"];
  // The OCI annotation often holds only a tag, such as `latest`, which does not name an image.
  return name !== undefined && /[/:]/.test(name) ? [name] : [];
}

/** A platform that was not saved may still have its manifest, and the layers that it shares with another. */
async function isSaved(files: ArchiveFiles, { digest, mediaType }: Descriptor): Promise<boolean> {
  if (!files.has(blobPath(digest))) return false;
  if (!MANIFEST_TYPES.includes(mediaType)) return true;
  const { config, layers } = await files.json(blobPath(digest), manifestSchema);
  return [config, ...(layers ?? [])].every((blob) => files.has(blobPath(blob.digest)));
}

async function readOciImage(
  files: ArchiveFiles,
  descriptor: Descriptor,
  names: readonly string[],
): Promise<PlatformImage> {
  const manifest = await files.verified(descriptor);
  const { config, layers } = await files.json(blobPath(descriptor.digest), manifestSchema);
  const content = [await files.verified(config)];
  const settings = await files.json(blobPath(config.digest), configSchema);
  const platform = platformOf(settings);
  // Other platforms are dropped, so their layers are not worth hashing.
  if (imageArchitectures.some((architecture) => platform === `linux/${architecture}`)) {
    for (const layer of layers ?? []) content.push(await files.verified(layer));
  }
  return {
    names,
    platform,
    exposedPorts: exposedPortsOf(settings),
    manifest,
    mediaType: descriptor.mediaType,
    content,
  };
}

/** This format has no manifests, so one is made here. Otherwise each node's containerd would make its own. */
async function readDockerImage(
  files: ArchiveFiles,
  image: z.infer<typeof dockerImageSchema>,
): Promise<PlatformImage> {
  const config = await files.blob(image.Config);
  const namedDigest = /[0-9a-f]{64}/.exec(image.Config)?.[0];
  if (namedDigest !== undefined && config.digest !== `sha256:${namedDigest}`) throw damaged(image.Config);
  const settings = await files.json(image.Config, configSchema);
  const diffIds = settings.rootfs?.diff_ids ?? [];
  const paths = image.Layers ?? [];
  if (paths.length !== diffIds.length)
    throw invalidArchive(`manifest.json and ${image.Config} list different numbers of layers`);
  const content = [config];
  const layers: Descriptor[] = [];
  for (const [index, path] of paths.entries()) {
    const layer = await files.blob(path);
    const compression = compressionOf(await firstChunk(layer));
    // A diff id is the digest of the uncompressed layer. containerd verifies the compressed ones when it unpacks them.
    if (compression === undefined && layer.digest !== diffIds[index]) throw damaged(path);
    content.push(layer);
    layers.push(describe(mediaTypes.layer + (compression === undefined ? "" : `+${compression}`), layer));
  }
  const mediaType = mediaTypes.manifest;
  const manifest = jsonBlob({
    schemaVersion: 2,
    mediaType,
    config: describe(mediaTypes.config, config),
    layers,
  });
  return {
    names: image.RepoTags ?? [],
    platform: platformOf(settings),
    exposedPorts: exposedPortsOf(settings),
    manifest,
    mediaType,
    content,
  };
}

async function firstChunk(blob: ImageBlob): Promise<Uint8Array> {
  for await (const chunk of blob.read()) return chunk;
  return new Uint8Array();
}
