import { applyAll, ForgedEdits, restoreRequest } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import {
  getNode,
  getNodeHistory,
  nodeNaming,
  registerNode,
  removeNode,
  undoNode,
  updateNode,
} from "./contract/index.ts";
import { startNamingMesh } from "./testing/naming-mesh.ts";

describeKind(nodeNaming, async () => {
  const { id, mesh } = await startNamingMesh();
  const spec = (room: string) => ({ id, name: "b", labels: { row: "2", room } });
  return { mesh, specs: [spec("hall"), spec("cellar"), spec("attic")] };
});

it("restores a replaced node's saved labels on its successor", async () => {
  const { featureAt, id, mesh, read } = await startNamingMesh();
  const part = featureAt().backupParts?.find(({ name }) => name === "nodes") ?? expect.unreachable();
  const saved = part.schema.parse({
    resources: [{ id: sampleNodeId(9), name: "b", labels: { room: "hall" } }],
  });
  const caller = { calls: mesh.peer("a").dispatcher, context: mesh.caller({ at: "a" }) };
  const differences = async () =>
    (await part.compare?.(saved, restoreRequest(caller, { b: id })))?.differences;
  await mesh.run(applyAll(await differences()));
  expect([read().labels, await differences()]).toEqual([{ room: "hall" }, []]);
});

it.each(["a member that is in the backup itself", "a member, while the saved machine is still listed"])(
  "does not restore a machine's labels on %s",
  async (claim) => {
    const { featureAt, id, mesh, read } = await startNamingMesh();
    const part = featureAt().backupParts?.find(({ name }) => name === "nodes") ?? expect.unreachable();
    const printer = await mesh.call(registerNode, { address: "printer.invalid" });
    const resources = claim.includes("in the backup")
      ? [
          { id, name: "b", labels: { row: "2" } },
          { id: sampleNodeId(9), name: "shed", labels: { room: "hall" } },
        ]
      : [{ id: printer.id, name: "shed", labels: { room: "hall" } }];
    await mesh.call(updateNode, { id, name: "shed" });
    const caller = { calls: mesh.peer("a").dispatcher, context: mesh.caller({ at: "a" }) };
    const compared = await part.compare?.(
      part.schema.parse({ resources }),
      restoreRequest(caller, { shed: id }),
    );
    await mesh.run(applyAll(compared?.differences.filter((each) => "apply" in each)));
    await mesh.clock.advance(1_000);
    expect(read().labels).toEqual({ row: "2" });
  },
);

it.each([
  ["refuses to swap two nodes' names", ["b", "a"], [false, false]],
  ["gives a node the name that an earlier step frees", ["shed", "a"], [true, true]],
  ["refuses a name that only a later step frees", ["b", "shed"], [false, true]],
])("the plan of a restore %s", async (_, [ofA, ofB], possible) => {
  const { featureAt, id, mesh } = await startNamingMesh();
  const part = featureAt().backupParts?.find(({ name }) => name === "nodes") ?? expect.unreachable();
  const resources = [
    { id: mesh.node("a").id, name: ofA, labels: {} },
    { id, name: ofB, labels: {} },
  ];
  const caller = { calls: mesh.peer("a").dispatcher, context: mesh.caller({ at: "a" }) };
  const compared = await part.compare?.(part.schema.parse({ resources }), restoreRequest(caller, {}));
  expect(compared?.differences.map((each) => "apply" in each)).toEqual(possible);
  await mesh.run(applyAll(compared?.differences.filter((each) => "apply" in each)));
});

