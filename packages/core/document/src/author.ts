import type { NodeId } from "@pi-controller/schema";
import { HotKeys } from "./content/hot-keys.ts";
import { meshClient } from "./names.ts";

/**
 * This process as a writer. Its epoch is never read from a disk, so no Yjs client id and clock is used twice, whatever
 * the disk has lost.
 */
export class Author {
  readonly self: NodeId;
  /** Names this run in broadcasts and in the generations of this node's document. */
  epoch = "";
  /** The Yjs client id for the mesh document. */
  meshClient = 0;
  /** Its further client ids for the mesh document. */
  hotKeys: HotKeys | undefined;

  constructor(self: NodeId) {
    this.self = self;
  }

  /** Call before the first write. */
  begin(epoch: string): void {
    this.epoch = epoch;
    this.meshClient = meshClient(this.self, epoch);
    this.hotKeys = new HotKeys(this.meshClient);
  }
}
