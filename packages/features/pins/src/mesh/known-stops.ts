import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { stopsIn } from "../collections.ts";
import type { StopScope } from "../owner/stopping/active-stops.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

export type KnownStopsComponents = Pick<
  GpioUseCaseComponents,
  "documents" | "logger" | "network" | "ownStops" | "procedures" | "settings" | "unpublishedStops"
>;

/** The active stops that this node knows of, including those that a slow or full disk keeps out of the documents. */
export class KnownStops {
  readonly #components: KnownStopsComponents;
  /** The stops that other nodes have confirmed to this one, but could not publish. */
  readonly #reported = new Map<NodeId, readonly EmergencyStop[]>();

  constructor(components: KnownStopsComponents) {
    this.#components = components;
  }

  ofMesh(): EmergencyStop[] {
    return union(this.#components.settings.stops(), this.unpublished("mesh"));
  }

  ofNode(node: NodeId): EmergencyStop[] {
    const { documents, network, ownStops } = this.#components;
    const own = node === network.self ? ownStops?.() : undefined;
    return own === undefined
      ? union(stopsIn(documents.node(node)), this.#reported.get(node) ?? [])
      : [...own];
  }

  /** This node's active stops that are in no document yet. */
  unpublished(scope: StopScope): EmergencyStop[] {
    const all = this.#components.unpublishedStops?.() ?? [];
    return all.filter((each) => each.scope === scope).map(({ stop }) => stop);
  }

  /** Remembers a node's stops until they are published or cleared. */
  remember(node: NodeId, stops: readonly EmergencyStop[]): void {
    if (stops.length === 0 || node === this.#components.network.self) this.#reported.delete(node);
    else this.#reported.set(node, stops);
  }

  /** Forgets the remembered stops of a node that are published, or no longer among its `active` ones. */
  prune(node: NodeId, active: readonly EmergencyStop[]): void {
    const published = stopsIn(this.#components.documents.node(node));
    const stops = this.#reported.get(node) ?? [];
    this.remember(
      node,
      stops.filter((stop) => includes(active, stop) && !includes(published, stop)),
    );
  }

  /** Asks in the background whether remembered stops were cleared through another node. */
  refresh(context: CallContext): void {
    const { logger, procedures } = this.#components;
    for (const node of this.#reported.keys()) {
      procedures.call(pinOwner.describe, { node }, { ...context, signal: undefined }).then(
        ({ stops }) => this.prune(node, stops),
        (error: unknown) => logger.debug({ error, node }, "Could not ask a node for its emergency stops"),
      );
    }
  }
}

function includes(stops: readonly EmergencyStop[], { id }: EmergencyStop): boolean {
  return stops.some((stop) => stop.id === id);
}

function union(first: readonly EmergencyStop[], second: readonly EmergencyStop[]): EmergencyStop[] {
  return [...first, ...second.filter((stop) => !includes(first, stop))];
}
