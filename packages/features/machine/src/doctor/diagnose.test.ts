import type { RootAccess } from "@pi-controller/hosts";
import type { Board } from "@pi-controller/schema";
import { beforeEach, describe, expect, it } from "vitest";
import { diagnosisText } from "../contract/doctor-report.ts";
import { diagnose } from "./diagnose.ts";
import type { ExaminedMachine } from "./examined-machine.ts";

const BOARD: Board = {
  ...{
    model: "Raspberry Pi 4 Model B Rev 1.4",
    family: "pi-4",
    revision: "c03114",
    serial: "10000000abcdef01",
  },
  ...{ architecture: "arm64", cpuCores: 4, memoryBytes: 4e9, storage: [], simulated: false },
  ...{ operatingSystem: "Debian GNU/Linux 13", kernel: "6.12.47", hostname: "pi-bedroom" },
  gpioChips: [{ name: "gpiochip0", label: "pinctrl-bcm2711", lines: 58 }],
  ...{ i2cBuses: [], spiDevices: ["0.0"], pwmChips: [] },
};
const THROTTLING = {
  ...{ underVoltage: false, frequencyCapped: false, throttled: false, softTemperatureLimit: false },
  ...{ underVoltageOccurred: false, throttledOccurred: false },
};
const WATCHDOG = "/sys/class/watchdog/watchdog0";
const SYSTEM_CONFIG = "systemd-analyze cat-config systemd/system.conf";
const LAST_PING = "systemctl show --value --property=WatchdogLastPing";
const BUILD_DATE_MS = 1e12;

let files: Map<string, string>;
/** Program output by command-line prefix. Other programs count as missing. */
let outputs: Map<string, string>;
let machine: ExaminedMachine;

const change = (changes: Partial<ExaminedMachine>) => Object.assign(machine, changes);
const stopPeer = () => change({ peer: { ...machine.peer, isRunning: false } });
const voltage = (changes: Partial<typeof THROTTLING>) =>
  change({ sample: { temperatureCelsius: 50, throttling: { ...THROTTLING, ...changes } } });
const notOk = async () => (await diagnose(machine)).checks.filter(({ status }) => status !== "ok");

function playedAccess(): RootAccess {
  const refuse = () => Promise.reject(new Error("the doctor changes nothing"));
  return {
    ...{ simulated: true, readPart: refuse, write: refuse, remove: refuse, copyIn: refuse },
    read: async (path) => files.get(path),
    exists: async (path) => files.has(path),
    async run(program, args) {
      const command = [program, ...args].join(" ");
      const [, stdout] = [...outputs].findLast(([start]) => command.startsWith(start)) ?? [];
      return { exitCode: stdout === undefined ? 127 : 0, stdout: stdout ?? "", stderr: "not found" };
    },
  };
}

beforeEach(() => {
  files = new Map([
    ...["/dev/gpiochip0", "/dev/spidev0.0", "/dev/i2c-1"].map((path) => [path, ""] as const),
    ...["/lib/modules/6.12.47/modules.order", "/sys/class/spidev", "/var/log/journal"].map(
      (path) => [path, ""] as const,
    ),
    ["/sys/fs/cgroup/cgroup.controllers", "cpu io memory pids\n"],
    ["/sys/class/ieee80211", ""],
    [WATCHDOG, ""],
  ]);
  outputs = new Map([
    ["id --user", "pi-controller\n"],
    ["id --groups", "pi-controller video gpio i2c spi\n"],
    ["stat", "crw-rw---- root gpio\n"],
    ["timedatectl", "yes\n"],
    ["findmnt", "12000000000 rw,errors=remount-ro\n"],
    ["systemctl", "inactive\n"],
    ["systemd-analyze", "[Journal]\n#Storage=auto\n"],
    [SYSTEM_CONFIG, "#RuntimeWatchdogSec=off\nRuntimeWatchdogSec=1min\n"],
    [LAST_PING, "81000000\n"],
    ["iw dev", "phy#0\n\tInterface wlan1\n\t\ttype managed\n\tInterface wlan0\n\t\tssid bedroom\n"],
    ["iw dev wlan1", "Power save: on\n"],
    ["iw dev wlan0", "Power save: off\n"],
    ["ss", ""],
  ]);
  machine = {
    board: BOARD,
    sample: { temperatureCelsius: 50, throttling: THROTTLING },
    interfaces: (["i2c", "spi"] as const).map((name) => ({ name, active: true, afterRestart: true })),
    access: playedAccess(),
    nowMs: BUILD_DATE_MS + 1,
    hasRootHelper: true,
    peer: {
      ...{ version: "1.2.3", buildDateMs: BUILD_DATE_MS, user: "pi-controller", isRunning: true },
      ...{ dataDirectory: "/var/lib/pi-controller", ports: [8080, 4101], isCopied: false },
      memory: { name: "small", limitBytes: 436e6 },
    },
    countMulticastNeighbours: async () => 2,
  };
});

