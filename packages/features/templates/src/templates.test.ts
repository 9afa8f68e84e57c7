import { mkdir, rename, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { canonicalJson } from "@pi-controller/document";
import { applyAll, restoreRequest } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import {
  deleteTemplate,
  getTemplate,
  listTemplates,
  nodeTemplates,
  setTemplate,
  type TemplateSpec,
} from "./contract/index.ts";
import { manifest } from "./manifest.ts";
import { startLab } from "./testing/lab.ts";

const name = "bench";
const labels = { room: "lab" };
const SETTLE_MS = 60_000;

const specWith = (row: string): TemplateSpec => ({ name, labels: { row }, devices: [], rules: [] });

describeKind(nodeTemplates, async () => ({
  mesh: (await startLab()).mesh,
  specs: [specWith("1"), specWith("2"), specWith("3")],
}));

describeFormer(nodeTemplates, async () => {
  const spec = specWith("1");
  const record = { name, version: 7, content: JSON.stringify(spec) };
  return {
    mesh: (await startLab()).mesh,
    key: name,
    record,
    signed: canonicalJson({ kind: "node template", ...record }),
    forged: { content: JSON.stringify(specWith("2")) },
    spec,
    backup: [spec],
  };
});

async function startWith(entries: Partial<TemplateSpec> = { devices: [{ name: "led" }] }) {
  const { bench, mesh, sign } = await startLab();
  const save = (changed: Partial<TemplateSpec> = entries) =>
    mesh.call(setTemplate, { name, labels, prune: true, ...changed });
  const states = async () => {
    await mesh.clock.advance(SETTLE_MS);
    return (await mesh.call(getTemplate, { name })).nodes.map((node) => `${node.name} ${node.state}`);
  };
  /** As a user does. */
  const label = async (node: string, before: typeof labels | {}, after: typeof before) => {
    await mesh.describe(node, { labels: after });
    sign(mesh.node(node).id, {
      ...Object.fromEntries(Object.keys(before).map((key) => [key, null])),
      ...after,
    });
    await mesh.clock.advance(SETTLE_MS);
  };
  await save();
  return { bench, label, mesh, save, sign, states };
}

type Mesh = Awaited<ReturnType<typeof startLab>>["mesh"];

/** What the restore of a backup with this template would do. */
async function differencesOf(mesh: Mesh, spec: TemplateSpec) {
  const { dispatcher, features } = mesh.peer("a");
  const request = restoreRequest({ calls: dispatcher, context: mesh.caller() });
  const saved = { resources: [spec], nodeNames: {} };
  return (await features.templates.backupParts?.[0]?.compare?.(saved, request))?.differences ?? [];
}

async function problemsAt(mesh: Mesh, node: string): Promise<string[]> {
  await mesh.clock.advance(SETTLE_MS);
  const problems = (await mesh.peer(node).features.templates.problems?.onRequest?.()) ?? [];
  return problems.map(({ text, title }) => `${title}. ${text}`);
}

describe("a template's problems", () => {
  it("name a node that fails, until it has applied the template", async () => {
    const { bench, mesh, save } = await startWith({});
    bench("b").refused.add("b-led");
    await save({ devices: [{ name: "led" }] });
    expect(await problemsAt(mesh, "a")).toEqual([
      expect.stringContaining("failed on b: b-led: Its pin is taken"),
    ]);
    bench("b").refused.clear();
    await mesh.restart("b");
    expect(await problemsAt(mesh, "a")).toEqual([]);
  });

  it.each([
    ["loses its label", "lab", null],
    ["gets its label back", null, "lab"],
  ])("name a node that %s while it is off", async (_, before, after) => {
    const { mesh, sign, states } = await startWith();
    const { id } = mesh.node("b");
    sign(id, { room: before });
    await mesh.clock.advance(SETTLE_MS);
    await mesh.stop("b");
    sign(id, { room: after });
    expect(await states()).toEqual(["b pending"]);
    expect(await problemsAt(mesh, "a")).toEqual([expect.stringContaining("pending on b")]);
  });

  it("name a node whose label nobody has signed", async () => {
    const { mesh } = await startWith();
    await mesh.describe("c", { labels });
    expect(await problemsAt(mesh, "a")).toEqual([expect.stringContaining("the labels of c")]);
  });
});

describe("a node that cannot read its file of instances", () => {
  async function startUnreadable() {
    const lab = await startWith();
    const { mesh } = lab;
    const file = join(mesh.node("b").directory, manifest.stateFiles.instances.name);
    await lab.states();
    await mesh.stop("b");
    await rename(file, `${file}.aside`);
    await mkdir(file);
    await mesh.start("b");
    const repair = () => rmdir(file).then(() => rename(`${file}.aside`, file));
    return { ...lab, repair };
  }

  it("starts, and holds up neither its rules nor its outputs", async () => {
    const { bench, mesh } = await startUnreadable();
    const { templates } = mesh.peer("b").features;
    await mesh.run(templates.prepare());
    await mesh.run(templates.catchUp("b-led"));
    expect(await mesh.call(getTemplate, { name }, { at: "b" })).toMatchObject({ nodes: [{ name: "b" }] });
    expect(bench("b").steps).toEqual(["save b-led"]);
  });

  it("reports that, and applies a change once it can", async () => {
    const { bench, mesh, repair, save, states } = await startUnreadable();
    await save({ devices: [{ name: "fan" }] });
    expect(await problemsAt(mesh, "b")).toEqual([expect.stringContaining("cannot read its file")]);
    await repair();
    expect(await states()).toEqual(["b applied"]);
    expect([...bench("b").held]).toEqual(["b-fan"]);
  });
});

describe("a template's labels", () => {
  it("confirms those of its nodes when a change is undone", async () => {
    const { mesh, save, states } = await startWith();
    await save({ devices: [{ name: "led", displayName: "Light" }] });
    await mesh.describe("c", { labels });
    await mesh.call(nodeTemplates.procedures.undo, { name });
    expect(await states()).toEqual(["b applied", "c applied"]);
  });

  it("gives its devices only to the nodes that have them", async () => {
    const { bench, states } = await startWith();
    expect(await states()).toEqual(["b applied"]);
    expect(["a", "b", "c"].map((node) => bench(node).steps)).toEqual([[], ["save b-led"], []]);
  });

  it("reaches a node that a user labels later", async () => {
    const { bench, label } = await startWith();
    await label("c", {}, labels);
    expect(bench("c").steps).toEqual(["save c-led"]);
  });

  it("ignores a label that a member has written without a signature", async () => {
    const { bench, mesh, states } = await startWith();
    await mesh.describe("c", { labels });
    await mesh.restart("c");
    expect(await states()).toEqual(["b applied", "c unsigned"]);
    expect(bench("c").steps).toEqual([]);
  });

  it("stops nothing if a member removes one without a signature", async () => {
    const { bench, mesh, states } = await startWith();
    await mesh.describe("b", { labels: {} });
    await mesh.restart("b");
    expect(await states()).toEqual(["b unsigned"]);
    expect(bench("b").steps).toEqual(["save b-led"]);
  });

  it("confirms a label that nobody has signed when it is saved again, and says so", async () => {
    const { mesh, save, states } = await startWith();
    await mesh.describe("c", { labels });
    expect((await save()).nodes.map(({ confirms }) => confirms)).toEqual([undefined, ["room=lab"]]);
    expect(await states()).toEqual(["b applied", "c applied"]);
  });

  it("confirms the labels of its nodes when it is restored from a backup", async () => {
    const { bench, mesh } = await startLab();
    await mesh.run(
      applyAll(await differencesOf(mesh, { name, labels, devices: [{ name: "led" }], rules: [] })),
    );
    await mesh.clock.advance(SETTLE_MS);
    expect(bench("b").steps).toEqual(["save b-led"]);
  });

  it("shows in a dry run which labels it would confirm, and changes nothing", async () => {
    const { mesh, states } = await startWith();
    await mesh.describe("c", { labels });
    expect((await mesh.call(setTemplate, { name, labels, prune: true, dryRun: true })).nodes).toMatchObject([
      { name: "b" },
      { name: "c", state: "pending", confirms: ["room=lab"] },
    ]);
    expect(await states()).toEqual(["b applied", "c unsigned"]);
    expect((await mesh.call(getTemplate, { name })).devices).toEqual([{ name: "led" }]);
  });

  it("stops the devices and deletes none when a user removes one", async () => {
    const { bench, label, states } = await startWith();
    await label("b", labels, {});
    expect(await states()).toEqual([]);
    expect(bench("b").steps).toEqual(["save b-led", "stop b-led"]);
  });
});

describe("taking entries out of a template", () => {
  const entries = { devices: [{ name: "led" }, { name: "fan" }], rules: [{ name: "fan" }] };
  const fewer = { name, labels, devices: [{ name: "fan" }], rules: [] };

  it.each([false, true])("is refused without prune, and names them (dry run: %s)", async (dryRun) => {
    const { bench, mesh, states } = await startWith(entries);
    await expect(mesh.call(setTemplate, { ...fewer, dryRun })).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      details: { fields: [{ field: "prune", message: expect.stringContaining("device led, rule fan") }] },
    });
    expect(await states()).toEqual(["b applied"]);
    expect(bench("b").held).toContain("b-led");
  });

  it("deletes their instances with prune", async () => {
    const { bench, mesh } = await startWith(entries);
    await mesh.call(setTemplate, { ...fewer, prune: true });
    expect(bench("b").held).not.toContain("b-led");
  });

  it("only stops their instances on a node whose label was removed without a signature", async () => {
    const { bench, mesh, save } = await startWith(entries);
    await mesh.describe("b", { labels: {} });
    bench("b").steps.length = 0;
    await save({ devices: [{ name: "fan" }] });
    await mesh.clock.advance(SETTLE_MS);
    expect(bench("b").steps).toEqual(["stop b-fan", "stop b-led"]);
  });

  it("is not done by undoing the template's creation", async () => {
    const { bench, mesh, states } = await startWith();
    await expect(mesh.call(nodeTemplates.procedures.undo, { name })).rejects.toThrow(
      "Nodes would delete its",
    );
    expect([await states(), [...bench("b").held]]).toEqual([["b applied"], ["b-led"]]);
  });

  it("is not done by the restore of an older backup", async () => {
    const { mesh } = await startWith(entries);
    expect(await differencesOf(mesh, fewer)).toMatchObject([
      { problem: expect.stringContaining("device led, rule fan") },
    ]);
  });
});

