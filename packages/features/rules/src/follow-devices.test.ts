import { MINUTE_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
// The feature imports it on first use, during which the virtual clock would run away.
import "./follow-devices.ts";
import { signText } from "./migrations/text-signatures.fixture.ts";
import { rulesCollection } from "./published.ts";
import { is, set, specNamed, when } from "./testing/sample-rules.ts";
import { HOUSE, infoOf, SHED, TestHome } from "./testing/test-home.ts";

it("names the template of a rule that cannot follow a new id, without waiting for it", async () => {
  const home = await TestHome.start();
  const { rules } = home.peer(HOUSE).features;
  const call = home.caller();
  const instances = await rules.forTemplates();
  const entry = { name: "light", ...when(is("door", "closed"), set("lamp", "on")) };
  const [instance = expect.unreachable()] = instances.instancesOf([entry], { renamings: [] });
  const signature = await call.signIntent("0".repeat(64), MINUTE_MS);
  await home.run(instances.save(instance, { requester: call.requester, signature, template: "hall" }));
  home.addDevice(infoOf("gate", "contact", HOUSE));
  const beforeMs = home.clock.monotonic();

  const warnings = await home.run(
    rules.follow({ devices: ["gate"], renaming: { from: "door", to: "gate" } }, call),
  );

  expect(warnings).toEqual(["The rule light did not follow: Edit it, or the template hall that has made it"]);
  expect(home.clock.monotonic() - beforeMs).toBeLessThan(1_000);
});

it("does not sign a published rule whose signer may not run it", async () => {
  const home = await TestHome.start();
  const spec = specNamed("light", when(is("door", "closed"), set("lamp", "on")));
  const signed = await signText(spec, SHED, home.as("bob"));
  home.users.setRights("bob", () => false);
  const stamp = { author: "bob", revision: "1", updatedAt: new Date(0).toISOString() };
  const copies = home.node(SHED).documents.own.collection(rulesCollection);
  await copies.put("light", { ...stamp, spec, signed });
  await home.clock.advance(1_000);
  home.addDevice(infoOf("gate", "contact", HOUSE));
  const change = { devices: ["gate"], renaming: { from: "door", to: "gate" } };

  const warnings = await home.run(home.peer(HOUSE).features.rules.follow(change, home.caller()));

  expect(warnings).toEqual([expect.stringContaining("Nobody has signed it")]);
});
