import { type Caller, command, type FeatureCli, plainText, tableText } from "@pi-controller/cli-kit";
import {
  listPower,
  type NodeSelection,
  type PowerAction,
  type PowerPlan,
  planPower,
  powerProtections,
  powerStateLabels,
  protectNode,
  restartNodes,
  shutDownNodes,
} from "../contract/index.ts";

export const cli: FeatureCli = {
  commands: [
    command(listPower, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "State", of: ({ state }) => powerStateLabels[state] },
        { title: "Cluster", of: ({ cluster }) => cluster },
        {
          title: "Protected",
          of: ({ protection }) => (protection === null ? "no" : protection.reason || "yes"),
        },
      ],
    }),
    command(planPower, {
      positional: ["nodes"],
      example: "restart --all",
      text: planText,
      problems: ({ nodes }) => (nodes.length === 0 ? ["All selected nodes are skipped"] : []),
    }),
    command(restartNodes, { positional: ["nodes"], example: "-l room=garden", plan: showPlan("restart") }),
    command(shutDownNodes, { positional: ["nodes"], example: "--all", plan: showPlan("shutdown") }),
    command(protectNode, { example: "boiler --reason 'runs the heating'" }),
    command(powerProtections.procedures.history, { name: "power protection-history" }),
    command(powerProtections.procedures.undo, { name: "power undo-protection" }),
  ],
};

function showPlan(action: PowerAction): (client: Caller, selection: NodeSelection) => Promise<string> {
  return async (client, selection) => planText(await client.call(planPower, { action, ...selection }));
}

async function planText({ nodes, remarks, skipped, title }: PowerPlan, width?: number): Promise<string> {
  const notes = [...skipped.map(({ name, reason }) => `Skipped ${name}: ${reason}.`), ...remarks]
    .map((line) => `${plainText(line)}\n`)
    .join("");
  if (nodes.length === 0) return notes;
  const table = await tableText(
    nodes,
    [
      { title: "Node", of: ({ name }) => name },
      { title: "Pins", of: ({ pins }) => pins },
      { title: "Pods", of: ({ pods }) => pods ?? "unknown" },
      {
        title: "Cluster",
        of: ({ cluster, isDrained }) => (isDrained ? `${cluster} (drained first)` : cluster),
      },
    ],
    width,
  );
  return [`${plainText(title)}:\n`, table, notes].filter((part) => part !== "").join("\n");
}
