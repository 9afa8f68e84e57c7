import { checkLocation } from "@pi-controller/nodes/location-check";
import type { MeshLocation } from "@pi-controller/schema";
import { browserTimeZone } from "../time-zone/browser-time-zone.ts";

/** Today's sunrise and sunset, and a warning if the location does not fit the time zone. */
export function SunCheck({
  location,
  timeZone,
}: {
  readonly location: MeshLocation;
  readonly timeZone: string | null;
}) {
  const { sun, warning } = checkLocation(location, timeZone ?? browserTimeZone(), Date.now());
  return (
    <div role="status">
      <p class="muted">{sun}</p>
      {warning !== null && <p class="problem">{warning}</p>}
    </div>
  );
}
