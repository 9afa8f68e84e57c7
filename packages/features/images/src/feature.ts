import { Readable } from "node:stream";
import type { Feature } from "@pi-controller/feature";
import { type BackupOptions, withResources } from "@pi-controller/feature/resources";
import type { SourceFile } from "@pi-controller/hosts";
import type { UploadedImages } from "@pi-controller/kube/images";
import { implement, withDryRun } from "@pi-controller/procedures";
import { implementUpload } from "@pi-controller/procedures/upload";
import { backgroundService, Emitter, type Service } from "@pi-controller/runtime";
import { ImageCatalog, type ImagesContext } from "./catalog.ts";
import {
  deleteImage,
  listImages,
  MAX_SAVED_IMAGE_BYTES,
  renewImages,
  uploadImages,
  uploads,
} from "./contract/index.ts";
import { keepsCopy } from "./keepers.ts";
import type { ImageLibrary } from "./library.ts";
import type { NodeImages } from "./node-images.ts";
import type { ImagesComponents, ImagesOptions, ImagesPorts } from "./ports.ts";
import { type SavedImage, savedImageSchema, statusCollection } from "./records.ts";

export interface ImagesFeature extends Feature {
  readonly catalog: ImageCatalog;
  readonly images: UploadedImages;
  /** For Compose apps, whose nodes download only the images that they run. */
  readonly archives: {
    /** As `UploadedImages.find`. A platform is a name such as `linux/arm64`. */
    find(
      reference: string,
    ): Promise<{ digest: string; platforms: string[]; exposedPorts: readonly number[] } | undefined>;
    /** See `ImageLibrary.fetch`. */
    fetch(digest: string, signal: AbortSignal): Promise<SourceFile>;
  };
}

/** Container images that users upload once, and that nodes fetch from each other. Its parts are loaded on first use. */
export function imagesFeature(
  context: ImagesContext,
  ports: ImagesPorts,
  options: ImagesOptions,
): ImagesFeature {
  const catalog = new ImageCatalog(context);
  const components = { ...context, ...ports, catalog };
  const fetches = new Emitter<void>((error) => context.logger.error({ error }, "Could not report an image"));
  let loaded: Promise<ImageLibrary> | undefined;
  function library(): Promise<ImageLibrary> {
    loaded ??= import("./library.ts").then(({ ImageLibrary }) => new ImageLibrary(components, options));
    return loaded;
  }
  return withResources([[catalog.store, withArchives(components, library)]], {
    procedures: [
      withDryRun(
        implement(uploads.procedures.undo, async (input, call) => (await library()).undo(input, call)),
      ),
      implement(listImages, async () => (await library()).list()),
      implement(renewImages, async (_input, call) => (await library()).renew(call)),
      implement(deleteImage, async ({ force, name }, call) => (await library()).delete(name, force, call)),
    ],
    uploads: [
      implementUpload(uploadImages, async ({ name }, { content }, call) =>
        (await library()).upload(content, name, call),
      ),
    ],
    services: [nodeImagesService(components, fetches)],
    problems: { onRequest: async () => (await import("./problems.ts")).imageProblems(components) },
    images: { find: async (reference) => (await library()).find(reference) },
    archives: {
      async find(reference) {
        const image = await (await library()).resolve(reference);
        if (image === undefined) return undefined;
        const { architectures, digest, exposedPorts } = image;
        return { digest, platforms: architectures.map((name) => `linux/${name}`), exposedPorts };
      },
      async fetch(digest, signal) {
        const archive = await (await library()).fetch(digest, signal);
        fetches.emit();
        return archive;
      },
    },
    catalog,
  } satisfies ImagesFeature);
}

function withArchives(
  components: ImagesComponents,
  library: () => Promise<ImageLibrary>,
): BackupOptions<SavedImage> {
  const limit = `${MAX_SAVED_IMAGE_BYTES / 1024 ** 2} MiB`;
  return {
    description: `Uploaded container images, up to ${limit} in all`,
    stepTitle: "Restore image",
    labelOf: ({ name }) => name,
    list: async () =>
      components.catalog.store.all().length === 0 ? [] : (await import("./backup.ts")).saveImages(components),
    planFor: async (saved, context) => (await import("./backup.ts")).planFor(components, saved, context),
    contents: {
      shape: savedImageSchema.shape,
      put: async ({ archive = "", name }, call) =>
        (await library()).upload(Readable.from([Buffer.from(archive, "base64")]), name, call),
    },
    remarks({ resources: saved }) {
      const held = new Set(saved.filter(({ archive }) => archive !== undefined).map(({ digest }) => digest));
      const missing = saved.filter(({ digest }) => !held.has(digest)).map(({ name }) => name);
      if (missing.length === 0) return [];
      return [`A backup holds only ${limit} of container images. Upload these again: ${missing.join(", ")}.`];
    },
  };
}

/** Protects the images' files from being trimmed, and starts `NodeImages` once this node has or should have an image. */
function nodeImagesService(components: ImagesComponents, fetches: Pick<Emitter<void>, "on">): Service {
  const { catalog, documents, files, logger, ownNode } = components;
  return backgroundService("container images", (subscriptions) => {
    let loaded: Promise<NodeImages> | undefined;
    let wasInCluster = ownNode.get() !== undefined;
    function update(): void {
      wasInCluster = ownNode.get() !== undefined;
      const isNeeded =
        (wasInCluster && catalog.store.deletions().length > 0) ||
        catalog.uploads().some((upload) => wasInCluster || keepsCopy(components, upload)) ||
        documents.own.collection(statusCollection).all().length > 0;
      if (isNeeded)
        loaded ??= import("./node-images.ts").then(({ NodeImages }) => new NodeImages(components));
      withLoaded((images) => images.trigger());
    }
    function withLoaded(use: (images: NodeImages) => void): void {
      loaded?.then(use).catch((error: unknown) => logger.error({ error }, "Could not load container images"));
    }
    subscriptions.add(
      files.keep(({ sha256 }) => catalog.uploads().some(({ file }) => file.sha256 === sha256)),
      catalog.store.observe(update),
      fetches.on(update),
      ownNode.observe(() => {
        if (wasInCluster !== (ownNode.get() !== undefined)) update();
      }),
      () => withLoaded((images) => images.stop()),
    );
    update();
  });
}
