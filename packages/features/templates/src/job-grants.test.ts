import { describe, expect, it } from "vitest";
import { deleteTemplate, nodeTemplates, setTemplate } from "./contract/index.ts";
import { startLab } from "./testing/lab.ts";

const name = "bench";
const labels = { room: "lab" };
const running = (job: string) => ({ name: job, actions: [{ type: "job", job }] });
const DENIED = "is not among the jobNodes of the template bench";
const STRANGER = `12D3KooW${"z".repeat(44)}`;

/** The job's node is `a`. Only `b` has the template's label, and may trigger its jobs. */
async function startGranted() {
  const { mesh, sign } = await startLab();
  const { templates } = mesh.peer("a").features;
  const [b, c] = [mesh.node("b").id, mesh.node("c").id];
  const rules = [running("copy"), { ...running("water"), enabled: false }];
  const spec = { name, labels, devices: [], rules, jobNodes: [b] };
  const save = (changed: object = {}) => mesh.call(setTemplate, { ...spec, prune: true, ...changed });
  const grant = async () => (await templates.grantOf(name)) ?? "";
  const digestFor = (signature: string, node: string, job = "copy") =>
    templates.grantedDigest({ signature, job, node });
  const problems = async () => (await templates.problems?.onRequest?.()) ?? [];
  await save();
  return { b, c, digestFor, grant, mesh, problems, save, sign, signature: await grant(), spec };
}

it("grants only the jobs that a template's enabled rules run", async () => {
  const { b, digestFor, signature } = await startGranted();
  expect(digestFor(signature, b)).toBeTypeOf("string");
  for (const job of ["water", "erase"])
    expect(() => digestFor(signature, b, job)).toThrow("No rule of the template");
});

describe("a template's labels", () => {
  it("grant nothing to a node that has them with a signature, even if the roster does not list it", async () => {
    const { c, digestFor, sign, signature } = await startGranted();
    sign(c, labels);
    expect(() => digestFor(signature, c)).toThrow(DENIED);
  });

  it("grant nothing to a member that lists them for itself, after a save or an undo has confirmed them", async () => {
    const { c, digestFor, grant, mesh, save } = await startGranted();
    await mesh.describe("c", { labels });
    await save({ rules: [{ ...running("copy"), displayName: "Copy" }, running("water")] });
    const saved = await grant();
    expect(() => digestFor(saved, c)).toThrow(DENIED);
    await mesh.call(nodeTemplates.procedures.undo, { name });
    const undone = await grant();
    expect(() => digestFor(undone, c)).toThrow(DENIED);
  });

  it("need not have reached the job's node for a named node to trigger the job", async () => {
    const { c, digestFor, grant, save } = await startGranted();
    await save({ jobNodes: [c] });
    expect(digestFor(await grant(), c)).toBeTypeOf("string");
  });
});

describe("a template's jobNodes", () => {
  it("are a problem until they have each node that follows it", async () => {
    const { b, c, mesh, problems, save } = await startGranted();
    await mesh.describe("c", { labels });
    expect(await problems()).toMatchObject([{ key: "node template labels bench" }]);
    expect((await save()).nodes.map(({ problem }) => problem)).toEqual([
      undefined,
      expect.stringContaining("jobNodes"),
    ]);
    expect(await problems()).toMatchObject([
      { key: "node template jobs bench", text: expect.stringContaining("leave out c.") },
    ]);
    await save({ jobNodes: [b, c] });
    expect(await problems()).toEqual([]);
  });

  it("end the grant of a node that is taken out", async () => {
    const { b, digestFor, grant, save } = await startGranted();
    await save({ jobNodes: [] });
    const signature = await grant();
    expect(() => digestFor(signature, b)).toThrow(DENIED);
  });

  it("must be members", async () => {
    const { b, save } = await startGranted();
    await expect(save({ jobNodes: [b, STRANGER] })).rejects.toHaveProperty("details.fields", [
      { field: "jobNodes[1]", message: "must be a member of the mesh" },
    ]);
  });
});

describe("a template's signature", () => {
  it("ends with a change", async () => {
    const { b, digestFor, save, signature } = await startGranted();
    await save({ rules: [running("copy")] });
    expect(digestFor(signature, b)).toBeUndefined();
  });

  it("outlasts an unchanged save by its author, but not one by another user", async () => {
    const { b, digestFor, mesh, save, signature, spec } = await startGranted();
    await save();
    expect(digestFor(signature, b)).toBeTypeOf("string");
    await mesh.call(setTemplate, spec, { user: "bob" });
    expect(digestFor(signature, b)).toBeUndefined();
  });

  it("ends when the template is deleted", async () => {
    const { b, digestFor, mesh, signature } = await startGranted();
    await mesh.call(deleteTemplate, { name });
    expect(digestFor(signature, b)).toBeUndefined();
  });
});
