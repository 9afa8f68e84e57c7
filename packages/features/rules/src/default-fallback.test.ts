import { expect, it } from "vitest";
import { specOf, updateRule } from "./contract/index.ts";
import { is, set, when } from "./testing/sample-rules.ts";
import { TestHome } from "./testing/test-home.ts";

const lighting = when(is("door", "open"), set("lamp", "on"));

it.each([
  ["off", lighting],
  ["keep", when(is("door", "open"), set("lamp", "off", 10))],
])("shows onStale: %s where that is closest to the default", async (onStale, body) => {
  const home = await TestHome.start();
  const rule = await home.create(body);
  expect(rule).toMatchObject({ onStale, defaultOnStale: onStale });
  expect(specOf(rule)).not.toHaveProperty("onStale");
});

it.each([
  [{ onStale: "off", defaultOnStale: "off" }, undefined],
  [{ onStale: "on", defaultOnStale: "off" }, "on"],
  [{ onStale: "off" }, "off"],
] as const)("saves %j with onStale: %s", async (fields, saved) => {
  const home = await TestHome.start();
  await home.create(lighting);
  const rule = await home.call(updateRule, { ...specOf(await home.rule()), ...fields });
  expect(specOf(rule).onStale).toBe(saved);
});
