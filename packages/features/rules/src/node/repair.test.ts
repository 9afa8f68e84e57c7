import { expect, it } from "vitest";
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

it("runs a rule from the mesh's copy after damage to its file, and stores it again", async () => {
  const home = await afterDamage([set("lamp", "on")]);
  await home.restart(HOUSE);
  await home.clock.advance(1_000);
  expect(await home.rule()).toMatchObject({ status: "active", author: "ada" });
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
