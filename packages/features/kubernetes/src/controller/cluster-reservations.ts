import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { ClusterNode, MeshPinsPort } from "../ports.ts";

export interface ClusterReservationsComponents {
  readonly pins: Pick<MeshPinsPort, "observe" | "recordsOf">;
  readonly nodes: () => readonly ClusterNode[];
  /** All nodes of the mesh. */
  readonly members: () => readonly NodeId[];
  readonly isAlive: (node: NodeId) => boolean;
}

export interface ClusterReservation {
  readonly node: ClusterNode;
  readonly record: ReservationRecord;
}

/** A cluster's reservations as the mesh has replicated them: slightly behind their owners, but known for offline nodes too. */
export class ClusterReservations {
  readonly #components: ClusterReservationsComponents;
  readonly #holder: string;
  readonly #subscriptions = new Map<NodeId, Unsubscribe>();
  readonly #listeners = new Set<() => void>();

  /** @param options.holder the cluster's user name in the mesh */
  constructor(components: ClusterReservationsComponents, options: { readonly holder: string }) {
    this.#components = components;
    this.#holder = options.holder;
  }

  all(): readonly ClusterReservation[] {
    // There is no event for nodes joining or leaving, so subscriptions are also updated here.
    this.#syncSubscriptions();
    return this.#components
      .nodes()
      .flatMap((node) => this.#recordsOf(node.node).map((record) => ({ node, record })));
  }

  /** Whether a running node that has left the cluster still has that reservation. It releases it by itself: see `FormerClusterPinReleaser`. */
  isHeldOutside(name: string): boolean {
    const { isAlive, members, nodes } = this.#components;
    const inside = new Set(nodes().map(({ node }) => node));
    return members()
      .filter((node) => !inside.has(node) && isAlive(node))
      .some((node) => this.#recordsOf(node).some((record) => record.name === name));
  }

  /** Calls back when `all` may have changed. */
  observe(listener: () => void): Unsubscribe {
    this.#listeners.add(listener);
    this.#syncSubscriptions();
    return () => {
      this.#listeners.delete(listener);
      this.#syncSubscriptions();
    };
  }

  #recordsOf(node: NodeId): readonly ReservationRecord[] {
    return this.#components.pins.recordsOf(node).filter(({ holder }) => holder.userName === this.#holder);
  }

  #syncSubscriptions(): void {
    const { nodes, pins } = this.#components;
    const wanted = new Set(this.#listeners.size === 0 ? [] : nodes().map(({ node }) => node));
    for (const [node, unsubscribe] of this.#subscriptions) {
      if (wanted.delete(node)) continue;
      unsubscribe();
      this.#subscriptions.delete(node);
    }
    for (const node of wanted) {
      const unsubscribe = pins.observe(node, () => {
        for (const listener of this.#listeners) listener();
      });
      this.#subscriptions.set(node, unsubscribe);
    }
  }
}
