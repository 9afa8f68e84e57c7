import { headerOf } from "@pi-controller/hardware";
import { expect, it } from "vitest";
import { type BootWiring, bootLevelsOf, bootWarningOf } from "./boot.ts";

const { places } = headerOf({ family: "pi-4", gpioChips: [] });

it.each<[BootWiring, string]>([
  [{ kind: "switch", gpio: 8 }, "GPIO8 is pulled up"],
  [{ kind: "dimmer", gpio: 9, activeLow: true }, "GPIO9 is pulled down"],
  [{ kind: "cover", openGpio: 5, closeGpio: 6 }, "GPIO5 and GPIO6 are pulled up"],
  [{ kind: "cover", openGpio: 5, closeGpio: 17, activeLow: true }, "GPIO17 is pulled down"],
  [{ kind: "cover", gpio: 4 }, "GPIO4 is pulled up"],
  [{ kind: "switch", gpio: 14 }, "serial console"],
])("warns that %o can be on during a boot", (wiring, reason) => {
  expect(bootWarningOf(wiring, places)).toContain(reason);
});

it.each<BootWiring>([
  { kind: "switch", gpio: 17 },
  { kind: "switch", gpio: 5, activeLow: true },
  { kind: "switch", gpio: 5, expander: "mcp23017" },
  { kind: "servo", gpio: 5 },
  { kind: "contact", gpio: 5 },
])("has no boot warning for %o", (wiring) => expect(bootWarningOf(wiring, places)).toBeUndefined());

it("has no boot warning on a board whose pulls are unknown", () => {
  expect(bootWarningOf({ kind: "switch", gpio: 5 }, [])).toBeUndefined();
});

it("gives a door's relay a boot level, but not its contact", () => {
  const door = { kind: "cover", gpio: 5, contactGpio: 6, activeLow: true } as const;
  expect(bootLevelsOf(door)).toEqual([{ gpio: 5, level: "high" }]);
});

it("warns that a pull also switches an output on while the Pi is shut down", () => {
  expect(bootWarningOf({ kind: "switch", gpio: 17, activeLow: true }, places)).toContain("shut down");
});
