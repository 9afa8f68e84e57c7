import { editDigestOf } from "@pi-controller/feature/resources";
import { describe, expect, it } from "vitest";
import { deleteRule, enableRule } from "../contract/index.ts";
import { type PublishedRule, rulesCollection } from "../published.ts";
import { is, set, wait, when } from "../testing/sample-rules.ts";
import { HOUSE, TestHome } from "../testing/test-home.ts";

/** The file with a rule is damaged while its node is off. */
async function afterDamage(
  actions: Parameters<typeof when>[1][],
  alter = (copy: PublishedRule) => copy,
): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create(when(is("door", "closed"), ...actions));
  await home.stop(HOUSE);
  home.disks.set(HOUSE, "{");
  const copies = home.node(HOUSE).documents.own.collection(rulesCollection);
  for (const copy of copies.all()) await copies.put(copy.spec.name, alter(copy));
  await home.start(HOUSE);
  await home.clock.advance(1_000);
  return home;
}

it("restores a rule from the mesh's copy for good after damage to its file", async () => {
  const home = await afterDamage([set("lamp", "on")]);
  await home.restart(HOUSE);
  await home.clock.advance(1_000);
  expect(await home.rule()).toMatchObject({ status: "active", author: "ada" });
});

it("does not restore a rule under the signature of another user than its edit's author", async () => {
  const home = await afterDamage([set("lamp", "on")], ({ signed, ...copy }) => ({
    ...copy,
    signed: signed && { ...signed, signature: `bob/${editDigestOf(signed.text)}` },
  }));
  expect(await home.rule()).toMatchObject({ status: "suspended", needsSaving: true });
});

describe("a rules file that was found damaged during a migration", () => {
  async function startWithoutFile(home: TestHome): Promise<void> {
    home.disks.delete(HOUSE);
    home.earlierDamage.add(HOUSE);
    await home.start(HOUSE);
    await home.clock.advance(1_000);
  }

  it("is repaired from the mesh's copy", async () => {
    const home = await TestHome.start();
    await home.create(when(is("door", "closed"), set("lamp", "on")));
    await home.stop(HOUSE);
    await startWithoutFile(home);
    expect(await home.rule()).toMatchObject({ status: "active", author: "ada" });
  });

  it("is repaired without restoring a deleted rule", async () => {
    const home = await TestHome.start();
    await home.create(when(is("door", "closed"), set("lamp", "on")));
    const copies = () => home.node(HOUSE).documents.own.collection(rulesCollection);
    const before = copies().all();
    await home.call(deleteRule, { name: "rule" });
    await home.stop(HOUSE);
    for (const copy of before) await copies().put(copy.spec.name, copy);
    await startWithoutFile(home);
    expect(home.disks.has(HOUSE)).toBe(false);
  });
});

describe("a repaired rule", () => {
  async function damage(home: TestHome): Promise<void> {
    await home.clock.advance(1_000);
    await home.stop(HOUSE);
    home.disks.set(HOUSE, "{");
    await home.start(HOUSE);
    await home.clock.advance(1_000);
  }

  async function homeAfterLoop(): Promise<TestHome> {
    const home = await TestHome.start();
    await home.create({ when: { type: "change", device: "door" }, actions: [set("lamp", "toggle")] });
    const unplug = home.devices.watchLocal((name, { values }) => {
      if (name === "lamp") home.report("door", values["on"] ?? 0);
    });
    await home.feed("lamp", 1);
    unplug();
    return home;
  }

  const suspended = { status: "suspended", problem: expect.stringContaining("enable it to resume") };

  it("stays suspended if the loop guard had stopped it", async () => {
    const home = await homeAfterLoop();
    await damage(home);
    expect(await home.rule()).toMatchObject(suspended);
  });

  it("stays suspended if one of its devices had changed its meaning", async () => {
    const home = await TestHome.start();
    await home.create(when(is("door", "closed"), set("lamp", "on")));
    const door = home.devices.get("door") ?? expect.unreachable();
    home.deleteDevice("door");
    home.addDevice({ ...door, kind: "button" });
    await damage(home);
    expect(await home.rule()).toMatchObject(suspended);
  });

  it("runs if it was resumed before the damage", async () => {
    const home = await homeAfterLoop();
    await damage(home);
    await home.call(enableRule, { name: "rule" });
    await damage(home);
    expect(await home.rule()).toMatchObject({ status: "active" });
  });
});

it("does not run a copy whose signed text was altered", async () => {
  const home = await afterDamage([set("lamp", "on")], ({ signed, ...copy }) => ({
    ...copy,
    signed: signed && { ...signed, text: signed.text.replace("lamp", "heater") },
  }));
  expect(await home.rule()).toMatchObject({ status: "suspended", needsSaving: true });
});

it("does not run a copy of a rule that waits, because its progress is lost", async () => {
  const home = await afterDamage([set("lamp", "on"), wait(600), set("lamp", "off")]);
  expect(await home.rule()).toMatchObject({ status: "suspended", needsSaving: true });
});

it("does not run a copy with another signature, although it has once accepted the text", async () => {
  const home = await TestHome.start();
  await home.create(when(is("door", "closed"), set("lamp", "on")));
  const { documents, signatures } = home.node(HOUSE);
  const copies = documents.own.collection(rulesCollection);
  const { signature: genuine = "", text = "" } = copies.get("rule")?.signed ?? {};
  const digest = editDigestOf(text);
  await signatures.problemOf({ digest, signature: genuine, rights: [] });
  expect(await signatures.wasAccepted(digest)).toBe(true);
  await home.stop(HOUSE);
  home.disks.set(HOUSE, "{");
  const signature = await home.as("ada").signIntent("0".repeat(64), 1_000);
  for (const { signed, ...copy } of copies.all())
    await copies.put(copy.spec.name, { ...copy, signed: signed && { ...signed, signature } });
  await home.start(HOUSE);
  await home.clock.advance(1_000);
  expect(await home.rule()).toMatchObject({ status: "suspended", needsSaving: true });
});

it("does not run a deleted rule whose copy was put back", async () => {
  const home = await TestHome.start();
  await home.create(when(is("door", "closed"), set("lamp", "on")));
  const copies = home.node(HOUSE).documents.own.collection(rulesCollection);
  const before = copies.all();
  await home.call(deleteRule, { name: "rule" }, { at: HOUSE });
  await home.clock.advance(1_000);
  await home.stop(HOUSE);
  home.disks.set(HOUSE, "{");
  for (const copy of before) await copies.put(copy.spec.name, copy);
  await home.start(HOUSE);
  await home.clock.advance(1_000);
  home.report("door", 1);
  home.report("door", 0);
  await home.clock.advance(1_000);
  expect(home.isOn("lamp")).toBe(false);
  expect(home.disks.get(HOUSE) ?? "").not.toContain("lamp");
});
