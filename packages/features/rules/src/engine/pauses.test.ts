import type { DeviceState } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import type { Action } from "../contract/index.ts";
import { worstCaseOf } from "../node/card-snapshots.ts";
import { deviceOf, set, wait } from "../testing/sample-rules.ts";
import { canFinishAlone, isStillPaused, type Paused, pausedBy } from "./pauses.ts";
import { stateActionsOf } from "./sequence.ts";

const devices = { get: deviceOf };
const [on, off, pause] = [set("pump", "on"), set("pump", "off"), wait(5)];

it.each<[Action[], Paused["value"][]]>([
  [[off, pause, on], ["off"]],
  [[pause, off, on], ["off"]],
  [[set("room", 12), pause, set("room", 20)], [12]],
  [[set("limit", 12), pause, set("limit", 0)], [12]],
  [[set("room", 12), pause, set("room", 12)], []],
  [[set("room", 12), pause, set("room", "off")], []],
  [[set("room", 12, 5), pause, set("room", 20)], []],
  [[set("dimmer", 12), pause, set("dimmer", 20)], []],
  [[set("awning", 0), pause, set("awning", 50)], []],
  [[set("bell", "off"), pause, set("bell", "on")], []],
  [[off, pause, set("pump", "toggle")], []],
  [[off, pause, set("pump", "on", 5)], []],
  [[on, pause, off], []],
  [[off, on], []],
  [[pause, on], []],
])("an interruption of %j leaves a device paused at %j", (actions, values) => {
  expect(pausedBy(devices, actions, "unknown").map(({ value }) => value)).toEqual(values);
  expect(worstCaseOf(devices, actions).progress?.paused ?? []).toHaveLength(values.length);
});

it.each<[Action, boolean]>([
  [set("pump", 0), true],
  [set("pump", "toggle"), true],
  [set("pump", "on", 5), true],
  [set("room", "off"), true],
  [set("awning", "stop"), true],
  [set("room", "off", 5), false],
  [set("awning", 0), false],
  [on, false],
])("an interruption before %j switches that device off: %s", (action, goesOff) => {
  expect(worstCaseOf(devices, [set("lamp", "off"), pause, action]).pendingOff?.length).toBe(
    goesOff ? 1 : undefined,
  );
});

it.each<[Action[], boolean]>([
  [[on, set("lamp", "off"), set("room", 20)], true],
  [[on, pause, set("lamp", "on")], true],
  [[on, set("lamp", "on")], false],
  [[set("awning", 0), on], false],
  [[on, pause, set("lamp", "off"), off], false],
])("a paused pump can go on with %j after a restart: %s", (rest, canFinish) => {
  expect(canFinishAlone(devices, [off, pause, ...rest], { next: 2, paused: ["pump"] })).toBe(canFinish);
});

it.each<[Paused["value"], Partial<DeviceState>, boolean]>([
  [12, {}, true],
  [13, {}, false],
  [13, { values: {} }, true],
  ["off", { thermostat: { mode: "off", activity: "off" } }, true],
  ["off", { thermostat: { mode: "auto", activity: "idle" } }, false],
])("a pause at %s still holds in the state %j: %s", (value, state, holds) => {
  expect(isStillPaused({ device: "room", value }, { status: "ok", values: { target: 12 }, ...state })).toBe(
    holds,
  );
});

it("takes only lasting first actions for states", () => {
  expect(
    stateActionsOf([
      on,
      set("lamp", "toggle"),
      set("lock", "on", 5),
      set("heater", "on"),
      pause,
      set("heater", "off"),
    ]),
  ).toEqual([on]);
});
