import { expect, it } from "vitest";
import type { AppliedDeployment } from "../contract/index.ts";
import { appliedDeploymentText, readyText } from "./texts.ts";

it.each([
  ["Degraded", "2/3"],
  ["Unknown", "?/3"],
] as const)("shows the ready replicas of a cluster that is %s as %s", (state, text) => {
  expect(readyText([{ ready: 2, desired: 3 }], [{ state }])).toBe(text);
});

it.each([true, false])("shows the calculation of availability only in a dry run: %s", async (isDryRun) => {
  const calculations = [{ subject: "function web", availability: 0.9994, explanation: [] }];
  const plan = { units: [], nodes: [], warnings: [], obstacles: [], summary: "Stays in home.", calculations };
  const applied = { id: "hello", change: "updated", revision: 2, plan } as unknown as AppliedDeployment;
  expect((await appliedDeploymentText(applied, isDryRun)).includes("99.94% available")).toBe(isDryRun);
});
