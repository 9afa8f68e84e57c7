import { FileCopies, type FileStore, type StoredFile } from "@pi-controller/files";
import type { CallContext } from "@pi-controller/procedures";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type Behaviour, type ResourceContext, ResourceStore } from "./resources/index.ts";

export interface FileCatalogueContext extends ResourceContext {
  readonly files: Pick<FileStore, "fetch" | "holders" | "keep" | "remove">;
}

type Added<File> = File & { readonly addedBy: string; readonly addedAt: string };

/**
 * Versions of a program that nodes install, as resources whose key starts with `version`. At least three nodes keep a file
 * while it is listed, and remove it afterwards. List this in the feature's `services`, and pass `store` to `withResources`.
 */
export class FileCatalogue<File extends StoredFile & { readonly version: string }> implements Service {
  readonly name: string;
  readonly store: ResourceStore<File>;
  readonly #context: FileCatalogueContext;
  readonly #subscriptions = new Subscriptions();
  /** Only files that a user has signed are removed, or any member could remove any file by listing and unlisting its hash. */
  readonly #removable = new Set<string>();
  readonly #copies: FileCopies<File>;

  constructor(context: FileCatalogueContext, kind: ResourceKind<File, File>, behaviour: Behaviour<File>) {
    const { files } = context;
    const { delete: deletion, save } = kind.rights;
    this.name = `files of ${kind.kind}`;
    this.#context = context;
    this.store = new ResourceStore(context, kind, {
      ...behaviour,
      rightsOf: (name, file) => [file ? save : { ...deletion, name: name.slice(0, name.indexOf("/")) }],
      restorable: (file) =>
        files.holders(file.sha256).length > 0 ? file : "No node has its file any more. Add it again",
      inReview: "stops",
      backup: false,
    });
    this.#copies = new FileCopies(context, {
      name: kind.kind,
      wanted: () => this.store.all().map(({ spec }) => spec),
      fetch: async ({ bytes, sha256 }, signal) => {
        await files.fetch({ bytes, sha256 }, { signal });
        // It may have been deleted during the transfer.
        if (!this.#isListed(sha256)) await files.remove(sha256);
      },
    });
  }

  async start(): Promise<void> {
    this.#subscriptions.add(
      this.#context.files.keep(({ sha256 }) => this.#isListed(sha256)),
      this.store.observe(() => this.#update()),
    );
    await this.#copies.start();
    this.#update();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#copies.stop();
  }

  /** Includes the files that are under review. */
  all(): Added<File>[] {
    const byName = new Map(
      [...this.store.unverified(), ...this.store.all()].map((each) => [each.name, each]),
    );
    return [...byName.values()].map(({ changedAt, changedBy, spec }) => ({
      ...spec,
      addedBy: changedBy,
      addedAt: changedAt,
    }));
  }

  /** Nodes may install only the `confirmed` ones. */
  async views(): Promise<(Added<File> & { holders: NodeId[]; confirmed: boolean })[]> {
    await this.store.log.adopt();
    return Promise.all(
      this.all().map(async (file) => ({
        ...file,
        holders: [...this.#context.files.holders(file.sha256)],
        confirmed: !(await this.store.isUnderReview(this.store.kind.nameOf(file))),
      })),
    );
  }

  async confirmed(): Promise<Added<File>[]> {
    return (await this.views()).filter(({ confirmed }) => confirmed);
  }

  /** Adds a file, or confirms one that is under review. @throws MeshError as `ResourceStore.edit` */
  async add(file: File, call: CallContext): Promise<Added<File>> {
    await this.store.save(file, call);
    const { changedAt, changedBy, spec } = this.store.require(this.store.kind.nameOf(file));
    return { ...spec, addedBy: changedBy, addedAt: changedAt };
  }

  /** @returns false if the version has no files */
  async deleteVersion(version: string, call: CallContext): Promise<boolean> {
    const files = this.all().filter((file) => file.version === version);
    const names = files.map((file) => this.store.kind.nameOf(file));
    this.store.requireRevisions(names, call);
    for (const name of names) await this.store.delete(name, call);
    return names.length > 0;
  }

  #isListed(sha256: string): boolean {
    return this.all().some((file) => file.sha256 === sha256);
  }

  #update(): void {
    const { files, logger } = this.#context;
    for (const { spec } of this.store.all()) this.#removable.add(spec.sha256);
    for (const sha256 of this.#removable) {
      if (this.#isListed(sha256)) continue;
      this.#removable.delete(sha256);
      files.remove(sha256).catch((error: unknown) => {
        logger.warn({ error, sha256 }, "Could not remove a file of a deleted version");
      });
    }
    if (this.#removable.size > 0) this.#copies.trigger();
  }
}
