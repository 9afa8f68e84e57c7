// Decides which device files a sandbox may get. It trusts only the kernel, and nothing that the peer says.
import { deviceFileClassOf, HEADER_CHIP } from "@pi-controller/hardware/schemas";
import type { UnprivilegedAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";

export interface DeviceFile {
  /** As the job names it; may be a link. */
  readonly path: string;
  /** The device node that `path` leads to. */
  readonly device: string;
  /** The group that may use it. Undefined if everybody may. */
  readonly groupId: number | undefined;
  readonly access: "r" | "rw";
}

interface Status {
  readonly isCharacterDevice: boolean;
  readonly major: number;
  readonly minor: number;
  readonly ownerId: number;
  readonly groupId: number;
  readonly group: string;
  readonly mode: number;
}

/** Raspberry Pi OS gives some FTDI adapters to `plugdev`. A port with a login prompt belongs to `tty`. */
const SERIAL_GROUPS = ["dialout", "plugdev"];
/** These groups own devices, but no files that matter, unlike `root`, `disk` or `adm`. */
const DEVICE_GROUPS = [...SERIAL_GROUPS, "audio", "gpio", "i2c", "input", "lp", "spi", "video"];
const GROUP_READ_WRITE = 0o060;
const OTHERS_READ_WRITE = 0o006;

/**
 * Gives the header's chip under both of its names: gpiozero opens number 0, and rpi-lgpio the number that sysfs shows.
 *
 * @param headerChip its device file; undefined on a machine that is no Pi
 * @throws MeshError as `inspectDeviceFile`
 */
export async function inspectDeviceFiles(
  access: UnprivilegedAccess,
  paths: readonly string[],
  headerChip = HEADER_CHIP,
): Promise<DeviceFile[]> {
  const all = new Set(
    paths.flatMap((path) => (path === HEADER_CHIP || path === headerChip ? [HEADER_CHIP, headerChip] : path)),
  );
  return Promise.all(
    [...all].map(async (path) => ({
      ...(await inspectDeviceFile(access, path === HEADER_CHIP ? headerChip : path)),
      path,
    })),
  );
}

/** @throws MeshError FAILED_PRECONDITION if the device is not connected; PERMISSION_DENIED if a job must not have it */
export async function inspectDeviceFile(access: UnprivilegedAccess, path: string): Promise<DeviceFile> {
  const fileClass = deviceFileClassOf(path);
  const refusal = (problem: string) => new MeshError("PERMISSION_DENIED", `${path} ${problem}`);
  const missing = () => new MeshError("FAILED_PRECONDITION", `The ${fileClass} ${path} is not connected`);
  const impostor = () => refusal(`is not the ${fileClass} that its name suggests`);
  if (fileClass === undefined) throw refusal("is not a device that a job can have");
  const resolved = await access.run("realpath", ["--canonicalize-existing", "--", path]);
  if (resolved.exitCode !== 0) throw missing();
  const device = resolved.stdout.replace(/\n$/, "");
  if (deviceFileClassOf(device) !== fileClass) throw impostor();
  const status = await statusOf(access, device);
  if (status === undefined) throw missing();
  if (!status.isCharacterDevice) throw impostor();

  const { group, groupId, major, minor, mode, ownerId } = status;
  const isShared = ownerId === 0 && (mode & GROUP_READ_WRITE) === GROUP_READ_WRITE;
  if (fileClass === "serial port") {
    if (!(await hasSerialDriver(access, major, minor))) throw impostor();
    const consoles = await access.read("/proc/consoles");
    if (consoles === undefined) throw refusal("may be the system console: /proc/consoles cannot be read");
    if (consoles.split(/\s+/).includes(`${major}:${minor}`))
      throw refusal("is the system console. Remove its console= from cmdline.txt, and reboot");
    if (!isShared || !SERIAL_GROUPS.includes(group))
      throw refusal(
        "must belong to root, and be readable and writable by the group dialout. Is there a login prompt on it?",
      );
    return { path, device, groupId, access: "rw" };
  }
  // Events that are written to a keyboard reach the console.
  const file = { path, device, access: fileClass === "input device" ? "r" : "rw" } as const;
  if (isShared && DEVICE_GROUPS.includes(group)) return { ...file, groupId };
  if ((mode & OTHERS_READ_WRITE) === OTHERS_READ_WRITE) return { ...file, groupId: undefined };
  const rule = `KERNEL=="${device.split("/").at(-1)}", GROUP="plugdev", MODE="0660"`;
  throw refusal(`is not shared with a group of devices. Add a udev rule such as ${rule}`);
}

async function statusOf(access: UnprivilegedAccess, device: string): Promise<Status | undefined> {
  const { exitCode, stdout } = await access.run("stat", ["--format=%F:%t:%T:%u:%g:%G:%a", "--", device]);
  if (exitCode !== 0) return undefined;
  const [type, major = "", minor = "", ownerId, groupId, group = "", mode = ""] = stdout.trim().split(":");
  return {
    isCharacterDevice: type === "character special file",
    major: Number.parseInt(major, 16),
    minor: Number.parseInt(minor, 16),
    ownerId: Number(ownerId),
    groupId: Number(groupId),
    group,
    mode: Number.parseInt(mode, 8),
  };
}

/** Virtual terminals share their major number with `ttyS`, so the minor number counts too. See the kernel's fs/proc/proc_tty.c. */
async function hasSerialDriver(access: UnprivilegedAccess, major: number, minor: number): Promise<boolean> {
  const drivers = (await access.read("/proc/tty/drivers")) ?? "";
  return [...drivers.matchAll(/ (\d+) +(\d+)(?:-(\d+))? +serial$/gm)].some(
    ([, itsMajor, first, last = first]) =>
      Number(itsMajor) === major && Number(first) <= minor && minor <= Number(last),
  );
}
