import { type PartRestoreRequest, successorsAmong } from "@pi-controller/feature/backup";
import { expect, it } from "vitest";
import { rulesBackupPart } from "./backup-part.ts";
import { deleteRule } from "./contract/index.ts";
import type { RulesContext } from "./ports.ts";
import { type PublishedRule, publishedRules, rulesCollection } from "./published.ts";
import { type Body, block, is } from "./testing/sample-rules.ts";
import { HOUSE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const actions = [{ type: "alert", title: "Look" } as const];

/** The shed backs up a rule that the house has published in a changed form. */
async function backUp(
  change: (rule: PublishedRule) => PublishedRule,
  body: Body = { when: { type: "change", device: "door" }, actions, node: HOUSE },
  more: Partial<PartRestoreRequest> = {},
) {
  const home = await TestHome.start();
  await home.create(body);
  await home.clock.advance(1_000);
  const components = home.componentsOf(SHED);
  const part = rulesBackupPart(components);
  // Only the shed's copy changes, because an honest house would correct its own.
  const copy = components.documents.node(HOUSE).collection(rulesCollection).all().map(change);
  const node = (id: string) => ({ collection: () => ({ all: () => (id === HOUSE ? copy : []) }) });
  const documents = { mesh: components.documents.mesh, node } as unknown as RulesContext["documents"];
  const changes = { intended: () => publishedRules({ ...components, documents }), has: () => true };
  const saved = part.schema.parse(await rulesBackupPart({ ...components, documents }, changes).save());
  const request = {
    calls: home.callsAt(SHED),
    context: home.as("ada"),
    origin: { meshId: "", node: SHED },
    successorOf: successorsAmong(components.nodes),
    ...more,
  };
  const differences = async () => (await part.compare?.(saved, request))?.differences ?? [];
  async function deleteAndRestore() {
    await home.call(deleteRule, { name });
    await home.clock.advance(1_000);
    for (const difference of await differences())
      if ("apply" in difference) await home.run(difference.apply());
    await home.clock.advance(1_000);
    return home.rule();
  }
  return { deleteAndRestore, differences };
}

function withoutSignature(rule: PublishedRule): PublishedRule {
  return { ...rule, signed: undefined };
}

it("restores a rule as it was signed, not as its node has listed it", async () => {
  const { deleteAndRestore } = await backUp(
    (rule) => JSON.parse(JSON.stringify(rule).replace('"Look"', '"Forged"')) as PublishedRule,
  );
  expect(await deleteAndRestore()).toMatchObject({ actions, enabled: true });
});

it("restores a rule as disabled if its signature is for another text", async () => {
  const { deleteAndRestore } = await backUp(
    (rule) => JSON.parse(JSON.stringify(rule).replaceAll("Look", "Forged")) as PublishedRule,
  );
  expect(await deleteAndRestore()).toMatchObject({ enabled: false });
});

it("restores an unsigned rule once, as disabled", async () => {
  const { deleteAndRestore, differences } = await backUp(withoutSignature);
  expect(await deleteAndRestore()).toMatchObject({ enabled: false });
  expect(await differences()).toEqual([]);
});

it("does not disable an unverified rule that is still running", async () => {
  const { differences } = await backUp(withoutSignature);
  expect(await differences()).toEqual([]);
});

const guard = block(is("door", "open"), "lamp");
const suspended = { suspects: [name] };

it("restores an unverified block as enabled", async () => {
  const { deleteAndRestore } = await backUp(withoutSignature, guard);
  expect(await deleteAndRestore()).toMatchObject({ enabled: true });
});

it("restores a suspended block as enabled, because it was still blocking", async () => {
  const { deleteAndRestore } = await backUp((rule) => rule, guard, suspended);
  expect(await deleteAndRestore()).toMatchObject({ enabled: true });
});

it("restores a suspended block without what it also switches on", async () => {
  const body = { ...guard, keep: [{ device: "heater", value: "on" }] };
  const { deleteAndRestore } = await backUp((rule) => rule, body, suspended);
  const { block: blocked, enabled, keep } = await deleteAndRestore();
  expect({ blocked, enabled, keep }).toEqual({ blocked: guard.block, enabled: true, keep: undefined });
});

it("restores a rule that its node has suspended as disabled", async () => {
  const { deleteAndRestore } = await backUp((rule) => ({ ...rule, isSuspended: true }));
  expect(await deleteAndRestore()).toMatchObject({ enabled: false });
});

it("disables a block that a stolen node may have made up", async () => {
  const { deleteAndRestore } = await backUp(withoutSignature, guard, {
    occasion: "replacement",
    stolen: true,
  });
  expect(await deleteAndRestore()).toMatchObject({ enabled: false });
});

it("keeps for a lost node the rules that run on it, watch it, or have vanished with it", async () => {
  const home = await TestHome.start();
  const part = rulesBackupPart(home.componentsOf(HOUSE));
  const when = { type: "event", event: "cluster.node.failed" } as const;
  expect(await part.save()).toBeUndefined();
  await home.create({ name: "runs", when, actions, node: SHED });
  await home.create({ name: "watches", when: { ...when, node: SHED }, actions });
  for (const other of ["unrelated", "vanished"]) await home.create({ name: other, when, actions });
  const earlier = { ...part.schema.parse(await part.save()), unverified: ["unrelated", "vanished"] };
  await home.call(deleteRule, { name: "vanished" });
  const kept = await part.ofNode?.({ id: SHED, name: "shed" }, earlier);
  expect(kept?.rules.map((rule) => rule.name).toSorted()).toEqual(["runs", "vanished", "watches"]);
  expect(kept?.unverified).toEqual(["vanished"]);
});

it.each([
  ["drops", "0.3.0", {}, undefined],
  ["keeps", "0.4.0", { following: [] }, "off"],
])("%s onStale: off in a backup of %s", async (_verb, _release, fields, expected) => {
  const part = rulesBackupPart((await TestHome.start()).componentsOf(SHED));
  const rule = { name, when: { type: "change", device: "door" }, actions, onStale: "off" };
  expect(part.schema.parse({ rules: [rule], nodeNames: {}, ...fields }).rules[0]?.onStale).toBe(expected);
});

it("does not take a published copy's word that a rule with a signed change lacks its onStale: off", async () => {
  const { deleteAndRestore } = await backUp(
    (rule) => ({ ...rule, spec: { ...rule.spec, onStale: undefined } }),
    { when: { type: "change", device: "door" }, actions, node: HOUSE, onStale: "off" },
  );
  expect((await deleteAndRestore()).defaultOnStale).toBeUndefined();
});
