import { isRegisteredMachine } from "@pi-controller/feature/backup";
import type { MeshContent } from "../format/mesh-content.ts";

const UP_TO_0_3_0 =
  "This backup is from version 0.3.0 or earlier, which did not save backup targets, the MQTT password, jobs' secrets and input files, " +
  "tablets, report URLs, meters' totals, or a node's own settings such as its firewall. Set up again those that you had.";

/** The remarks that name what the release that made a backup never saved. */
export function neverSaved({ escrow, nodes }: Pick<MeshContent, "escrow" | "nodes">): string[] {
  if (escrow !== undefined) return [];
  const machines = nodes.filter(isRegisteredMachine).map(({ name }) => name);
  const addresses = `These machines are back without their addresses. Where you need one, remove the machine, and add it again: ${machines.join(", ")}.`;
  return machines.length === 0 ? [UP_TO_0_3_0] : [UP_TO_0_3_0, addresses];
}
