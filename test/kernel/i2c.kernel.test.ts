import { describeI2cDriverContract, linuxI2c } from "@pi-controller/hardware/testing";
import { describe, expect, it } from "vitest";

/** The kernel's i2c-stub, which has registers at two addresses and supports only SMBus. */
const STUB_BUS = 0;
/** Our mock bus, which supports plain transfers and has a memory at one address. */
const PLAIN_BUS = 1;
const MEMORY = 0x50;

describeI2cDriverContract("I2C through the kernel, on a bus of SMBus", async () => ({
  driver: linuxI2c({ buses: [STUB_BUS, PLAIN_BUS] }),
  bus: STUB_BUS,
  addresses: [0x48, 0x76],
  absent: 0x50,
  rawTransfers: false,
}));

describe("I2C through the kernel, on a bus with plain transfers", () => {
  const driver = linuxI2c({ buses: [STUB_BUS, PLAIN_BUS] });

  it("finds the only device", async () => {
    expect(await driver.scan(PLAIN_BUS)).toEqual([MEMORY]);
  });

  it("reads and writes raw bytes and SMBus registers", async () => {
    const results = await driver.transact(PLAIN_BUS, MEMORY, [
      { op: "write", bytes: [0x10, 0xca, 0xfe] },
      { op: "write", bytes: [0x10] },
      { op: "read", length: 2 },
      { op: "read-register", register: 0x11, length: 1 },
      { op: "write-register", register: 0x20, bytes: [1, 2, 3] },
      { op: "read-register", register: 0x20, length: 3 },
    ]);
    expect(results).toEqual([null, null, [0xca, 0xfe], [0xfe], null, [1, 2, 3]]);
  });

  it("writes and reads 4096 bytes at once", async () => {
    const bytes = Array.from({ length: 4_096 }, (_, index) => index & 0xff);
    const [, read] = await driver.transact(PLAIN_BUS, MEMORY, [
      { op: "write", bytes },
      { op: "read", length: 4_096 },
    ]);
    expect(read).toHaveLength(4_096);
  });

  it("reports which operation got no response", async () => {
    await expect(driver.transact(PLAIN_BUS, 0x23, [{ op: "read", length: 1 }])).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: "No answer from 0x23 on I2C bus 1 at operation 1",
    });
    await driver.stop();
  });

  it("explains how to enable a bus that the board has but the kernel does not expose", async () => {
    await expect(linuxI2c({ buses: [7] }).scan(7)).rejects.toMatchObject({
      code: "NOT_FOUND",
      message: expect.stringContaining("dtparam=i2c_arm=on"),
    });
  });
});
