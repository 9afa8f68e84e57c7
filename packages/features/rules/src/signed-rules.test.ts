import type { SignedRecord } from "@pi-controller/feature";
import { ForgedEdits, refusal } from "@pi-controller/feature/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { disableRule, ruleResource, updateRule } from "./contract/index.ts";
import * as ruleFile from "./node/rule-file.ts";
import { rulesCollection } from "./published.ts";
import { block, is, set, specNamed } from "./testing/sample-rules.ts";
import { HOUSE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const when = { type: "change", device: "door", to: "on", forSeconds: 1 } as const;
const actions = [{ type: "job", job: "photo" } as const];

/** A rule of the house, and the signed records as the shed sees them. */
async function createHome() {
  const home = await TestHome.start();
  const signed = {
    rules: () => home.signedRecords("rule", SHED),
    grants: () => home.signedRecords("rule-job", SHED),
  };
  await home.create({ when, actions });
  const renew = async (record: SignedRecord | undefined) => record && home.run(record.keep(home.as("bob")));
  return { home, renew, signed };
}

it("lists a rule and its job grant while the rule's node is down", async () => {
  const { home, signed } = await createHome();
  await home.stop(HOUSE);
  expect([...(await signed.rules()), ...(await signed.grants())]).toMatchObject([
    { description: expect.stringContaining("Rule rule on house: "), problem: undefined },
    {
      description: "Permission for the rule rule on house to run the job photo",
      signature: `photo on ${HOUSE}`,
    },
  ]);
});

it("runs a rule under the signature of its edit", async () => {
  const { home, signed } = await createHome();
  const [edit] = new ForgedEdits(home.node(HOUSE), ruleResource.kind).all();
  expect(await signed.rules()).toMatchObject([{ signature: edit?.signature, wasVerified: true }]);
});

it("lists a rule for review after a theft, although its node publishes another user's signature", async () => {
  const { home, signed } = await createHome();
  const [{ digest } = expect.unreachable()] = await signed.rules();
  const repair = vi.spyOn(ruleFile, "publishRule").mockResolvedValue();
  onTestFinished(() => repair.mockRestore());
  const copies = home.node(HOUSE).documents.own.collection(rulesCollection);
  const copy = copies.get(name) ?? expect.unreachable();
  const signature = await home.as("bob").signIntent(digest, 1_000);
  await copies.put(name, { ...copy, signed: copy.signed && { ...copy.signed, signature } });
  await home.clock.advance(1_000);
  home.users.removeAsStolen("ada");
  expect(await signed.rules()).toMatchObject([{ problem: "user-removed" }]);
});

it("does not take a rule's edit as evidence for a copy on another node", async () => {
  const { home, signed } = await createHome();
  const copiesAt = (node: string) => home.node(node).documents.own.collection(rulesCollection);
  await copiesAt(SHED).put(name, copiesAt(HOUSE).get(name) ?? expect.unreachable());
  expect(await signed.rules()).toMatchObject([{ holders: [HOUSE] }]);
});

it("does not take an edit of one rule as evidence for another, whose rights nobody has checked", async () => {
  const { home, signed } = await createHome();
  home.deny("bob", ({ resource }) => resource !== "rules");
  const edits = new ForgedEdits(home.node(SHED), ruleResource.kind);
  const spec = specNamed("other", { when, actions: [set("pump", "on")] });
  const content = { name: "decoy", action: "create", rule: { body: spec, jobGrants: {}, nodes: [SHED] } };
  const edit = edits.altered(
    edits.all()[0] ?? expect.unreachable(),
    { id: "decoy", name: "decoy", content },
    "bob",
  );
  await edits.put(edit);
  await home.clock.advance(1_000);
  const stamp = { author: "bob", revision: "1", updatedAt: new Date(0).toISOString() };
  const evidence = {
    text: Reflect.get(edit.record, "text") as string,
    signature: edit.signature,
    jobGrants: {},
  };
  const copies = home.node(SHED).documents.own.collection(rulesCollection);
  await copies.put("other", { ...stamp, spec, signed: evidence });
  expect((await signed.rules()).filter(({ wasVerified }) => wasVerified)).toMatchObject([
    { holders: [HOUSE] },
  ]);
});

it("removes a rule and its job grant through the list of signed records", async () => {
  const { home, signed } = await createHome();
  await home.run(Promise.resolve((await signed.rules())[0]?.remove?.(home.as("ada"))));
  expect([await signed.rules(), await signed.grants()]).toEqual([[], []]);
});

it("offers to delete a rule, but not its job grant alone", async () => {
  const { signed } = await createHome();
  expect((await signed.rules())[0]?.remove).toBeTypeOf("function");
  expect(await signed.grants()).toMatchObject([{ remove: undefined }]);
});

it("publishes the signatures of a rule whose published copy lacks them", async () => {
  const { home, signed } = await createHome();
  const [stored] = (JSON.parse(home.disks.get(HOUSE) ?? "") as { rules: [ruleFile.StoredRule] }).rules;
  const { author, revision, spec, updatedAt } = stored;
  await home.stop(HOUSE);
  await home
    .node(HOUSE)
    .documents.own.collection(rulesCollection)
    .put(name, { author, revision, spec, updatedAt });
  await home.start(HOUSE);
  await home.clock.advance(1_000);
  expect(await signed.rules()).toMatchObject([{ problem: undefined }]);
});

it("does not fire a rule again when it is renewed", async () => {
  const { home, renew, signed } = await createHome();
  await home.feed("door", 1, 1, 1);
  await renew((await signed.rules())[0]);
  await home.clock.advance(5_000);
  expect(await home.rule()).toMatchObject({ author: "bob", status: "active" });
  expect(home.jobRuns).toHaveLength(1);
});

it("resumes a rule whose author has lost a right when it is renewed", async () => {
  const { home, renew, signed } = await createHome();
  home.deny("ada", ({ resource }) => resource === "job-execution");
  expect(await home.rule()).toMatchObject({
    problem: expect.stringContaining("pictl security signatures renew"),
  });
  await renew((await signed.rules())[0]);
  expect(await home.rule()).toMatchObject({ status: "active" });
});

it("renews a rule whose node is down, as soon as that is back", async () => {
  const { home, renew, signed } = await createHome();
  await home.stop(HOUSE);
  await home.clock.advance(60_000);
  await renew((await signed.rules())[0]);
  home.deny("ada", () => true);
  await home.start(HOUSE);
  await home.clock.advance(60_000);
  expect(await signed.rules()).toMatchObject([{ problem: undefined }]);
});

it("does not enable a rule that was disabled before its renewal", async () => {
  const { home, renew, signed } = await createHome();
  const [listed] = await signed.rules();
  await home.call(disableRule, { name });
  await renew(listed);
  expect(await home.rule()).toMatchObject({ status: "disabled" });
  expect(await signed.rules()).toEqual([]);
});

it("does not enable a disabled rule with a renewal if a member has put its enabled copy back", async () => {
  const { home, renew, signed } = await createHome();
  const copies = home.node(HOUSE).documents.own.collection(rulesCollection);
  const enabled = copies.get(name) ?? expect.unreachable();
  await home.call(disableRule, { name });
  // The member overwrites each repair.
  const repair = vi.spyOn(ruleFile, "publishRule").mockResolvedValue();
  onTestFinished(() => repair.mockRestore());
  await copies.put(name, { ...enabled, revision: copies.get(name)?.revision ?? "" });
  await expect(renew((await signed.rules())[0])).rejects.toThrow("another version on one of its nodes");
  expect(await home.rule()).toMatchObject({ status: "disabled" });
});

it("does not undo an edit that was saved after the review", async () => {
  const { home, renew, signed } = await createHome();
  const [listed] = await signed.rules();
  await home.call(updateRule, { name, when: { ...when, to: "off" }, actions });
  await renew(listed);
  expect(await home.rule()).toMatchObject({ author: "ada", when: { to: "off" } });
});

it("does not replace a pending edit with a renewal", async () => {
  const { home, renew, signed } = await createHome();
  await home.stop(HOUSE);
  await home.call(
    updateRule,
    { name, when: { ...when, to: "off" }, actions, allowPending: true },
    { at: SHED },
  );
  await expect(renew((await signed.rules())[0])).rejects.toThrow(
    refusal("FAILED_PRECONDITION", "pending change"),
  );
});

it("does not sign a text that only a published copy has", async () => {
  const { home, renew, signed } = await createHome();
  await home.stop(HOUSE);
  const copies = home.node(SHED).documents.own.collection(rulesCollection);
  const spec = specNamed(name, { when, actions: [set("heater", "on")] });
  const forged = { text: JSON.stringify(spec), signature: "forged", jobGrants: {} };
  await copies.put(name, {
    author: "ada",
    revision: "1",
    updatedAt: new Date(0).toISOString(),
    spec,
    signed: forged,
  });
  const record = (await signed.rules()).find(({ signature }) => signature === "forged");
  await expect(renew(record)).rejects.toThrow("nothing was changed");
});

it("does not resume a rule that the loop guard has suspended when it is renewed", async () => {
  const home = await TestHome.start();
  await home.create({ when: { type: "change", device: "door" }, actions: [set("lamp", "toggle")] });
  const unplug = home.devices.watchLocal((device, { values }) => {
    if (device === "lamp") home.report("door", values["on"] ?? 0);
  });
  await home.feed("lamp", 1);
  unplug();
  for (const record of await home.signedRecords("rule")) await home.run(record.keep(home.as("bob")));
  expect(await home.rule()).toMatchObject({ author: "bob", status: "suspended" });
});

it("does not let a user who cannot lift a block renew another author's", async () => {
  const home = await TestHome.start();
  await home.create(block(is("door", "closed"), "lamp"));
  home.deny("bob", ({ resource }) => resource === "device-blocks");
  const [record = expect.unreachable()] = await home.signedRecords("rule");
  await expect(home.run(record.keep(home.as("bob")))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});
