import { expect, it } from "vitest";
import { devicesCollection } from "../records.ts";
import { savedDeviceSchema } from "../saved-device.ts";

const motion = { kind: "contact", class: "motion", gpio: 4 };
const shutter = { kind: "cover", openGpio: 20, travelSeconds: 5 };

it.each([
  [
    "the pin on an expander",
    { kind: "switch", expander: "mcp23017", guardedGpio: 3 },
    { kind: "switch", expander: "mcp23017", gpio: 3 },
  ],
  ["the pin of a heater", { kind: "switch", protectedPins: { gpio: 17 } }, { kind: "switch", gpio: 17 }],
  ["the pin of a shutter", { ...shutter, protectedPins: { closeGpio: 21 } }, { ...shutter, closeGpio: 21 }],
  [
    "the pin of a protected servo",
    { kind: "servo", releaseWhenOff: true, protectedPins: {}, servoGpio: 18 },
    { kind: "servo", releaseWhenOff: true, gpio: 18 },
  ],
  [
    "a class",
    { kind: "contact", gpio: 4, newerClass: "level" },
    { kind: "contact", gpio: 4, class: "level" },
  ],
  [
    "a command",
    { kind: "switch", newerScript: "fan.sh" },
    { kind: "switch", source: "command", command: "fan.sh" },
  ],
  [
    "the wiring that a class implies",
    { ...motion, activeLow: false, pull: "down", impliedByClass: ["activeLow", "pull"] },
    motion,
  ],
  [
    "a pull that the user has given",
    { ...motion, activeLow: false, pull: "none", impliedByClass: ["activeLow"] },
    { ...motion, pull: "none" },
  ],
])("reads %s from a document and a backup of 0.4.0", (_what, settings, plain) => {
  const device = { id: "1".repeat(26), name: "load", settings };
  const published = devicesCollection.schema.parse({ ...device, revision: 1, channels: [], resource: "" });
  const saved = savedDeviceSchema.parse({ ...device, node: "node-id-a", nodeName: "a" });
  expect([published.settings, saved.settings]).toStrictEqual([plain, plain]);
});
