import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Logger, silentLogger, systemClock } from "@pi-controller/runtime";
import { afterAll, describe, expect, it } from "vitest";
import type { Machine } from "../machine.ts";
import { describeMachineContract } from "../testing/machine-contract.ts";
import { type Files, pi4, pi5, piZero2W, writeFiles } from "../testing/pi-fixtures.ts";
import { linuxMachine } from "./linux-machine.ts";

const folders: string[] = [];
afterAll(() => {
  for (const folder of folders) rmSync(folder, { recursive: true });
});

let monotonicMs = 0;
const clock = { now: () => Date.UTC(2026, 10, 21), monotonic: () => monotonicMs };

function machineWith(files: Files, more: { readonly vcgencmd?: string } = {}) {
  const root = mkdtempSync(join(tmpdir(), "machine-"));
  folders.push(root);
  writeFiles(root, files);
  const logged: string[] = [];
  const note = (fields: object, message: string) => void logged.push(`${JSON.stringify(fields)} ${message}`);
  const logger: Logger = { ...silentLogger, info: note, warn: note };
  const write = (path: string, text: string) => writeFileSync(join(root, path), text);
  return { root, logged, write, machine: linuxMachine({ clock, logger }, { root, ...more }) };
}

for (const [name, files] of Object.entries({ "a Pi 5": pi5, "a Pi 4": pi4, "a Pi Zero 2 W": piZero2W })) {
  describeMachineContract(`linuxMachine on the files of ${name}`, async () => {
    const { root, write, machine } = machineWith(files);
    const work = async () => {
      const ticks = readFileSync(join(root, "proc/stat"), "utf8").split(" ").map(Number);
      write("proc/stat", `cpu  ${(ticks[2] ?? 0) + 30} 10 500 ${(ticks[5] ?? 0) + 70} 200 0 40 0 0 0\n`);
    };
    return { machine, work };
  });
}

describeMachineContract("linuxMachine on this machine", async () => ({
  machine: linuxMachine({ clock: systemClock(), logger: silentLogger }),
  async work() {
    // The kernel counts CPU time in ticks of 10 ms, so wait for a few.
    const before = readFileSync("/proc/stat", "utf8").split("\n")[0];
    while (readFileSync("/proc/stat", "utf8").split("\n")[0] === before) {
      await new Promise((resolve) => setImmediate(resolve));
    }
  },
}));

const GIBIBYTE = 2 ** 30;

