import type { Caller } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
import { readProtections } from "./protection-status.ts";

const since = new Date(0).toISOString();
const statusOf = (...items: object[]) => readProtections({ call: async () => ({ items }) } as Caller);

it("lists the trip of a thermostat's output once", async () => {
  const state = { protection: { blocks: [], trip: { text: "tripped", since } } };
  const status = await statusOf(
    { name: "heater", state },
    { name: "room", thermostat: { output: "heater" }, state },
  );
  expect(status?.trips).toEqual([{ device: "heater", text: "tripped", since }]);
});

it("lists only the blocks that apply because their condition is unknown", async () => {
  const blocks = [
    { rule: "holds" },
    { rule: "blind", isUnknown: true },
    { rule: "lifted", isUnknown: true, lifted: {} },
  ];
  const status = await statusOf({ name: "pump", state: { protection: { blocks } } });
  expect(status?.unknownBlocks.map(({ rule }) => rule)).toEqual(["blind"]);
});
