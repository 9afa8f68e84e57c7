import { setLocation, setTimeZone } from "@pi-controller/nodes/contract";
import { fieldError } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { useClient, useMay } from "../context.ts";
import { LocationField } from "../location/location-field.tsx";
import { useMeshLocation } from "../location/use-location.ts";
import { browserTimeZone } from "../time-zone/browser-time-zone.ts";
import { TimeZoneField } from "../time-zone/time-zone-field.tsx";
import { useBeforeSubmit } from "./submission.tsx";

/** Another user may set it while this form is open. */
const WHILE_UNSET = { ifMatch: "none" };

interface Properties {
  readonly needsTimeZone: boolean;
  readonly needsLocation: boolean;
  readonly onTimeZone?: (timeZone: string) => void;
}

/** Asks for the settings that a form needs and the mesh lacks. Submitting the form saves them first. */
export function MissingSettings({ needsLocation, needsTimeZone, onTimeZone }: Properties) {
  const client = useClient();
  const maySet = useMay()("update", "mesh");
  const { reload, replace, value: mesh } = useMeshLocation();
  const [timeZone, chooseTimeZone] = useState(browserTimeZone);
  const [location, typeLocation] = useState("");
  const lacksTimeZone = needsTimeZone && mesh?.timeZone === null;
  const lacksLocation = needsLocation && mesh?.location === null;
  useBeforeSubmit(async () => {
    if (!maySet) return;
    // The zone comes first, because the node can then suggest its city for an empty location.
    if (lacksTimeZone) await client.call(setTimeZone, { timeZone }, WHILE_UNSET).finally(reload);
    if (!lacksLocation) return;
    if (location.trim() === "")
      throw fieldError("Invalid location", "location", "sunrise and sunset need your location");
    replace(await client.call(setLocation, { location }, WHILE_UNSET).finally(reload));
  });
  if (mesh === null || !(lacksTimeZone || lacksLocation)) return null;
  const missing = [lacksTimeZone && "time zone", lacksLocation && "location"].filter(Boolean).join(" and ");
  if (!maySet) return <p class="warning">This needs the mesh’s {missing}, which only an admin can set.</p>;
  const choose = (chosen: string) => {
    chooseTimeZone(chosen);
    onTimeZone?.(chosen);
  };
  return (
    <fieldset class="rows">
      <legend class="muted">Needed once, for the whole mesh</legend>
      {lacksTimeZone && <TimeZoneField name="timeZone" value={timeZone} onChange={choose} />}
      {lacksLocation && (
        <LocationField
          mesh={{ ...mesh, timeZone: mesh.timeZone ?? timeZone }}
          value={location}
          onChange={typeLocation}
        />
      )}
    </fieldset>
  );
}
