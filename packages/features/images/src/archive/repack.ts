import type { FileHandle } from "node:fs/promises";
import { type ImageArchitecture, imageArchitectures, parseImageReference } from "@pi-controller/kube/images";
import { MAX_EXPOSED_PORTS } from "../contract/index.ts";
import { ArchiveFiles, blobPath, describe, jsonBlob, mediaTypes, type PlatformImage } from "./blobs.ts";
import { readImages } from "./formats.ts";
import { indexTar, invalidArchive, packTar, type TarEntry } from "./tar.ts";

/** One image with all its architectures, in the form in which nodes import it. */
export interface RepackedImage {
  /** Normalized, each with a tag. */
  readonly names: readonly string[];
  readonly digest: string;
  readonly architectures: readonly ImageArchitecture[];
  /** The lowest TCP ports of its `EXPOSE` instructions. */
  readonly exposedPorts: readonly number[];
  /** An OCI archive that holds this image alone, without a name. It reads from the uploaded file. */
  readonly archive: TarEntry;
}

const UNNAMED = "";

/**
 * Verifies an uploaded archive, and splits it into its images. Platforms that no node can have are left out.
 *
 * @param file an uncompressed tar file, which has to stay open while the result is read
 * @param name a normalized name that replaces those in the archive, which must then hold one image
 * @throws MeshError INVALID_ARGUMENT
 */
export async function repackImages(file: FileHandle, name?: string): Promise<readonly RepackedImage[]> {
  const found = await readImages(new ArchiveFiles(await indexTar(file)));
  const byDigest = new Map<string, RepackedImage>();
  for (const [tag, platforms] of groupByName(found)) {
    const image = repack(tag, platforms);
    if (image === undefined) continue;
    const names = [...(byDigest.get(image.digest)?.names ?? []), ...image.names];
    byDigest.set(image.digest, { ...image, names });
  }
  const images = [...byDigest.values()];
  if (images.length === 0) throw unsupported("it", found);
  if (name !== undefined) {
    if (images.length > 1)
      throw invalidArchive(`it contains ${images.length} images, so a single name cannot be applied`);
    return images.map((image) => ({ ...image, names: [name] }));
  }
  if (images.some(({ names }) => names.length === 0))
    throw invalidArchive("it has an image without a name; give it one, for example with --name my-app:1.0");
  return images;
}

function groupByName(images: readonly PlatformImage[]): ReadonlyMap<string, readonly PlatformImage[]> {
  const groups = new Map<string, PlatformImage[]>();
  for (const image of images) {
    const tags = image.names.flatMap((name) => {
      const reference = parseImageReference(name);
      if (reference === undefined)
        throw invalidArchive(`${JSON.stringify(name.slice(0, 100))} is not a valid image name`);
      return reference.digest === undefined ? [reference.name] : [];
    });
    for (const tag of tags.length > 0 ? tags : [UNNAMED])
      groups.set(tag, [...(groups.get(tag) ?? []), image]);
  }
  return groups;
}

/** @returns undefined for unnamed content that is not an image for nodes, such as an attestation */
function repack(name: string, platforms: readonly PlatformImage[]): RepackedImage | undefined {
  const chosen = imageArchitectures.flatMap((architecture) => {
    const matches = platforms.filter(({ platform }) => platform === `linux/${architecture}`);
    if (name === UNNAMED && new Set(matches.map(({ manifest }) => manifest.digest)).size > 1)
      throw invalidArchive(`it has several ${architecture} images without a name; save them one by one`);
    // Of several variants, builders list the baseline first.
    return matches.slice(0, 1).map((image) => ({ ...image, architecture }));
  });
  if (chosen.length === 0) {
    if (name === UNNAMED) return undefined;
    throw unsupported(name, platforms);
  }
  const index = jsonBlob({
    schemaVersion: 2,
    mediaType: mediaTypes.index,
    manifests: chosen.map(({ architecture, manifest, mediaType }) => ({
      ...describe(mediaType, manifest),
      platform: { architecture, os: "linux" },
    })),
  });
  const blobs = [index, ...chosen.flatMap(({ content, manifest }) => [manifest, ...content])];
  const files = new Map<string, TarEntry>([
    ["oci-layout", jsonBlob({ imageLayoutVersion: "1.0.0" })],
    ["index.json", jsonBlob({ schemaVersion: 2, manifests: [describe(mediaTypes.index, index)] })],
    ...blobs.map((blob) => [blobPath(blob.digest), blob] as const),
  ]);
  return {
    names: name === UNNAMED ? [] : [name],
    digest: index.digest,
    architectures: chosen.map(({ architecture }) => architecture),
    exposedPorts: [...new Set(chosen.flatMap(({ exposedPorts }) => exposedPorts))]
      .toSorted((a, b) => a - b)
      .slice(0, MAX_EXPOSED_PORTS),
    archive: packTar(files),
  };
}

function unsupported(subject: string, images: readonly PlatformImage[]): Error {
  const platforms = [...new Set(images.map(({ platform }) => platform))].slice(0, 10).join(", ");
  return invalidArchive(
    images.length === 0
      ? "it contains no complete image"
      : `${subject} is built for ${platforms}, but nodes need linux/arm64 or linux/amd64`,
  );
}
