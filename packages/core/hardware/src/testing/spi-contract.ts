import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { SpiDriver, SpiSettings } from "../spi/spi-driver.ts";

export interface SpiUnderTest {
  readonly driver: SpiDriver;
  /** A device that echoes its input, with MOSI wired to MISO. */
  readonly loopback: string;
  /** Whether the controller supports 16-bit words; the BCM2835's does not. */
  readonly words16: boolean;
  readonly dispose?: () => Promise<void>;
}

const slow: SpiSettings = { mode: 0, speedHz: 500_000, bitsPerWord: 8 };

/** Contract tests for every `SpiDriver` adapter. */
export function describeSpiDriverContract(name: string, make: () => Promise<SpiUnderTest>): void {
  describe(`${name} as an SpiDriver`, () => {
    let subject: SpiUnderTest;
    let driver: SpiDriver;

    beforeEach(async () => {
      subject = await make();
      driver = subject.driver;
    });

    afterEach(async () => {
      await driver.stop();
      await subject.dispose?.();
    });

    it("lists its devices", () => {
      expect(driver.devices()).toContain(subject.loopback);
      for (const device of driver.devices()) expect(device).toMatch(/^\d+\.\d+$/);
    });

    it("receives as many bytes as it sends", async () => {
      const sent = [0x00, 0xff, 0x5a, 0x01];
      expect(await driver.transact(subject.loopback, slow, [sent])).toEqual([sent]);
    });

    it("returns one result for each transfer, in order", async () => {
      const sent = [[1], [2, 3], [4, 5, 6]];
      expect(await driver.transact(subject.loopback, slow, sent)).toEqual(sent);
    });

    it("transfers 4096 bytes at once", async () => {
      const sent = Array.from({ length: 4_096 }, (_, index) => (index * 31) & 0xff);
      expect(await driver.transact(subject.loopback, slow, [sent])).toEqual([sent]);
    });

    it.each([0, 1, 2, 3] as const)("works in mode %i", async (mode) => {
      expect(await driver.transact(subject.loopback, { ...slow, mode }, [[0xa5]])).toEqual([[0xa5]]);
    });

    it("transfers 16-bit words, or reports that the controller does not support them", async () => {
      const transaction = driver.transact(subject.loopback, { ...slow, bitsPerWord: 16 }, [[1, 2, 3, 4]]);
      if (subject.words16) expect(await transaction).toEqual([[1, 2, 3, 4]]);
      else await expect(transaction).rejects.toMatchObject({ code: "OUT_OF_RANGE" });
    });

    it("rejects an incomplete word", async () => {
      const transaction = driver.transact(subject.loopback, { ...slow, bitsPerWord: 16 }, [[1, 2], [3]]);
      await expect(transaction).rejects.toMatchObject({
        code: "OUT_OF_RANGE",
        message: expect.stringContaining("transfer 2"),
      });
      expect(await driver.transact(subject.loopback, slow, [[9]])).toEqual([[9]]);
    });

    it("does not interleave concurrent transactions", async () => {
      const sent = Array.from({ length: 16 }, (_, index) => [[index], [index, index]]);
      const results = sent.map((transfers) => driver.transact(subject.loopback, slow, transfers));
      expect(await Promise.all(results)).toEqual(sent);
    });

    it.each(["7.7", "9.0"])("rejects a device that does not exist: %s", async (device) => {
      await expect(driver.transact(device, slow, [[1]])).rejects.toMatchObject({
        code: "NOT_FOUND",
        message: expect.stringContaining(device),
      });
    });

    it("reopens the device after a stop", async () => {
      await driver.transact(subject.loopback, slow, [[1]]);
      await driver.stop();
      await driver.stop();
      expect(await driver.transact(subject.loopback, slow, [[2]])).toEqual([[2]]);
    });
  });
}
