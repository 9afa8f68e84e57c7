import type { MeshContent } from "../format/mesh-content.ts";

const UP_TO_0_3_0 =
  "This backup is from version 0.3.0 or earlier, which did not save backup targets, the MQTT password, jobs' secrets and input files, " +
  "tablets, report URLs, meters' totals, or a node's own settings such as its firewall. Set up again those that you had.";

/** The remark that names what the release that made a backup never saved. */
export function neverSaved({ escrow }: Pick<MeshContent, "escrow">): string[] {
  return escrow === undefined ? [UP_TO_0_3_0] : [];
}
