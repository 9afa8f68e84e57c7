import type { Feature, FeatureContext } from "@pi-controller/feature";
import { ResourceStore, withResources } from "@pi-controller/feature/resources";
import type { manifest } from "@pi-controller/roster/manifest";
import type { Unsubscribe } from "@pi-controller/runtime";
import {
  fieldError,
  LOCATION_FORM,
  locationText,
  type MeshLocation,
  readLocation,
} from "@pi-controller/schema";
import { meshLocation } from "./contract/index.ts";
import { formerLocation } from "./migrations/location.ts";

export interface LocationFeature extends Feature {
  readonly current: () => MeshLocation | undefined;
  /** Calls back when it may have changed, or has been loaded. */
  readonly observe: (listener: () => void) => Unsubscribe;
}

/** The mesh's location. It is personal data, so events and the list of signatures leave out the coordinates. */
export function locationFeature(context: FeatureContext<typeof manifest>): LocationFeature {
  const { events, nodes } = context;
  let location: MeshLocation | undefined;
  const store = new ResourceStore(context, meshLocation, {
    check(typed) {
      const rounded = readLocation(typed.location);
      if (rounded === undefined) throw fieldError("Invalid location: location", "location", LOCATION_FORM);
      return { location: locationText(rounded) };
    },
    async showSetting() {
      const timeZone = context.timeZone() ?? null;
      if (location || timeZone === null) return { location: location ?? null, timeZone, suggestion: null };
      const { principalCity } = await import("./principal-city.ts");
      return { location: null, timeZone, suggestion: await principalCity(timeZone) };
    },
    afterEdit({ after, before }, { correlationId, requester }) {
      const data = { by: requester.userName };
      if (after?.location !== before?.location)
        events.emit("mesh.location.changed", { node: nodes.self, data, correlationId });
    },
    formerly: formerLocation,
  });
  store.observe(() => {
    location = readLocation(store.find()?.spec.location ?? "");
  });
  return withResources([store], {
    current: () => location,
    observe: (listener: () => void) => store.observe(listener),
  });
}
