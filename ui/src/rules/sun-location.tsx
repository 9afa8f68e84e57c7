import { type LocationView } from "@pi-controller/nodes/contract";
import { useMay } from "../context.ts";
import { LocationField } from "../location/location-field.tsx";
import { Part } from "./controls.tsx";

interface Properties {
  readonly mesh: LocationView;
  readonly value: string;
  readonly onChange: (value: string) => void;
}

/** Asks for the location that a rule with sunrise or sunset needs. */
export function SunLocation(properties: Properties) {
  const maySet = useMay()("update", "mesh");
  return (
    <Part title="Location">
      <p>
        Sunrise and sunset need the mesh’s location, which is not set yet.{" "}
        {maySet ? "Saving the rule sets it for the whole mesh." : "Ask an admin to set it."}
      </p>
      {maySet && <LocationField {...properties} />}
    </Part>
  );
}
