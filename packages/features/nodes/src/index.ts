// The API for nodes, their metrics and events. The rules behind it are in `core/roster`.
import type { Feature } from "@pi-controller/feature";
import { withResources } from "@pi-controller/feature/resources";
import { collectNodeMetrics } from "./metrics.ts";
import { type NamesContext, NodeNames, type PrepareRename } from "./naming.ts";
import { type NodeProceduresComponents, nodeProcedures } from "./procedures.ts";
import { machinesBackupPart } from "./saved-machines.ts";

export { type ClockFeature, clockFeature } from "./clock.ts";
export { type LocationFeature, locationFeature } from "./location.ts";
export { collectNodeMetrics } from "./metrics.ts";
export type { NodeNames, PrepareRename } from "./naming.ts";
export { type NodeProceduresComponents, nodeProcedures, type ServedNodes } from "./procedures.ts";
export { type ReplacementFeature, replacementFeature } from "./replacement/feature.ts";
export type { ReplacementPorts } from "./replacement/ports.ts";
export { type TimeZoneFeature, timeZoneFeature } from "./time-zone.ts";

export interface NodesFeature extends Feature {
  readonly names: NodeNames;
}

export interface NodesPorts extends Omit<NodeProceduresComponents, "clock" | "nodes"> {
  readonly prepareRename?: PrepareRename;
}

/** Lets users list, register, change and remove nodes, and read their metrics and events. */
export function nodesFeature(context: NamesContext, ports: NodesPorts): NodesFeature {
  const { clock, roster } = context;
  const names = new NodeNames(context, ports.prepareRename);
  return withResources([names.store], {
    names,
    procedures: nodeProcedures({ ...ports, clock, nodes: { ...roster, update: names.update.bind(names) } }),
    metrics: (scrape) => collectNodeMetrics(roster.mesh(), scrape),
    backupParts: [machinesBackupPart(roster)],
  });
}
