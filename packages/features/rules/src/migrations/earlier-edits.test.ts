// Rules that release 0.3.0 has saved, and that so have no record or a stale one.
import { signRecord } from "@pi-controller/feature/signing";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { digestOfSpec } from "../change.ts";
import {
  cancelRuleChange,
  deleteRule,
  disableRule,
  enableRule,
  listRules,
  ruleResource,
  updateRule,
} from "../contract/index.ts";
import { deleteAtNode, disableAtNode } from "../messages.ts";
import { rulesCollection } from "../published.ts";
import { type Body, is, set, specNamed, when } from "../testing/sample-rules.ts";
import { HOUSE, MINUTE, SHED, TestHome } from "../testing/test-home.ts";
import { digestOfFormer, type FormerChange } from "./changes.ts";
import { signText } from "./text-signatures.fixture.ts";
import { postWithdrawal } from "./withdrawals.fixture.ts";
import { withdrawalsCollection } from "./withdrawals.ts";

const name = "rule";
const watering = when(is("door", "closed"), set("pump", "on"));
const titled = (displayName: string): Body => ({ ...watering, displayName });

async function signed(home: TestHome, body: Body, node = SHED) {
  return { ...(await signText(specNamed(name, body), node, home.as("ada"))), nodes: [node] };
}

const stampOf = (home: TestHome) => new Date(home.clock.now()).toISOString();

/** Restarts a node with a rule that is only in its file. */
async function saveAsEarlier(home: TestHome, body: Body, node = SHED): Promise<void> {
  const { jobGrants, signature, text } = await signed(home, body, node);
  const stamp = { author: "ada", updatedAt: stampOf(home), revision: "earlier" };
  await home.stop(node);
  const rule = { ...stamp, spec: JSON.parse(text), text, signature, jobGrants };
  home.disks.set(node, JSON.stringify({ rules: [rule] }));
  await home.start(node);
  await home.clock.advance(MINUTE);
}

async function upgradedHome(): Promise<TestHome> {
  const home = await TestHome.start();
  await saveAsEarlier(home, watering);
  return home;
}

async function whileShedIsOff(home: TestHome, change: () => Promise<unknown>): Promise<void> {
  await home.stop(SHED);
  await change();
  await home.start(SHED);
  await home.clock.advance(MINUTE);
}

describe("a rule without a record", () => {
  it("can be disabled while its node is off", async () => {
    const home = await upgradedHome();
    await whileShedIsOff(home, () => home.call(disableRule, { name }));
    expect(await home.rule()).toMatchObject({ status: "disabled" });
  });

  it("has an empty history, and is not deleted by undoing its first edit", async () => {
    const home = await upgradedHome();
    expect(await home.call(ruleResource.procedures.history, { name })).toEqual({ items: [] });
    await home.call(updateRule, { name, ...titled("New") });
    await expect(home.call(ruleResource.procedures.undo, { name })).rejects.toThrow("is not in the history");
  });

  it("can be edited while its node is off", async () => {
    const home = await upgradedHome();
    await whileShedIsOff(home, () => home.call(updateRule, { name, ...titled("New"), allowPending: true }));
    expect(await home.rule()).toMatchObject({ status: "active", displayName: "New" });
  });

  it("cannot be enabled while its node is off, because nobody else can vouch for its text", async () => {
    const home = await upgradedHome();
    await home.call(disableRule, { name });
    await home.stop(SHED);
    await expect(home.call(enableRule, { name, allowPending: true })).rejects.toThrow("save it as enabled");
  });

  it("stays as it is if its deletion is cancelled", async () => {
    const home = await upgradedHome();
    await whileShedIsOff(home, () =>
      home.call(deleteRule, { name, allowPending: true }).then(() => home.call(cancelRuleChange, { name })),
    );
    expect(await home.call(listRules, {})).toEqual({
      items: [expect.objectContaining({ status: "active" })],
    });
  });

  it("cannot be brought back by somebody who may not run it", async () => {
    const home = await upgradedHome();
    await home.stop(SHED);
    await home.call(deleteRule, { name, allowPending: true });
    home.deny("kim", ({ resource }) => resource === "device-controls");
    await expect(home.call(cancelRuleChange, { name }, { user: "kim" })).rejects.toThrow("Not allowed");
  });

  it("is disabled together with its twin", async () => {
    const home = await upgradedHome();
    await saveAsEarlier(home, when(is("door", "closed"), set("lamp", "on")), HOUSE);
    await home.call(disableRule, { name });
    expect((await home.call(listRules, {})).items.map(({ status }) => status)).toEqual([
      "disabled",
      "disabled",
    ]);
  });
});

