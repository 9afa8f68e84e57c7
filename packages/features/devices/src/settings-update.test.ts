import { expect, it } from "vitest";
import type { DeviceSettings, DeviceUpdate } from "./contract/index.ts";
import { editOf, withStoredUnits } from "./local/edit.ts";
import { updatedSettings } from "./settings-update.ts";
import { probe, recordOf, virtualSwitch } from "./testing/samples.ts";

const relay = { kind: "switch", gpio: 3 } as const;
const contact = { kind: "contact", gpio: 3 } as const;
const counter = { kind: "counter", gpio: 3 } as const;
const onExpander = { ...relay, expander: "mcp23017", bus: 1, address: 32 } as const;
const motion = { ...contact, class: "motion" } as const;
const tuning = { channels: { value: { hidden: true } }, calibration: { value: { scale: 2 } } };
const api = { kind: "sensor", source: "api" } as const;

it.each<[string, DeviceSettings, Omit<DeviceUpdate, "name">, DeviceSettings]>([
  [
    "keeps what it leaves out",
    { ...onExpander, class: "pump" },
    { gpio: undefined },
    { ...onExpander, class: "pump" },
  ],
  [
    "drops a dead time with its interlock",
    { ...relay, interlock: "a", deadTimeMs: 1 },
    { unset: ["interlock"] },
    relay,
  ],
  [
    "keeps the dead time of a new interlock",
    { ...relay, deadTimeMs: 1 },
    { interlock: "b" },
    { ...relay, interlock: "b", deadTimeMs: 1 },
  ],
  ["drops the wiring of a switch that becomes virtual", onExpander, { virtual: true }, virtualSwitch],
  ["does not turn an expander's pin into a GPIO", onExpander, { unset: ["expander"] }, { kind: "switch" }],
  ["drops an expander that the new kind cannot use", onExpander, { kind: "dimmer" }, { kind: "dimmer" }],
  [
    "does not give a sensor's address to a switch",
    { ...probe, ...tuning, bus: 1, address: 32 },
    relay,
    relay,
  ],
  ["keeps a sensor's address", { ...probe, ...tuning, bus: 1 }, {}, { ...probe, ...tuning, bus: 1 }],
  ["drops a class that the new kind lacks", motion, { kind: "switch" }, relay],
  ["drops a chip's channels for a source", { ...probe, ...tuning }, { source: "api" }, api],
  ["drops a source's channels for a chip", { ...api, ...tuning }, probe, probe],
  [
    "drops the channels of a source that is removed",
    { ...api, ...tuning },
    { unset: ["source"] },
    { kind: "sensor" },
  ],
  [
    "keeps the channels from one source to another",
    { ...api, ...tuning, source: "command", command: "date" },
    api,
    { ...api, ...tuning },
  ],
  [
    "keeps the polarity of a contact that gets a class",
    contact,
    { class: "motion" },
    { ...motion, activeLow: true },
  ],
  [
    "keeps the polarity of a contact that loses its class",
    motion,
    { unset: ["class"] },
    { ...contact, activeLow: false, pull: "down" },
  ],
  [
    "adds no polarity that a pull-down implies",
    { ...contact, pull: "down" },
    { class: "motion" },
    { ...motion, pull: "down" },
  ],
  ["adds no polarity if the user unsets it", contact, { class: "motion", unset: ["activeLow"] }, motion],
  [
    "adds no polarity if the user rewires it",
    contact,
    { class: "motion", pull: "none" },
    { ...motion, pull: "none" },
  ],
  ["adds no polarity to a replacement", contact, { ...motion, replace: true }, motion],
  [
    "removes the protections that a replacement omits",
    { ...relay, room: "Shed", afterMaxOn: "trip" },
    { ...relay, replace: true },
    relay,
  ],
])("an update %s", (_claim, before, update, after) => {
  expect(updatedSettings(before, { name: "pump", ...update })).toEqual(after);
});

it.each([
  ["L", true, "l"],
  ["L", false, "L"],
  ["gal", true, "gal"],
])("stores the unit %s (replace: %s) after l as %s", (given, replace, stored) => {
  const inCalibration = (unit: string) => ({ ...probe, calibration: { level: { unit } } });
  for (const withUnit of [(unit: string) => ({ ...counter, unit }), inCalibration])
    expect(withStoredUnits(withUnit("l"), withUnit(given), { name: "pump", replace })).toEqual(
      withUnit(stored),
    );
});

it.each<[DeviceSettings, Partial<DeviceUpdate>, object]>([
  [relay, { room: "Shed" }, { changesOnlyLabels: true, changesMeaning: false, dropsSavedState: false }],
  [relay, { class: "pump" }, { changesOnlyLabels: false, keepsOutput: true }],
  [relay, { interlock: "motor" }, { isSameWiring: true, keepsOutput: false }],
  [relay, { activeLow: true }, { keepsOutput: false, changesMeaning: false }],
  [virtualSwitch, { kind: "number" }, { isSameWiring: false, dropsSavedState: true }],
  [contact, { activeLow: false }, { changesMeaning: true }],
  [api, { source: "command" }, { changesMeaning: true, dropsSavedState: true }],
  [
    { ...counter, startCount: 5 },
    { startCount: 5 },
    { changesOnlyLabels: false, changesMeaning: true, dropsSavedState: true },
  ],
  [{ ...counter, startCount: 5 }, { kind: "counter", startCount: 5 }, { changesOnlyLabels: true }],
])("editing %j by %j has the effects %j", (before, change, edit) => {
  const update = { ...change, name: "pump" };
  expect(editOf(recordOf(before), recordOf(updatedSettings(before, update)), update)).toMatchObject(edit);
});