describe("linuxMachine", () => {
  it("recognises a Pi 5 and all its hardware", async () => {
    const { machine } = machineWith(pi5);
    expect(await machine.detect()).toEqual({
      model: "Raspberry Pi 5 Model B Rev 1.0",
      family: "pi-5",
      revision: "d04170",
      serial: "5f1e0c2d3b4a5968",
      architecture: process.arch,
      cpuCores: 4,
      memoryBytes: 8 * GIBIBYTE,
      gpioChips: [
        { name: "gpiochip0", label: "pinctrl-rp1", lines: 54 },
        { name: "gpiochip10", label: "gpio-brcmstb@107d508500", lines: 32 },
        { name: "gpiochip11", label: "gpio-brcmstb@107d508500", lines: 4 },
      ],
      i2cBuses: [1, 13, 14],
      spiDevices: ["0.0", "10.0"],
      uarts: [],
      pwmChips: [{ name: "pwmchip0", channels: 4 }],
      storage: [
        { name: "mmcblk0", type: "sd-card", bytes: 63_864_569_856, root: false },
        { name: "nvme0n1", type: "nvme", bytes: 256_060_514_304, root: true },
      ],
      operatingSystem: "Debian GNU/Linux 12 (bookworm)",
      kernel: "6.12.47+rpt-rpi-2712",
      hostname: "pi-five",
      simulated: false,
    });
  });

  it("recognises a Pi 4 from its CPU information, with its card and USB disk", async () => {
    const board = await machineWith(pi4).machine.detect();
    expect(board).toMatchObject({ family: "pi-4", revision: "c03114", memoryBytes: 4 * GIBIBYTE });
    expect(board.storage.map(({ name, type, root }) => [name, type, root])).toEqual([
      ["mmcblk0", "sd-card", true],
      ["sda", "usb", false],
    ]);
    expect(board.gpioChips.map(({ label }) => label)).toEqual(["pinctrl-bcm2711", "raspberrypi-exp-gpio"]);
  });

  it("recognises a Zero 2 W, using the device tree if sysfs has no GPIO chip label", async () => {
    const board = await machineWith(piZero2W).machine.detect();
    expect(board).toMatchObject({ family: "pi-zero-2w", memoryBytes: GIBIBYTE / 2, cpuCores: 4 });
    expect(board.gpioChips).toEqual([
      { name: "gpiochip0", label: "pinctrl-bcm2835", lines: 54 },
      { name: "gpiochip1", label: "expander", lines: 0 },
    ]);
  });

  it("prefers the numbering of newer kernels for GPIO chips", async () => {
    const { machine } = machineWith({
      ...piZero2W,
      "sys/class/gpio/chip0/label": "pinctrl-bcm2837\n",
      "sys/class/gpio/chip0/ngpio": "54\n",
    });
    expect((await machine.detect()).gpioChips[0]?.label).toBe("pinctrl-bcm2837");
  });

  it("finds the system disk when / is an in-memory overlay", async () => {
    const mounts = [
      "30 1 0:40 / / rw,relatime - overlay root rw,lowerdir=/",
      "31 30 179:2 /usr /usr rw,relatime - ext4 /dev/mmcblk0p2 ro",
    ];
    const { machine } = machineWith({ ...pi4, "proc/self/mountinfo": `${mounts.join("\n")}\n` });
    expect((await machine.detect()).storage.map(({ name, root }) => [name, root])).toEqual([
      ["mmcblk0", true],
      ["sda", false],
    ]);
  });

  it.each(["/var/lib/rancher/k3s", "/var"])(
    "finds K3s' volumes on a disk that is mounted at %s",
    async (path) => {
      const mounts = [
        "28 1 179:2 / / rw - ext4 /dev/mmcblk0p2 rw",
        `31 28 8:0 / ${path} rw - ext4 /dev/sda rw`,
      ];
      const files = { "proc/self/mountinfo": `${mounts.join("\n")}\n`, "var/lib/rancher/k3s/lost+found": "" };
      const { storage } = await machineWith({ ...pi4, ...files }).machine.detect();
      expect(storage.filter(({ volumes }) => volumes).map(({ name }) => name)).toEqual(["sda"]);
    },
  );

  it("lists an SPI device that a sensor's driver has, but not a display's", async () => {
    const { machine } = machineWith({
      ...pi4,
      "sys/bus/spi/devices/spi1.0/iio:device0/name": "mcp3008\n",
      "sys/bus/spi/devices/spi1.1/graphics/fb1": "",
    });
    expect((await machine.detect()).spiDevices).toEqual(["0.0", "0.1", "1.0"]);
  });

  it("distinguishes eMMC from an SD card", async () => {
    const { machine } = machineWith({ ...pi4, "sys/block/mmcblk0/device/type": "MMC\n" });
    expect((await machine.detect()).storage[0]?.type).toBe("emmc");
  });

  it.each([
    ["its vendor and product", "Dell Inc.", "OptiPlex 7010", "", "Dell Inc. OptiPlex 7010"],
    ["its product alone", "", "KVM", ".dockerenv", "KVM"],
    ["its Docker marker file", "", "", ".dockerenv", "Container"],
    ["its systemd container marker", "", "", "run/systemd/container", "Container"],
  ])("names a machine without a device tree by %s", async (_, vendor, product, mark, name) => {
    const { machine } = machineWith({
      "sys/class/dmi/id/sys_vendor": `${vendor}\n`,
      "sys/class/dmi/id/product_name": `${product}\n`,
      ...(mark === "" ? {} : { [mark]: "" }),
    });
    expect(await machine.detect()).toMatchObject({ model: name, family: "generic" });
  });

  it("returns defaults for a machine without any system files", async () => {
    const { machine, logged } = machineWith({});
    expect(await machine.detect()).toMatchObject({
      model: "Unknown machine",
      family: "generic",
      gpioChips: [],
    });
    const sample = await machine.sample();
    expect(sample).toMatchObject({ cpuUsage: null, temperatureCelsius: null, throttling: null, network: [] });
    expect(logged.length).toBeGreaterThan(0);
  });

  it("samples a Pi's temperature, flags, memory and physical interfaces", async () => {
    const sample = await machineWith(pi4).machine.sample();
    expect(sample).toMatchObject({
      time: "2026-11-21T00:00:00.000Z",
      uptimeSeconds: 35_123.45,
      load: [0.52, 0.58, 0.59],
      temperatureCelsius: 85.2,
      memoryTotalBytes: 3_884_360 * 1024,
      memoryUsedBytes: (3_884_360 - 3_100_000) * 1024,
      throttling: { underVoltage: true, throttled: true, frequencyCapped: false, underVoltageOccurred: true },
      network: [{ name: "eth0", receivedBytes: 1_000, sentBytes: 2_000 }],
    });
    expect(sample.diskTotalBytes).toBeGreaterThan(0);
    const five = await machineWith(pi5).machine.sample();
    expect(five.network.map(({ name }) => name)).toEqual(["eth0", "wlan0"]);
    const zero = await machineWith(piZero2W).machine.sample();
    expect([zero.temperatureCelsius, zero.throttling]).toEqual([39.166, null]);
  });

  describe("power status on kernels without the throttling flags file", () => {
    const alarm = "sys/class/hwmon/hwmon1/in0_lcrit_alarm";
    const withAlarm = { ...piZero2W, "sys/class/hwmon/hwmon1/name": "rpi_volt\n", [alarm]: "1\n" };
    const withFirmware = { ...piZero2W, "dev/vcio": "" };

    const unknown = async (machine: Machine) => {
      const { throttling, underVoltage } = await machine.sample();
      return [throttling, underVoltage];
    };

    /** A fake program that prints the given text, and counts its runs. */
    function program(text: string, exitCode = 0) {
      const folder = mkdtempSync(join(tmpdir(), "vcgencmd-"));
      folders.push(folder);
      const vcgencmd = join(folder, "vcgencmd");
      const script = `#!/bin/sh\necho "$*" >> "$0.asked"\necho '${text}'\nexit ${exitCode}\n`;
      writeFileSync(vcgencmd, script, { mode: 0o755 });
      const asked = () => readFileSync(`${vcgencmd}.asked`, "utf8").trim().split("\n");
      return { vcgencmd, asked };
    }

    it("uses the kernel's under-voltage alarm, and leaves the other flags unknown", async () => {
      const { machine, write } = machineWith(withAlarm);
      expect(await machine.sample()).toMatchObject({ underVoltage: true, throttling: null });
      write(alarm, "0\n");
      expect(await machine.sample()).toMatchObject({ underVoltage: false, throttling: null });
      write(alarm, "\n");
      expect(await unknown(machine)).toEqual([null, undefined]);
    });

    it("uses vcgencmd if there is no alarm file", async () => {
      const { vcgencmd, asked } = program("throttled=0x50005");
      const { machine } = machineWith(withFirmware, { vcgencmd });
      expect(await machine.sample()).toMatchObject({
        throttling: { underVoltage: true, throttled: true, frequencyCapped: false },
      });
      expect(asked()).toEqual(["get_throttled"]);
    });

    it("reads the alarm in every sample, and vcgencmd periodically", async () => {
      const { vcgencmd, asked } = program("throttled=0x4");
      const { machine, write } = machineWith({ ...withAlarm, "dev/vcio": "" }, { vcgencmd });
      for (const text of ["0", "1", "0"]) {
        write(alarm, text);
        const underVoltage = text === "1";
        expect(await machine.sample()).toMatchObject({
          throttling: { underVoltage, throttled: true },
        });
      }
      expect(asked()).toHaveLength(1);
      monotonicMs += 60_000;
      await machine.sample();
      expect(asked()).toHaveLength(2);
    });

    it("is unknown rather than good if vcgencmd lacks permission", async () => {
      const { vcgencmd } = program("Can't open device file: /dev/vcio", 1);
      const { machine, logged } = machineWith(withFirmware, { vcgencmd });
      for (let round = 0; round < 3; round++) {
        expect(await unknown(machine)).toEqual([null, undefined]);
      }
      expect(logged.filter((text) => text.includes('"throttling"'))).toHaveLength(1);
    });
  });

  it("measures CPU usage between two samples, excluding I/O wait", async () => {
    const { machine, write } = machineWith(pi5);
    await machine.sample();
    write("proc/stat", "cpu  1030 10 510 8050 210 0 40 0 0 0\n");
    expect((await machine.sample()).cpuUsage).toBeCloseTo(0.4);
    expect((await machine.sample()).cpuUsage).toBeNull();
  });

  it("skips a failing sensor, and logs its failure and recovery once each", async () => {
    const { root, machine, write, logged } = machineWith(pi5);
    await machine.sample();
    rmSync(join(root, "sys/class/thermal/thermal_zone0/temp"));
    // Reading a folder fails like a broken sensor: with a read error rather than "not found".
    mkdirSync(join(root, "sys/class/thermal/thermal_zone0/temp"));
    for (let round = 0; round < 5; round++) {
      const sample = await machine.sample();
      expect(sample.temperatureCelsius).toBeNull();
      expect(sample.memoryTotalBytes).toBeGreaterThan(0);
    }
    expect(logged.filter((text) => text.includes('"temperature"'))).toHaveLength(1);
    rmSync(join(root, "sys/class/thermal/thermal_zone0/temp"), { recursive: true });
    write("sys/class/thermal/thermal_zone0/temp", "50000\n");
    expect((await machine.sample()).temperatureCelsius).toBe(50);
    expect(logged.filter((text) => text.includes('"temperature"'))).toHaveLength(2);
  });

  it("returns empty values for malformed flags and numbers", async () => {
    const { machine, write } = machineWith(pi5);
    write("sys/class/thermal/thermal_zone0/temp", "warm\n");
    write("sys/bus/platform/drivers/raspberrypi-firmware/soc@107c000000:firmware/get_throttled", "?\n");
    write("proc/loadavg", "high\n");
    write("proc/stat", "nothing\n");
    write("proc/uptime", "");
    expect(await machine.sample()).toMatchObject({
      temperatureCelsius: null,
      throttling: null,
      load: [0, 0, 0],
      cpuUsage: null,
      uptimeSeconds: 0,
    });
  });
});
