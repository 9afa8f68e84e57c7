import { expect, it } from "vitest";
import { deleteTemplate, setTemplate } from "./contract/index.ts";
import { startLab } from "./testing/lab.ts";

const name = "bench";
const running = (job: string) => ({ name: job, actions: [{ type: "job", job }] });

/** The job's node is `a`, and only `b` has the template's label. */
async function startGranted() {
  const { mesh, sign } = await startLab();
  const { templates } = mesh.peer("a").features;
  const save = (...rules: { name: string }[]) =>
    mesh.call(setTemplate, { name, labels: { room: "lab" }, rules, prune: true });
  const disabled = { ...running("water"), enabled: false };
  await save(running("copy"), disabled);
  const signature = (await templates.grantOf(name)) ?? "";
  const digestFor = (job: string, node: string) =>
    templates.grantedDigest({ signature, job, node: mesh.node(node).id });
  return { digestFor, mesh, save, sign };
}

it("grants only the jobs that a template's enabled rules run", async () => {
  const { digestFor } = await startGranted();
  expect(digestFor("copy", "b")).toBeTypeOf("string");
  for (const job of ["water", "erase"]) expect(() => digestFor(job, "b")).toThrow("No rule of the template");
});

it("grants nothing to a node whose label nobody has signed", async () => {
  const { digestFor, mesh } = await startGranted();
  await mesh.describe("c", { labels: { room: "lab" } });
  expect(() => digestFor("copy", "c")).toThrow("No user has confirmed that c has the labels");
});

it("ends a node's grant when a user takes its label away", async () => {
  const { digestFor, mesh, sign } = await startGranted();
  sign(mesh.node("b").id, { room: null });
  expect(() => digestFor("copy", "b")).toThrow("No user has confirmed");
});

it("does not accept the signature of an earlier version", async () => {
  const { digestFor, save } = await startGranted();
  await save(running("copy"));
  expect(digestFor("copy", "b")).toBeUndefined();
});

it("does not accept the signature of a deleted template", async () => {
  const { digestFor, mesh } = await startGranted();
  await mesh.call(deleteTemplate, { name });
  expect(digestFor("copy", "b")).toBeUndefined();
});
