import { describe, expect, it } from "vitest";
import { describeSpiDriverContract } from "../testing/spi-contract.ts";
import { loopbackDevice, type SimulatedSpiDevice, simulatedSpi } from "./simulated-spi.ts";
import type { SpiSettings } from "./spi-driver.ts";

/**
 * Returns the scripted response to known input, and zeros otherwise.
 *
 * @param answers keyed by the bytes sent, in hexadecimal without spaces: `{ "9f000000": "00ef4018" }`
 */
function scriptedDevice(answers: Readonly<Record<string, string>>): SimulatedSpiDevice {
  return {
    exchange(bytes) {
      const answer = Buffer.from(answers[Buffer.from(bytes).toString("hex")] ?? "", "hex");
      return bytes.map((_, index) => answer[index] ?? 0);
    },
  };
}

const settings: SpiSettings = { mode: 0, speedHz: 1_000_000, bitsPerWord: 8 };

describeSpiDriverContract("simulated SPI", async () => ({
  driver: simulatedSpi({ devices: new Map([["0.0", loopbackDevice()]]) }),
  loopback: "0.0",
  words16: true,
}));

describe("simulated SPI", () => {
  it("has a scripted device that returns zeros for unknown commands", async () => {
    const flash = scriptedDevice({ "9f000000": "00ef4018" });
    const driver = simulatedSpi({ devices: new Map([["0.1", flash]]) });
    expect(await driver.transact("0.1", settings, [[0x9f, 0, 0, 0], [1]])).toEqual([
      [0x00, 0xef, 0x40, 0x18],
      [0],
    ]);
  });

  it("selects the chip once for all transfers of a transaction", async () => {
    const selections: boolean[] = [];
    const device = {
      exchange(bytes: readonly number[], selected: boolean) {
        selections.push(selected);
        return bytes;
      },
    };
    const driver = simulatedSpi({ devices: new Map([["0.0", device]]) });
    await driver.transact("0.0", settings, [[1], [2]]);
    await driver.transact("0.0", settings, [[3]]);
    expect(selections).toEqual([true, false, true]);
  });

  it("fails until a simulated failure is cleared", async () => {
    const driver = simulatedSpi({ devices: new Map([["0.0", loopbackDevice()]]) });
    driver.control.fail("0.0", "no power");
    await expect(driver.transact("0.0", settings, [[1]])).rejects.toMatchObject({ code: "UNAVAILABLE" });
    driver.control.fail("0.0", null);
    expect(await driver.transact("0.0", settings, [[1]])).toEqual([[1]]);
  });
});
