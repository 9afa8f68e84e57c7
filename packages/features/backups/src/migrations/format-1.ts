// The backups of releases up to 0.4.0. Each feature's part translates its own data, in its `schema`.
import { isRegisteredMachine } from "@pi-controller/feature/backup";
import * as z from "zod";
import { meshContentSchema } from "../format/mesh-content.ts";

const UP_TO_0_3_0 =
  "This backup is from version 0.3.0 or earlier, which did not save backup targets, the MQTT password, jobs' secrets and input files, " +
  "tablets, report URLs, meters' totals, or a node's own settings such as its firewall. Set up again those that you had.";

const { shape } = meshContentSchema;

/** Reads `mesh.json`. The remarks name what the release that made the backup never saved. */
export const format1Schema = meshContentSchema
  .omit({ secrets: true })
  .extend({
    /** Since ca314f6b. */
    parts: shape.parts.default({}),
    /** These three since 0.4.0. */
    escrow: z.optional(shape.secrets),
    suspended: shape.suspended.default({}),
    lapsed: shape.lapsed.default([]),
  })
  .transform(({ escrow, ...content }) => ({
    // One list had both the machines, and their names and labels.
    content: { ...content, parts: { ...content.parts, nodes: content.nodes }, secrets: escrow ?? [] },
    remarks: escrow === undefined ? neverSaved(content.nodes) : [],
  }));

function neverSaved(nodes: z.infer<typeof shape.nodes>): string[] {
  const machines = nodes.filter(isRegisteredMachine).map(({ name }) => name);
  const addresses = `These machines are back without their addresses. Where you need one, remove the machine, and add it again: ${machines.join(", ")}.`;
  return machines.length === 0 ? [UP_TO_0_3_0] : [UP_TO_0_3_0, addresses];
}