describe("diagnose", () => {
  it("finds nothing wrong with a healthy Pi", async () => {
    expect(await notOk()).toEqual([]);
  });

  it("accepts a missing spidev if an MCP3008's driver owns the SPI device", async () => {
    for (const path of ["/dev/spidev0.0", "/sys/class/spidev"]) files.delete(path);
    files.set("/sys/bus/spi/devices/spi0.0/driver", "");
    expect(await notOk()).toEqual([]);
  });

  it("asks for no restart because of a 1-Wire bus that a sensor has started", async () => {
    change({ interfaces: [{ name: "1-wire", active: true, afterRestart: false, forSensors: true }] });
    expect(await notOk()).toEqual([]);
  });

  it("reports which memory settings the peer has chosen", async () => {
    expect((await diagnose(machine)).checks.find(({ name }) => name === "Memory")?.detail).toBe(
      "The peer may use 436 MB, and runs with the settings for a small machine.",
    );
  });

  it.each<[name: string, status: string, fix: string, arrange: () => unknown]>([
    ["Devices", "failed", "udevadm", () => outputs.set("stat", "crw------- root root")],
    ["Devices", "failed", "pass the device", () => files.delete("/dev/gpiochip0")],
    ["Groups", "warning", "--groups i2c,video pi-controller", () => outputs.set("id --groups", "gpio spi")],
    ["Kernel modules", "failed", "modprobe i2c-dev", () => files.delete("/dev/i2c-1")],
    ["Kernel modules", "warning", "modprobe spidev", () => files.delete("/sys/class/spidev")],
    ["Kernel modules", "failed", "Restart", () => files.delete("/lib/modules/6.12.47/modules.order")],
    [
      "Interfaces",
      "warning",
      "Restart",
      () => change({ interfaces: [{ name: "pwm", active: false, afterRestart: true }] }),
    ],
    [
      "Memory",
      "warning",
      "200 MB",
      () => change({ peer: { ...machine.peer, memory: { name: "small", limitBytes: 128e6 } } }),
    ],
    ["Power supply", "failed", "power supply", () => voltage({ underVoltage: true })],
    ["Power supply", "warning", "power supply", () => voltage({ underVoltageOccurred: true })],
    [
      "Temperature",
      "warning",
      "fan",
      () => change({ sample: { temperatureCelsius: 83, throttling: THROTTLING } }),
    ],
    ["Clock", "failed", "set-ntp", () => change({ nowMs: 0 })],
    ["Clock", "warning", "time-server", () => outputs.set("timedatectl", "no\n")],
    ["Disk", "failed", "replace the card", () => outputs.set("findmnt", "12000000000 ro")],
    ["Disk", "failed", "Free some space", () => outputs.set("findmnt", "9000000000 rw\n 4096 rw")],
    ["Disk", "warning", "Free some space", () => outputs.set("findmnt", "500000000 rw")],
    [
      "Cgroups",
      "warning",
      "cgroup_enable=memory",
      () =>
        files.set("/sys/fs/cgroup/cgroup.controllers", "cpu").set("/proc/cmdline", "cgroup_disable=memory"),
    ],
    ["Watchdog", "warning", "upgrade the kernel", () => files.set(`${WATCHDOG}/state`, "inactive\n")],
    [
      "Watchdog",
      "warning",
      "RuntimeWatchdogSec=1min",
      () => outputs.set(LAST_PING, "18446744073709551615\n").set(SYSTEM_CONFIG, ""),
    ],
    [
      "Watchdog",
      "warning",
      "Move that line",
      () => files.set("/etc/systemd/system.conf", "RuntimeWatchdogSec=10\n"),
    ],
    ["Boot", "warning", "userconfig", () => outputs.set("systemctl is-active userconfig", "activating\n")],
    [
      "Journal",
      "warning",
      "Storage=persistent",
      () => outputs.set("systemd-analyze", "Storage=auto\nStorage=volatile\n"),
    ],
    ["Identity", "failed", "Keep this one", () => change({ peer: { ...machine.peer, isCopied: true } })],
    ["Root helper", "warning", "helper.socket", () => change({ hasRootHelper: false })],
    [
      "Wi-Fi power saving",
      "warning",
      "wifi.powersave 2",
      () => outputs.set("iw dev wlan0", "Power save: on\n"),
    ],
    ["Multicast", "warning", "5353", () => change({ countMulticastNeighbours: async () => 0 })],
    ["Ports", "warning", "in ufw", () => outputs.set("systemctl is-active ufw", "active\n")],
    ["Ports", "failed", "pi-controller status", stopPeer],
  ])("reports %s as %s, with the fix %j", async (name, status, fix, arrange) => {
    arrange();
    expect(await notOk()).toMatchObject([{ name, status, fix: expect.stringContaining(fix) }]);
  });

  it("does not report kernel modules as missing when systemd hides them from the peer", async () => {
    const read = machine.access.read.bind(machine.access);
    const hiding = (path: string) =>
      path.startsWith("/lib/") ? Promise.reject(new Error("EACCES")) : read(path);
    files.delete("/lib/modules/6.12.47/modules.order");
    change({ access: { ...machine.access, read: hiding } });
    expect(await notOk()).toEqual([]);
  });

  it("names the program that is using a stopped peer's port", async () => {
    stopPeer();
    outputs.set("ss", 'tcp LISTEN 0 511 0.0.0.0:8080 0.0.0.0:* users:(("nginx",pid=7,fd=6))\n');
    expect(await notOk()).toMatchObject([{ detail: expect.stringContaining("8080 is in use by nginx") }]);
  });

  it("skips a check whose program is missing, and says why", async () => {
    outputs.delete("iw dev");
    expect(await notOk()).toMatchObject([
      { status: "skipped", detail: expect.stringContaining("iw dev failed") },
    ]);
  });

  it("does not report the host computer's details for a simulated board", async () => {
    change({ board: { ...BOARD, simulated: true } });
    const diagnosis = await diagnose(machine);
    const made = diagnosis.checks.filter(({ status }) => status !== "skipped").map(({ name }) => name);
    expect(made).toEqual(["Interfaces", "Power supply", "Temperature", "Identity"]);
    expect(diagnosisText(diagnosis)).toContain("Rev 1.4 (simulated)");
  });

  it("writes a report with the fixes, and without host name or serial number", async () => {
    voltage({ underVoltage: true });
    const text = diagnosisText(await diagnose(machine));
    expect(text).toMatch(/^FAILED +Power supply +The voltage is too low\.\n +Fix: Use the official/m);
    expect(text).toMatch(/\n1 check failed\.\n$/);
    expect(text).not.toMatch(/bedroom|abcdef01/);
  });
});

