import type { WritableDocument } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import type { BackupPart, SavedNode } from "@pi-controller/feature/backup";
import { procedure } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, nodeNameSchema } from "@pi-controller/schema";
import { type LostNode, type ReplacementResult, replaceLostNode } from "./contract/index.ts";
import type { PinRestores } from "./ports.ts";
import { lostNodesCollection, lostReservationsCollection, unfinishedRestore } from "./records.ts";

/** The id of a restore's step for an emergency stop, in any layer. Its key is a node's name if the stop is of one node. */
const STOP_STEP = /^(?:earlier-)*emergency-stops\/(?<key>.+)$/;
const AWAITS_STOP =
  "An emergency stop held its outputs, so the restore sets that stop first. Clear it when that is safe, and continue the restore";

/** The part of `backups.replace-node` that runs on the chosen machine. Only the user's own node can sign the rest. */
export const takeOverLostNode = procedure({
  name: "lost-node-successor.take-over",
  summary: "Give this node the name, labels, reservations and devices of a lost node",
  input: replaceLostNode.input,
  output: replaceLostNode.output,
  right: replaceLostNode.right,
  effect: "write",
  at: ({ node }) => node,
});

export interface LostNodesComponents {
  readonly mesh: WritableDocument;
  readonly roster: Pick<FeatureContext["roster"], "describeSelf">;
  readonly pins: Pick<PinRestores, "restoreReservation">;
  readonly parts: () => readonly BackupPart[];
  readonly logger: Logger;
}

/** The nodes of the mesh that this one was restored from. Each waits for a machine to replace it. */
export class LostNodes {
  readonly #components: LostNodesComponents;

  constructor(components: LostNodesComponents) {
    this.#components = components;
  }

  all(): readonly LostNode[] {
    const { mesh, parts } = this.#components;
    const reservations = mesh.collection(lostReservationsCollection).all();
    return mesh
      .collection(lostNodesCollection)
      .all()
      .map((lost) => ({
        id: lost.id,
        name: lost.name,
        ...(lost.displayName === undefined ? {} : { displayName: lost.displayName }),
        model: lost.model,
        devices:
          parts()
            .find(({ name }) => name === "devices")
            ?.countKeptFor?.(lost) ?? 0,
        reservations: reservations.filter(({ node }) => node === lost.id).length,
      }))
      .sort((one, other) => (one.name < other.name ? -1 : 1));
  }

  /**
   * Gives this machine a lost node's name, labels, reservations and devices. A reservation that fails, for example because its bus is
   * disabled, stays listed so that the user can try again. If the restore has yet to bring back an emergency stop that held the
   * node, the machine gets only the name and labels, and the restore does the rest after the stop.
   *
   * @param nameOrId the id is safer, because a hostile member may have taken the same name
   * @throws MeshError NOT_FOUND; ALREADY_EXISTS if another node has taken the name
   */
  async replaceWithSelf(nameOrId: string, correlationId: string): Promise<ReplacementResult> {
    const { logger, mesh, parts, pins, roster } = this.#components;
    const node = this.#get(nameOrId);
    const { displayName, labels, name } = node;
    const update = { name, labels, ...(displayName === undefined ? {} : { displayName }) };
    await roster.describeSelf(update, { correlationId });
    if (this.#awaitsStop(name)) return { reservations: 0, problems: [AWAITS_STOP] };
    const reservations = mesh.collection(lostReservationsCollection);
    const problems: string[] = [];
    let made = 0;
    for (const [id, reservation] of this.#reservationsOf(node)) {
      try {
        await pins.restoreReservation(reservation, `restored-${id}`);
        await reservations.delete(id);
        made++;
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        // A temporary failure that has nothing to do with this pin.
        if (error.code === "UNAVAILABLE") throw error;
        problems.push(`${reservation.name ?? reservation.resource}: ${error.message}`);
      }
    }
    for (const part of parts()) problems.push(...((await part.replaceNode?.(node)) ?? []));
    if (problems.length === 0) await mesh.collection(lostNodesCollection).delete(node.id);
    else
      logger.warn(
        { correlationId, node: name, problems },
        "Could not recreate some reservations of a lost node",
      );
    return { reservations: made, problems };
  }

  /** Discards a lost node and its reservations. @throws MeshError NOT_FOUND */
  async forget(name: string): Promise<void> {
    const node = this.#get(name);
    for (const part of this.#components.parts()) await part.forgetNode?.(node);
    const ids = this.#reservationsOf(node).map(([id]) => id);
    await this.#components.mesh.transact((transaction) => {
      for (const id of ids) transaction.delete(lostReservationsCollection, id);
      transaction.delete(lostNodesCollection, node.id);
    });
  }

  #awaitsStop(name: string): boolean {
    const steps = unfinishedRestore(this.#components.mesh)?.remaining ?? [];
    return steps
      .flatMap(({ id }) => STOP_STEP.exec(id)?.groups?.["key"] ?? [])
      .some((key) => key === name || !nodeNameSchema.safeParse(key).success);
  }

  #get(nameOrId: string): SavedNode {
    const found = this.#components.mesh
      .collection(lostNodesCollection)
      .all()
      .find(({ id, name }) => name === nameOrId || id === nameOrId);
    if (found !== undefined) return found;
    throw new MeshError("NOT_FOUND", `Lost node ${nameOrId} not found`);
  }

  #reservationsOf({ id }: SavedNode) {
    return this.#components.mesh
      .collection(lostReservationsCollection)
      .all()
      .filter(({ node }) => node === id)
      .map((reservation) => [lostReservationKey(reservation), reservation] as const);
  }
}

/** Unique, because a node has at most one granted reservation per resource. */
export function lostReservationKey({
  node,
  resource,
}: {
  readonly node: string;
  readonly resource: string;
}): string {
  return `${node}/${resource}`;
}
