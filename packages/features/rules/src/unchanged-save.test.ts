import { isDeepStrictEqual } from "node:util";
import type { CallFacts } from "@pi-controller/procedures";
import { describe, expect, it, vi } from "vitest";
import { disableRule, enableRule, getRule, specOf, updateRule } from "./contract/index.ts";
import { rulesCollection } from "./published.ts";
import { at, type Body, is, keep, set, wait, when } from "./testing/sample-rules.ts";
import { HOUSE, MINUTE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const closed = is("door", "closed");

async function homeWith(body: Body): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create(body);
  await home.feed("door", 1);
  return home;
}

describe("saving a rule as it was read", () => {
  it.each<[string, Body]>([
    ["standing", keep(closed)],
    ["disabled", { ...keep(closed), enabled: false }],
    ["timed", at("06:00", [set("lamp", "on")])],
    ["thermostat", { thermostat: { sensor: "air", output: "heater", target: 20 } }],
    ["shared", { while: closed, keep: ["lamp", "pump"].map((device) => ({ device, value: "on" })) }],
  ])("changes nothing about a %s rule", async (_kind, body) => {
    const home = await homeWith(body);
    const before = await home.rule();
    const demand = vi.spyOn(home.devices, "demand");
    await home.call(updateRule, specOf(before));
    expect([await home.rule(), demand.mock.calls]).toEqual([before, []]);
  });

  it("changes nothing if it only enables the rule again", async () => {
    const home = await homeWith(keep(closed));
    const before = await home.rule();
    expect(await home.call(enableRule, { name })).toEqual(before);
  });

  it("gives it another author, without restarting it", async () => {
    const home = await homeWith(keep(closed));
    const before = await home.rule();
    const after = await home.call(updateRule, specOf(before), { user: "bob" });
    home.deny("ada", () => true);
    await home.clock.advance(1_000);
    expect([after.author, after.lastFiredAt, home.wanted("lamp")]).toEqual(["bob", before.lastFiredAt, "on"]);
    expect(after.updatedAt).not.toBe(before.updatedAt);
  });

  it("dismisses the notice about what it has left off", async () => {
    const home = await homeWith(when(closed, set("lamp", "off"), wait(600), set("lamp", "on")));
    await home.call(disableRule, { name });
    await home.clock.advance(MINUTE);
    expect(await home.call(updateRule, specOf(await home.rule()))).toMatchObject({ problem: null });
  });
});

async function refusalAt(home: TestHome): Promise<CallFacts["patchRefusal"]> {
  const facts: CallFacts = {};
  const context = { ...home.as("ada"), tell: (told: CallFacts) => Object.assign(facts, told) };
  await home.call(getRule, { name }, { at: HOUSE, context });
  return facts.patchRefusal;
}

it("refuses to patch a text that one node has made up for the outputs of another", async () => {
  const home = await homeWith(keep(closed, "pump"));
  await home.stop(SHED);
  home.disks.set(SHED, (home.disks.get(SHED) ?? "").replaceAll("pump", "lamp"));
  await home.start(SHED);
  await home.clock.advance(1_000);
  expect(await refusalAt(home)).toMatchObject({ code: "FAILED_PRECONDITION" });
});

describe("a rule whose node is down", () => {
  it("can be patched if this node has verified its text", async () => {
    const home = await homeWith(keep(closed, "pump"));
    await home.stop(SHED);
    expect(await refusalAt(home)).toBeUndefined();
  });

  it.each([keep(closed, "pump", "off"), { onStale: "off" } as const])(
    "cannot be patched if its published copy was changed to %j",
    async (forged) => {
      const home = await homeWith(keep(closed, "pump"));
      const copies = home.node(SHED).documents.own.collection(rulesCollection);
      for (const copy of copies.all())
        await copies.put(name, { ...copy, spec: Object.assign({}, copy.spec, forged) });
      // The node would soon correct its copy, so it dies as soon as the forged one has arrived.
      const arrived = () => home.node(HOUSE).documents.node(SHED).collection(rulesCollection).get(name)?.spec;
      for (let ms = 0; ms < 1_000 && !isDeepStrictEqual(arrived(), copies.get(name)?.spec); ms++)
        await home.clock.advance(1);
      home.crash(SHED);
      expect(await refusalAt(home)).toMatchObject({
        message: expect.stringMatching(/shed is (down|not responding)/),
      });
    },
  );
});
