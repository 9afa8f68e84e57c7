import { describe, expect, it } from "vitest";
import { deviceNames, devicesOf, offered, resourceOf } from "./devices.ts";
import { claimedDevice, reservationName } from "./names.ts";

const place = (gpio: number, bus: string | null = null, reservedFor: string | null = null) => ({
  position: gpio + 1,
  kind: "gpio" as const,
  gpio,
  functions: [],
  reservedFor,
  powerUpPull: null,
  bus,
  reservation: null,
});
const board = {
  header: [
    place(0, "i2c-0", "the EEPROM of a HAT"),
    place(2, "i2c-1"),
    place(8, "spi-0"),
    place(17),
    place(18),
  ],
  pwm: [
    { gpio: 18, method: "hardware" as const, channel: "pwm0", minFrequencyHz: 1, maxFrequencyHz: 1e6 },
    { gpio: 17, method: "software" as const, channel: "17", minFrequencyHz: 1, maxFrequencyHz: 300 },
  ],
  i2cBuses: [0, 1, 20],
  spiDevices: ["0.0", "0.1"],
};
const devices = devicesOf(board, "pi-4");
const names = (some: readonly { readonly name: string }[]) => some.map(({ name }) => name);

describe("a node's device list for pods", () => {
  it("contains its free pins and the buses on the header", () => {
    expect(names(devices)).toEqual(["gpio17", "gpio18", "i2c-1", "spi-0-0", "spi-0-1"]);
    expect(devices[1]?.attributes).toEqual({
      kind: { string: "pin" },
      gpio: { int: 18 },
      position: { int: 19 },
      hardwarePwm: { bool: true },
      bus: { int: -1 },
      chipSelect: { int: -1 },
      board: { string: "pi-4" },
      wiring: { string: "" },
    });
  });

  it("has every attribute on every device, with the same type", () => {
    for (const { attributes } of devices) {
      const types = Object.entries(attributes).map(([name, value]) => [name, Object.keys(value).join()]);
      expect(Object.fromEntries(types)).toEqual({
        kind: "string",
        board: "string",
        wiring: "string",
        gpio: "int",
        position: "int",
        hardwarePwm: "bool",
        bus: "int",
        chipSelect: "int",
      });
    }
  });

  it.each([
    [[], false, ["i2c-1"]],
    [["i2c-1"], false, ["i2c-1", "i2c-1-share2"]],
    [["i2c-1-share3"], false, ["i2c-1", "i2c-1-share3"]],
    [["i2c-1", "i2c-1-share2"], true, ["i2c-1", "i2c-1-share2"]],
  ])("lists I2C shares %j plus one free share, unless stopped (%s)", (used, isStopped, expected) => {
    const bus = devices.filter(({ name }) => name === "i2c-1");
    const shares = offered(bus, { reservations: [], allocated: new Set<string>(used), isStopped });
    expect(shares).toEqual(expected.map((name) => ({ name, attributes: bus[0]?.attributes })));
  });

  it("contains only shares that the container runtime knows", () => {
    const known = deviceNames(devices);
    const use = { reservations: [], allocated: new Set(known), isStopped: false };
    expect(names(offered(devices, use))).toEqual(known);
    expect(known.filter((name) => name.startsWith("i2c-1"))).toHaveLength(16);
  });

  it("omits devices held by others, and free devices during an emergency stop", () => {
    const uid = "6f1d1c2e-8f5a-4f0e-9d53-0a5b6c7d8e9f";
    const held = [
      ["GPIO17", "pump"],
      ["GPIO18", reservationName({ claimUid: uid, device: "gpio18" })],
      ["spi-0.1", undefined],
      ["i2c-1:0x48", undefined],
    ].map(([resource = "", name]) => ({ record: { resource, name, state: "granted" as const } }));
    const use = { reservations: held, allocated: new Set(["gpio18"]) };
    expect(names(offered(devices, { ...use, isStopped: false }))).toEqual(["gpio18", "i2c-1", "spi-0-0"]);
    expect(names(offered(devices, { ...use, isStopped: true }))).toEqual(["gpio18"]);
  });

  it("maps a reservation name back to its claim and device", () => {
    const claimed = { claimUid: "6f1d1c2e-8f5a-4f0e-9d53-0a5b6c7d8e9f", device: "i2c-1" };
    expect(claimedDevice(reservationName(claimed, "0x7A"))).toEqual(claimed);
    expect(claimedDevice(reservationName({ ...claimed, device: "spi-0-1" }))?.device).toBe("spi-0-1");
    const share = { ...claimed, device: "i2c-1-share12" };
    expect(claimedDevice(reservationName(share, "0x48"))).toEqual(share);
    expect(resourceOf(share.device, "0x48")).toBe("i2c-1:0x48");
    expect(claimedDevice("claim-for-water")).toBeUndefined();
    expect([resourceOf("gpio4"), resourceOf("spi-0-1"), resourceOf("i2c-1", "0x48")]).toEqual([
      "GPIO4",
      "spi-0.1",
      "i2c-1:0x48",
    ]);
  });
});
