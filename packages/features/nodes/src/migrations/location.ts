import type { Formerly } from "@pi-controller/feature/resources";
import { formerSetting } from "@pi-controller/feature/resources/migrations";
import { locationSchema, locationText } from "@pi-controller/schema";
import * as z from "zod";

export const formerLocation: Formerly = {
  sources: formerSetting("location", {
    signedAs: "location",
    schema: () => z.object({ location: locationSchema }),
    read: ({ location }) => ({ content: { location: locationText(location) } }),
  }),
  backup: (saved) =>
    locationSchema
      .transform((location) => ({ resources: [{ location: locationText(location) }] }))
      .safeParse(saved).data,
};
