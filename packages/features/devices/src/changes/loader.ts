import { LazyService } from "@pi-controller/feature/lazy-service";
import { Subscriptions } from "@pi-controller/runtime";
import { changesCollection } from "../records.ts";
import type { DeviceChanges, DeviceChangesComponents } from "./device-changes.ts";

/** Loads the changes of devices as soon as there is one, so that its signature is verified while it is valid. */
export class ChangesLoader extends LazyService<DeviceChanges> {
  readonly #components: DeviceChangesComponents;
  readonly #subscriptions = new Subscriptions();

  constructor(components: DeviceChangesComponents) {
    super(
      "pending device changes",
      async () => new (await import("./device-changes.ts")).DeviceChanges(components),
    );
    this.#components = components;
  }

  override async start(): Promise<void> {
    const published = this.#components.documents.mesh.collection(changesCollection);
    await super.start();
    this.#subscriptions.add(published.observe(() => void this.ifUsed()));
    await this.ifUsed();
  }

  override stop(): Promise<void> {
    this.#subscriptions.end();
    return super.stop();
  }

  /** Never rejects. */
  async ifUsed(): Promise<DeviceChanges | undefined> {
    const { documents, logger, state } = this.#components;
    if (this.loaded !== undefined) return this.loaded;
    if (documents.mesh.collection(changesCollection).all().length === 0 && !state.exists("changes"))
      return undefined;
    return this.load().catch((error: unknown) => {
      logger.warn({ error }, "Could not load the pending changes of devices");
      return undefined;
    });
  }

  /**
   * Whether this node has yet to delete or rename the device that its rules know by this name. A change that is not verified yet
   * counts too.
   */
  isLeaving(name: string): boolean {
    const { catalog, documents, network } = this.#components;
    return documents.mesh
      .collection(changesCollection)
      .all()
      .some((change) => {
        const own = change.node === network.self ? catalog.publishedWithId(change) : undefined;
        if (own === undefined || this.loaded?.follower.remembers(change) === true) return false;
        const takesName = change.text === null || (change.part === "name" && change.name !== own.name);
        return takesName && (own.name === name || own.formerName === name);
      });
  }
}
