import { MeshError } from "@pi-controller/schema";
import type { HostFacts } from "../host-types.ts";
import { DATA_FOLDER, k3sState, RANCHER_FOLDER, SYNC_TEST_FILE } from "../k3s/k3s-state.ts";
import type { RootAccess } from "../root-access.ts";
import { memoryCgroupState } from "./memory-cgroup.ts";
import { findAddresses, findBusyPorts, findDefaultRoute, findIptables } from "./network-facts.ts";
import { runChecked } from "./run-checked.ts";

const architectures: Readonly<Record<string, HostFacts["architecture"]>> = {
  aarch64: "arm64",
  x86_64: "x64",
};

/** Collects everything that determines whether a machine can run K3s. */
export async function readFacts(access: RootAccess, ports: readonly number[]): Promise<HostFacts> {
  // // Sequential, because an SSH server allows only a few sessions at a time.
  const [machine = "", kernel = ""] = (await runChecked(access, "uname", ["-m", "-r"]))
    .trim()
    .split(" ")
    .toReversed();
  const architecture = architectures[machine];
  if (architecture === undefined) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `This machine runs a ${machine} system; K3s and Pi-Controller need a 64-bit system (aarch64 or x86_64)`,
    );
  }
  const memory = (await access.read("/proc/meminfo")) ?? "";
  return {
    simulated: access.simulated,
    hostname: ((await access.read("/proc/sys/kernel/hostname")) ?? "").trim(),
    architecture,
    operatingSystem: systemName((await access.read("/etc/os-release")) ?? ""),
    kernel,
    pageSizeBytes: Number(await runChecked(access, "getconf", ["PAGESIZE"])),
    nowMs: await readClock(access),
    memoryBytes: meminfoBytes(memory, "MemTotal"),
    memoryAvailableBytes: meminfoBytes(memory, "MemAvailable"),
    ...(await memoryCgroupState(access)),
    addresses: await findAddresses(access),
    defaultRoute: await findDefaultRoute(access),
    iptables: await findIptables(access),
    disk: await findDisk(access, { measure: ports.length > 0 }),
    busyPorts: await findBusyPorts(access, ports),
    k3s: await k3sState(access),
  };
}

/** @returns the machine's wall clock, in ms since 1970 */
export async function readClock(access: RootAccess): Promise<number> {
  return Number(await runChecked(access, "date", ["+%s%3N"]));
}

/** Parses os-release(5) for a name such as `Debian GNU/Linux 13 (trixie)`. */
function systemName(text: string): string {
  return /^PRETTY_NAME="?(.+?)"?$/m.exec(text)?.[1] ?? "Linux";
}

/** Parses a field of proc_meminfo(5). @returns bytes */
function meminfoBytes(text: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+) kB`, "m").exec(text)?.[1] ?? 0) * 1024;
}

/** etcd's documentation measures disks with synced writes of this size. */
const WRITE_BYTES = 2_300;
const WRITES = 8;

interface BlockDevice {
  readonly name: string;
  readonly type: string;
  readonly tran: string | null;
  readonly rota: boolean | null;
}

/**
 * Describes the disk that holds K3s' data.
 *
 * @param options.measure whether to time a few synced writes, which wear out an SD card if done often
 */
async function findDisk(
  access: RootAccess,
  { measure }: { readonly measure: boolean },
): Promise<HostFacts["disk"]> {
  const folder = await nearestDataFolder(access);
  const table = await runChecked(access, "df", ["--block-size=1", "--output=source,size,avail", folder]);
  const [source = "", total, free] = table.trim().split("\n").at(-1)?.trim().split(/\s+/) ?? [];
  return {
    type: await diskType(access, source),
    totalBytes: Number(total),
    freeBytes: Number(free),
    syncMs: measure ? await measureSync(access, `${folder}/${SYNC_TEST_FILE}`) : null,
  };
}

/** K3s' data folder, or else its nearest parent that exists: any of them may be a disk of its own. */
async function nearestDataFolder(access: RootAccess): Promise<string> {
  for (const folder of [DATA_FOLDER, RANCHER_FOLDER]) {
    if (await access.exists(folder)) return folder;
  }
  return "/var/lib";
}

async function diskType(access: RootAccess, source: string): Promise<HostFacts["disk"]["type"]> {
  if (!source.startsWith("/dev/")) return "unknown";
  // The partition and all its parent devices, down to the disk.
  const columns = "--output=NAME,TYPE,TRAN,ROTA";
  const { exitCode, stdout } = await access.run("lsblk", ["--json", "--list", "--inverse", columns, source]);
  if (exitCode !== 0) return "unknown";
  const { blockdevices } = JSON.parse(stdout) as { readonly blockdevices: readonly BlockDevice[] };
  const disk = blockdevices.find(({ type }) => type === "disk");
  if (disk === undefined) return "unknown";
  if (disk.name.startsWith("mmcblk")) {
    // `SD` or `MMC`, as reported by the card (Linux, drivers/mmc/core/bus.c).
    const kind = await access.read(`/sys/block/${disk.name}/device/type`);
    return kind?.trim() === "MMC" ? "emmc" : "sd-card";
  }
  if (disk.tran === "nvme" || disk.name.startsWith("nvme")) return "nvme";
  if (disk.tran === "usb") return "usb";
  if (disk.tran === null) return "unknown";
  return disk.rota === true ? "hdd" : "ssd";
}

/** @returns the duration of one small synced write in ms; null if writing fails */
async function measureSync(access: RootAccess, testFile: string): Promise<number | null> {
  const { exitCode, stderr } = await access.run("dd", [
    "if=/dev/zero",
    `of=${testFile}`,
    `bs=${WRITE_BYTES}`,
    `count=${WRITES}`,
    "oflag=dsync",
  ]);
  await access.remove(testFile);
  const seconds = /copied, ([\d.e-]+) s/.exec(stderr)?.[1];
  return exitCode !== 0 || seconds === undefined ? null : (Number(seconds) * 1_000) / WRITES;
}

/** Sets a clock that is behind. A clock that is synced to a time server, or is ahead, is left alone. */
export async function setClock(access: RootAccess, nowMs: number): Promise<void> {
  if (await access.exists("/run/systemd/timesync/synchronized")) return;
  if (nowMs <= (await readClock(access))) return;
  await runChecked(access, "date", [`--set=@${(nowMs / 1_000).toFixed(3)}`]);
}
