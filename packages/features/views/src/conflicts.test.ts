import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { rulesAllow } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { deleteTablet, getView, pairTablet, setView, type ViewItem, views } from "./contract/index.ts";
import { startHome } from "./mesh.fixture.ts";

describeKind(views, async () => ({
  mesh: (await startHome()).mesh,
  specs: [
    { name: "hall", items: ["lamp"] },
    { name: "hall", items: ["door"] },
    { name: "hall", items: [] },
  ],
}));

async function withTablet() {
  const { devices, mesh } = await startHome();
  const pair = (at: string) => mesh.call(pairTablet, { name: "kitchen", view: "hall", code: "CODE" }, { at });
  async function save(at: string, items: ViewItem[]) {
    await mesh.call(setView, { name: "hall", items }, { at });
    await mesh.clock.advance(1_000);
  }
  async function operable() {
    await mesh.clock.advance(1_000);
    const tablet = (await mesh.peer("b").features.views.findTablet("key"))();
    const may = (name: string) =>
      rulesAllow(tablet?.rules ?? [], { verb: "update", resource: "device-controls", name });
    return [...devices].filter(may);
  }
  async function conflicts() {
    await mesh.clock.advance(1_000);
    return (await mesh.peer("b").features.views.conflicts?.()) ?? [];
  }
  await save("a", ["lamp", "door", "cellar"]);
  await pair("a");
  await mesh.clock.advance(1_000);
  mesh.partition(["b"]);
  return { conflicts, devices, mesh, operable, pair, save };
}

describe("after a split", () => {
  it("a tablet operates neither of the devices that the two sides took from its view", async () => {
    const { mesh, operable, save } = await withTablet();
    await save("a", ["lamp", "cellar"]);
    await save("b", ["lamp", "door"]);
    mesh.heal();
    expect(await operable()).toEqual(["lamp"]);
  });

  it("a tablet follows the winning view once the lost edit is discarded", async () => {
    const { conflicts, mesh, operable, save } = await withTablet();
    await save("a", ["lamp"]);
    await save("b", ["lamp", "door"]);
    mesh.heal();
    await mesh.run(Promise.all((await conflicts()).map(({ discard }) => discard(mesh.caller({ at: "b" })))));
    expect(await operable()).toEqual(["lamp", "door"]);
  });

  it("a tablet's lost pairing cannot be restored without its code", async () => {
    const { conflicts, mesh, pair } = await withTablet();
    for (const at of "ab") await mesh.call(deleteTablet, { name: "kitchen" }, { at });
    await pair("a");
    await mesh.clock.advance(1_000);
    await pair("b");
    await mesh.call(deleteTablet, { name: "kitchen" }, { at: "b" });
    mesh.heal();
    expect(await conflicts()).toMatchObject([{ kind: "tablet", restore: undefined }]);
  });

  it("a conflict gets a new key when the winner is edited", async () => {
    const { conflicts, mesh, save } = await withTablet();
    await save("a", ["lamp"]);
    await save("b", ["door"]);
    mesh.heal();
    const [before] = await conflicts();
    await save("a", ["cellar"]);
    expect(await conflicts()).toMatchObject([{ key: expect.not.stringContaining(before?.key ?? "") }]);
  });

  it("the same edit on both sides is no conflict", async () => {
    const { conflicts, mesh, save } = await withTablet();
    for (const at of "ab") await save(at, ["lamp"]);
    mesh.heal();
    expect(await conflicts()).toEqual([]);
  });

  it("a lost edit that somebody repeats by hand is not listed after the next edit", async () => {
    const { conflicts, mesh, save } = await withTablet();
    await save("a", ["lamp"]);
    await save("b", ["door"]);
    mesh.heal();
    await mesh.clock.advance(1_000);
    await save("a", ["lamp"]);
    await save("a", ["cellar"]);
    expect(await conflicts()).toEqual([]);
  });

  it("a lost view is restored without a device that has been deleted since", async () => {
    const { conflicts, devices, mesh, save } = await withTablet();
    await save("a", ["lamp", "cellar"]);
    await save("b", ["door"]);
    mesh.heal();
    devices.delete("cellar");
    const [conflict] = await conflicts();
    await mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller({ at: "b" }), undefined)));
    expect((await mesh.call(getView, { name: "hall" }, { at: "b" })).items).toEqual(["lamp"]);
  });
});

describe("a view's revision", () => {
  async function read() {
    const { mesh } = await startHome();
    await mesh.call(setView, { name: "hall", items: ["lamp"] });
    let revision = "";
    await mesh.call(
      getView,
      { name: "hall" },
      { context: { tell: (facts) => (revision = facts.revision ?? "") } },
    );
    await mesh.clock.advance(1_000);
    const save = (items: string[], ifMatch = revision) =>
      mesh.call(setView, { name: "hall", items }, { at: "b", context: { ifMatch: [ifMatch] } });
    return { save };
  }

  it("allows one save, on any node", async () => {
    const { save } = await read();
    await save(["door"]);
    await expect(save(["cellar"])).rejects.toThrow("The view hall has changed since you read it");
  });

  it("keeps a new view from replacing one of the same name", async () => {
    const { save } = await read();
    await expect(save(["door"], "none")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});
