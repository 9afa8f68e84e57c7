import type { ProblemView } from "@pi-controller/problems/contract";
import { expect, it } from "vitest";
import { withNodeDisplayNames } from "./node-names.ts";

const nodes = [
  { name: "pi-b", displayName: "Garage Pi" },
  { name: "backup", displayName: "Cellar Pi" },
  { name: "tank", displayName: "Garden Pi" },
];

it.each([
  ["node 1", "pi-b is down", "Garage Pi is down"],
  ["disk", "The disk on pi-b is nearly full", "The disk on Garage Pi is nearly full"],
  ["node 2", "pi-b2 is down", "pi-b2 is down"],
  ["schedule", "backup could not make the scheduled backup", "Cellar Pi could not make the scheduled backup"],
  ["device tank", "tank on pi-b has failed", "tank on Garage Pi has failed"],
])("shows the problem %s, “%s”, as “%s”", (key, title, shown) => {
  const entry = { key, title, text: "", nodes: ["pi-b"] };
  const renamed = { title: shown, nodes: ["Garage Pi"] };
  const problem = { ...entry, effects: [entry] } as unknown as ProblemView;
  expect(withNodeDisplayNames(problem, nodes)).toMatchObject({ ...renamed, effects: [renamed] });
});
