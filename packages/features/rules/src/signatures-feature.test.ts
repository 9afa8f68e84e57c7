import { startAll, stopAll } from "@pi-controller/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { ruleSignaturesFeature } from "./signatures-feature.ts";
import { is, set, when } from "./testing/sample-rules.ts";
import { HOUSE, TestHome } from "./testing/test-home.ts";

const shared = when(is("door", "on"), set("lamp", "on"), set("pump", "on"));

async function start() {
  const home = await TestHome.start();
  const components = home.componentsOf(HOUSE);
  const { services = [], signedRecords = [] } = ruleSignaturesFeature(components, {
    ...components,
    jobs: { ...components.jobs, grantDigestOf: String },
  });
  await startAll(services, new AbortController().signal);
  onTestFinished(() => stopAll(services));
  return {
    components,
    home,
    list: async (kind: string) => signedRecords.find((source) => source.kind === kind)?.list(),
  };
}

it("verifies another node's rule when it arrives", async () => {
  const { components, home } = await start();
  const verify = vi.spyOn(components.signatures, "problemOf");
  await home.create(when(is("door", "on"), set("pump", "on")));
  await expect.poll(() => verify.mock.calls.length).toBeGreaterThan(0);
});

it("removes a rule through the list of signed records", async () => {
  const { home, list } = await start();
  await home.create(shared);
  const [record] = (await list("rule")) ?? [];
  expect(record).toMatchObject({
    isInEffect: true,
    description: expect.stringContaining("Rule rule on house and shed: When door closes"),
  });
  await home.run(Promise.resolve(record?.remove?.(home.as("ada"))));
  expect([await list("rule"), await list("rule-job")]).toEqual([[], []]);
});
