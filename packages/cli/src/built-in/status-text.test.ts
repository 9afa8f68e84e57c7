import type { ProblemView } from "@pi-controller/problems/contract";
import { expect, it } from "vitest";
import type { Status } from "./read-status.ts";
import { statusText } from "./status-text.ts";

const withoutList: Status = {
  mesh: "home",
  userName: "ada",
  answeredBy: "pi-a",
  nodes: [{ name: "pi-b", state: "dead", activity: undefined, simulated: false }],
  clusters: [],
  emergencyStops: [],
  operations: [],
  jobs: [{ name: "web", kind: "service", state: "waiting", reason: "exited with code 3" }],
  problems: null,
  dismissedProblems: null,
};
const troubles = ["pi-b", "exited with code 3"];

function problem(title: string): ProblemView {
  const empty = { text: "", remedy: "", page: "", manual: null, since: null, nodes: [], effects: [] };
  return { ...empty, id: "3f9a1c2e", key: title, severity: "warning", title, dismissed: null };
}

it.each(troubles)("mentions %s once if the list of problems has it", (trouble) => {
  const text = statusText({ ...withoutList, problems: troubles.map(problem) });
  expect(text.split(trouble)).toHaveLength(2);
});

it("mentions a node that is down if the list of problems is missing", () => {
  expect(statusText(withoutList)).toContain("pi-b");
});

it("does not pass off a missing list of problems as an empty one", () => {
  expect(statusText(withoutList)).toMatch(/^Problems: +the list is not available from pi-a$/m);
});

it("counts the dismissed problems", () => {
  expect(statusText({ ...withoutList, problems: [], dismissedProblems: 2 })).toMatch(
    /^Problems: +none \(2 dismissed/m,
  );
});
