// Reads a node's logs remotely. Start with `read-log.ts`.
import type { Feature } from "@pi-controller/feature";
import { implement } from "@pi-controller/procedures";
import { showLog } from "./contract/index.ts";
import { type LogComponents, readLog } from "./read-log.ts";

export { RecentLines } from "./recent-lines.ts";

export function logsFeature(components: LogComponents): Feature {
  return { procedures: [implement(showLog, (query) => readLog(components, query))] };
}
