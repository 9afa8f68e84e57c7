import type { DoctorFinding } from "@pi-controller/feature/doctor";
import { awaitsRestart, headerInterfaces, type InterfaceState } from "../contract/interface-types.ts";
import type { ExaminedMachine } from "./examined-machine.ts";
import { failed, ok, skipped, warning } from "./finding.ts";
import { outputOf } from "./programs.ts";

const DEVICE_GROUPS = ["gpio", "i2c", "spi", "video"];
const RESTART_PEER = "sudo systemctl restart pi-controller";

/** Whether the peer's user may open the device files for GPIO, I2C, SPI and PWM. */
export async function checkDevices(machine: ExaminedMachine): Promise<DoctorFinding> {
  const { access, board } = machine;
  if (board.gpioChips.length === 0) {
    return board.family === "generic"
      ? skipped("This machine has no GPIO controller.")
      : failed("No GPIO controller was found.", "Use the kernel of Raspberry Pi OS.");
  }
  const paths = [
    ...board.gpioChips.map(({ name }) => `/dev/${name}`),
    ...board.i2cBuses.map((bus) => `/dev/i2c-${bus}`),
    ...(await spidevDevices(machine)).map((device) => `/dev/spidev${device}`),
    ...board.pwmChips.map(({ name }) => `/sys/class/pwm/${name}/export`),
  ];
  const account = await accountOf(machine);
  const closed: string[] = [];
  for (const path of paths) {
    if (!(await access.exists(path))) {
      return failed(
        `${path} is missing.`,
        "In a container, pass the device in. Otherwise, restart the machine.",
      );
    }
    if (!mayWrite(account, await outputOf(access, "stat", "--dereference", "--format=%A %U %G", path))) {
      closed.push(path);
    }
  }
  if (closed.length === 0) return ok(`The peer can use ${paths.join(", ")}.`);
  return failed(
    `The peer has no permission to open ${closed.join(", ")}.`,
    "Fix its groups first. Then install the Debian package for its udev rules, and run: sudo udevadm trigger",
  );
}

/** The SPI devices, without those that another driver has instead of spidev, such as an MCP3008's. */
async function spidevDevices({ access, board }: ExaminedMachine): Promise<readonly string[]> {
  const devices: string[] = [];
  for (const device of board.spiDevices) {
    const path = `/sys/bus/spi/devices/spi${device}`;
    const isTaken = (await access.exists(`${path}/driver`)) && !(await access.exists(`${path}/spidev`));
    if (!isTaken) devices.push(device);
  }
  return devices;
}

export async function checkGroups(machine: ExaminedMachine): Promise<DoctorFinding> {
  if (machine.board.gpioChips.length === 0) return skipped("This machine has no GPIO controller.");
  const { groups, name } = await accountOf(machine);
  if (name === "root") return ok("The peer runs as root.");
  const missing = DEVICE_GROUPS.filter((group) => !groups.includes(group));
  if (missing.length === 0) return ok(`The peer is in ${DEVICE_GROUPS.join(", ")}.`);
  return warning(
    `The peer is not in ${missing.join(", ")}.`,
    `sudo usermod --append --groups ${missing.join(",")} ${name} && ${RESTART_PEER}`,
  );
}

export async function checkModules(machine: ExaminedMachine): Promise<DoctorFinding> {
  const { access, board, interfaces } = machine;
  if (interfaces.length === 0) return skipped("This machine has no config.txt.");
  // The peer's unit may not read this folder, which is not the same as a missing file.
  const modules = await access.read(`/lib/modules/${board.kernel}/modules.order`).catch(() => "");
  if (modules === undefined) {
    return failed(
      "The modules of the running kernel are not installed, as after a kernel upgrade.",
      "Restart the machine.",
    );
  }
  const isActive = (name: InterfaceState["name"]) => interfaces.some((it) => it.name === name && it.active);
  if (isActive("i2c") && !(await access.exists("/dev/i2c-1"))) {
    return failed(
      "I2C is on, but the module i2c-dev is not loaded.",
      `echo i2c-dev | sudo tee /etc/modules-load.d/i2c.conf && sudo modprobe i2c-dev && ${RESTART_PEER}`,
    );
  }
  const isAllSensors = board.spiDevices.length > 0 && (await spidevDevices(machine)).length === 0;
  if (isActive("spi") && !isAllSensors && !(await access.exists("/sys/class/spidev"))) {
    return warning(
      "SPI is on, but the module spidev is not loaded.",
      `Remove overlays that give the bus to another driver, or run: sudo modprobe spidev && ${RESTART_PEER}`,
    );
  }
  return ok("No module is missing.");
}

export function checkInterfaces({ interfaces }: ExaminedMachine): DoctorFinding {
  if (interfaces.length === 0) return skipped("This machine has no config.txt.");
  const labels = (matches: (state: InterfaceState) => boolean) =>
    interfaces
      .filter(matches)
      .map(({ name }) => headerInterfaces[name].label)
      .join(", ") || "none";
  const summary = `On: ${labels(({ active }) => active)}. Off: ${labels(({ active }) => !active)}.`;
  if (!interfaces.some(awaitsRestart)) return ok(summary);
  return warning(
    `${summary} Changed in config.txt but not applied yet: ${labels(awaitsRestart)}.`,
    "Restart the machine. If that does not help, look in config.txt for another overlay that uses the same pins.",
  );
}

interface Account {
  readonly name: string;
  readonly groups: readonly string[];
}

/** Without a user, `id` shows the groups of this process, which lack any that were added since it started. */
async function accountOf({ access, peer }: ExaminedMachine): Promise<Account> {
  const user = peer.user === undefined ? [] : [peer.user];
  const name = await outputOf(access, "id", "--user", "--name", ...user);
  return { name, groups: (await outputOf(access, "id", "--groups", "--name", ...user)).split(" ") };
}

/** @param status permissions, owner and group, such as `crw-rw---- root gpio` */
function mayWrite({ groups, name }: Account, status: string): boolean {
  const [permissions = "", owner, group = ""] = status.split(" ");
  const position = owner === name ? 2 : groups.includes(group) ? 5 : 8;
  return name === "root" || permissions[position] === "w";
}
