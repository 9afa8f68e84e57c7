import { ForgedEdits, type MemoryDisk, refusal } from "@pi-controller/feature/testing";
import { describe, expect, it, vi } from "vitest";
import {
  cancelRuleChange,
  createRule,
  deleteRule,
  disableRule,
  enableRule,
  getRule,
  listRules,
  ruleResource,
  updateRule,
} from "./contract/index.ts";
import { manifest } from "./manifest.ts";
import { rulesCollection } from "./published.ts";
import { type Body, block, is, keep, set, when } from "./testing/sample-rules.ts";
import { HOUSE, MINUTE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const closed = is("door", "closed");
const watering = when(closed, set("pump", "on"));
const edited = { ...watering, displayName: "Edited" };
const onShed = { node: SHED, name: "shed", state: "pending" };

const unsigned = { context: { signIntent: () => Promise.reject(new Error("It cannot sign")) } };

const save = (home: TestHome, body: Body, user = "ada") =>
  home.call(updateRule, { name, ...body, allowPending: true }, { user });
const list = (home: TestHome) => home.call(listRules, {});
const changesIn = (home: TestHome) => new ForgedEdits(home.node(HOUSE), ruleResource.kind);
const problemsOf = async (home: TestHome) => home.peer(HOUSE).features.rules.problems?.onRequest?.();

async function shedOff(body: Body | null = watering): Promise<TestHome> {
  const home = await TestHome.start();
  if (body !== null) await home.create(body);
  await home.stop(SHED);
  return home;
}

async function revisionIn(home: TestHome): Promise<string> {
  let revision = "";
  await home.call(getRule, { name }, { context: { tell: (facts) => (revision = facts.revision ?? "") } });
  return revision;
}

async function bringBack(home: TestHome): Promise<void> {
  await home.start(SHED);
  await home.clock.advance(5_000);
}

describe("while a rule's only node is off", () => {
  it("a save is refused unless the caller allows a pending one", async () => {
    const home = await shedOff();
    await expect(home.call(updateRule, { name, ...edited })).rejects.toThrow(
      refusal("UNAVAILABLE", "shed is down, so nothing was changed"),
    );
    expect((await home.rule()).pending).toBeUndefined();
  });

  it("a deletion is refused unless the caller allows a pending one", async () => {
    const home = await shedOff();
    await expect(home.call(deleteRule, { name })).rejects.toThrow(
      refusal("UNAVAILABLE", "shed is down, so nothing was changed"),
    );
    expect([(await home.rule()).pending, home.endedGrants]).toEqual([undefined, []]);
  });

  it("an edit says for which node it is pending, and since when", async () => {
    const home = await shedOff();
    const since = new Date(home.clock.now()).toISOString();
    const pending = {
      status: "unknown",
      displayName: "Edited",
      pending: { change: "update", since, nodes: [onShed] },
    };
    expect(await save(home, edited)).toMatchObject(pending);
    await home.clock.advance(MINUTE);
    expect(await list(home)).toMatchObject({ items: [pending] });
  });

  it("a disabling is still shown after an edit", async () => {
    const home = await shedOff();
    await home.call(disableRule, { name });
    expect((await save(home, { ...edited, enabled: false })).pending?.change).toBe("disable");
  });

  it("a pending change is a problem", async () => {
    const home = await shedOff();
    await home.call(deleteRule, { name, allowPending: true });
    expect(await problemsOf(home)).toContainEqual(
      expect.objectContaining({ text: expect.stringContaining("Deleting the rule is pending on shed") }),
    );
  });

  it("a deleted rule is listed apart from the others", async () => {
    const home = await shedOff();
    await home.call(deleteRule, { name, allowPending: true });
    expect(await list(home)).toMatchObject({
      items: [],
      deleting: [{ name, pending: { change: "delete", nodes: [onShed] } }],
    });
  });

  it("deleting takes the right to delete any rule, because one for its name would end first", async () => {
    const home = await shedOff();
    home.deny("kim", (access) => access.verb === "delete" && access.name === undefined);
    await expect(home.call(deleteRule, { name, allowPending: true }, { user: "kim" })).rejects.toThrow(
      "Not allowed",
    );
  });

  it("the rule's grants end only once its deletion is stored", async () => {
    const home = await shedOff();
    await expect(home.call(deleteRule, { name, allowPending: true }, unsigned)).rejects.toThrow(
      "cannot sign",
    );
    expect(home.endedGrants).toEqual([]);
    await home.call(deleteRule, { name, allowPending: true });
    expect(home.endedGrants).toEqual(["rules/rule"]);
  });

  it("a pending block cannot be taken back by somebody who may not end it", async () => {
    const home = await shedOff();
    await save(home, block(closed, "pump"));
    home.deny("kim", ({ resource }) => resource === "device-blocks");
    await expect(home.call(cancelRuleChange, { name }, { user: "kim" })).rejects.toThrow("Not allowed");
  });

  it("enabling signs the verified text, and not a forged copy", async () => {
    const home = await shedOff({ ...watering, enabled: false });
    const copies = home.node(SHED).documents.own.collection(rulesCollection);
    for (const copy of copies.all())
      await copies.put(name, { ...copy, spec: { ...copy.spec, displayName: "Forged" } });
    home.mergeDocuments();
    await expect(home.call(enableRule, { name, allowPending: true })).rejects.toThrow("save it as enabled");
  });

  it("its alarm ends when it is disabled", async () => {
    const home = await TestHome.start();
    await home.create({ while: closed, alert: { title: "Look" }, node: SHED });
    await home.feed("door", 1, 1);
    await home.stop(SHED);
    const { alarms } = home.peer(HOUSE).features.rules;
    const before = alarms.byDevice().size;
    await home.call(disableRule, { name });
    expect([before, alarms.byDevice().size]).toEqual([1, 0]);
  });
});

describe("a node that returns", () => {
  it("runs a rule that was created meanwhile", async () => {
    const home = await shedOff(null);
    await home.call(createRule, { name, ...watering, allowPending: true });
    await bringBack(home);
    await home.feed("door", 1);
    expect([home.isOn("pump"), (await home.rule()).pending]).toEqual([true, undefined]);
  });

  it("runs a rule that was enabled meanwhile", async () => {
    const home = await shedOff();
    await home.call(disableRule, { name });
    await home.call(enableRule, { name, allowPending: true });
    await bringBack(home);
    expect(await home.rule()).toMatchObject({ status: "active" });
  });

  it("keeps an edit that was disabled before it could apply it", async () => {
    const home = await shedOff();
    await save(home, edited);
    await home.call(disableRule, { name });
    await bringBack(home);
    expect(await home.rule()).toMatchObject({ status: "disabled", displayName: "Edited" });
  });

  it("switches nothing on for a rule that was disabled meanwhile", async () => {
    const home = await shedOff(keep(closed, "pump"));
    await home.call(disableRule, { name });
    await home.feed("door", 1);
    await home.start(SHED, { catchUpMs: 5_000 });
    await home.clock.advance(4_000);
    const whileCatchingUp = home.wanted("pump");
    await home.clock.advance(MINUTE);
    expect([whileCatchingUp, home.wanted("pump")]).toEqual([undefined, undefined]);
  });

  it("does not start a disabled rule whose new text has to wait for a device", async () => {
    const home = await shedOff(keep(closed, "pump"));
    await home.call(disableRule, { name });
    await save(home, { ...keep({ device: "air", above: 30 }, "pump"), enabled: false });
    await home.feed("door", 1);
    const addAgain = home.deleteDevice("air");
    await bringBack(home);
    expect(home.wanted("pump")).toBeUndefined();
    addAgain();
    await home.clock.advance(1_000);
    const rule = await home.rule();
    expect([rule.status, rule.pending]).toEqual(["disabled", undefined]);
  });

  it("has its first block in force before its outputs may start", async () => {
    const home = await shedOff(null);
    await home.call(createRule, { name, ...block(closed, "pump"), allowPending: true });
    await home.start(SHED, { catchUpMs: 5_000 });
    const setBlock = vi.spyOn(home.devices.blocks, "set");
    const started = home.peer(SHED).features.rules.started();
    expect(await home.run(started.then(() => setBlock.mock.lastCall?.[1]))).toMatchObject({
      targets: [{ device: "pump" }],
    });
  });

  it("runs its rules from its own file if it is alone", async () => {
    const home = await shedOff();
    await home.stop(HOUSE);
    await bringBack(home);
    await home.feed("door", 1);
    expect(home.isOn("pump")).toBe(true);
  });

  it("ignores a change that a member has altered", async () => {
    const home = await shedOff();
    await home.call(disableRule, { name });
    await home.stop(HOUSE);
    const forger = changesIn(home);
    await forger.put(...forger.all().map((edit) => forger.altered(edit, { content: null })));
    home.mergeDocuments();
    await bringBack(home);
    expect(await home.call(getRule, { name })).toMatchObject({ status: "active" });
  });

  it("ignores an older version that a member has put back", async () => {
    const home = await TestHome.start();
    await home.create(watering);
    const old = changesIn(home).all();
    await home.call(disableRule, { name });
    for (const node of [HOUSE, SHED]) await home.stop(node);
    await changesIn(home).put(...old);
    home.mergeDocuments();
    await bringBack(home);
    expect(await home.call(getRule, { name })).toMatchObject({ status: "disabled" });
  });
});

describe("a change that its node cannot apply", () => {
  async function failed() {
    const home = await shedOff();
    await save(home, keep({ device: "air", above: 30 }, "pump"));
    const addAgain = home.deleteDevice("air");
    await bringBack(home);
    return { addAgain, home };
  }

  it("is shown as failed, with the reason", async () => {
    const { home } = await failed();
    expect(await home.rule()).toMatchObject({
      status: "failing",
      pending: { nodes: [{ node: SHED, state: "failed", problem: expect.stringContaining("air") }] },
    });
  });

  it("leaves the last good version running", async () => {
    const { home } = await failed();
    await home.feed("door", 1);
    expect(home.isOn("pump")).toBe(true);
  });

  it("does not keep a login that cannot sign from stopping the rule", async () => {
    const { home } = await failed();
    await expect(home.call(disableRule, { name }, unsigned)).rejects.toThrow("cannot sign");
    await home.feed("door", 1);
    expect(home.isOn("pump")).toBe(false);
  });

  it("is applied once its cause has gone", async () => {
    const { addAgain, home } = await failed();
    addAgain();
    await home.clock.advance(1_000);
    expect((await home.rule()).pending).toBeUndefined();
  });

  it("holds back a new rule for the output that it was to block, until it is applied", async () => {
    const home = await shedOff(null);
    await home.call(createRule, { name, ...watering, allowPending: true });
    const guard = block({ device: "air", above: 30 }, "pump");
    await home.call(createRule, { name: "guard", ...guard, allowPending: true });
    const addAgain = home.deleteDevice("air");
    await bringBack(home);
    await home.feed("door", 1);
    expect(home.isOn("pump")).toBe(false);
    expect((await home.rule()).problem).toContain("until it can run the rule guard");
    addAgain();
    await home.clock.advance(1_000);
    expect((await home.rule()).pending).toBeUndefined();
  });

  it("includes one whose signer may not end the block that the node really has", async () => {
    const home = await shedOff(block(closed, "pump"));
    const copies = home.node(SHED).documents.own.collection(rulesCollection);
    for (const copy of copies.all())
      await copies.put(name, { ...copy, spec: { ...copy.spec, enabled: false } });
    home.mergeDocuments();
    home.deny("kim", ({ resource }) => resource === "device-blocks");
    await home.call(deleteRule, { name, allowPending: true }, { user: "kim" });
    await bringBack(home);
    expect(await home.rule()).toMatchObject({ pending: { change: "delete", nodes: [{ state: "failed" }] } });
    expect(home.disks.has(SHED)).toBe(true);
  });
});

it("refuses an edit whose author has read another revision", async () => {
  const home = await TestHome.start();
  await home.create(watering);
  const revision = await revisionIn(home);
  const edit = (displayName: string) =>
    home.call(updateRule, { name, ...watering, displayName }, { context: { ifMatch: [revision] } });
  await edit("First");
  await expect(edit("Second")).rejects.toThrow(refusal("FAILED_PRECONDITION", "changed since you read it"));
});

it.each([
  [HOUSE, "lamp"],
  [SHED, "pump"],
])("keeps a rule whose deletion %s has refused, also once its disk has room again", async (node, output) => {
  const home = await TestHome.start();
  await home.create(when(closed, set(output, "on")));
  home.fullDisks.add(node);
  await expect(home.call(deleteRule, { name })).rejects.toThrow("full");
  home.fullDisks.clear();
  await home.clock.advance(10 * MINUTE);
  expect([(await home.rule()).status, (await home.rule()).pending]).toEqual(["active", undefined]);
});

it("deletes a rule also from a node that an edit has added during the deletion", async () => {
  const home = await TestHome.start();
  await home.create(watering);
  home.whileChecking.push(() => save(home, when(closed, set("lamp", "on"))));
  await home.call(deleteRule, { name });
  expect([home.whileChecking, await list(home)]).toEqual([[], { items: [] }]);
});

it("keeps a rule's grants if an edit during its deletion makes that stale", async () => {
  const home = await TestHome.start();
  await home.create(watering);
  const context = { ifMatch: [await revisionIn(home)] };
  home.whileChecking.push(() => save(home, when(closed, set("lamp", "on"))));
  await expect(home.call(deleteRule, { name }, { context })).rejects.toThrow("changed since you read it");
  expect([(await home.rule()).status, home.endedGrants]).toEqual(["active", []]);
});

it("keeps a rule and its grants if both of its nodes refuse the deletion", async () => {
  const home = await TestHome.start();
  await home.create(when(closed, set("lamp", "on"), set("pump", "on")));
  home.fullDisks.add(HOUSE).add(SHED);
  await expect(home.call(deleteRule, { name })).rejects.toThrow("full");
  home.fullDisks.clear();
  await home.clock.advance(10 * MINUTE);
  expect([(await home.rule()).status, home.endedGrants]).toEqual(["active", []]);
});

it("does not take an edit that it cannot parse for a deletion", async () => {
  const home = await shedOff();
  const [created = expect.unreachable()] = changesIn(home).all();
  const later = { version: created.version + 1, holders: {}, content: { name, action: "pause" } };
  const { digest, id, part, record, version } = changesIn(home).altered(created, later, "ada");
  await home.stop(HOUSE);
  // A later release has accepted it, and was then rolled back.
  const accepted = { digest, id, part, version, isHead: true, record: JSON.stringify(record) };
  for (const node of [HOUSE, SHED]) await home.node(node).ownEdits.write(ruleResource.kind, [accepted]);
  await home.start(HOUSE);
  expect(await list(home)).toEqual({ items: [expect.objectContaining({ name })] });
  await bringBack(home);
  expect(home.disks.has(SHED)).toBe(true);
  expect(await problemsOf(home)).toContainEqual(
    expect.objectContaining({
      text: expect.stringContaining("Changing the rule has failed on shed: It cannot read this rule"),
    }),
  );
});

it("does not observe the devices on a node without rules", async () => {
  const home = await TestHome.start();
  const observe = vi.spyOn(home.devices, "observe");
  await home.restart(SHED);
  await home.clock.advance(MINUTE);
  expect(observe).not.toHaveBeenCalled();
});

it.each<[string, (disk: MemoryDisk, file: string) => unknown]>([
  ["damaged", (disk, file) => disk.texts.set(file, "{")],
  ["unreadable", (disk, file) => disk.unreadable.add(file)],
])("keeps a rule deleted without a signature if its node's applied edits are %s", async (_what, harm) => {
  const home = await TestHome.start();
  await home.create(watering);
  await home.call(deleteRule, { name }, unsigned);
  await home.stop(SHED);
  harm(home.otherFilesOf(SHED), manifest.stateFiles.appliedChanges.name);
  await bringBack(home);
  await home.stop(SHED);
  await bringBack(home);
  expect([await list(home), home.disks.size]).toEqual([{ items: [] }, 0]);
});

it("completes a deletion that only one of two nodes has refused", async () => {
  const home = await TestHome.start();
  await home.create(when(closed, set("lamp", "on"), set("pump", "on")));
  home.fullDisks.add(HOUSE);
  await expect(home.call(deleteRule, { name })).rejects.toThrow("stays pending");
  home.fullDisks.clear();
  await home.clock.advance(10 * MINUTE);
  expect(await list(home)).toEqual({ items: [] });
});

it("lets a login that cannot sign disable a rule whose node is up", async () => {
  const home = await TestHome.start();
  await home.create(watering);
  expect(await home.call(disableRule, { name }, unsigned)).toMatchObject({ status: "disabled" });
});

it.each([
  [HOUSE, "pump"],
  [SHED, "lamp"],
])("stops a rule's other share for a login that cannot sign, although %s fails", async (node, output) => {
  const home = await TestHome.start();
  await home.create(when(closed, set("lamp", "on"), set("pump", "on")));
  home.fullDisks.add(node);
  await expect(home.call(deleteRule, { name, allowPending: true }, unsigned)).rejects.toThrow("full");
  await home.feed("door", 1);
  expect(home.isOn(output)).toBe(false);
});

it("lists a pending edit with its job grants, so that they outlive a change of password", async () => {
  const home = await shedOff();
  await save(home, when(closed, set("pump", "on"), { type: "job", job: "photo" }));
  expect(await home.signedRecords("rule-change")).toMatchObject([
    { signature: changesIn(home).all()[0]?.signature, problem: undefined },
    { signature: `photo on ${SHED}` },
  ]);
});
