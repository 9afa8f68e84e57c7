import { expect, it } from "vitest";
import { explanationText } from "./explanation-text.ts";
import { warningLines } from "./warning-lines.ts";

const at = new Date(0).toISOString();
const bare = { text: "The rule.", condition: [], nextFiringAt: null, nextWindowChangeAt: null, outcomes: [] };

it("leaves out empty sections", () => {
  expect(explanationText(bare)).toBe("The rule.\n");
});

it("prints each section, with times in the mesh's zone", () => {
  const explanation = {
    ...bare,
    warnings: [{ kind: "never-acts", text: "It sleeps." }],
    condition: [true, false, null].map((holds, depth) => ({
      field: "if",
      depth,
      text: "part",
      holds,
      detail: holds ? "5 °C" : null,
    })),
    nextFiringAt: at,
    nextWindowChangeAt: at,
    outcomes: [
      { at, type: "fired", count: 1, reason: null },
      { at, type: "failed", count: 2, reason: "Stuck" },
    ],
  };
  expect(
    explanationText(explanation, "Asia/Tokyo").replaceAll(/1970-01-01 09:00.*?(?= {2})/g, "TIME"),
  ).toBe(`The rule.

Warnings:
  It sleeps.

Condition:
  yes      part (5 °C)
  no         part
  unknown      part

Next:
  TIME  the trigger is due
  TIME  a time window opens or closes

Latest outcomes:
  TIME  fired
  TIME  failed 2 times: Stuck
`);
});

it("offers a command only for a rule that could be a block", () => {
  const warnings = ["never-acts", "could-block"].map((kind) => ({ kind, text: "Look." }));
  expect(warningLines({ name: "dry", warnings })).toEqual([
    "Warning: rule dry: Look.",
    "Warning: rule dry: Look. Run: pictl rules to-block dry",
  ]);
});
