import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { describe, expect, it, vi } from "vitest";
import { createRule, deleteRule, disableRule, listRules, updateRule } from "./contract/index.ts";
import { type Body, block, is, set, when } from "./testing/sample-rules.ts";
import { HOUSE, infoOf, MINUTE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const closed = is("door", "closed");
const watering = when(closed, set("pump", "on"));
const guarding = block(closed, "pump");

describe.each<[string, Body]>([
  ["on one node", watering],
  ["on two nodes, with a block", block(closed, "lamp", "pump")],
])("%s", (_where, body) => {
  describeResourceContract("a rule", async () => {
    const home = await TestHome.start(undefined, [{ name: "a", id: HOUSE }, { name: "b", id: SHED }, "c"]);
    const rulesAt = async (at: string) => (await home.call(listRules, {}, { at })).items;
    return {
      mesh: home,
      copyCard: (at) => home.copyCard(at),
      async save(at, variant) {
        if (variant === undefined) return home.call(deleteRule, { name, allowPending: true }, { at });
        const request = { name, ...body, displayName: `${variant}`, allowPending: true };
        return home.call((await rulesAt(at)).length === 0 ? createRule : updateRule, request, { at });
      },
      async read(at) {
        const [rule, ...twins] = await rulesAt(at);
        expect([rule?.pending, twins]).toEqual([undefined, []]);
        return rule && (Number(rule.displayName) as Variant);
      },
      conflicts: async (at) => (await home.peer(at).features.rules.conflicts?.()) ?? [],
    };
  });
});

type Edit = (home: TestHome, at: string) => Promise<unknown>;
const saving =
  (body: Body, procedure: typeof createRule | typeof updateRule = updateRule): Edit =>
  (home, at) =>
    home.call(procedure, { name, ...body, allowPending: true }, { at });
const disabling: Edit = (home, at) => home.call(disableRule, { name }, { at });
const deleting: Edit = (home, at) => home.call(deleteRule, { name, allowPending: true }, { at });

/** The edits at the shed are the later ones. */
async function afterSplit(before: Body | null, atHouse: Edit, ...atShed: Edit[]): Promise<TestHome> {
  const home = await TestHome.start();
  if (before !== null) await home.create(before);
  await home.clock.advance(60 * MINUTE);
  home.partition([SHED]);
  await atHouse(home, HOUSE);
  for (const edit of atShed) {
    await home.clock.advance(MINUTE);
    await edit(home, SHED);
  }
  home.heal();
  await home.clock.advance(MINUTE);
  return home;
}

async function restoreLostEdit(home: TestHome): Promise<void> {
  const conflicts = async () => (await home.peer(HOUSE).features.rules.conflicts?.()) ?? [];
  const [conflict] = await conflicts();
  await home.run(Promise.resolve(conflict?.restore?.(home.caller(), undefined)));
  expect(await conflicts()).toEqual([]);
}

describe.each<[string, Body]>([
  ["on one node", watering],
  ["on two nodes", when(closed, set("lamp", "on"), set("pump", "on"))],
])("for a rule %s", (_where, body) => {
  const editing = saving({ ...body, displayName: "Edited" });

  it.each<[string, Edit, Edit]>([
    ["an earlier", disabling, editing],
    ["a later", editing, disabling],
  ])("an edit that has lost to %s disabling is restored as it was saved", async (_when, one, other) => {
    const home = await afterSplit(body, one, other);
    await restoreLostEdit(home);
    expect(await home.rule()).toMatchObject({ displayName: "Edited", status: "active" });
  });

  it("two disablings are no conflict, even after a later edit", async () => {
    const home = await afterSplit(body, disabling, disabling);
    await editing(home, HOUSE);
    expect(await home.peer(HOUSE).features.rules.conflicts?.()).toEqual([]);
  });
});

it("a conflict shows that restoring it would enable the rule", async () => {
  const home = await afterSplit(watering, disabling, saving({ ...watering, displayName: "Edited" }));
  expect(await home.peer(HOUSE).features.rules.conflicts?.()).toMatchObject([
    { lost: { content: { enabled: true } }, current: { content: { enabled: false } } },
  ]);
});

it("restoring a lost edit keeps a rule disabled if its conflict does not show that it is", async () => {
  const [lost, winner] = ["Lost", "Winner"].map((displayName) => saving({ ...watering, displayName }));
  const home = await afterSplit(watering, lost as Edit, winner as Edit);
  const signIntent = () => Promise.reject(new Error("It cannot sign"));
  await home.call(disableRule, { name }, { context: { signIntent } });
  await restoreLostEdit(home);
  expect(await home.rule()).toMatchObject({ displayName: "Lost", status: "disabled" });
});

it("a pending edit runs with the rights of the user who discards its conflict", async () => {
  const home = await TestHome.start(undefined, [{ name: "a", id: HOUSE }, { name: "b", id: SHED }, "c"]);
  await home.stop(SHED);
  home.partition(["c"]);
  await saving(watering, createRule)(home, "c");
  await home.clock.advance(MINUTE);
  await saving({ ...watering, displayName: "Later" }, createRule)(home, HOUSE);
  home.heal();
  await home.clock.advance(MINUTE);
  const [conflict] = (await home.peer(HOUSE).features.rules.conflicts?.()) ?? [];
  await home.run(conflict?.discard(home.as("bob")) ?? expect.unreachable());
  await home.start(SHED);
  await home.clock.advance(MINUTE);
  expect(await home.rule()).toMatchObject({ displayName: "Later", status: "active", author: "bob" });
});

describe("after a split", () => {
  it("a name that was created on two nodes runs on only one", async () => {
    const lighting = when(closed, set("lamp", "on"));
    const home = await afterSplit(null, saving(lighting, createRule), saving(watering, createRule));
    expect([...home.disks.keys()]).toEqual([SHED]);
    expect(await home.peer(HOUSE).features.rules.conflicts?.()).toMatchObject([
      { lost: { content: { name } } },
    ]);
  });

  it.each<[string, Edit]>([
    ["an edit that removes it", saving(watering)],
    ["disabling", disabling],
    ["a deletion", deleting],
  ])("an edit that keeps a block wins over %s", async (_what, later) => {
    const home = await afterSplit(guarding, saving({ ...guarding, displayName: "Kept" }), later);
    expect(await home.rule()).toMatchObject({ displayName: "Kept", status: "active" });
  });

  it("disabling wins over later edits", async () => {
    const edits = ["One", "Two", "Three"].map((displayName) => saving({ ...watering, displayName }));
    const home = await afterSplit(watering, disabling, ...edits);
    expect(await home.rule()).toMatchObject({ status: "disabled" });
  });

  it("a node keeps a block that the winner's author has not seen", async () => {
    const home = await afterSplit(
      block(closed, "lamp"),
      saving(block(closed, "lamp", "heater")),
      saving(block(is("door", "open"), "lamp")),
    );
    expect(home.disks.get(HOUSE)).toContain("heater");
    expect((await home.rule()).problem).toContain("would end a block");
  });
});

it("lists no lost edit when a new node edits a rule that was saved through a removed one", async () => {
  const home = await TestHome.start();
  const lighting = when(closed, set("lamp", "on"));
  await home.create(lighting, "ada", SHED);
  await home.remove(SHED);
  await home.add("new");
  await saving({ ...lighting, displayName: "Edited" })(home, "new");
  await home.clock.advance(MINUTE);
  expect(await home.peer(HOUSE).features.rules.conflicts?.()).toEqual([]);
});

describe("a block", () => {
  it("stays on its old node until the new one has applied the move", async () => {
    const home = await TestHome.start();
    await home.create(block(closed, "lamp"));
    await home.stop(SHED);
    const { pending } = await home.call(updateRule, { name, ...guarding, allowPending: true });
    await home.clock.advance(MINUTE);
    const meanwhile = [...home.disks.keys()];
    await home.start(SHED);
    await home.clock.advance(MINUTE);
    expect([pending?.nodes.length, meanwhile, [...home.disks.keys()]]).toEqual([2, [HOUSE], [SHED]]);
  });

  it("moves before the save answers if both nodes are up", async () => {
    const home = await TestHome.start();
    await home.create(block(closed, "lamp"));
    const { pending } = await home.call(updateRule, { name, ...guarding });
    expect([pending, [...home.disks.keys()]]).toEqual([undefined, [SHED]]);
  });

  async function replacedWhileOff(): Promise<TestHome> {
    const home = await TestHome.start();
    await home.create(guarding);
    await home.stop(SHED);
    await home.call(deleteRule, { name, allowPending: true });
    await home.call(createRule, {
      name: "new",
      ...block({ device: "air", above: 30 }, "pump"),
      allowPending: true,
    });
    return home;
  }

  it("ends only after the one that replaces it is in force", async () => {
    const home = await replacedWhileOff();
    const setBlock = vi.spyOn(home.devices.blocks, "set");
    await home.start(SHED);
    await home.clock.advance(MINUTE);
    const events = setBlock.mock.calls.map(
      ([rule, value]) => `${rule} ${value === undefined ? "ends" : "blocks"}`,
    );
    expect([...new Set(events)].slice(-2)).toEqual(["new blocks", "rule ends"]);
  });

  it("passes to another output only after a new rule blocks the first", async () => {
    const home = await TestHome.start();
    home.infos.push(infoOf("valve", "switch", SHED));
    await home.create(guarding);
    await home.stop(SHED);
    await home.call(updateRule, { name, ...block(closed, "valve"), allowPending: true });
    await home.call(createRule, { name: "successor", ...guarding, allowPending: true });
    const setBlock = vi.spyOn(home.devices.blocks, "set");
    await home.start(SHED);
    await home.clock.advance(MINUTE);
    const firstCallWith = (text: string) =>
      setBlock.mock.calls.findIndex((call) => JSON.stringify(call).includes(text));
    expect(firstCallWith("valve")).toBeGreaterThan(firstCallWith("successor"));
  });

  it("cannot be deleted on a node that is up while the one that replaces it has failed", async () => {
    const home = await TestHome.start();
    await home.create(guarding);
    await home.stop(SHED);
    const successor = block({ device: "air", above: 30 }, "pump");
    await home.call(createRule, { name: "new", ...successor, allowPending: true });
    home.deleteDevice("air");
    await home.start(SHED);
    await home.clock.advance(MINUTE);
    await expect(home.call(deleteRule, { name })).rejects.toThrow("It keeps blocking pump");
  });

  it("stays while the one that replaces it has failed", async () => {
    const home = await replacedWhileOff();
    home.deleteDevice("air");
    await home.start(SHED);
    await home.clock.advance(MINUTE);
    expect((await home.rule()).problem).toContain("It keeps blocking pump until it can run the rule new");
  });
});
