import { getTimeZone } from "@pi-controller/client/routes";
import { type Loaded, useChanges, useLoaded } from "../session/session-context.ts";
import { browserTimeZone } from "./browser-time-zone.ts";

/** About every five minutes, for users who may not see events. */
const POLL_EVERY_REFRESHES = 150;

/** Loads the mesh's time zone, and keeps it current. */
export function useMeshTimeZone(): Loaded<{ readonly timeZone: string | null }> {
  const changes = useChanges(({ type }) => type === "mesh.time-zone.changed", POLL_EVERY_REFRESHES);
  return useLoaded((client, call) => client.call(getTimeZone, {}, call), [changes]);
}

/** The zone for a new schedule or rule: the mesh's, or the browser's if it has none. Empty until that is known. */
export function useDefaultTimeZone(): string {
  const { error, value } = useMeshTimeZone();
  return value === null && error === null ? "" : (value?.timeZone ?? browserTimeZone());
}

/** Whether a form should send no zone, so that its schedule follows the mesh's. */
export function useIsMeshTimeZone(timeZone: string): boolean {
  return useMeshTimeZone().value?.timeZone === timeZone;
}
