import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { ruleProblemsAfterEdit } from "./after-edit.ts";
import type { Rule } from "./contract/index.ts";

const air = [{ name: "air", node: "house" }];

function thermostat(changes: Partial<Rule>, sensor = "air"): Rule {
  const rule = { name: "frost", enabled: true, status: "active", problem: null, runsOn: "house", ...changes };
  return { ...rule, thermostat: { sensor, output: "heater" } } as Rule;
}

it("lists only the edited device's broken rules, without waiting for local ones", async () => {
  const sleep = vi.fn(async () => {});
  const rules = [
    thermostat({}),
    thermostat({ name: "warm", status: "suspended", problem: "air has another unit" }),
    thermostat({ name: "other", status: "suspended" }, "soil"),
  ];
  expect(await ruleProblemsAfterEdit({ listRules: async () => rules, sleep }, air)).toEqual([
    "The rule warm is suspended: air has another unit",
  ]);
  expect(sleep).not.toHaveBeenCalled();
});

it("gives a rule on another node time to learn of the edit", async () => {
  let status: Rule["status"] = "active";
  const components = {
    listRules: async () => [thermostat({ runsOn: "shed", status })],
    async sleep() {
      status = "suspended";
    },
  };
  expect(await ruleProblemsAfterEdit(components, air)).toEqual(["The rule frost is suspended"]);
});

it("does not fail if the rules cannot be listed", async () => {
  const listRules = () => Promise.reject(new MeshError("PERMISSION_DENIED", "No right"));
  expect(await ruleProblemsAfterEdit({ listRules, sleep: async () => {} }, air)).toEqual([
    "Could not check whether rules were suspended: No right",
  ]);
});
