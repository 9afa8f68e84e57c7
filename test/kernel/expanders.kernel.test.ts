// The kernel's real drivers of I/O expanders, bound by the real root actions, run mocked boards.
import { existsSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import type { Expander } from "@pi-controller/hardware/schemas";
import { describeExpanderContract, linuxExpanders } from "@pi-controller/hardware/testing";
import { directClient, localAccess } from "@pi-controller/hosts";
import { expanderActions } from "@pi-controller/pins/root";
import { describe, expect, it, onTestFinished } from "vitest";
import { EXPANDER_BUS, mockExpander } from "./support/mock-expanders.ts";

const bus = EXPANDER_BUS;
const binder = directClient(expanderActions, localAccess());
const createDriver = () => linuxExpanders({ binder }, { buses: [bus] });
const MCP: Expander = { chip: "mcp23017", bus, address: 0x20 };
const PCF: Expander = { chip: "pcf8574", bus, address: 0x22 };

for (const expander of [MCP, PCF]) {
  describeExpanderContract("the kernel's", expander, () => ({
    control: mockExpander(expander),
    driver: createDriver(),
  }));
}

async function open(expander: Expander, { reset = false, driver = createDriver() } = {}) {
  const chip = await driver.open(expander, { reset });
  onTestFinished(async () => {
    await driver.free(expander);
    await driver.stop();
  });
  return chip;
}

describe("I/O expanders", () => {
  it.each([
    ["mcp23008", 0x21, 7],
    ["pcf8574a", 0x38, 7],
    ["pcf8575", 0x23, 15],
  ] as const)("drives and reads the pins of the %s", async (name, address, last) => {
    const expander = { chip: name, bus, address };
    const board = mockExpander(expander);
    const chip = await open(expander);
    await chip.set(last, "low");
    await chip.set(1, "pull-up");
    expect(board.takeDriven("low")).toEqual([last]);
    expect((await chip.read()) & ((1 << last) | 0b10)).toBe(0b10);
    expect(await chip.hasLostPower()).toBe(false);
    board.brownOut();
    expect(await chip.hasLostPower()).toBe(true);
    chip.close();
  });

  it("keeps an active-high relay off although the MCP's latch has outlasted a reboot", async () => {
    const board = mockExpander(MCP);
    const before = await open(MCP);
    await before.set(0, "high");
    before.close();
    const chip = await open(MCP, { reset: true });
    board.takeDriven("high");
    await chip.set(0, "low");
    chip.close();
    expect(board.takeDriven("high")).toEqual([]);
  });

  it.each([MCP, PCF])(
    "switches the relays of the $chip off even without the root helper",
    async (expander) => {
      const board = mockExpander(expander);
      const chip = await open(expander);
      await chip.set(0, "low");
      chip.close();
      const driver = linuxExpanders({ binder: undefined }, { buses: [bus] });
      await expect(driver.open(expander, { reset: true })).rejects.toThrow("cannot be set up");
      await driver.stop();
      board.takeDriven("low");
      expect(board.takeDriven("low")).toEqual([]);
    },
  );

  it("keeps the event loop running during a slow transfer", async () => {
    const board = mockExpander(PCF);
    const chip = await open(PCF);
    board.delay(500);
    const writing = chip.set(0, "low");
    for (let turn = 0; turn < 3; turn++) await setImmediate();
    expect(board.level(0)).toBe("high");
    await writing;
    chip.close();
    expect(board.level(0)).toBe("low");
  });

  it("leaves nothing bound at an address where no chip answers", async () => {
    mockExpander(MCP);
    await expect(open({ ...MCP, address: 0x27 })).rejects.toThrow("does not answer");
    expect(existsSync(`/sys/bus/i2c/devices/${bus}-0027`)).toBe(false);
  });
});
