import { RecordLoader } from "@pi-controller/feature/lazy-service";
import { changesCollection } from "../records.ts";
import type { DeviceChanges, DeviceChangesComponents } from "./device-changes.ts";

/** Loads the changes of devices as soon as there is one, so that its signature is verified while it is valid. */
export class ChangesLoader extends RecordLoader<DeviceChanges> {
  readonly #components: DeviceChangesComponents;

  constructor(components: DeviceChangesComponents) {
    const { documents, logger, state } = components;
    super(
      "pending device changes",
      {
        logger,
        published: () => documents.mesh.collection(changesCollection),
        isStored: () => state.exists("changes"),
      },
      async () => new (await import("./device-changes.ts")).DeviceChanges(components),
    );
    this.#components = components;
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
