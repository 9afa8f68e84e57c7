import { defineResource, setting } from "@pi-controller/procedures/resource";
import { locationSchema } from "@pi-controller/schema";
import * as z from "zod";

export const meshLocation = defineResource({
  ...setting({ verb: "get", resource: "mesh" }, { verb: "update", resource: "mesh" }),
  kind: "location",
  noun: "location",
  path: "/api/v2/mesh/location",
  page: "mesh",
  spec: z.strictObject({
    location: z
      .string()
      .max(100, "must have at most 100 characters")
      .describe("Latitude and longitude, such as 52.52,13.41 or 33.87S,151.21E"),
  }),
  shown: z.object({
    location: locationSchema.nullable(),
    /** The mesh's time zone. */
    timeZone: z.string().nullable(),
    /** While the mesh has no location: the principal city of its time zone, if the node knows it. */
    suggestion: z.object({ city: z.string(), location: locationSchema }).nullable(),
  }),
  verbs: ["get", "set", "delete", "history", "undo"],
  names: { delete: "location.clear" },
  details: {
    get: { summary: "Show the mesh's location", returns: "The location, or null if the mesh has none" },
    set: {
      summary: "Set the mesh's location, for sunrise and sunset",
      description: "It is rounded to 0.01°, which is about 1 km.",
    },
    delete: { description: "Rules then no longer know when the sun rises and sets." },
  },
});
export type LocationView = z.infer<typeof meshLocation.shown>;
export const { get: getLocation, set: setLocation, delete: clearLocation } = meshLocation.procedures;
