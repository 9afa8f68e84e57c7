import { procedure } from "@pi-controller/procedures/contract";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import { timeZoneSchema } from "@pi-controller/schema";
import * as z from "zod";

const path = "/api/v2/mesh/time-zone";

/** A schedule or a time rule. Each has a time zone of its own. */
const zonedItemSchema = z.object({ kind: z.enum(["job", "rule"]), name: z.string(), timeZone: z.string() });
export type ZonedItem = z.infer<typeof zonedItemSchema>;

export const meshTimeZone = defineResource({
  ...setting({ verb: "get", resource: "mesh" }, { verb: "update", resource: "mesh" }),
  kind: "time-zone",
  noun: "time zone",
  path,
  page: "mesh",
  spec: z.strictObject({ timeZone: timeZoneSchema.describe("An IANA time zone, such as Europe/Berlin") }),
  shown: z.object({ timeZone: z.string().nullable() }),
  file: { isWritable: true },
  verbs: ["get", "history", "undo"],
  details: {
    get: { returns: "The time zone, or null if the mesh has none", right: "authenticated", effect: "read" },
  },
});
export const getTimeZone = meshTimeZone.procedures.get;

export const setTimeZone = procedure({
  name: "time-zone.set",
  summary: "Set the mesh's time zone",
  description:
    "Alerts, history and CSV files use it at once. Time rules and your own schedules follow it, unless they name a zone.",
  input: meshTimeZone.spec,
  output: z.object({ timeZone: z.string(), inOtherZones: z.array(zonedItemSchema) }),
  returns:
    "The time zone, and the schedules and rules that keep another one, as far as the caller may list them",
  right: { verb: "update", resource: "mesh" },
  changes: "configuration",
  errors: [],
  isRevised: true,
  http: { method: "PUT", path },
});
