import type { Problem } from "@pi-controller/feature/problems";
import { describe, expect, it } from "vitest";
import { pendingNodeProblems } from "./access-problems.ts";
import { nodeCertificateProblem, rootProblems } from "./certificate-problems.ts";
import { accessIncidentOf } from "./core-problems.ts";
import { memberProblems } from "./member-problems.ts";

const TIME = new Date(0).toISOString();
const titlesOf = (problems: readonly Problem[]): string[] => problems.map(({ title }) => title);

describe("a member", () => {
  const healthy = { forkedPeers: [], unknownTo: [], oldCardFoundAt: undefined };
  const nodes = { self: "a", nameOf: (id: string) => `pi-${id}` };

  it.each([
    [{}, []],
    [{ forkedPeers: ["b"] }, ["Nodes disagree about the mesh's settings"]],
    [{ unknownTo: ["b"] }, ["pi-a is no longer accepted by the mesh"]],
    [{ oldCardFoundAt: TIME }, ["pi-a booted from an old copy of its SD card"]],
  ])("reports %j as %j", (state, titles) => {
    expect(titlesOf(memberProblems(nodes, { ...healthy, ...state }))).toEqual(titles);
  });
});

describe("the root certificate", () => {
  const healthy = { advice: null, notAfter: TIME, replacement: null };

  it.each([
    [{}, []],
    [{ replacement: { endsAt: TIME, isFinished: true } }, []],
    [{ replacement: { endsAt: TIME, isFinished: false } }, ["The root certificate is being replaced"]],
    [{ advice: "unconstrained" as const }, ["Replace the root certificate"]],
    [{ nodesToCertify: ["shed"] }, ["Certificates need your password"]],
  ])("in the state %j gives the advice %j", (state, titles) => {
    expect(titlesOf(rootProblems({ ...healthy, ...state }, "UTC"))).toEqual(titles);
  });

  it("explains the certificates of all nodes when it is about to expire", () => {
    const [root] = rootProblems({ ...healthy, advice: "expires-soon" }, "UTC");
    expect(nodeCertificateProblem("shed", { kind: "root", detail: "", fix: "" }).causes).toEqual([root?.key]);
  });
});

it("lists the same few of many pending nodes, in whatever order they were found", () => {
  const pending = Array.from({ length: 50 }, (_, index) => ({ id: `id-${index}`, name: "pi" }));
  expect(pendingNodeProblems(pending)).toHaveLength(5);
  expect(pendingNodeProblems(pending.toReversed())).toEqual(pendingNodeProblems(pending));
});

it("makes an incident of wrong codes, but not of wrong passwords", () => {
  const data = { userName: "ada", address: "192.0.2.1" };
  expect(accessIncidentOf({ type: "security.second-factor.locked", data })?.title).toBe(
    "Repeated wrong codes for ada",
  );
  expect(accessIncidentOf({ type: "security.login.locked", data })).toBeUndefined();
});
