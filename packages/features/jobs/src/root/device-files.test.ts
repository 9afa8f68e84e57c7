import type { UnprivilegedAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { runSpecSchema } from "../runner/run-spec.ts";
import { inspectDeviceFile, inspectDeviceFiles } from "./device-files.ts";

const BY_ID = "/dev/serial/by-id/usb-1a86_USB2.0-Serial-if00-port0";
const DRIVERS = `/dev/console         /dev/console    5       1 system:console
usbserial            /dev/ttyUSB   188 0-511 serial
ttyAMA               /dev/ttyAMA   204 64-77 serial
serial               /dev/ttyS       4      64 serial
pty_slave            /dev/pts      136 0-1048575 pty:slave
unknown              /dev/tty        4 1-63 console
`;
const CONSOLES = "tty1                 -WU (EC p  )    4:1\nttyAMA10             -W- (E  p a)  204:74\n";
const CHARACTER = "character special file";

function machine(device: string | undefined, status: string, consoles = CONSOLES): UnprivilegedAccess {
  const files = new Map([["/proc/tty/drivers", DRIVERS]]);
  if (consoles !== "") files.set("/proc/consoles", consoles);
  return {
    exists: async (path) => files.has(path),
    read: async (path) => files.get(path),
    run: async (program) => ({
      exitCode: device === undefined ? 1 : 0,
      stdout: `${program === "realpath" ? device : status}\n`,
      stderr: "",
    }),
  };
}

it.each([
  ["/dev/ttyUSB1", "bc:1:0:20:dialout:660", 20],
  ["/dev/ttyUSB0", "bc:0:0:46:plugdev:660", 46],
  ["/dev/ttyAMA0", "cc:40:0:20:dialout:660", 20],
  ["/dev/ttyS0", "4:40:0:20:dialout:660", 20],
])("follows a link to the serial port %s", async (device, status, groupId) => {
  const port = await inspectDeviceFile(machine(device, `${CHARACTER}:${status}`), BY_ID);
  expect(port).toEqual({ path: BY_ID, device, groupId, access: "rw" });
});

it.each([
  ["an unplugged adapter", undefined, "", "is not connected"],
  ["a link to another device", "/dev/mem", `${CHARACTER}:1:1:0:20:dialout:660`, "is not the serial port"],
  ["a block device", "/dev/ttyUSB0", "block special file:bc:0:0:20:dialout:660", "is not the serial port"],
  ["a virtual terminal", "/dev/ttyS0", `${CHARACTER}:4:2:0:20:dialout:660`, "is not the serial port"],
  ["a pseudo-terminal", "/dev/ttyS0", `${CHARACTER}:88:0:0:20:dialout:660`, "is not the serial port"],
  ["the system console", "/dev/ttyAMA10", `${CHARACTER}:cc:4a:0:20:dialout:660`, "is the system console"],
  ["a port with a login prompt", "/dev/ttyUSB0", `${CHARACTER}:bc:0:0:5:tty:660`, "group dialout"],
  [
    "a port that a user has logged in on",
    "/dev/ttyUSB0",
    `${CHARACTER}:bc:0:1000:20:dialout:660`,
    "belong to root",
  ],
  ["a port that only root may use", "/dev/ttyUSB0", `${CHARACTER}:bc:0:0:20:dialout:600`, "group dialout"],
])("refuses %s", async (_what, device, status, problem) => {
  await expect(inspectDeviceFile(machine(device, status), BY_ID)).rejects.toThrow(problem);
});

it("refuses a port if it cannot tell which one is the console", async () => {
  const access = machine("/dev/ttyUSB0", `${CHARACTER}:bc:0:0:20:dialout:660`, "");
  await expect(inspectDeviceFile(access, BY_ID)).rejects.toThrow("may be the system console");
});

it.each([
  "/dev/console",
  "/dev/mem",
  "/dev/kmsg",
  "/dev/mmcblk0",
  "/dev/sda1",
  "/dev/watchdog",
  "/dev/uinput",
  "/dev/vcio",
  "/dev/spidev10.0",
  "/dev/bus/usb/001/002",
  "/dev/snd",
  "/dev/input/by-id/../../mem",
  "/dev/tty1",
  "/dev/serial/by-id/..",
  "/dev/serial/by-id/../../mem",
  "/dev/serial/by-id/usb-a /etc",
  "/dev/serial/by-id/usb-a:norbind",
  "/dev/serial/by-id/usb-%n",
  "/dev/ttyUSB0\n",
])("does not accept the path %j", (path) => {
  expect(runSpecSchema.shape.deviceFiles.safeParse([path]).success).toBe(false);
});

it.each([
  ["/dev/i2c-1", "/dev/i2c-1", "59:1:0:994:i2c:660", { groupId: 994, access: "rw" }],
  ["/dev/gpiochip4", "/dev/gpiochip0", "fe:0:0:993:gpio:660", { groupId: 993, access: "rw" }],
  ["/dev/hidraw0", "/dev/hidraw0", "f3:0:0:0:root:666", { groupId: undefined, access: "rw" }],
  [
    "/dev/input/by-id/usb-RFID-event-kbd",
    "/dev/input/event3",
    "d:43:0:996:input:660",
    { groupId: 996, access: "r" },
  ],
])("gives %s with no more than it needs", async (path, device, status, expected) => {
  const file = await inspectDeviceFile(machine(device, `${CHARACTER}:${status}`), path);
  expect(file).toEqual({ path, device, ...expected });
});

it.each([
  ["a link to another class", "/dev/i2c-1", "59:1:0:994:i2c:660", "is not the HID device"],
  ["a device of the group root", "/dev/hidraw0", "f3:0:0:0:root:660", 'KERNEL=="hidraw0", GROUP="plugdev"'],
  ["a device of the group disk", "/dev/hidraw0", "f3:0:0:6:disk:660", "is not shared"],
])("refuses %s", async (_what, device, status, problem) => {
  const access = machine(device, `${CHARACTER}:${status}`);
  await expect(inspectDeviceFile(access, "/dev/hidraw0")).rejects.toThrow(problem);
});

it.each([
  [["/dev/gpiochip0"], "/dev/gpiochip11", ["/dev/gpiochip0", "/dev/gpiochip11"]],
  [["/dev/gpiochip11", "/dev/gpiochip0"], "/dev/gpiochip11", ["/dev/gpiochip0", "/dev/gpiochip11"]],
  [["/dev/gpiochip0"], "/dev/gpiochip0", ["/dev/gpiochip0"]],
  [["/dev/gpiochip0"], undefined, ["/dev/gpiochip0"]],
])("gives %j, where the header's chip is %s, as %j", async (paths, headerChip, expected) => {
  const device = headerChip ?? "/dev/gpiochip0";
  const present = machine(device, `${CHARACTER}:fe:b:0:993:gpio:660`);
  const run: UnprivilegedAccess["run"] = (program, args) =>
    (args.includes(device) ? present : machine(undefined, "")).run(program, args);
  const files = await inspectDeviceFiles({ ...present, run }, paths, headerChip);
  expect(files).toMatchObject(expected.map((path) => ({ path, device })));
});
