// The API for nodes, their metrics and events. The rules behind it are in `core/roster`.
import type { Feature } from "@pi-controller/feature";
import type { NodeUseCases } from "@pi-controller/roster";
import { nodesBackupPart } from "./backup-part.ts";
import { collectNodeMetrics } from "./metrics.ts";
import { type NodeProceduresComponents, nodeProcedures } from "./procedures.ts";

export { type ClockFeature, clockFeature } from "./clock.ts";
export { type LocationFeature, locationFeature } from "./location.ts";
export { collectNodeMetrics } from "./metrics.ts";
export { type NodeProceduresComponents, nodeProcedures, type ServedNodes } from "./procedures.ts";
export { type ReplacementFeature, replacementFeature } from "./replacement/feature.ts";
export type { ReplacementPorts } from "./replacement/ports.ts";
export { type TimeZoneFeature, timeZoneFeature } from "./time-zone.ts";

/** Lets users list, register, change and remove nodes, and read their metrics and events. */
export function nodesFeature(
  components: NodeProceduresComponents & { readonly roster: Pick<NodeUseCases, "all" | "restoreMachine"> },
): Feature {
  return {
    procedures: nodeProcedures(components),
    metrics: (scrape) => collectNodeMetrics(components.nodes.mesh(), scrape),
    backupParts: [nodesBackupPart(components.roster)],
  };
}
