import type { MeshEvent } from "../event.ts";
import { coreManifest } from "./core-manifest.ts";
import type { EventDefinition, EventFormat, EventText } from "./events.ts";
import type { Manifest } from "./manifest.ts";

/** Event definitions by type. */
export type EventTypes = ReadonlyMap<string, EventDefinition>;

/** Combines the event types of core and of the given manifests. */
export function eventTypesOf(manifests: readonly Manifest[]): EventTypes {
  return new Map([coreManifest, ...manifests].flatMap(({ events = {} }: Manifest) => Object.entries(events)));
}

/** Describes an event with the sentence from its manifest. @returns undefined for an unknown type or unexpected data */
export function describeKnownEvent(
  types: EventTypes,
  { data, type }: MeshEvent,
  format: EventFormat,
): EventText | undefined {
  const definition = types.get(type);
  const parsed = definition?.data.safeParse(data);
  return parsed?.success ? definition?.describe(parsed.data, format) : undefined;
}
