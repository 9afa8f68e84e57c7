import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { directClient, type LocalFiles, localFiles, succeeded } from "@pi-controller/hosts";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { awaitsRestart, type InterfaceName, interfaceNames } from "../contract/interface-types.ts";
import type { MachineClient } from "./index.ts";
import { machineActions } from "./index.ts";

const CONFIG = "/boot/firmware/config.txt";
const BACKUP = `${CONFIG}.pi-controller-backup`;
const CARD_FILE = "/boot/firmware/pi-controller.yaml";
const STOCK =
  "#dtparam=i2c_arm=on\ndtparam=audio=on\ndtoverlay=vc4-kms-v3d\n\n[cm5]\ndtoverlay=dwc2\n\n[all]\n";
const [PI_4, PI_5] = ["Raspberry Pi 4 Model B Rev 1.4", "Raspberry Pi 5 Model B Rev 1.0"];

describe("interfaces in config.txt", () => {
  let root: string;
  let files: LocalFiles;
  let host: MachineClient;
  const write = (path: string, text: string) => files.write(path, text, 0o644);
  const set = (name: InterfaceName, enabled: boolean) => host.setInterface({ name, enabled });
  const configured = async () =>
    (await host.interfaces()).filter(({ afterRestart }) => afterRestart).map(({ name }) => name);
  /** The lines after `start`, without comments. */
  const linesAfter = async (start: string) => {
    const text = (await files.read(CONFIG)) ?? "";
    expect(text.slice(0, start.length)).toBe(start);
    return text.slice(start.length).match(/^[^#\s].*/gm);
  };

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), "pi-controller-interfaces-"));
    files = localFiles({ root });
    host = directClient(machineActions, {
      ...files,
      simulated: true,
      run: () => Promise.reject(new Error("unexpected")),
    });
    await write("/proc/device-tree/model", `${PI_4}\0`);
    await write("/boot/firmware/cmdline.txt", "root=/dev/mmcblk0p2\n");
    await write(CONFIG, STOCK);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it.each([
    ["0_dht11\n1_w1-gpio\n", false],
    ["0_w1-gpio-pi5\n", false],
    ["0_dht11\n", true],
  ])(
    "with 1-Wire on, no line for it and the overlays %j, asks for a restart: %s",
    async (overlays, expected) => {
      await write("/sys/bus/w1/devices/w1_bus_master1", "");
      await write("/sys/kernel/config/device-tree/overlays/any", "");
      const access = { ...files, simulated: true, run: async () => succeeded(overlays) };
      expect((await directClient(machineActions, access).interfaces()).some(awaitsRestart)).toBe(expected);
    },
  );

  it("writes each switch below the user's lines, with parameters before overlays", async () => {
    for (const name of interfaceNames) await set(name, true);
    expect(await configured()).toEqual(interfaceNames);
    expect(await linesAfter(STOCK)).toEqual([
      ...["dtoverlay=", "dtparam=i2c_arm=on", "dtparam=spi=on", "enable_uart=1"],
      ...["dtoverlay=pwm-2chan", "dtoverlay=w1-gpio"],
    ]);
    for (const name of interfaceNames) await set(name, false);
    expect(await configured()).toEqual([]);
    expect(await linesAfter(STOCK)).toEqual([
      "dtoverlay=",
      ...["dtparam=i2c_arm=off", "dtparam=spi=off", "enable_uart=0"],
    ]);
  });

  it("keeps a backup copy, and writes nothing when nothing changes", async () => {
    await set("spi", false);
    expect([await files.read(CONFIG), await files.exists(BACKUP)]).toEqual([STOCK, false]);
    await set("spi", true);
    await set("spi", true);
    expect(await files.read(BACKUP)).toBe(STOCK);
  });

  it("distinguishes the current state from the state after a restart", async () => {
    await write("/sys/class/spi_master/spi0", "");
    await set("spi", false);
    await set("i2c", true);
    expect((await host.interfaces()).slice(0, 2)).toEqual([
      { name: "i2c", active: false, afterRestart: true },
      { name: "spi", active: true, afterRestart: false },
    ]);
  });

  it("leaves a filter section at the end of the file, and keeps Windows line endings", async () => {
    const text = "[pi5]\r\ndtparam=i2c_arm=on";
    await write(CONFIG, text);
    await set("i2c", true);
    expect(await linesAfter(text)).toEqual(["[all]", "dtparam=i2c_arm=on"]);
    expect(await files.read(CONFIG)).not.toMatch(/[^\r]\n/);
  });

  it("overrides a line that the user has added below, which stays outside the earlier filter", async () => {
    await write(CONFIG, "[pi5]\n");
    await set("i2c", true);
    await write(CONFIG, `${await files.read(CONFIG)}dtparam=spi=on,i2c=off\n`);
    expect(await configured()).toEqual(["spi"]);
    await set("i2c", true);
    expect(await linesAfter("[pi5]\n[all]\ndtparam=spi=on,i2c=off\n")).toEqual(["dtparam=i2c_arm=on"]);
    expect(await configured()).toEqual(["i2c", "spi"]);
  });

  it.each([
    [PI_4, "dtparam=audio=on,i2c_arm,spi=on # both", ["i2c", "spi"]],
    [PI_4, "dtparam=i2c_arm_baudrate=400000\ndtoverlay=pwm-ir-tx", []],
    [PI_4, "dtparam=spi=on\ndtparam=spi=off", []],
    [PI_4, "[pi5]\ndtparam=spi=on\n[pi4]\ndtoverlay=pwm,pin=12,func=4", ["pwm"]],
    [PI_4, "[none]\n[pi4]\ndtparam=spi=on\n[all]\nenable_uart=1", ["uart"]],
    [PI_4, "include extra.txt", ["1-wire"]],
    [PI_5, "enable_uart=1", []],
    [PI_5, "dtoverlay=uart0-pi5", ["uart"]],
    ["Raspberry Pi Zero 2 W Rev 1.0", "[pi0]\ndtparam=spi=on\n[pi3]\ndtparam=i2c_arm=on", ["spi"]],
  ])("reads on a %s: %j", async (model, text, expected) => {
    await write("/proc/device-tree/model", model);
    await write("/boot/firmware/extra.txt", "dtoverlay=w1-gpio,gpiopin=17\n");
    await write(CONFIG, text);
    expect(await configured()).toEqual(expected);
  });

  it("uses the header's UART on a Pi 5", async () => {
    await write("/proc/device-tree/model", PI_5);
    await set("uart", true);
    expect(await linesAfter(STOCK)).toEqual(["dtoverlay=", "dtparam=uart0=on"]);
  });

  it("names the user's overlay that keeps an interface on, and changes nothing", async () => {
    await write(CONFIG, "dtoverlay=pwm,pin=12,func=4\n");
    await expect(set("pwm", false)).rejects.toThrow('Your line "dtoverlay=pwm,pin=12,func=4"');
    await set("pwm", true);
    expect(await files.read(CONFIG)).toBe("dtoverlay=pwm,pin=12,func=4\n");
  });

  it.each([
    ["pwm", "dtoverlay=hifiberry-dacplus", 18],
    ["pwm", "dtoverlay=audremap,pins_18_19", 18],
    ["i2c", "dtoverlay=gpio-shutdown", 3],
    ["1-wire", "dtoverlay=dht11", 4],
    ["spi", "dtoverlay=uart4", 8],
    ["uart", "dtoverlay=gpio-fan,gpiopin=14", 14],
  ] as const)("refuses %s beside %s, and names that line", async (name, line, gpio) => {
    await write(CONFIG, `[all]\n${line}\n`);
    await expect(set(name, true)).rejects.toThrow(
      `GPIO${gpio}, which is used for "${line}" in line 2 of ${CONFIG}`,
    );
    expect(await files.read(CONFIG)).toBe(`[all]\n${line}\n`);
  });

  it("turns a bus on beside the overlays of chips that are on it", async () => {
    await write(CONFIG, "dtoverlay=mcp2515-can0\ndtoverlay=hifiberry-dacplus\ndtoverlay=i2c-rtc,ds3231\n");
    await set("spi", true);
    await set("i2c", true);
    expect(await configured()).toEqual(["i2c", "spi"]);
  });

  it("updates a line in the card file that would undo the change, but adds none", async () => {
    await write(CARD_FILE, "name: pi-a\r\nI2C: no\r\n#spi: yes\r\n");
    await set("i2c", true);
    await set("spi", true);
    expect(await files.read(CARD_FILE)).toBe("name: pi-a\r\ni2c: yes\r\n#spi: yes\r\n");
    writeFileSync(join(root, CARD_FILE), Buffer.from("\ufeffpwm: no\r\n", "utf16le"));
    await expect(set("pwm", true)).rejects.toThrow("pi-controller.yaml is not in UTF-8");
    expect(await configured()).toEqual(["i2c", "spi"]);
  });

  it("refuses a file in another encoding, an unknown interface, and a machine without config.txt", async () => {
    writeFileSync(join(root, CONFIG), Buffer.from("# Lüfter\n", "latin1"));
    await expect(set("spi", true)).rejects.toThrow("not in UTF-8");
    await expect(set("can" as InterfaceName, true)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    await files.remove(CONFIG);
    expect(await host.interfaces()).toEqual([]);
    await expect(set("spi", true)).rejects.toThrow("no Raspberry Pi config.txt");
  });
});