describe("an edit through release 0.3.0", () => {
  it("stands against the record that its node has applied", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    await saveAsEarlier(home, titled("Earlier"));
    await whileShedIsOff(home, async () => {});
    expect([(await home.rule()).displayName, (await home.rule()).pending]).toEqual(["Earlier", undefined]);
  });

  it.each<[string, (home: TestHome) => Promise<unknown>]>([
    ["edit", (home) => home.call(updateRule, { name, ...titled("Pending"), allowPending: true })],
    ["deletion", (home) => home.call(deleteRule, { name, allowPending: true })],
  ])("makes a pending %s fail that has not seen it", async (_what, change) => {
    const home = await TestHome.start();
    await home.create(watering);
    home.partition([SHED]);
    await change(home);
    await saveAsEarlier(home, titled("Earlier"));
    home.heal();
    await home.clock.advance(MINUTE);
    expect(home.disks.get(SHED)).toContain("Earlier");
    expect((await home.rule()).problem).toContain("changed on its node");
  });

  it("that deletes a rule is not undone by a pending edit", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    home.partition([SHED]);
    await home.call(updateRule, { name, ...titled("Pending"), allowPending: true });
    await home.call(deleteAtNode, { name, node: SHED }, { at: SHED });
    home.heal();
    await home.clock.advance(MINUTE);
    expect(home.disks.size).toBe(0);
  });

  it("is not suspected when that release has only rewritten the file", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    await whileShedIsOff(home, async () => {
      const text = home.disks.get(SHED) ?? "";
      home.disks.set(SHED, text.replace('"spec":{', '"spec":{"onStale":"off",'));
      await home.call(updateRule, { name, ...titled("Pending"), allowPending: true });
    });
    expect(await home.rule()).toMatchObject({ status: "active", displayName: "Pending" });
  });
});

const withdrawalsIn = (home: TestHome) => home.node(HOUSE).documents.mesh.collection(withdrawalsCollection);

/** Writes a record of 0.4.0. @param olderNodes those that ran 0.3.0 at the time */
async function postChange(
  home: TestHome,
  request: Pick<FormerChange, "action" | "earlier" | "earlierRule" | "rule">,
  olderNodes = [SHED],
): Promise<void> {
  const { documents } = home.node(HOUSE);
  const revisions = [HOUSE, SHED].flatMap((node) => {
    const copy = documents.node(node).collection(rulesCollection).get(name);
    return copy === undefined ? [] : [[node, copy.revision] as const];
  });
  const stamp = { version: home.clock.now() + 1, author: "ada", savedAt: stampOf(home) };
  const change = { ...request, ...stamp, name, replaces: Object.fromEntries(revisions), olderNodes };
  const signature = await signRecord(home.as("ada"), digestOfFormer(change));
  const changes = documents.mesh.collection({ name: "rule-changes", schema: z.looseObject({}) });
  await changes.put(name, { ...change, signature });
  await home.clock.advance(MINUTE);
}

describe("a pending withdrawal of release 0.3.0", () => {
  it.each([
    ["delete", []],
    ["release", []],
    ["disable", ["disabled"]],
  ] as const)("to %s a rule is carried out when its node is back", async (action, statuses) => {
    const home = await upgradedHome();
    await whileShedIsOff(home, () => postWithdrawal(home, action));
    expect((await home.call(listRules, {})).items.map(({ status }) => status)).toEqual(statuses);
    expect(withdrawalsIn(home).all()).toEqual([]);
  });

  it("hides the rule while its node is off", async () => {
    const home = await upgradedHome();
    await home.stop(SHED);
    await postWithdrawal(home, "delete");
    expect((await home.call(listRules, {})).items).toEqual([]);
  });

  it("is cancelled together with its change", async () => {
    const home = await upgradedHome();
    await whileShedIsOff(home, async () => {
      await postChange(home, { action: "delete" });
      await postWithdrawal(home, "delete");
      await home.call(cancelRuleChange, { name });
    });
    expect(await home.rule()).toMatchObject({ status: "active" });
  });

  it.each([
    ["Removal", "delete", "delete"],
    ["Disabling", "disable", "update"],
  ] as const)("is listed among the signed records as %s", async (what, action, verb) => {
    const home = await upgradedHome();
    await home.stop(SHED);
    await postWithdrawal(home, action);
    expect(await home.signedRecords("rule-withdrawal")).toMatchObject([
      {
        description: expect.stringContaining(`${what} of the rule rule on shed`),
        rights: [{ verb, resource: "rules", name }],
      },
    ]);
  });
});

