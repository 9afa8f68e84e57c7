import { type PartRestoreRequest, successorsAmong } from "@pi-controller/feature/backup";
import { applyAll, restoreRequest } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { getTemplate, setTemplate } from "./contract/index.ts";
import { manifest } from "./manifest.ts";
import { startLab } from "./testing/lab.ts";

const name = "bench";
const rules = [{ name: "copy", actions: [{ type: "job", job: "copy" }] }];
const spec = { name, labels: { room: "lab" }, devices: [], rules };
const [LOST, OTHER_LOST] = [sampleNodeId(8), sampleNodeId(9)];
/** The first lost node had the name that a member has now. */
const BACKUP = {
  resources: [{ ...spec, jobNodes: [LOST, OTHER_LOST] }],
  nodeNames: { [LOST]: "c", [OTHER_LOST]: "d" },
};

async function start() {
  const { mesh } = await startLab();
  const { dispatcher, features } = mesh.peer("a");
  const part = features.templates.backupParts?.[0] ?? expect.fail("No backup part");
  const [b, c] = [mesh.node("b").id, mesh.node("c").id];
  async function compare(saved: unknown, overrides: Partial<PartRestoreRequest>) {
    const request = { ...restoreRequest({ calls: dispatcher, context: mesh.caller() }), ...overrides };
    return (await part.compare?.(saved, request))?.differences ?? [];
  }
  /** Applies the differences that have no problem. @returns the others */
  async function restore(saved: unknown, overrides: Partial<PartRestoreRequest>) {
    const differences = await compare(saved, overrides);
    await mesh.run(applyAll(differences.filter((each) => !("problem" in each))));
    return differences.filter((each) => "problem" in each);
  }
  const template = () => mesh.call(getTemplate, { name });
  const jobNodes = async () => (await template()).jobNodes;
  return { b, c, compare, jobNodes, mesh, part, restore, template };
}

const choosing = (successors: Record<string, string>) => ({
  successorOf: (node: string) => successors[node],
});

it.each([
  ["a partial restore", undefined],
  ["a replacement of the keys", "new-keys"],
] as const)("%s gives a namesake of a lost node no place in a template's jobNodes", async (_, occasion) => {
  const { jobNodes, mesh, restore } = await start();
  const successorOf = successorsAmong(mesh.peer("a").contextOf(manifest).nodes);
  expect(await restore(BACKUP, { occasion, successorOf })).toEqual([]);
  expect(await jobNodes()).toEqual([]);
});

describe("a restore of the mesh", () => {
  it("gives a lost node's place in a template's jobNodes to its chosen successor", async () => {
    const { c, jobNodes, restore } = await start();
    await restore(BACKUP, choosing({ [LOST]: c }));
    expect(await jobNodes()).toEqual([c]);
  });

  it("keeps a step open for each of a template's jobNodes that is still lost", async () => {
    const { c, restore } = await start();
    expect(await restore(BACKUP, choosing({ [LOST]: c }))).toMatchObject([
      { name: "bench (d in its jobNodes)", problem: expect.stringContaining("d has not been replaced") },
    ]);
  });

  it("adds a successor that is chosen after the template is back to its jobNodes", async () => {
    const { b, c, compare, jobNodes, mesh, restore } = await start();
    const open = (await restore(BACKUP, choosing({ [LOST]: c }))).map((step) => step.name);
    const later = await compare(BACKUP, choosing({ [LOST]: c, [OTHER_LOST]: b }));
    await mesh.run(applyAll(later.filter((step) => open.includes(step.name))));
    expect(await jobNodes()).toEqual([c, b]);
  });

  it("confirms the template's labels of a successor that is chosen later, and of no other node", async () => {
    const { b, c, compare, mesh, restore, template } = await start();
    const labels = { room: "hall" };
    const backup = { ...BACKUP, resources: [{ ...spec, labels, jobNodes: [LOST] }] };
    const open = (await restore(backup, choosing({}))).map((step) => step.name);
    for (const node of ["b", "c"]) await mesh.describe(node, { labels });
    const later = await compare(backup, choosing({ [LOST]: c }));
    await mesh.run(applyAll(later.filter((step) => open.includes(step.name))));
    await mesh.clock.advance(10_000);
    const states = Object.fromEntries((await template()).nodes.map(({ node, state }) => [node, state]));
    expect(states).toEqual({ [b]: "unsigned", [c]: "applied" });
  });

  it("stops waiting for a lost node once the template has been saved without it", async () => {
    const { compare, mesh, restore } = await start();
    await restore(BACKUP, choosing({}));
    await mesh.call(setTemplate, spec);
    expect((await compare(BACKUP, choosing({}))).map((step) => step.name)).toEqual([name]);
  });

  it("does not wait for a node that had left the mesh before the backup", async () => {
    const { part, restore } = await start();
    await restore(BACKUP, choosing({}));
    expect(await restore(await part.save(), choosing({}))).toEqual([]);
  });
});

describe("a replacement of a node", () => {
  async function startReplacing() {
    const lab = await start();
    const { b, c, mesh, part } = lab;
    await mesh.call(setTemplate, { ...spec, jobNodes: [b] });
    const saved: unknown = await part.ofNode?.({ id: b, name: "b" });
    const replace = (suspects: string[] = []) =>
      lab.restore(saved, { ...choosing({ [b]: c }), occasion: "replacement", suspects });
    return { ...lab, replace };
  }

  it("gives the new node the old one's place in a template's jobNodes", async () => {
    const { c, jobNodes, replace } = await startReplacing();
    await replace();
    expect(await jobNodes()).toEqual([c]);
  });

  it("lists a new node only once if a template's jobNodes have it already", async () => {
    const { b, c, jobNodes, mesh, replace } = await startReplacing();
    await mesh.call(setTemplate, { ...spec, jobNodes: [b, c] });
    await replace();
    expect(await jobNodes()).toEqual([c]);
  });

  it("confirms no label that a member has given itself", async () => {
    const { c, mesh, replace, template } = await startReplacing();
    await mesh.describe("c", { labels: spec.labels });
    await replace();
    await mesh.clock.advance(10_000);
    expect((await template()).nodes).toContainEqual(expect.objectContaining({ node: c, state: "unsigned" }));
  });

  it("does not sign a template again that a thief may have signed", async () => {
    const { b, jobNodes, replace } = await startReplacing();
    expect(await replace([name])).toMatchObject([{ problem: expect.stringContaining("thief") }]);
    expect(await jobNodes()).toEqual([b]);
  });

  it("does not sign a template again whose signature is under review", async () => {
    const { mesh, replace } = await startReplacing();
    await mesh.call(setTemplate, { ...spec, jobNodes: [mesh.node("b").id] }, { user: "bob" });
    mesh.users.setProblem("bob", "user-removed");
    expect(await replace()).toMatchObject([{ problem: expect.stringContaining("Review") }]);
  });
});
