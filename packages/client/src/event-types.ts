// The types of events, from the manifests in the catalog.
import type { manifests } from "@pi-controller/catalog/manifests";
import type { PinStateData } from "@pi-controller/pins/contract";
import type { MeshEvent as AnyEvent, coreManifest, EventPage, EventsOf } from "@pi-controller/schema";

type EventOf<Type, Data> = Omit<AnyEvent, "data" | "type"> & { type: Type; data: Data & AnyEvent["data"] };

type EventsIn<Manifest> = Manifest extends unknown
  ? { [Type in keyof EventsOf<Manifest>]: EventOf<Type, EventsOf<Manifest>[Type]> }[keyof EventsOf<Manifest>]
  : never;

/** No manifest declares the changes of pins, which are not logged. */
type KnownEvent =
  | EventOf<"gpio.state.changed", PinStateData>
  | EventsIn<typeof coreManifest | (typeof manifests)[keyof typeof manifests]>;

/** The event types that a filter such as `cluster.node.*,jobs.*` selects. */
type Selected<Filter extends string> = Filter extends `${infer First},${infer Rest}`
  ? Selected<First> | Selected<Rest>
  : Filter extends `${infer Prefix}*`
    ? `${Prefix}${string}`
    : Filter;

/**
 * An event. Checking its `type` tells the fields of its `data`. A newer node may send a type that is not listed.
 *
 * @typeParam Filter narrows it like the filter `type`, as in `MeshEvent<"devices.device.tripped">`
 */
export type MeshEvent<Filter extends string = "*"> = Extract<KnownEvent, { type: Selected<Filter> }>;

export type MeshEventPage = Omit<EventPage, "items"> & { items: MeshEvent[] };
