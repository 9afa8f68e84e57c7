// Nodes that run the whole feature on real file stores. Their K3s is a stub.
import { Readable } from "node:stream";
import type { FeatureContext } from "@pi-controller/feature";
import { TestMesh, type TestNode } from "@pi-controller/feature/testing";
import type { FileStore } from "@pi-controller/files";
import type { CallContext } from "@pi-controller/procedures";
import { Emitter } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ImageList } from "../contract/index.ts";
import { type ImagesFeature, imagesFeature } from "../feature.ts";
import { ImageLibrary } from "../library.ts";
import { manifest } from "../manifest.ts";
import type { ImagesComponents, ImageUser } from "../ports.ts";
import type { ImageClient } from "../root/index.ts";
import { dockerFiles, type TestImage, tarOf } from "./archives.ts";
// Preloaded: the feature's lazy import takes real time, during which the virtual clock would run ahead.
import "../node-images.ts";

/** A node's K3s, which outlives its peer. */
interface K3s {
  /** The digest of each image name that the root helper was asked to import or tag. */
  readonly imported: Map<string, string>;
  isRunning: boolean;
}

type Images = ImagesFeature & { readonly files: FileStore; readonly library: ImageLibrary };

export interface ImageNode {
  readonly files: FileStore;
  readonly library: ImageLibrary;
  readonly k3s: K3s;
  upload(images: readonly TestImage[], caller?: CallContext): Promise<ImageList>;
  joinCluster(): void;
}

/** All nodes are arm64. */
export class ImageMesh extends TestMesh<typeof manifest, { readonly images: Images }> {
  imageUsers: readonly ImageUser[] = [];
  readonly #k3s = new Map<string, K3s>();
  readonly #cluster = new Set<NodeId>();
  readonly #joins = new Emitter<void>((error) => {
    throw error;
  });

  constructor() {
    super({
      manifests: [manifest],
      hasFiles: true,
      features: (context, { node }) => ({ images: this.#createImages(context, node) }),
    });
  }

  async addNode(name: string): Promise<ImageNode> {
    await this.add(name);
    const images = () => this.peer(name).features.images;
    return {
      get files() {
        return images().files;
      },
      get library() {
        return images().library;
      },
      k3s: this.#k3sOf(name),
      upload: async (contents, caller = this.caller({ at: name })) => {
        const archive = Readable.from([await tarOf(dockerFiles(...contents))]);
        return images().library.upload(archive, undefined, caller);
      },
      joinCluster: () => {
        this.#cluster.add(this.node(name).id);
        this.#joins.emit();
      },
    };
  }

  #k3sOf(name: string): K3s {
    const k3s = this.#k3s.get(name) ?? { imported: new Map(), isRunning: true };
    this.#k3s.set(name, k3s);
    return k3s;
  }

  #createImages(context: FeatureContext<typeof manifest>, { directory, id, name }: TestNode): Images {
    const components: Omit<ImagesComponents, "catalog"> = {
      ...context,
      rootClient: () => rootStub(this.#k3sOf(name)),
      ownNode: {
        get: () => (this.#cluster.has(id) ? {} : undefined),
        observe: (listener) => this.#joins.on(listener),
      },
      isInCluster: (node) => this.#cluster.has(node),
      imageUsers: async () => this.imageUsers,
    };
    const options = { spoolDirectory: directory };
    const feature = imagesFeature(components, components, options);
    const library = new ImageLibrary({ ...components, catalog: feature.catalog }, options);
    return { ...feature, files: context.files, library };
  }
}

function rootStub(k3s: K3s): ImageClient {
  const digestOf = (pinned: string): string => pinned.slice(pinned.indexOf("@") + 1);
  return {
    async listImages() {
      if (!k3s.isRunning) throw new MeshError("UNAVAILABLE", "K3s is not running");
      return [...k3s.imported].map(([name, digest]) => ({ name, digest }));
    },
    importImage: async ({ name }) => void k3s.imported.set(name, digestOf(name)),
    tagImage: async ({ name, source }) => void k3s.imported.set(name, digestOf(source)),
    removeImage: async (name) => void k3s.imported.delete(name),
  };
}
