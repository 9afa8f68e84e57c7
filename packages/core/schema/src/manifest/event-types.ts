import { coreManifest } from "./core-manifest.ts";
import type { EventDefinition } from "./events.ts";
import type { Manifest } from "./manifest.ts";

/** Event definitions by type. */
export type EventTypes = ReadonlyMap<string, EventDefinition>;

/** Combines the event types of core and of the given manifests. */
export function eventTypesOf(manifests: readonly Manifest[]): EventTypes {
  return new Map([coreManifest, ...manifests].flatMap(({ events = {} }: Manifest) => Object.entries(events)));
}
