import type { SignedRecord } from "@pi-controller/feature";
import { expect, it, vi } from "vitest";
import { disableRule, specOf, updateRule } from "./contract/index.ts";
import type { StoredRule } from "./node/rule-file.ts";
import { rulesCollection } from "./published.ts";
import { renewRule, SignedRules } from "./signed-rules.ts";
import { HOUSE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const when = { type: "change", device: "door", to: "on", forSeconds: 1 } as const;
const actions = [{ type: "job", job: "photo" } as const];

/** A rule of the house, and the signed records as the shed sees them. */
async function createHome() {
  const home = await TestHome.start();
  const components = home.componentsOf(SHED);
  const signed = new SignedRules({
    ...components,
    jobs: { ...components.jobs, grantDigestOf: (job, node) => `${job} on ${node}` },
    signatures: {
      ...components.signatures,
      // The grants of a test home are their own digests.
      problemOf: async (record) =>
        record.signature === record.digest ? undefined : components.signatures.problemOf(record),
    },
  });
  await home.create({ when, actions });
  const renew = async (record: SignedRecord | undefined) => record && home.run(record.keep(home.as("bob")));
  return { home, renew, signed };
}

it("lists a rule and its job grant while the rule's node is down", async () => {
  const { home, signed } = await createHome();
  await home.stop(HOUSE);
  expect([...(await signed.rules()), ...(await signed.grants())]).toMatchObject([
    { description: expect.stringContaining("Rule rule on house: "), problem: undefined },
    { description: "Permission for the rule rule on house to run the job photo", problem: undefined },
  ]);
});

it.each([
  ["does not look at an accepted rule again when another is saved", undefined, 2],
  ["verifies a refused rule again, since its author may have become known", "user-removed", 3],
] as const)("%s", async (_title, problem, lookups) => {
  const home = await TestHome.start();
  const components = home.componentsOf(SHED);
  const wasAccepted = vi.fn(async () => false);
  const signed = new SignedRules({
    ...components,
    jobs: { ...components.jobs, grantDigestOf: (job) => job },
    signatures: { wasAccepted, problemOf: async () => problem },
  });
  const accepted = new WeakSet<object>();
  for (const each of ["first", "second"]) {
    await home.create({ name: each, when, actions: [{ type: "alert", title: "Open" }] });
    await signed.verifyNew(accepted);
  }
  expect(wasAccepted).toHaveBeenCalledTimes(lookups);
});

it("offers to delete a rule, but not its job grant alone", async () => {
  const { signed } = await createHome();
  expect((await signed.rules())[0]?.remove).toBeTypeOf("function");
  expect(await signed.grants()).toMatchObject([{ remove: undefined }]);
});

it("publishes the signatures of a rule whose published copy lacks them", async () => {
  const { home, signed } = await createHome();
  const [stored] = (JSON.parse(home.disks.get(HOUSE) ?? "") as { rules: [StoredRule] }).rules;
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

it("does not undo an edit that the renewing node has not seen", async () => {
  const { home } = await createHome();
  const stale = specOf(await home.rule());
  await home.call(updateRule, { name, when: { ...when, to: "off" }, actions });
  await home.run(renewRule(home.componentsOf(SHED), stale, [HOUSE], home.as("bob")));
  expect(await home.rule()).toMatchObject({ author: "ada", when: { to: "off" } });
});
