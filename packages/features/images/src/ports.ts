import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { ImageCatalog, ImagesContext } from "./catalog.ts";

/** A deployment, and an image that it runs or can roll back to. */
export interface ImageUser {
  readonly image: string;
  readonly deployment: string;
}

/** This feature's external dependencies. */
export interface ImagesPorts {
  readonly isInCluster: (node: NodeId) => boolean;
  /** This node's membership: defined from when its K3s has first been ready. */
  readonly ownNode: { get(): object | undefined; observe(listener: () => void): Unsubscribe };
  readonly imageUsers: () => Promise<readonly ImageUser[]>;
}

export interface ImagesOptions {
  /** Where an upload is held while it is verified. It should be on the disk of the file store. */
  readonly spoolDirectory: string;
}

export interface ImagesComponents extends ImagesPorts, ImagesContext {
  readonly catalog: ImageCatalog;
}
