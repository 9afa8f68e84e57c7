import type { DeviceState, Protection } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { device } from "./devices.fixture.ts";
import { surpriseOf } from "./notes.ts";
import { summaryOf } from "./summary.ts";

const at = new Date(0).toISOString();
const block = { rule: "dry", text: "blocked by rule dry while float is open" };
const stateWith = (protection: Partial<Protection>, more: Partial<DeviceState> = {}): DeviceState => ({
  status: "ok",
  values: { on: 0 },
  protection: { rules: ["dry"], blocks: [block], ...protection },
  ...more,
});

it.each(["switch", "dimmer", "servo", "cover", "thermostat"] as const)(
  "shows a blocked %s with the reason",
  (kind) => {
    expect(summaryOf(device("output", { kind }), stateWith({})).look).toBe("blocked");
    expect(surpriseOf(kind, stateWith({}))).toEqual(["by rule dry while float is open"]);
  },
);

it("shows a trip before a block", () => {
  const state = stateWith({ trip: { cause: "time-limit", text: "tripped by its limit", since: at } });
  expect(summaryOf(device("pump"), state)).toEqual({ look: "tripped", text: "Tripped" });
});

it("shows a block whose condition holds before one whose condition is unknown", () => {
  const state = stateWith({ blocks: [{ rule: "hot", text: "blocked by rule hot", isUnknown: true }, block] });
  expect(surpriseOf("switch", state)).toEqual(["by rule dry while float is open"]);
});

it("shows when a lift ends instead of the block", () => {
  const state = stateWith({ blocks: [{ ...block, lifted: { by: "admin", until: at } }] });
  expect(surpriseOf("switch", state)).toEqual(["block lifted ", { time: "until", at }]);
});

it("shows an emergency stop before a block", () => {
  expect(surpriseOf("switch", stateWith({}, { status: "stopped" }))).toEqual(["by a stop of outputs"]);
});

it("does not hide that a blocked output is still on", () => {
  expect(summaryOf(device("pump"), stateWith({}, { values: { on: 1 } }))).toMatchObject({ text: "On" });
});

it("keeps the position of a blocked cover", () => {
  const cover = device("awning", { kind: "cover", cover: { canPosition: true, canStop: true } });
  expect(summaryOf(cover, stateWith({}, { values: { position: 40 } }))).toMatchObject({
    text: "Open",
    qualifier: "40 % · Blocked",
  });
});
