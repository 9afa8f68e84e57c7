import { getLocation, type LocationView } from "@pi-controller/nodes/contract";
import { type Loaded, useChanges, useLoaded } from "../session/session-context.ts";

/** About every five minutes, for users who may not see events. */
const POLL_EVERY_REFRESHES = 150;

/** Loads the mesh's location, and keeps it current. It needs the right to get the mesh. */
export function useMeshLocation(): Loaded<LocationView> {
  const changes = useChanges(
    ({ type }) => type === "mesh.location.changed" || type === "mesh.time-zone.changed",
    POLL_EVERY_REFRESHES,
  );
  return useLoaded((client, call) => client.call(getLocation, {}, call), [changes]);
}
