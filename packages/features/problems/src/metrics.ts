import { defineMetrics, family, type MetricFamily, type Scrape } from "@pi-controller/feature/metrics";
import type { Problem } from "@pi-controller/feature/problems";
import { SEVERITIES } from "./contract/index.ts";

export const problemMetrics = defineMetrics({
  problems: {
    name: "picontroller_problems",
    help: "Problems that nobody has dismissed. The scope node has a node's own; the scope mesh has no node, and comes from the reporter.",
    type: "gauge",
    labels: ["node", "scope", "severity"],
  },
});

/** Counts one node's problems. Asking the others at each scrape would grow with the square of the mesh. */
export function problemCounts(problems: readonly Problem[], scrape: Scrape): MetricFamily {
  const count = (scope: "node" | "mesh", node: string) => {
    const inScope = problems.filter(({ isMeshWide = false }) => isMeshWide === (scope === "mesh"));
    return SEVERITIES.map((severity) => ({
      labels: { node, scope, severity },
      value: inScope.filter((each) => each.severity === severity).length,
    }));
  };
  // Prometheus treats an empty label as absent.
  const ofMesh = scrape.isReporter ? count("mesh", "") : [];
  return family(problemMetrics.problems, [...count("node", scrape.nodeLabel(scrape.self)), ...ofMesh]);
}
