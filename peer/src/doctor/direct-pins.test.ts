import {
  openPinHardware,
  type PinHardware,
  type PinSimulation,
  simulatedMachine,
} from "@pi-controller/hardware";
import { jumperTest, type TestPins } from "@pi-controller/machine/doctor";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { directPins } from "./direct-pins.ts";

describe("the jumper test on a simulated board", () => {
  let hardware: PinHardware;
  let wires: PinSimulation["pins"];
  let pins: TestPins;
  /** The modes in which pins were taken. */
  let modes: Set<string>;
  const statuses = async (from = "GPIO23", to = "header:18") =>
    (await jumperTest(pins, { from, to })).map(({ status }) => status).join(" ");

  beforeEach(async () => {
    const components = { clock: new VirtualClock(), random: seededRandom(1), logger: silentLogger };
    const board = await simulatedMachine(components, { board: "pi-4", hostname: "pi-a" }).detect();
    const opened = openPinHardware(components, board, {
      driver: "auto",
      chip: "",
      pigpiodAddress: "",
      simulationFile: "",
    });
    await opened.start(new AbortController().signal);
    hardware = opened;
    wires = (opened.simulation as PinSimulation).pins;
    const direct = directPins(hardware, (durationMs) => components.clock.advance(durationMs));
    modes = new Set();
    pins = {
      ...direct,
      take(pin, mode) {
        modes.add(mode.kind);
        return direct.take(pin, mode);
      },
    };
  });
  afterEach(() => hardware.stop());

  it("passes with a jumper, measures the PWM, and releases both pins", async () => {
    wires.connect(23, 24);
    const checks = await jumperTest(pins, { from: "23", to: "24" });
    expect(checks.filter(({ status }) => status !== "ok")).toEqual([]);
    expect(checks.at(-1)?.detail).toContain("measured 10.0 Hz at 30 %");
    for (const pin of [23, 24]) await expect(hardware.gpio.read([pin])).rejects.toThrow("not set up");
  });

  it("drives nothing without a jumper", async () => {
    expect(await statuses()).toBe("ok failed skipped skipped skipped");
    expect([...modes]).toEqual(["input"]);
  });

  it("drives nothing while something else holds a pin", async () => {
    wires.connect(23, 24);
    wires.stick(24, "high");
    expect(await statuses()).toBe("failed skipped skipped skipped skipped");
    expect([...modes]).toEqual(["input"]);
  });

  it("notices outputs that do not drive", async () => {
    wires.connect(23, 24);
    const take = pins.take.bind(pins);
    pins = { ...pins, take: async (pin, mode) => ({ ...(await take(pin, mode)), write: async () => {} }) };
    expect(await statuses()).toBe("ok ok failed failed ok");
  });

  it("notices PWM at the wrong frequency", async () => {
    wires.connect(23, 24);
    const take = pins.take.bind(pins);
    pins = {
      ...pins,
      take: (pin, mode) => take(pin, mode.kind === "pwm" ? { ...mode, frequencyHz: 20 } : mode),
    };
    expect(await statuses()).toBe("ok ok ok ok failed");
  });

  it("tests only PWM on a PWM-only pin, in either order", async () => {
    wires.connect(18, 24);
    const take = pins.take.bind(pins);
    // Simulated hardware PWM does not reach the simulated wires.
    const bySoftware: TestPins["take"] = (pin, mode) =>
      take(pin, mode.kind === "pwm" ? { ...mode, method: "software" } : mode);
    pins = { ...pins, take: bySoftware, isPwmOnly: (pin) => pin === 18 };
    expect(await statuses("24", "18")).toBe("skipped ok skipped skipped ok");
    expect(await statuses("18", "25")).toBe("skipped failed skipped skipped skipped");
  });

  it.each([
    ["GPIO2", "used by i2c-1"],
    ["header:6", "ground"],
    ["header:16", "a pin other than GPIO23"],
  ])("rejects %s", async (pin, reason) => {
    await expect(statuses("GPIO23", pin)).rejects.toThrow(reason);
    await expect(hardware.gpio.read([23])).rejects.toThrow("not set up");
  });
});
