// Rules that release 0.3.0 has saved, and that so have no record or a stale one.
import { describe, expect, it } from "vitest";
import { submissionFor } from "../changes/change.ts";
import { statusAt } from "../changes/progress.ts";
import { verdictOn } from "../changes/verdict.ts";
import {
  cancelRuleChange,
  deleteRule,
  disableRule,
  enableRule,
  listRules,
  updateRule,
} from "../contract/index.ts";
import { changesCollection } from "../published.ts";
import { signRule } from "../signing.ts";
import { type Body, is, set, specNamed, when } from "../testing/sample-rules.ts";
import { HOUSE, MINUTE, SHED, TestHome } from "../testing/test-home.ts";
import { saveAtOlderNode, withdrawAt } from "./older-nodes.ts";
import { withdrawalsCollection } from "./withdrawals.ts";

const name = "rule";
const watering = when(is("door", "closed"), set("pump", "on"));
const titled = (displayName: string): Body => ({ ...watering, displayName });

/** Saves a rule with the request that 0.3.0 sends. */
async function saveAsEarlier(home: TestHome, body: Body, node = SHED): Promise<void> {
  const components = home.componentsOf(node);
  const call = home.caller({ at: node });
  const submission = submissionFor(
    { name, rule: await signRule(components, specNamed(name, body), node, call) },
    node,
  );
  if (submission !== undefined)
    await home.run(saveAtOlderNode(components, submission, { isNew: false }, call));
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
    expect((await home.rule()).problem).toContain("changed through an older release");
  });

  it("that deletes a rule is not undone by a pending edit", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    home.partition([SHED]);
    await home.call(updateRule, { name, ...titled("Pending"), allowPending: true });
    await home.run(
      withdrawAt(home.componentsOf(SHED), { action: "delete", name, node: SHED }, home.as("ada")),
    );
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

describe("while a node of 0.3.0 is off", () => {
  async function olderShedOff(): Promise<TestHome> {
    const home = await upgradedHome();
    await home.stop(SHED);
    await home.describe(SHED, { release: "0.3.0" });
    home.mergeDocuments();
    return home;
  }
  const withdrawalsIn = (home: TestHome) =>
    home.node(HOUSE).documents.mesh.collection(withdrawalsCollection).all();

  it("its rule cannot be saved, not even as pending", async () => {
    const home = await olderShedOff();
    await expect(home.call(updateRule, { name, ...watering, allowPending: true })).rejects.toThrow(
      "shed is down",
    );
  });

  it("disabling its rule is pending, and leaves it a withdrawal", async () => {
    const home = await olderShedOff();
    expect(await home.call(disableRule, { name })).toMatchObject({ pending: { change: "disable" } });
    expect(withdrawalsIn(home)).toMatchObject([{ node: SHED, action: "disable" }]);
  });

  it.each<[string, (home: TestHome) => Promise<unknown>]>([
    ["delete", (home) => home.call(deleteRule, { name, allowPending: true })],
    ["disable", (home) => home.call(disableRule, { name })],
  ])("a request to %s that goes unanswered leaves it a withdrawal", async (action, request) => {
    const home = await olderShedOff();
    home.setSeenAs(SHED, "alive");
    await request(home);
    expect(withdrawalsIn(home)).toMatchObject([{ node: SHED, action }]);
  });

  it("a deletion that it has missed can be repeated", async () => {
    const home = await olderShedOff();
    home.setSeenAs(SHED, "alive");
    await home.call(deleteRule, { name, allowPending: true });
    await expect(home.call(deleteRule, { name, allowPending: true })).resolves.toBeNull();
  });

  it("cancelling removes the withdrawal", async () => {
    const home = await olderShedOff();
    await home.call(deleteRule, { name, allowPending: true });
    await home.call(cancelRuleChange, { name });
    expect([withdrawalsIn(home), (await home.rule()).pending]).toEqual([[], undefined]);
  });
});

async function cancelDeletion(home: TestHome): Promise<void> {
  await whileShedIsOff(home, async () => {
    await home.call(deleteRule, { name, allowPending: true });
    await home.call(cancelRuleChange, { name });
  });
}

it.each<[string, (home: TestHome) => Promise<unknown>]>([
  ["its creation", async () => {}],
  ["a cancellation", cancelDeletion],
])(
  "a rule that a node of 0.3.0 deletes after %s is neither pending nor applied again",
  async (_what, edit) => {
    const home = await TestHome.start();
    await home.describe(SHED, { release: "0.3.0" });
    await home.create(watering);
    await edit(home);
    await home.run(
      withdrawAt(home.componentsOf(SHED), { action: "delete", name, node: SHED }, home.as("ada")),
    );
    // That release neither reports nor remembers what it has applied.
    const statuses = { has: () => false, of: () => ({ state: "pending" }) as const };
    const situation = { self: SHED, held: undefined, revision: undefined, applied: undefined };
    const changes = home.node(HOUSE).documents.mesh.collection(changesCollection).all();
    expect(
      changes.map((change) => [
        statusAt({ ...home.componentsOf(SHED), statuses }, change, SHED).state,
        verdictOn(change, situation),
      ]),
    ).toEqual([["applied", "done"]]);
  },
);
