import { procedure } from "@pi-controller/procedures/contract";
import { locationSchema } from "@pi-controller/schema";
import * as z from "zod";

const path = "/api/v2/mesh/location";

const locationViewSchema = z.object({
  location: locationSchema.nullable(),
  /** The mesh's time zone. */
  timeZone: z.string().nullable(),
  /** While the mesh has no location: the principal city of its time zone, if the node knows it. */
  suggestion: z.object({ city: z.string(), location: locationSchema }).nullable(),
});
export type LocationView = z.infer<typeof locationViewSchema>;

export const getLocation = procedure({
  name: "location.get",
  summary: "Show the mesh's location",
  input: z.strictObject({}),
  output: locationViewSchema,
  returns: "The location, or null if the mesh has none",
  right: { verb: "get", resource: "mesh" },
  errors: [],
  isRevised: true,
  http: { method: "GET", path },
});

export const setLocation = procedure({
  name: "location.set",
  summary: "Set the mesh's location, for sunrise and sunset",
  description: "It is rounded to 0.01°, which is about 1 km.",
  input: z.strictObject({
    location: z
      .string()
      .max(100, "must have at most 100 characters")
      .describe("Latitude and longitude, such as 52.52,13.41 or 33.87S,151.21E"),
  }),
  output: locationViewSchema,
  returns: "The rounded location",
  right: { verb: "update", resource: "mesh" },
  changes: "configuration",
  errors: [],
  isRevised: true,
  http: { method: "PUT", path },
});

export const clearLocation = procedure({
  name: "location.clear",
  summary: "Remove the mesh's location",
  description: "Rules then no longer know when the sun rises and sets.",
  input: z.strictObject({}),
  output: z.null(),
  right: { verb: "update", resource: "mesh" },
  changes: "configuration",
  errors: [],
  isRevised: true,
  http: { method: "DELETE", path },
});
