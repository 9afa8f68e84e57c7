import { listProblems, type ProblemView } from "@pi-controller/problems/contract";
import * as z from "zod";
import { tool } from "../tool.ts";

export const readProblems = tool({
  name: "list_problems",
  description: "What is wrong now, with remedies.",
  input: z.strictObject({ all: z.boolean().optional().describe("Also dismissed ones") }),
  needs: [listProblems],
  async read({ all }, mesh) {
    const { items } = await mesh.call(listProblems, { all });
    return { problems: items.map(problemSummary) };
  },
});

function problemSummary({
  dismissed,
  effects,
  id,
  nodes,
  remedy,
  severity,
  since,
  text,
  title,
}: ProblemView): object {
  return {
    id,
    severity,
    title,
    text,
    remedy,
    nodes,
    since: since ?? undefined,
    effects: effects.map((effect) => effect.title),
    dismissedBy: dismissed?.by,
  };
}
