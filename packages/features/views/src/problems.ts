import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { Tablet } from "./contract/index.ts";

export function tabletProblems({ name, problem }: Tablet): Problem[] {
  if (problem === undefined) return [];
  return [
    {
      key: `tablet ${name}`,
      severity: "warning",
      title: `The wall tablet ${name} cannot log in`,
      text: asSentence(problem),
      remedy: "If this lasts, remove the tablet and pair it again.",
      page: "views",
      manual: "guides/views#pair-a-wall-tablet",
      right: { verb: "list", resource: "tablets" },
      causes: [`signature tablet ${name}`, `signature tablet ${name} (unverified)`],
    },
  ];
}
