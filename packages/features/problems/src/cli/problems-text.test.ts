import { expect, it } from "vitest";
import type { ProblemView } from "../contract/index.ts";
import { problemsText } from "./problems-text.ts";

const probe: ProblemView = {
  id: "3f9a1c2e",
  key: "device probe",
  severity: "warning",
  title: "Probe has failed",
  text: "",
  remedy: "Check its wiring.",
  page: "devices/probe",
  manual: null,
  since: null,
  nodes: [],
  effects: [],
  dismissed: null,
};
const anHourAgo = new Date(Date.now() - 3_600_000).toISOString();

it("prints a problem with its id, age, remedy, nodes and effects", () => {
  const effects = [{ ...probe, title: "Frost is suspended" }];
  expect(
    problemsText([{ ...probe, since: anHourAgo, nodes: ["pi-a", "pi-b"], effects }]).split("\n"),
  ).toEqual([
    "3f9a1c2e  warning   Probe has failed (60m ago)",
    "  Check its wiring.",
    "  Reported by pi-a, pi-b.",
    "  Related: Frost is suspended",
    "",
  ]);
});

it("marks a dismissed problem", () => {
  expect(problemsText([{ ...probe, dismissed: { by: "ada", at: anHourAgo } }])).toContain("Dismissed by ada");
});

it("keeps a problem's control characters from the terminal", () => {
  expect(problemsText([{ ...probe, text: "one\u001b[2J\ntwo" }])).toContain("  one [2J two\n");
});
