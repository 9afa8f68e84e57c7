import type { CallContext } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import type { ClusterNode, MeshPinsPort } from "../ports.ts";
import { claimUidOf } from "./wanted.ts";

export interface OrphanedPinsComponents {
  readonly pins: Pick<MeshPinsPort, "recordsOf" | "release">;
  readonly nodes: () => readonly ClusterNode[];
  /** Whether there is an object of that uid which has its pin at that node, by Kubernetes' name. */
  readonly isWanted: (uid: string, kubeName: string) => boolean;
  readonly context: () => CallContext;
  /** As that of `PinClaims`. */
  readonly demandTerm: () => void;
  readonly logger: Logger;
}

/**
 * Reservations that no object stands behind: it was deleted while their node was away, or somebody took the finalizer from it, or
 * it has its pin at another node meanwhile.
 */
export class OrphanedPins {
  readonly #components: OrphanedPinsComponents;
  /** By id, when they were looked for last. */
  #before: ReadonlySet<string> = new Set();

  constructor(components: OrphanedPinsComponents) {
    this.#components = components;
  }

  /** Releases those that were found the last time, too: what the mesh and the cluster say may be some seconds apart. */
  async release(): Promise<void> {
    const { context, demandTerm, isWanted, logger, nodes, pins } = this.#components;
    const call = context();
    const found = nodes().flatMap(({ kubeName, node }) =>
      pins.recordsOf(node).flatMap((record) => {
        const uid = claimUidOf(record.name);
        const isOwn = record.holder.userName === call.requester.userName && uid !== undefined;
        return isOwn && !isWanted(uid, kubeName) ? [{ node, record }] : [];
      }),
    );
    const before = this.#before;
    this.#before = new Set(found.map(({ record }) => record.id));
    demandTerm();
    await Promise.all(
      found
        .filter(({ record }) => before.has(record.id))
        .map(({ node, record }) =>
          pins.release(node, record, call).catch((error: unknown) => {
            logger.debug({ error, node }, "A pin that Kubernetes holds no more is not free yet");
          }),
        ),
    );
  }
}
