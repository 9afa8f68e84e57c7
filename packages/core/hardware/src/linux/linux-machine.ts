import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Logger } from "@pi-controller/runtime";
import type { MetricsSample, Throttling } from "@pi-controller/schema";
import type { Machine } from "../machine.ts";
import { askSystemInformation, detectBoard } from "./board.ts";
import { readDiskCounters } from "./disks.ts";
import { FileTree } from "./file-tree.ts";
import {
  type CpuTimes,
  cpuUsage,
  parseCpuTimes,
  parseLoad,
  parseMemory,
  parseNetworkCounters,
  parseUptime,
} from "./parse.ts";
import { type FirmwareSensors, findFirmwareSensors, findTemperatureFile } from "./sensors.ts";

export interface LinuxMachineComponents {
  readonly clock: Pick<Clock, "now" | "monotonic">;
  readonly logger: Logger;
}

export interface LinuxMachineOptions {
  /** Folder in which /proc, /sys, /dev and /etc are looked for. Anything but `/` is a copy, as tests use. */
  readonly root: string;
  /** The program that asks a Pi's firmware; left out: that of this machine, if the files are its own. */
  readonly vcgencmd?: string;
}

/** As many as the schema of a sample takes. */
const MAX_INTERFACES = 32;
/** Of statfs(2): OVERLAYFS_SUPER_MAGIC. */
const OVERLAY = 0x794c7630;

export function linuxMachine(
  { clock, logger }: LinuxMachineComponents,
  options: LinuxMachineOptions = { root: "/" },
): Machine {
  const files = new FileTree(options.root);
  /** True when the files are this machine's own, so that commands and system calls tell of the same one. */
  const isOwn = files.root === "/";
  const vcgencmd = options.vcgencmd ?? (isOwn ? "vcgencmd" : undefined);
  const reported = new Set<string>();
  let cpuTimes: CpuTimes | undefined;
  let sensorSearch: Promise<Sensors> | undefined;

  async function findSensors(): Promise<Sensors> {
    const firmware = { vcgencmd, monotonicMs: () => clock.monotonic() };
    return {
      temperatureFile: await attempt("search for sensors", () => findTemperatureFile(files), undefined),
      firmware: await attempt(
        "search for throttling flags",
        () => findFirmwareSensors(files, firmware),
        NO_FIRMWARE,
      ),
    };
  }

  async function readCpuUsage(): Promise<number | null> {
    const before = cpuTimes;
    const after = parseCpuTimes(await proc("stat"));
    cpuTimes = after;
    return before === undefined ? null : cpuUsage(before, after);
  }

  async function readDisk(): Promise<{ usedBytes: number | null; totalBytes: number | null }> {
    const { root } = files;
    const system = await statfs(root);
    // Where only memory is written at `/`, the disk is where data are.
    const { blocks, bfree, bsize } = system.type === OVERLAY ? await statfs(join(root, "var")) : system;
    return { usedBytes: (blocks - bfree) * bsize, totalBytes: blocks * bsize };
  }

  async function readTemperature({ temperatureFile }: Sensors): Promise<number | null> {
    if (temperatureFile === undefined) return null;
    const thousandths = await files.number(temperatureFile);
    return thousandths === undefined ? null : thousandths / 1000;
  }

  /** Only interfaces with a device behind them: what a bridge or a pod's link carries is in those again. */
  async function readNetwork(): Promise<MetricsSample["network"]> {
    const all = parseNetworkCounters(await proc("net/dev")).filter(({ name }) => name !== "lo");
    const links = await Promise.all(all.map(({ name }) => files.list(`sys/class/net/${name}/device`)));
    const physical = all.filter((_, index) => (links[index] ?? []).length > 0);
    return (physical.length > 0 ? physical : all).slice(0, MAX_INTERFACES);
  }

  async function proc(name: string): Promise<string> {
    const text = await files.text(`proc/${name}`);
    if (text === undefined) throw new Error(`/proc/${name} is missing`);
    return text;
  }

  /** A sensor that fails is reported once, and again only after it has worked in between. */
  async function attempt<T>(what: string, read: () => Promise<T>, otherwise: T): Promise<T> {
    try {
      const value = await read();
      if (reported.delete(what)) logger.info({ sensor: what }, "A sensor works again.");
      return value;
    } catch (error) {
      if (!reported.has(what)) {
        reported.add(what);
        logger.warn({ sensor: what, error }, "A sensor cannot be read; its values stay empty.");
      }
      return otherwise;
    }
  }

  return {
    detect: () => detectBoard(files, isOwn ? askSystemInformation : undefined, attempt),

    async sample() {
      sensorSearch ??= findSensors();
      const sensors = await sensorSearch;
      const [usage, load, memory, disk, temperatureCelsius, alarm, flags, network, uptimeSeconds] =
        await Promise.all([
          attempt("CPU usage", readCpuUsage, null),
          attempt("load", async () => parseLoad(await proc("loadavg")), NO_LOAD),
          attempt("memory", async () => parseMemory(await proc("meminfo")), NO_MEMORY),
          attempt("disk", readDisk, NO_DISK),
          attempt("temperature", () => readTemperature(sensors), null),
          attempt("under-voltage", async () => (await sensors.firmware.underVoltage?.()) ?? null, null),
          attempt("throttling", async () => (await sensors.firmware.throttling?.()) ?? null, null),
          attempt("network", readNetwork, []),
          attempt("uptime", async () => parseUptime(await proc("uptime")), 0),
        ]);
      return {
        time: new Date(clock.now()).toISOString(),
        uptimeSeconds,
        cpuUsage: usage,
        load,
        memoryUsedBytes: memory.usedBytes,
        memoryTotalBytes: memory.totalBytes,
        diskUsedBytes: disk.usedBytes,
        diskTotalBytes: disk.totalBytes,
        temperatureCelsius,
        ...powerOf(alarm, flags),
        network,
        processMemoryBytes: process.memoryUsage.rss(),
      };
    },

    diskCounters: () => attempt("disk counters", () => readDiskCounters(files), null),
  };
}

interface Sensors {
  readonly temperatureFile: string | undefined;
  readonly firmware: FirmwareSensors;
}

const NO_LOAD: MetricsSample["load"] = [0, 0, 0];
const NO_MEMORY = { usedBytes: 0, totalBytes: 0 };
const NO_FIRMWARE = { underVoltage: undefined, throttling: undefined };
const NO_DISK = { usedBytes: null, totalBytes: null };

/** @param alarm of low voltage, which is newer than the flags; null: not known */
function powerOf(
  alarm: boolean | null,
  flags: Throttling | null,
): Pick<MetricsSample, "throttling" | "underVoltage"> {
  if (flags === null) return { throttling: null, ...(alarm !== null && { underVoltage: alarm }) };
  const underVoltage = alarm ?? flags.underVoltage;
  const underVoltageOccurred = flags.underVoltageOccurred || underVoltage;
  return { throttling: { ...flags, underVoltage, underVoltageOccurred } };
}