describe("editing a node", () => {
  it("signs the name that a node has given itself only if it is sent without labels", async () => {
    const { featureAt, id, update } = await startNamingMesh();
    await update({ name: "b", labels: { row: "2" } });
    expect(featureAt().names.isNameSigned(id)).toBe(false);
    await update({ name: "b" });
    expect(featureAt().names.isNameSigned(id)).toBe(true);
  });

  it("keeps a rename and different labels from both sides of a split, without a conflict", async () => {
    const { featureAt, mesh, read, settle, update } = await startNamingMesh();
    mesh.partition(["b"]);
    await update({ displayName: "Boiler room", labels: { row: "2", room: "cellar" } }, "a");
    await update({ name: "boiler", labels: { shelf: "1" } }, "b");
    mesh.heal();
    await settle();
    for (const node of [read("a"), read("b")]) {
      expect([node.name, node.displayName]).toEqual(["boiler", "Boiler room"]);
      expect(node.labels).toEqual({ room: "cellar", shelf: "1" });
    }
    expect(await featureAt().conflicts?.()).toEqual([]);
  });

  it("keeps a first label removed for a node that joins after a member has deleted the edit", async () => {
    const { mesh, read, settle, update } = await startNamingMesh();
    await update({ labels: {} });
    await mesh.run(new ForgedEdits(mesh.node("b"), "nodes").deleteAll());
    await settle();
    await mesh.add("c");
    await settle();
    expect(read("c").labels).toEqual({});
  });

  it("goes back to the first name and labels when its only edit is undone", async () => {
    const { id, mesh, read, renamed, update } = await startNamingMesh();
    expect(await mesh.call(getNodeHistory, { id })).toEqual({ items: [] });
    await update({ name: "shed", labels: { room: "shed" } });
    expect(await mesh.call(getNodeHistory, { id })).toMatchObject({
      items: [{ spec: { name: "shed" } }],
      initial: { name: "b", labels: { row: "2" } },
    });
    await mesh.call(undoNode, { id });
    expect([read().name, read().labels]).toEqual(["b", { row: "2" }]);
    expect(renamed).toEqual(["shed", "b"]);
  });

  it("stores a label called constructor", async () => {
    const { read, update } = await startNamingMesh();
    await update({ labels: { constructor: "acme" } });
    expect(Object.entries(read().labels)).toEqual([["constructor", "acme"]]);
  });

  it("keeps a label's text when its Kubernetes form is sent back", async () => {
    const { read, update } = await startNamingMesh();
    await update({ labels: { room: "Küche oben" } });
    await update({ labels: { ...read().labels, role: "gate" } });
    expect(read()).toMatchObject({ labels: { room: "Kuche-oben" }, labelTexts: { room: "Küche oben" } });
  });

  it("removes a display name with null", async () => {
    const { read, update } = await startNamingMesh();
    await update({ displayName: "Küche oben" });
    await update({ displayName: null });
    expect(read()).not.toHaveProperty("displayName");
  });

  it("refuses another node's name", async () => {
    const { update } = await startNamingMesh();
    await expect(update({ name: "a" })).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
  });

  it("accepts the revision that was read only until the node changes", async () => {
    const { id, mesh, update } = await startNamingMesh();
    const ifMatch: string[] = [];
    await mesh.call(
      getNode,
      { id },
      { context: { tell: ({ revision = "" }) => void ifMatch.push(revision) } },
    );
    await update({ name: "b", labels: { row: "2" } });
    await mesh.call(updateNode, { id, name: "attic" }, { context: { ifMatch } });
    await expect(mesh.call(updateNode, { id, name: "cellar" }, { context: { ifMatch } })).rejects.toThrow(
      "has changed",
    );
  });

  it("gives a signed name precedence over an older node's first name", async () => {
    const { mesh, read, settle, update } = await startNamingMesh();
    await update({ name: "shed" });
    await mesh.add({ name: "shed", id: "a-node-shed" });
    await settle();
    expect(read().name).toBe("shed");
  });

  it("drops the edits of a machine that has been removed", async () => {
    const { id, mesh, update } = await startNamingMesh();
    const printer = await mesh.call(registerNode, { address: "printer.invalid" });
    await mesh.call(updateNode, { id: printer.id, name: "printer" });
    await mesh.call(removeNode, { id: printer.id });
    await update({ name: "shed" });
    expect(new ForgedEdits(mesh.node("a"), "nodes").all().map((edit) => edit.id)).toEqual([id]);
  });

  it("lets a successor's new first name and labels show through earlier edits", async () => {
    const { featureAt, id, mesh, read, update } = await startNamingMesh();
    await update({ name: "spare", labels: { row: "2", room: "store" } });
    const lost = { name: "shed", labels: { shelf: "1" } };
    await mesh.run(featureAt().names.makeWayFor(id, lost, mesh.caller()));
    await mesh.describe("b", { labels: lost.labels });
    expect([read().name, read().labels]).toEqual(["shed", lost.labels]);
    expect(featureAt().names.has(id, "shelf", "1")).toBeUndefined();
  });
});

describe("a label that templates and apps ask for", () => {
  it("is not vouched for by an edit that only sends it back, even beside a forged edit", async () => {
    const { featureAt, id, mesh, update } = await startNamingMesh();
    await update({ displayName: "Shed" });
    const forger = new ForgedEdits(mesh.node("b"), "nodes");
    const forged = forger
      .all()
      .map((edit) => forger.altered(edit, { part: "labels/row", content: { value: "2" } }));
    await mesh.run(forger.put(...forged));
    await update({ labels: { row: "2", room: "Küche" } });
    const { names } = featureAt("b");
    expect([names.has(id, "row", "2"), names.has(id, "room", "Küche")]).toEqual([undefined, true]);
  });

  it("outlasts a change of the node's entry once a user has confirmed it", async () => {
    const { featureAt, id, mesh, read } = await startNamingMesh();
    await mesh.run(featureAt().names.confirm(id, { labels: { row: "2" } }, mesh.caller()));
    await mesh.describe("b", { labels: { row: "3" } });
    expect([read().labels, featureAt().names.has(id, "row", undefined)]).toEqual([{ row: "2" }, true]);
  });

  it.each([{}, { row: "3" }])("is taken away by an edit that leaves %j", async (labels) => {
    const { featureAt, id, update } = await startNamingMesh();
    await update({ labels });
    expect(featureAt().names.has(id, "row", "2")).toBe(false);
  });
});
