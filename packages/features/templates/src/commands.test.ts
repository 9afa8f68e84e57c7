import { ForgedEdits } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { nodeTemplates, setTemplate } from "./contract/index.ts";
import { startLab } from "./testing/lab.ts";

const template = { name: "bench", labels: { room: "lab" }, devices: [{ name: "led" }], rules: [] };
const script = { name: "load", source: "command" };

it("a template without commands never asks a node for its services", async () => {
  const { bench, mesh } = await startLab();
  await mesh.call(setTemplate, { ...template, jobNodes: [mesh.node("b").id] });
  expect(bench("b").steps).toEqual(["save b-led"]);
});

/** A member publishes an edit with a command, which a user without the right to run jobs has signed. */
async function labWithSmuggledCommand() {
  const lab = await startLab();
  const { mesh } = lab;
  await mesh.call(setTemplate, template);
  mesh.users.setRights("bob", ({ resource }) => resource !== "job-execution");
  const edits = new ForgedEdits(mesh.node("c"), nodeTemplates.kind);
  const genuine = edits.all()[0] ?? expect.unreachable();
  const content = { ...genuine.content, devices: [script], jobNodes: [mesh.node("b").id] };
  await edits.put(edits.altered(genuine, { content, version: genuine.version + 1 }, "bob"));
  await mesh.clock.advance(5_000);
  return lab;
}

it("no node accepts a template with commands from a user who may not run jobs", async () => {
  const { bench } = await labWithSmuggledCommand();
  expect(bench("b").steps).toEqual(["save b-led"]);
});

it("a template with unverified commands cannot be kept from the list of signed records", async () => {
  const { mesh } = await labWithSmuggledCommand();
  const records = (await mesh.peer("a").features.templates.signedRecords?.[0]?.list()) ?? [];
  const smuggled = records.find(({ problem }) => problem !== undefined) ?? expect.unreachable();
  await expect(mesh.run(smuggled.keep(mesh.caller()))).rejects.toThrow(
    "has commands without a valid signature",
  );
});

it("an undo does not bring back the commands of a user who was removed as stolen", async () => {
  const { mesh } = await startLab();
  await mesh.call(setTemplate, { ...template, devices: [...template.devices, script] }, { user: "bob" });
  await mesh.call(setTemplate, { ...template, prune: true });
  mesh.users.removeAsStolen("bob");
  const undoing = mesh.call(nodeTemplates.procedures.undo, { name: template.name });
  await expect(undoing).rejects.toThrow("has commands without a valid signature");
});
