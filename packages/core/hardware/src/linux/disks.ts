import { dirname } from "node:path";
import type { Board } from "@pi-controller/schema";
import type { DiskCounters } from "../machine.ts";
import type { FileTree } from "./file-tree.ts";
import { parseUptime } from "./parse.ts";

type StorageDevice = Board["storage"][number];

/** Not disks: memory, loop mounts, optical drives and the boot areas inside an eMMC. */
const NOT_STORAGE = /^(loop|ram|zram|sr|fd|dm-|md|nbd)|^mmcblk\d+(boot|rpmb)/;
/** The unit of `size` and `stat` in /sys/block, regardless of the device's sector size. */
const SECTOR_BYTES = 512;
/** Where K3s keeps persistent volumes. */
const VOLUMES_FOLDER = "/var/lib/rancher/k3s/storage";

/** Disks of the machine, from /sys/block, and which ones hold the root file system and K3s' volumes. */
export async function findStorage(files: FileTree): Promise<StorageDevice[]> {
  const names = (await files.list("sys/block")).filter((name) => !NOT_STORAGE.test(name));
  const mountInfo = (await files.text("proc/self/mountinfo")) ?? "";
  const rootPartition = await rootDevice(mountInfo, files);
  const volumesPartition = await volumesDevice(mountInfo, files);
  const devices = await Promise.all(
    names.map(async (name): Promise<StorageDevice> => {
      const sectors = (await files.number(`sys/block/${name}/size`)) ?? 0;
      const partitions = await files.list(`sys/block/${name}`);
      const holds = (partition?: string) =>
        partition !== undefined && [name, ...partitions].includes(partition);
      const root = holds(rootPartition);
      return {
        name,
        type: await storageType(files, name),
        bytes: sectors * SECTOR_BYTES,
        root,
        ...(!root && holds(volumesPartition) && { volumes: true }),
      };
    }),
  );
  // A card reader without a card has no size.
  return devices.filter((device) => device.bytes > 0);
}

async function storageType(files: FileTree, name: string): Promise<StorageDevice["type"]> {
  if (name.startsWith("nvme")) return "nvme";
  if (name.startsWith("mmcblk")) {
    // `SD` or `MMC`, as reported by the card (Linux, drivers/mmc/core/bus.c).
    return (await files.text(`sys/block/${name}/device/type`)) === "MMC" ? "emmc" : "sd-card";
  }
  if ((await files.resolve(`sys/block/${name}`))?.includes("/usb")) return "usb";
  if (!name.startsWith("sd")) return "unknown";
  return (await files.number(`sys/block/${name}/queue/rotational`)) === 1 ? "hdd" : "ssd";
}

/** The system partition or disk, such as `mmcblk0p2`. If `/` is in memory, it is the one mounted at `/usr`. */
async function rootDevice(mountInfo: string, files: FileTree): Promise<string | undefined> {
  return (await deviceAt("/", mountInfo, files)) ?? (await deviceAt("/usr", mountInfo, files));
}

/** The partition or disk that is mounted at or above K3s' volumes, which need not exist yet; undefined if that is `/`. */
async function volumesDevice(mountInfo: string, files: FileTree): Promise<string | undefined> {
  let resolved: string | undefined;
  for (let path = VOLUMES_FOLDER; resolved === undefined && path !== "/"; path = dirname(path)) {
    // The folder may be a link to another disk, or closed to this user.
    resolved = await files.resolve(path).catch(() => undefined);
  }
  for (let path = resolved ?? "/"; path !== "/" && path !== ""; path = dirname(path)) {
    const device = await deviceAt(path, mountInfo, files);
    if (device !== undefined) return device;
  }
  return undefined;
}

async function deviceAt(directory: string, mountInfo: string, files: FileTree): Promise<string | undefined> {
  for (const line of mountInfo.split("\n")) {
    // Fields of proc_pid_mountinfo(5): id, parent, major:minor, root, mount point, ..., "-", type, source.
    const [before = "", after = ""] = line.split(" - ");
    const [, , deviceNumber, , mountPoint] = before.split(" ");
    if (mountPoint !== directory) continue;
    const source = after.split(" ")[1] ?? "";
    if (/^\/dev\/(?!root$)/.test(source)) return source.slice("/dev/".length);
    const uevent = (await files.text(`sys/dev/block/${deviceNumber}/uevent`)) ?? "";
    return /^DEVNAME=(.+)$/m.exec(uevent)?.[1];
  }
  return undefined;
}

/**
 * The serial number files of cards, NVMe disks, virtual disks, and USB or SATA disks. A USB card reader reports only its
 * own.
 */
const SERIAL_FILES = ["device/cid", "device/serial", "serial", "device/wwid"];

/**
 * Reads the serial number of the disk that holds a file system.
 *
 * @param device the `st_dev` of a file on it
 * @returns null if there is none, as for an overlay or a network file system
 */
