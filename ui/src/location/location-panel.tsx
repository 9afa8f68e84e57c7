import * as contract from "@pi-controller/nodes/contract";
import { locationText } from "@pi-controller/schema";
import { resourceOf } from "../resources/resource.ts";
import { SettingSection } from "../resources/sections.tsx";
import { LocationField } from "./location-field.tsx";
import { SunCheck } from "./sun-check.tsx";

const place = resourceOf({
  noun: "location",
  contract,
  get: contract.getLocation,
  save: contract.setLocation,
  remove: contract.clearLocation,
  words: { add: "Set location", edit: "Change location", remove: "Remove location" },
  draftOf: (view?: contract.LocationView) => ({
    location: view?.location ? locationText(view.location) : "",
  }),
  useForm: ({ field, row }) => ({
    title: "Set the location",
    fields: row && <LocationField {...field("location")} mesh={row} />,
  }),
  useRemoval: () => ({ fields: <p>Rules need it for sunrise and sunset.</p> }),
});

export function LocationPanel() {
  return (
    <SettingSection
      resource={place}
      title="Location"
      lead="Rules need it for sunrise and sunset."
      manual="guides/time"
      isSet={({ location }) => location !== null}
    >
      {({ location, timeZone }) =>
        location !== null && (
          <>
            <p>
              <b>{locationText(location)}</b>
            </p>
            <SunCheck location={location} timeZone={timeZone} />
          </>
        )
      }
    </SettingSection>
  );
}