describe("a pending change of 0.4.0", () => {
  const edit = async (home: TestHome) =>
    postChange(home, { action: "update", rule: await signed(home, titled("Pending")) }, []);

  it("is applied when its node is back, and not again after a stop without a record", async () => {
    const home = await upgradedHome();
    await whileShedIsOff(home, () => edit(home));
    expect(await home.rule()).toMatchObject({ status: "active", displayName: "Pending" });
    await home.call(disableAtNode, { name, node: SHED }, { at: SHED });
    await whileShedIsOff(home, async () => {});
    expect([(await home.rule()).status, (await home.rule()).pending]).toEqual(["disabled", undefined]);
  });

  it("can be cancelled", async () => {
    const home = await upgradedHome();
    await whileShedIsOff(home, () => edit(home).then(() => home.call(cancelRuleChange, { name })));
    const { displayName, pending, status } = await home.rule();
    expect([status, displayName, pending]).toEqual(["active", undefined, undefined]);
  });

  it("can be cancelled after one of two nodes has applied it", async () => {
    const home = await TestHome.start();
    await home.create(when(is("door", "closed"), set("lamp", "on"), set("pump", "on")));
    const copy = home.node(SHED).documents.own.collection(rulesCollection).get(name);
    await whileShedIsOff(home, async () => {
      await postChange(home, { action: "disable", earlier: copy && digestOfSpec(copy.spec) }, []);
      expect((await home.rule()).pending?.change).toBe("disable");
      await home.call(cancelRuleChange, { name });
    });
    await home.feed("door", 1);
    expect([home.isOn("lamp"), home.isOn("pump")]).toEqual([true, true]);
  });

  it("can be cancelled after it has moved the rule to a node that is off", async () => {
    const home = await TestHome.start();
    const lighting = when(is("door", "closed"), set("lamp", "on"));
    await saveAsEarlier(home, lighting, HOUSE);
    const earlierRule = await signed(home, lighting, HOUSE);
    const earlier = digestOfSpec(specNamed(name, lighting));
    await whileShedIsOff(home, async () => {
      const { nodes, text } = earlierRule;
      const rule = await signed(home, watering);
      await postChange(home, { action: "update", rule, earlier, earlierRule: { nodes, text } }, []);
      await home.call(cancelRuleChange, { name });
    });
    await home.feed("door", 1);
    expect([home.isOn("lamp"), home.isOn("pump")]).toEqual([true, false]);
  });
});

describe("a change that 0.4.0 has sent to a node of 0.3.0", () => {
  it("does not bring back a rule that the node has deleted since", async () => {
    const home = await TestHome.start();
    await postChange(home, { action: "create", rule: await signed(home, watering) });
    expect(await home.call(listRules, {})).toEqual({ items: [] });
    expect(home.disks.size).toBe(0);
  });

  it("is not left pending if the node has had another edit since", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    home.partition([SHED]);
    await postChange(home, { action: "delete" });
    await saveAsEarlier(home, titled("Earlier"));
    home.heal();
    await home.clock.advance(MINUTE);
    expect([(await home.rule()).displayName, (await home.rule()).pending]).toEqual(["Earlier", undefined]);
  });
});

describe("the signature of a text from an earlier release", () => {
  it("is its rule's evidence until a renewal makes an edit", async () => {
    const home = await upgradedHome();
    const [old = expect.unreachable()] = await home.signedRecords("rule");
    expect([old.problem, await home.signedRecords("rule-change")]).toEqual([undefined, []]);
    await home.run(old.keep(home.as("bob")));
    const [edit] = await home.signedRecords("rule-change");
    expect(await home.signedRecords("rule")).toMatchObject([
      { signature: edit?.signature, problem: undefined },
    ]);
    expect(await home.rule()).toMatchObject({ author: "bob", status: "active" });
  });

  it("is listed while its change is pending, so that it outlives a change of password", async () => {
    const home = await upgradedHome();
    await home.stop(SHED);
    const rule = await signed(home, titled("Pending"));
    await postChange(home, { action: "update", rule }, []);
    expect(await home.signedRecords("rule-change")).toContainEqual(
      expect.objectContaining({ signature: rule.signature, problem: undefined }),
    );
  });

  it("does not count inside another user's change", async () => {
    const home = await upgradedHome();
    const text = await signText(specNamed(name, titled("Borrowed")), SHED, home.as("bob"));
    await postChange(home, { action: "update", rule: { ...text, nodes: [SHED] } }, []);
    expect((await home.rule()).pending?.nodes).toMatchObject([
      { problem: "The signature is another user's" },
    ]);
  });
});
