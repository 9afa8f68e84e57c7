import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { deleteRule } from "../contract/index.ts";
import { is, keep } from "../testing/sample-rules.ts";
import { HOUSE, SHED, TestHome } from "../testing/test-home.ts";
import { cli } from "./index.ts";

it("says that a deletion is pending while the rule's node is off", async () => {
  const home = await TestHome.start();
  await home.create(keep(is("door", "closed"), "pump"));
  await home.stop(SHED);
  await home.call(deleteRule, { name: "rule", allowPending: true });
  const client: Caller = {
    call: (definition, input) => home.callsAt(HOUSE).call(definition, input, home.as("ada")),
  };
  const entry = cli.commands?.find(
    ({ options, procedures }) => procedures.includes(deleteRule.name) && "pending" in options,
  );
  expect(await entry?.options.pending?.(client, { input: { name: "rule" }, output: null })).toEqual([
    expect.stringContaining("Deleting the rule is pending on shed"),
  ]);
});

it("names the rules that use a device before it is deleted, if the user may list them", async () => {
  const home = await TestHome.start();
  await home.create({ name: "frost", thermostat: { sensor: "air", output: "heater", target: 5 } });
  const client: Caller = {
    call: (definition, input) => home.callsAt(HOUSE).call(definition, input, home.as("kim")),
  };
  const entry = cli.commands?.find(({ procedures }) => procedures.includes("devices.delete"));
  const plan = async (name: string) => entry?.options.plan?.(client, { name });
  expect(await plan("air")).toContain("will stop working: frost.");
  expect(await plan("lamp")).toBe("");
  home.deny("kim", ({ resource }) => resource === "rules");
  expect(await plan("air")).toContain("Could not check");
});