describe("an owner's rule that equals the template's", () => {
  const rules = [{ name: "warn" }];

  it("outlives its entry if it was there before the template", async () => {
    const { bench, mesh } = await startLab();
    bench("b").held.add("b-warn");
    for (const entries of [{ rules }, {}])
      await mesh.call(setTemplate, { name, labels, prune: true, ...entries });
    expect(bench("b").steps).toEqual(["save b-warn", "stop b-warn"]);
  });

  it("outlives its entry after the node's label was removed and given back", async () => {
    const { bench, label, save } = await startWith({});
    bench("b").held.add("b-warn");
    await save({ rules });
    await label("b", labels, {});
    await label("b", {}, labels);
    await save({});
    expect(bench("b").held).toContain("b-warn");
  });

  it("outlives its entry if it was made while the node lacked the label", async () => {
    const { bench, label, save } = await startWith({});
    await label("b", labels, {});
    bench("b").held.add("b-warn");
    await save({ rules });
    await label("b", {}, labels);
    await save({});
    expect(bench("b").held).toContain("b-warn");
  });

  it("outlives an entry that is removed twice", async () => {
    const { bench, save } = await startWith({});
    bench("b").held.add("b-warn");
    for (const entries of [{ rules }, {}, { rules }, {}]) await save(entries);
    expect(bench("b").held).toContain("b-warn");
  });

  it("is told from the template's own rule after the label was given back", async () => {
    const { bench, label, save } = await startWith({ rules });
    await label("b", labels, {});
    await label("b", {}, labels);
    await save({});
    expect(bench("b").held).not.toContain("b-warn");
  });
});