export async function readDiskSerial(files: FileTree, device: number): Promise<string | null> {
  // The encoding of makedev(3), for the 32 bits that the kernel uses.
  const [major, minor] = [(device >>> 8) & 0xfff, (device & 0xff) | ((device >>> 12) & 0xfff00)];
  const folder = await files.resolve(`sys/dev/block/${major}:${minor}`);
  if (folder === undefined) return null;
  const disk = files.has(`${folder}/partition`) ? dirname(folder) : folder;
  for (const name of SERIAL_FILES) {
    const serial = (await files.text(`${disk}/${name}`))?.trim() ?? "";
    if (serial !== "") return serial;
  }
  return null;
}

/** The cgroups of K3s and its pods, under either of the kubelet's cgroup drivers. */
const K3S_GROUPS = [
  "system.slice/k3s.service",
  "system.slice/k3s-agent.service",
  "kubepods",
  "kubepods.slice",
];
/** File systems that count lifetime writes (Linux, Documentation/ABI/testing/sysfs-fs-ext4 and -f2fs). */
const COUNTING_FILE_SYSTEMS = ["ext4", "f2fs"];

/** Reads the write counters of the root file system's disk; null if that disk is unknown. */
export async function readDiskCounters(files: FileTree): Promise<DiskCounters | null> {
  const disk = (await findStorage(files)).find(({ root }) => root);
  if (disk === undefined) return null;
  const folder = `sys/block/${disk.name}`;
  // The seventh field is sectors written (Documentation/block/stat).
  const sectors = Number((await files.text(`${folder}/stat`))?.trim().split(/\s+/)[6]);
  if (!Number.isFinite(sectors)) return null;
  const usedPercent = lifeUsed(await files.text(`${folder}/device/life_time`));
  const spares = Number((await files.text(`${folder}/device/pre_eol_info`)) ?? 0);
  return {
    disk,
    uptimeSeconds: parseUptime((await files.text("proc/uptime")) ?? ""),
    writtenBytes: sectors * SECTOR_BYTES,
    k3sBytes: await writtenByK3s(files, (await files.text(`${folder}/dev`)) ?? ""),
    peerBytes: await writtenByThisProcess(files),
    peerSeconds: process.uptime(),
    lifetimeBytes: await writtenEver(files, [disk.name, ...(await files.list(folder))]),
    usedPercent,
    // JEDEC e.MMC 5.0, PRE_EOL_INFO: 2 is a warning (80 % of spare blocks used); 3 is urgent.
    lacksSpares: spares >= 2,
  };
}

/**
 * Parses the two estimates for single- and multi-level cells, such as `0x02 0x01`. Each is the life used in tenths,
 * rounded up; 11 means exceeded and 0 not reported (JEDEC e.MMC 5.0, DEVICE_LIFE_TIME_EST). SD cards have none.
 */
function lifeUsed(text: string | undefined): number | null {
  const tenths = Math.max(0, ...(text ?? "").split(/\s+/).map(Number).filter(Number.isFinite));
  return tenths === 0 ? null : tenths * 10;
}

async function writtenByK3s(files: FileTree, device: string): Promise<number | null> {
  // cgroup v1 has a different layout.
  if ((await files.text("sys/fs/cgroup/cgroup.controllers")) === undefined) return null;
  let sum = 0;
  for (const group of K3S_GROUPS) {
    const folder = `sys/fs/cgroup/${group}`;
    if ((await files.list(folder)).length === 0) continue;
    const text = await files.text(`${folder}/io.stat`);
    if (text === undefined) return null;
    // One line per disk, such as `179:0 rbytes=1 wbytes=2 rios=3 ...`. Unused disks are omitted.
    const line = text.split("\n").find((each) => each.startsWith(`${device} `));
    sum += Number(/ wbytes=(\d+)/.exec(line ?? "")?.[1] ?? 0);
  }
  return sum;
}

/** Bytes that this process caused to be written to disk (proc_pid_io(5)), excluding file system overhead. */
async function writtenByThisProcess(files: FileTree): Promise<number | null> {
  const text = (await files.text("proc/self/io")) ?? "";
  const [written, cancelled] = ["write_bytes", "cancelled_write_bytes"].map((name) =>
    Number(new RegExp(`^${name}: (\\d+)$`, "m").exec(text)?.[1] ?? Number.NaN),
  ) as [number, number];
  return Number.isNaN(written) ? null : Math.max(0, written - (cancelled || 0));
}

async function writtenEver(files: FileTree, partitions: readonly string[]): Promise<number | null> {
  let sum: number | null = null;
  for (const fileSystem of COUNTING_FILE_SYSTEMS) {
    for (const name of await files.list(`sys/fs/${fileSystem}`)) {
      if (!partitions.includes(name)) continue;
      const kibibytes = await files.number(`sys/fs/${fileSystem}/${name}/lifetime_write_kbytes`);
      if (kibibytes !== undefined) sum = (sum ?? 0) + kibibytes * 1024;
    }
  }
  return sum;
}
