import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { expect, it } from "vitest";
import { clusterMembers, clusterRecord, VERSION } from "../testing/members.fixture.ts";
import type { ViewedNode } from "../views/cluster-view.ts";
import { clusterProblems } from "./cluster-problems.ts";

/** @param spec see `clusterMembers` */
function problemsOf(
  spec: string,
  { drift = [] as string[], state = "member", version = VERSION } = {},
): Problem[] {
  const nodes = clusterMembers(spec).map(
    ({ isAlive, name, role }) =>
      ({ name, isAlive, record: { node: name, role, state }, health: { drift, version } }) as ViewedNode,
  );
  return clusterProblems({ record: clusterRecord(), nodes });
}

it("blames an offline node for a degraded cluster", () => {
  expect(problemsOf("s.a")).toMatchObject([
    { title: "Cluster home is degraded: pi-2 is offline", causes: [nodeProblemKey("pi-2")] },
  ]);
});

it.each([
  ["a.ssa", "running"],
  ["a", "left"],
])("lists one critical problem if the cluster %s has no server %s", (spec, word) => {
  expect(problemsOf(spec)).toMatchObject([
    { severity: "critical", title: `Cluster home has no server ${word}` },
  ]);
});

it("lists a node that an upgrade has left behind", () => {
  expect(problemsOf("s", { version: "v1.36.0+k3s1" })[0]?.remedy).toContain("run the upgrade again");
});

it.each([
  ["v1.37.9+k3s1", `To go back, run it with ${VERSION}`],
  ["v1.38.0+k3s1", `To go back to ${VERSION}, restore a backup`],
])("names the way back from an unfinished upgrade to %s", (version, advice) => {
  expect(problemsOf("s", { version })[0]?.remedy).toContain(advice);
});

it("lists a node that never finished joining", () => {
  expect(problemsOf("s", { state: "joining" })[0]?.title).toContain("has not finished joining");
});

it("leaves a node's drift to that node's own list", () => {
  const drift = ["K3s is stopped"];
  expect(problemsOf("s", { drift })).toEqual([]);
});