describe("applying a template", () => {
  const devices = [{ name: "heater" }];
  const rules = [{ name: "hot", block: ["heater"] }, { name: "boost" }];

  it("starts no other rule while a block fails", async () => {
    const { bench, save } = await startWith({});
    bench("b").refused.add("b-hot");
    const { nodes } = await save({ devices, rules });
    expect(nodes).toMatchObject([{ state: "failed", problem: "b-hot: Its pin is taken" }]);
    expect(bench("b").steps).toEqual(["save b-heater"]);
  });

  it("keeps a block until the one that replaces it runs", async () => {
    const { bench, save } = await startWith({ devices, rules });
    bench("b").refused.add("b-hotter");
    await save({ devices, rules: [{ name: "hotter", block: ["heater"] }] });
    expect(bench("b").held).toContain("b-hot");
  });

  it("brings a deleted template's devices back with an undo", async () => {
    const { bench, mesh, states } = await startWith();
    await mesh.call(deleteTemplate, { name });
    await mesh.call(nodeTemplates.procedures.undo, { name });
    expect(await states()).toEqual(["b applied"]);
    expect(bench("b").steps).toEqual(["save b-led", "delete b-led", "save b-led"]);
  });

  it("leaves the instances of unchanged entries alone", async () => {
    const { bench, save } = await startWith();
    await save({ devices: [{ name: "led" }, { name: "fan" }] });
    expect(bench("b").steps).toEqual(["save b-led", "save b-fan"]);
  });

  it.each([
    ["Soldering iron", "Soldering iron (b)"],
    ["x".repeat(64), `${"x".repeat(60)} (b)`],
    [`x${"🔥".repeat(31)}`, `x${"🔥".repeat(29)} (b)`],
  ])("adds the node to the display name %s", async (displayName, shown) => {
    const { bench } = await startWith({ devices: [{ name: "iron", displayName }] });
    expect(bench("b").contents.get("b-iron")).toMatchObject({ displayName: shown });
  });

  it("shows which instances the owner has edited, until they match again", async () => {
    const { bench, mesh, save, states } = await startWith({ devices, rules });
    bench("b").edited.add("b-hot");
    await mesh.restart("b");
    expect(await states()).toEqual(["b edited"]);
    expect((await save()).nodes).toMatchObject([{ state: "edited", edited: ["b-hot"] }]);
    bench("b").edited.clear();
    await mesh.restart("b");
    expect(await states()).toEqual(["b applied"]);
  });

  it("refuses to share a name with another template", async () => {
    const { mesh } = await startWith();
    const { nodes } = await mesh.call(setTemplate, { name: "desk", labels, devices: [{ name: "led" }] });
    expect(nodes).toMatchObject([{ problem: "b-led belongs to the template bench" }]);
  });

  it("waits while the node replaces another one", async () => {
    const { bench, label, states } = await startWith();
    bench("c").isTakingOver = true;
    await label("c", {}, labels);
    expect(await states()).toContain("c pending");
    bench("c").isTakingOver = false;
    expect(await states()).toContain("c applied");
  });

  it("stops a removed rule and adds a new block before the rules of a returning node start", async () => {
    const { bench, mesh, save } = await startWith({ devices, rules: [{ name: "boost" }] });
    await mesh.stop("b");
    await save({ devices, rules: [{ name: "hot", block: ["heater"] }] });
    bench("b").steps.length = 0;
    bench("b").rulesStarted = Promise.withResolvers<void>().promise;
    await mesh.start("b");
    await mesh.run(mesh.peer("b").features.templates.prepare());
    expect(bench("b").steps).toEqual(["stop b-boost", "save b-hot"]);
  });

  it("lists a deleted template until a node that was off has deleted its devices", async () => {
    const { bench, mesh } = await startWith();
    await mesh.stop("b");
    expect(await mesh.call(deleteTemplate, { name })).toMatchObject({
      isDeleted: true,
      nodes: [{ state: "pending" }],
    });
    await mesh.start("b");
    await mesh.clock.advance(SETTLE_MS);
    expect(bench("b").held.size).toBe(0);
    expect((await mesh.call(listTemplates, {})).items).toEqual([]);
  });
});
