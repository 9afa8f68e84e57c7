import { undo } from "@pi-controller/feature/resources";
import { requireSigner } from "@pi-controller/feature/signing";
import type { StoredFile } from "@pi-controller/files";
import type { SourceFile } from "@pi-controller/hosts";
import {
  type ImageReference,
  parseImageReference,
  type UploadedImage,
  type UploadedImages,
} from "@pi-controller/kube/images";
import type { CallContext } from "@pi-controller/procedures";
import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { decompressed } from "./archive/compression.ts";
import { type RepackedImage, repackImages } from "./archive/repack.ts";
import { invalidArchive } from "./archive/tar.ts";
import { type CatalogImage, type ImageCatalog, resolveImage, uploadedName } from "./catalog.ts";
import { type ImageList, MAX_IMAGE_BYTES, MAX_IMAGES, uploads } from "./contract/index.ts";
import type { ImagesComponents, ImagesOptions } from "./ports.ts";
import { idOf } from "./records.ts";
import { affectedDeployments, chooseKeepers, expiredUploads } from "./retention.ts";
import { isSystemImage } from "./root/index.ts";
import { spool } from "./spool.ts";
import { imageView } from "./view.ts";

const MAX_WAITING_UPLOADS = 8;

/** The use cases for images: upload, list, renew and delete. */
export class ImageLibrary implements UploadedImages {
  readonly #components: ImagesComponents;
  readonly #options: ImagesOptions;
  readonly #catalog: ImageCatalog;
  /** One upload at a time, so that each sees the disk space and sequence numbers left by the previous one. */
  readonly #uploads = new SerialQueue({
    maxWaiting: MAX_WAITING_UPLOADS,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many images are being uploaded to this node"),
  });

  constructor(components: ImagesComponents, options: ImagesOptions) {
    this.#components = components;
    this.#options = options;
    this.#catalog = components.catalog;
  }

  async find(text: string): Promise<UploadedImage | undefined> {
    const image = await this.resolve(text);
    if (image === undefined) return undefined;
    const { architectures, digest, pinnedReference } = image;
    return { architectures, digest, pinnedReference };
  }

  /** As `find`, with everything that is recorded about the image. */
  async resolve(text: string): Promise<CatalogImage | undefined> {
    const { images } = await this.#catalog.read();
    return resolveImage(images, text);
  }

  /**
   * Downloads an image's archive to this node, or verifies the copy that it has. The copy stays until the image is deleted.
   *
   * @throws MeshError NOT_FOUND unless a validly signed upload has the digest; and as `FileStore.fetch`
   */
  async fetch(digest: string, signal: AbortSignal): Promise<SourceFile> {
    const { files } = this.#components;
    const { images } = await this.#catalog.read();
    const { file } = images.find((image) => image.isConfirmed && image.digest === digest) ?? {};
    if (file === undefined)
      throw new MeshError("NOT_FOUND", `The uploaded image ${digest.slice(0, 19)} is gone. Upload it again`);
    await files.fetch(file, { signal });
    return { path: files.pathOf(file.sha256), sha256: file.sha256 };
  }

  async list(): Promise<ImageList> {
    const { images } = await this.#catalog.read();
    return { items: images.map((image) => imageView(image, this.#components)) };
  }

  /**
   * Verifies a whole archive, and then stores and records its images.
   *
   * @param name replaces the names in the archive
   * @throws MeshError INVALID_ARGUMENT, RESOURCE_EXHAUSTED, PERMISSION_DENIED (the login cannot sign)
   */
  async upload(
    content: AsyncIterable<Uint8Array>,
    name: string | undefined,
    caller: CallContext,
  ): Promise<ImageList> {
    const reference = name === undefined ? undefined : parseName(name);
    if (reference?.digest !== undefined) throw invalidName("must have a tag, not a digest");
    await requireSigner(caller);
    const uploaded = await this.#uploads.run(async () => {
      await using file = await spool(
        decompressed(content),
        this.#options.spoolDirectory,
        this.#components.files,
      );
      const images = await repackImages(file, reference?.name);
      checkUpload(images, (await this.#catalog.read()).images);
      await this.#store(images, caller);
      return images.flatMap(({ names }) => names);
    });
    const { items } = await this.list();
    return { items: items.filter((image) => image.current && uploaded.includes(image.name)) };
  }

  /** Signs the images that this node has accepted, and that are under review, as the caller. */
  async renew(caller: CallContext): Promise<void> {
    const { store } = this.#catalog;
    for (const { name } of store.all()) await store.edit(name, (upload) => upload, caller);
    const { images } = await this.#catalog.read();
    const refused = [...new Set(images.filter(({ isConfirmed }) => !isConfirmed).map(({ name }) => name))];
    if (refused.length === 0) return;
    const message = `This node has never accepted ${refused.slice(0, 10).join(", ")}. Review them with "pictl security signatures renew", or delete them`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }

  /** @throws MeshError INVALID_ARGUMENT, NOT_FOUND, FAILED_PRECONDITION (a deployment uses it) */
  async delete(text: string, force: boolean, caller: CallContext): Promise<void> {
    const { images } = await this.#catalog.read();
    const { name } = parseName(uploadedName(images, text) ?? text);
    const doomed = images.filter((image) => image.name === name || image.pinnedReference === name);
    if (doomed.length === 0) throw new MeshError("NOT_FOUND", `No image ${name} has been uploaded`);
    if (!force) await this.#requireUnused(name, doomed, images);
    // Oldest first, so that the tag does not fall back to an earlier upload in between.
    const names = doomed.toReversed().map((image) => uploads.nameOf(image));
    this.#catalog.store.requireRevisions(names, caller);
    for (const each of names) await this.#catalog.store.delete(each, caller);
  }

  /** An undo may delete the image. @throws MeshError FAILED_PRECONDITION if a deployment uses it; as `undo` */
  async undo(input: z.infer<typeof uploads.procedures.undo.input>, caller: CallContext) {
    const { images } = await this.#catalog.read();
    await this.#requireUnused(
      input.name,
      images.filter(({ id }) => id === idOf(input)),
      images,
    );
    return undo(this.#catalog.store, { name: uploads.nameOf(input), to: input.to }, caller);
  }

  async #requireUnused(
    name: string,
    doomed: readonly CatalogImage[],
    images: readonly CatalogImage[],
  ): Promise<void> {
    const affected = affectedDeployments(doomed, images, await this.#components.imageUsers());
    if (affected.length === 0) return;
    const message = `These deployments run ${name} or can roll back to it: ${affected.join(", ")}. Use --force to delete it anyway`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }

  /** Stores all files before it records any, so that a full disk changes no tag. */
  async #store(images: readonly RepackedImage[], caller: CallContext): Promise<void> {
    const { files } = this.#components;
    const stored = new Map<RepackedImage, StoredFile>();
    const isStored = ({ sha256 }: StoredFile) => [...stored.values()].some((file) => file.sha256 === sha256);
    const release = files.keep(isStored);
    const { signal = new AbortController().signal } = caller;
    try {
      for (const image of images) {
        const expected = { bytes: image.archive.bytes, maxBytes: MAX_IMAGE_BYTES };
        stored.set(image, await files.add(image.archive.read(), expected, { signal }));
      }
      for (const [image, file] of stored) {
        for (const name of image.names) await this.#record(name, { ...image, file }, caller);
      }
    } finally {
      release();
    }
  }

  async #record(
    name: string,
    { architectures, digest, exposedPorts, file }: RepackedImage & { readonly file: StoredFile },
    caller: CallContext,
  ): Promise<void> {
    const earlier = (await this.#catalog.read()).images.filter((image) => image.name === name);
    // Unverified uploads count too, because other nodes may have accepted them. But a forged one must not use up the numbers.
    const counted = earlier.filter(({ isAccepted, sequence }) => isAccepted || sequence < 2 ** 48);
    const upload = {
      sequence: 1 + Math.max(0, ...counted.map(({ sequence }) => sequence)),
      file: { sha256: file.sha256, bytes: file.bytes },
      architectures: [...architectures],
      by: caller.requester.userName,
      keepers: chooseKeepers(this.#components, digest),
    };
    await this.#catalog.store.save({ name, digest, ...upload, exposedPorts: [...exposedPorts] }, caller);
    const { images } = await this.#catalog.read();
    for (const old of expiredUploads(name, images, await this.#components.imageUsers()))
      await this.#catalog.store.delete(uploads.nameOf(old), caller);
  }
}

function checkUpload(images: readonly RepackedImage[], existing: readonly CatalogImage[]): void {
  let count = existing.filter(({ isAccepted }) => isAccepted).length;
  for (const { archive, digest, names } of images) {
    for (const name of names) {
      if (isSystemImage(name)) throw invalidArchive(`${name} is part of K3s, and cannot be replaced`);
      if (archive.bytes > MAX_IMAGE_BYTES) throw invalidArchive(`${name} is larger than 2 GiB`);
      if (!existing.some((image) => image.name === name && image.digest === digest)) count++;
    }
  }
  if (count > MAX_IMAGES)
    throw new MeshError("RESOURCE_EXHAUSTED", `A mesh holds at most ${MAX_IMAGES} images: delete some first`);
}

function parseName(text: string): ImageReference {
  const reference = parseImageReference(text);
  if (reference === undefined) throw invalidName("must be an image name in lower case, such as my-app:1.0");
  return reference;
}

function invalidName(message: string): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid name: ${message}`, {
    fields: [{ field: "name", message }],
  });
}
