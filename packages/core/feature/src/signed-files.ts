import type { Collection } from "@pi-controller/document";
import { FileCopies, type FileCopiesComponents, type FileStore, type StoredFile } from "@pi-controller/files";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import {
  SignedCollection,
  type SignedCollectionComponents,
  type SignedCollectionOptions,
} from "./signed-collection.ts";

export interface SignedFilesComponents
  extends SignedCollectionComponents,
    Pick<FileCopiesComponents, "nodes"> {
  readonly files: Pick<FileStore, "fetch" | "holders" | "keep" | "remove">;
}

interface SignedFile extends StoredFile {
  readonly version: string;
  readonly signature: string;
}

type SignedFilesOptions<File extends SignedFile> = Omit<
  SignedCollectionOptions<File, File>,
  "parse" | "whenLapsed"
>;

/** A file as the API shows it. It is `confirmed` while its signature is valid. */
type FileView<File> = Omit<File, "signature"> & { holders: NodeId[]; confirmed: boolean };

/**
 * Versions of a program that nodes install. Users sign the hashes of their files. At least three nodes keep a file while it
 * is listed, and remove it afterwards. List this in the feature's `services`, and `records` in its `signedRecords`.
 */
export class SignedFiles<File extends SignedFile> implements Service {
  readonly name: string;
  readonly records: SignedCollection<File>;
  readonly #components: SignedFilesComponents;
  readonly #options: SignedFilesOptions<File>;
  readonly #subscriptions = new Subscriptions();
  /** Only files that a user has signed are removed, or any member could remove any file by listing and unlisting its hash. */
  readonly #removable = new Set<string>();
  readonly #copies: FileCopies<File>;
  #inEffect: readonly File[] = [];

  constructor(components: SignedFilesComponents, options: SignedFilesOptions<File>) {
    this.name = options.collection.name;
    this.records = new SignedCollection(components, {
      ...options,
      whenLapsed: "ends",
      parse: (file) => file,
    });
    this.#components = components;
    this.#options = options;
    this.#copies = new FileCopies(components, {
      name: this.name,
      wanted: () => this.#inEffect,
      fetch: async ({ bytes, sha256 }, signal) => {
        await components.files.fetch({ bytes, sha256 }, { signal });
        // It may have been deleted during the transfer.
        if (!this.#isListed(sha256)) await components.files.remove(sha256);
      },
    });
  }

  async start(): Promise<void> {
    this.#subscriptions.add(
      this.#components.files.keep(({ sha256 }) => this.#isListed(sha256)),
      this.records.observe(({ inEffect }) => {
        this.#inEffect = inEffect;
        this.#removeUnlisted(inEffect);
        if (inEffect.length > 0) this.#copies.trigger();
      }),
    );
    await this.#copies.start();
    await this.records.start();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await Promise.all([this.#copies.stop(), this.records.stop()]);
  }

  /** Includes the files whose signatures are not valid. */
  all(): readonly File[] {
    return this.#stored.all().filter((file) => this.#stored.get(this.#options.keyOf(file)) === file);
  }

  /** The files that nodes may install, in the order of `all`. */
  async confirmed(): Promise<readonly File[]> {
    const { inEffect } = await this.records.read();
    return this.all().filter((file) => inEffect.includes(file));
  }

  async views(): Promise<FileView<File>[]> {
    const confirmed = await this.confirmed();
    return this.all().map((record) => {
      const { signature: _signature, ...file } = record;
      const holders = [...this.#components.files.holders(record.sha256)];
      return { ...file, holders, confirmed: confirmed.includes(record) };
    });
  }

  /** Stores a record that the user has signed earlier. @throws MeshError as `Collection.put` */
  store(file: File): Promise<void> {
    return this.#stored.put(this.#options.keyOf(file), file);
  }

  /** @returns false if the version has no files */
  async deleteVersion(version: string): Promise<boolean> {
    const files = this.all().filter((file) => file.version === version);
    for (const file of files) await this.records.delete(this.#options.keyOf(file));
    return files.length > 0;
  }

  get #stored(): Collection<File> {
    return this.#components.documents.mesh.collection(this.#options.collection);
  }

  #isListed(sha256: string): boolean {
    return this.all().some((file) => file.sha256 === sha256);
  }

  #removeUnlisted(confirmed: readonly File[]): void {
    const { files, logger } = this.#components;
    for (const { sha256 } of confirmed) this.#removable.add(sha256);
    for (const sha256 of this.#removable) {
      if (this.#isListed(sha256)) continue;
      this.#removable.delete(sha256);
      files.remove(sha256).catch((error: unknown) => {
        logger.warn({ error, sha256 }, "Could not remove a file of a deleted version");
      });
    }
  }
}
