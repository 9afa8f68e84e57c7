// Nodes that run the whole feature on real file stores. Their documents are in memory, and their root helper is a stub.

import { tmpdir } from "node:os";
import { Readable } from "node:stream";
import type { CollectionDefinition } from "@pi-controller/document";
import { memoryCollection } from "@pi-controller/document/simulated";
import { TestSignatures } from "@pi-controller/feature/testing";
import type { FileStore } from "@pi-controller/files";
import { FilesMesh } from "@pi-controller/files/testing";
import { Emitter, type Service, seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import type { ImageList } from "../contract/index.ts";
import { imagesFeature } from "../feature.ts";
import { type ImageCaller, ImageLibrary } from "../library.ts";
import type { ImagesComponents, ImageUser } from "../ports.ts";
import { type ImageRecord, imagesCollection } from "../records.ts";
import type { ImageClient } from "../root/index.ts";
import { createSignedImages } from "../signed-images.ts";
import { dockerFiles, type TestImage, tarOf } from "./archives.ts";

export const admin: ImageCaller = new TestSignatures().signer("admin");

export interface ImageNode {
  readonly files: FileStore;
  readonly library: ImageLibrary;
  /** The digest of each image name that the root helper was asked to import or tag. */
  readonly imported: Map<string, string>;
  isK3sRunning: boolean;
  upload(images: readonly TestImage[], caller?: ImageCaller): Promise<ImageList>;
  joinCluster(): void;
  stop(): Promise<void>;
  /** Starts the feature anew, on the same disk and K3s. */
  restart(): Promise<void>;
}

/** All nodes are arm64. */
export class ImageMesh {
  readonly clock = new VirtualClock();
  readonly records = memoryCollection<ImageRecord>();
  imageUsers: readonly ImageUser[] = [];
  readonly users = new TestSignatures();
  readonly #files = new FilesMesh();
  readonly #nodes = new Map<string, ImageNode>();
  readonly #cluster = new Set<string>();
  readonly #collections = new Map<string, unknown>([[`mesh/${imagesCollection.name}`, this.records]]);

  async start(id: string): Promise<ImageNode> {
    const { store: files } = await this.#files.start(id);
    const joined = new Emitter<void>((error) => {
      throw error;
    });
    const components = {
      ...this.#shared(id),
      files,
      rootClient: () => rootStub(node),
      ownNode: {
        get: () => (this.#cluster.has(id) ? {} : undefined),
        observe: (listener: () => void) => joined.on(listener),
      },
    } as unknown as ImagesComponents;
    const options = { spoolDirectory: tmpdir() };
    let services: readonly Service[] = [];
    const library = new ImageLibrary(
      { ...components, signedImages: createSignedImages(components) },
      options,
    );
    const node: ImageNode = {
      files,
      library,
      imported: new Map(),
      isK3sRunning: true,
      upload: async (images, caller = admin) =>
        library.upload(Readable.from([await tarOf(dockerFiles(...images))]), undefined, caller),
      joinCluster: () => {
        this.#cluster.add(id);
        joined.emit();
      },
      stop: async () => {
        this.#nodes.delete(id);
        for (const service of services) await service.stop();
      },
      restart: async () => {
        this.#nodes.set(id, node);
        ({ services } = imagesFeature(components, components, options));
        for (const service of services) await service.start(new AbortController().signal);
      },
    };
    await node.restart();
    return node;
  }

  async close(): Promise<void> {
    for (const node of this.#nodes.values()) await node.stop();
    await this.#files.close();
  }

  #shared(self: string): object {
    return {
      clock: this.clock,
      now: () => this.clock.now(),
      logger: silentLogger,
      random: seededRandom(1),
      boardOf: () => ({ architecture: "arm64" }),
      documents: {
        mesh: this.#document("mesh"),
        own: this.#document(self),
        node: (id: string) => this.#document(id),
      },
      nodes: { self, all: () => [...this.#nodes.keys()], isAlive: () => true, nameOf: (id: string) => id },
      signatures: this.users.forNode(),
      trust: this.users,
      isInCluster: (id: string) => this.#cluster.has(id),
      imageUsers: async () => this.imageUsers,
    };
  }

  #document(owner: string): object {
    return {
      collection: ({ name }: CollectionDefinition<object>) => {
        const key = `${owner}/${name}`;
        if (!this.#collections.has(key)) this.#collections.set(key, memoryCollection());
        return this.#collections.get(key);
      },
    };
  }
}

function rootStub(node: ImageNode): ImageClient {
  const digestOf = (pinned: string): string => pinned.slice(pinned.indexOf("@") + 1);
  return {
    async listImages() {
      if (!node.isK3sRunning) throw new MeshError("UNAVAILABLE", "K3s is not running");
      return [...node.imported].map(([name, digest]) => ({ name, digest }));
    },
    importImage: async ({ name }) => void node.imported.set(name, digestOf(name)),
    tagImage: async ({ name, source }) => void node.imported.set(name, digestOf(source)),
    removeImage: async (name) => void node.imported.delete(name),
  };
}
