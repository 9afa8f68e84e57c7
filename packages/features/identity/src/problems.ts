import type { Problem } from "@pi-controller/feature/problems";
import type { Duplicate } from "./duplicate-registry.ts";

/** @param name the node's name */
export function duplicateProblem({ machines, node }: Duplicate, name: string): Problem {
  const places = machines.map(({ hostName, urls }) => urls[0] ?? hostName).join(" and ");
  return {
    key: `identity ${node}`,
    severity: "critical",
    title: `${name} runs on two machines`,
    text: `Its memory card was probably copied. The outputs of ${places} stay in their safe states.`,
    remedy: "Choose which machine to keep on the node's page.",
    page: `nodes/${node}`,
    right: { verb: "get", resource: "nodes", name: node },
    isMeshWide: true,
    alert: { topic: "security" },
  };
}
