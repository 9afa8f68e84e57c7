import type { Unsubscribe } from "@pi-controller/runtime";
import type { CoreEvents, MeshEvent, NodeId } from "@pi-controller/schema";

export interface EventInput<Data> {
  /** The node that the event is about. */
  readonly node: NodeId;
  readonly data: Data;
  /** The id of the request that caused the event. Defaults to the event's own id. */
  readonly correlationId?: string | undefined;
}

export type TypedEvent<Data> = Omit<MeshEvent, "data"> & { readonly data: Data };

/** Emits and receives the events of one manifest. `Own` is `EventsOf<typeof manifest>`. */
export interface EventBus<Own> {
  /**
   * Appends an event to this peer's log. Unless its type is local, it is also gossiped, without a delivery guarantee.
   *
   * @throws MeshError UNAVAILABLE when the log is not open
   */
  emit<Type extends keyof Own & string>(type: Type, input: EventInput<Own[Type]>): void;

  /** Calls the listener for each new event of this type, from any node. Core's event types are allowed too. */
  subscribe<Type extends keyof (Own & CoreEvents) & string>(
    type: Type,
    listener: (event: TypedEvent<(Own & CoreEvents)[Type]>) => void,
  ): Unsubscribe;
}