describe("the watchdog's time", () => {
  /** @returns the line that sets the time */
  function settingOf(seconds: number): string {
    outputs.set(
      `systemd-analyze timespan ${seconds}s`,
      `Original: ${seconds}s\n      μs: ${seconds * 1e6}\n`,
    );
    return `RuntimeWatchdogSec=${seconds}s\n`;
  }

  it.each([16, 20, 25, 100, 120, 180, 240])(
    "is reported as a cause of reboot loops at %i s",
    async (seconds) => {
      outputs.set(SYSTEM_CONFIG, settingOf(seconds));
      expect(await notOk()).toMatchObject([{ detail: expect.stringContaining("reset a healthy Pi") }]);
    },
  );

  it.each([5, 10, 30, 60, 90, 300])("is accepted at %i s", async (seconds) => {
    outputs.set(SYSTEM_CONFIG, settingOf(seconds));
    expect(await notOk()).toEqual([]);
  });

  it.each([
    ["cm4", "warning"],
    ["generic", "ok"],
  ])("of 2 minutes on a %s board has the status %s", async (family, status) => {
    outputs.set(SYSTEM_CONFIG, settingOf(120));
    change({ board: { ...BOARD, family } });
    expect((await diagnose(machine)).checks.find(({ name }) => name === "Watchdog")?.status).toBe(status);
  });

  it("is reported before the restart that would begin the loop", async () => {
    outputs.set(SYSTEM_CONFIG, settingOf(20)).set(LAST_PING, "0\n");
    expect(await notOk()).toMatchObject([{ fix: expect.stringContaining("10s, 30s, 1min or 5min") }]);
  });

  it("is not to be moved into a drop-in, if it would cause a loop there", async () => {
    files.set("/etc/systemd/system.conf", settingOf(20));
    expect(await notOk()).toMatchObject([{ fix: expect.stringContaining("Remove that line") }]);
  });
});
