import { describe, expect, it } from "vitest";
import type { PinHardwareOptions } from "../pin-hardware.ts";
import { chooseDriver } from "./choose-driver.ts";

function choice(
  family: string,
  driver: PinHardwareOptions["driver"],
  { chip = "", labels = [] as readonly string[], simulated = false } = {},
) {
  const gpioChips = labels.map((label) => ({ name: "gpiochip0", label, lines: 58 }));
  return chooseDriver({ family, gpioChips, simulated }, { driver, chip });
}

describe("chooseDriver", () => {
  it("uses the simulation on a simulated board, and elsewhere on request", () => {
    expect(choice("pi-5", "gpiod", { simulated: true })).toEqual({ kind: "simulated" });
    expect(choice("generic", "simulated")).toEqual({ kind: "simulated" });
  });

  it("uses gpiod on an RP1, which pigpio does not support", () => {
    expect(choice("pi-5", "auto")).toEqual({ kind: "gpiod", chip: "pinctrl-rp1" });
    expect(choice("cm5", "pigpio")).toMatchObject({
      kind: "none",
      problem: expect.stringContaining("pigpio"),
    });
  });

  it("tries pigpio first on a Pi 4 or older, unless gpiod or a chip is requested", () => {
    expect(choice("pi-4", "auto")).toEqual({ kind: "pigpio-or-gpiod", chip: "pinctrl-bcm2711" });
    expect(choice("pi-3", "gpiod")).toEqual({ kind: "gpiod", chip: "pinctrl-bcm2835" });
    expect(choice("pi-4", "auto", { chip: "gpiochip3" })).toEqual({ kind: "gpiod", chip: "gpiochip3" });
  });

  it("uses a chip on a non-Pi machine only if it is named or has a Pi's label", () => {
    expect(choice("generic", "auto", { chip: "gpio-sim.0" })).toEqual({ kind: "gpiod", chip: "gpio-sim.0" });
    expect(choice("generic", "gpiod", { labels: ["pinctrl-rp1"] })).toEqual({
      kind: "gpiod",
      chip: "pinctrl-rp1",
    });
    expect(choice("generic", "auto", { labels: ["INT34C5"] })).toMatchObject({
      kind: "none",
      problem: expect.stringContaining("gpio-chip"),
    });
  });
});
