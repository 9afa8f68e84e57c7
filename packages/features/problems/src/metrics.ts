import type { MetricFamily } from "@pi-controller/feature/metrics";
import type { Problem } from "@pi-controller/feature/problems";
import { SEVERITIES } from "./contract/index.ts";

/** Counts one node's problems. Asking the others at each scrape would grow with the square of the mesh. */
export function problemCounts(problems: readonly Problem[]): MetricFamily {
  const byScope = Map.groupBy(problems, ({ isMeshWide }) => (isMeshWide ? "mesh" : "node"));
  return {
    name: "picontroller_problems",
    help: "Problems that nobody has dismissed: this node's own, and those that every node of the mesh sees.",
    type: "gauge",
    samples: (["node", "mesh"] as const).flatMap((scope) =>
      SEVERITIES.map((severity) => ({
        labels: { scope, severity },
        value: byScope.get(scope)?.filter((each) => each.severity === severity).length ?? 0,
      })),
    ),
  };
}
