import { expect, it } from "vitest";
import { type Body, deviceOf, is, keep, specNamed } from "../testing/sample-rules.ts";
import { asBlock } from "./as-block.ts";

const open = is("door", "open");
const converted = (body: Body) => asBlock(specNamed("rule", body), deviceOf);

it("moves only what a rule keeps off into the block", () => {
  const siren = { device: "lamp", value: "on" };
  expect(converted({ while: open, keep: [{ device: "room", value: "off" }, siren] })).toMatchObject({
    block: ["room"],
    keep: [siren],
  });
});

it("holds an awning that is kept closed in a storm", () => {
  expect(converted(keep({ device: "wind", above: 50 }, "awning", "close"))?.block).toEqual([
    { device: "awning", value: "close" },
  ]);
});

it("keeps the choice to run while the condition is unknown", () => {
  expect(converted({ ...keep(open, "pump", "off"), onStale: "on" })).toMatchObject({
    whileUnknown: "allow",
    onStale: "off",
  });
});

it.each<[string, Body]>([
  ["a cover that closes at night", keep({ after: "22:00" }, "awning", "close")],
  ["a cover that gives shade", keep({ device: "air", above: 28 }, "awning", "open")],
  ["a number that is kept at zero", keep(open, "limit", 0)],
])("offers no block for %s", (_title, body) => {
  expect(converted(body)).toBeUndefined();
});
