import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Logger } from "@pi-controller/runtime";
import type { Board, MetricsSample, Throttling } from "@pi-controller/schema";
import type { DiskCounters, Machine } from "../machine.ts";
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
  components: LinuxMachineComponents,
  options: LinuxMachineOptions = { root: "/" },
): Machine {
  return new LinuxMachine(components, options);
}

class LinuxMachine implements Machine {
  readonly #clock: Pick<Clock, "now" | "monotonic">;
  readonly #logger: Logger;
  readonly #files: FileTree;
  readonly #vcgencmd: string | undefined;
  readonly #reported = new Set<string>();
  #cpuTimes: CpuTimes | undefined;
  #sensors: Promise<Sensors> | undefined;

  constructor(components: LinuxMachineComponents, options: LinuxMachineOptions) {
    this.#clock = components.clock;
    this.#logger = components.logger;
    this.#files = new FileTree(options.root);
    this.#vcgencmd = options.vcgencmd ?? (this.#isOwn() ? "vcgencmd" : undefined);
  }

  detect(): Promise<Board> {
    const inventory = this.#isOwn() ? askSystemInformation : undefined;
    return detectBoard(this.#files, inventory, (what, read, otherwise) =>
      this.#attempt(what, read, otherwise),
    );
  }

  async sample(): Promise<MetricsSample> {
    this.#sensors ??= this.#findSensors();
    const sensors = await this.#sensors;
    const [usage, load, memory, disk, temperatureCelsius, alarm, flags, network, uptimeSeconds] =
      await Promise.all([
        this.#attempt("CPU usage", () => this.#cpuUsage(), null),
        this.#attempt("load", async () => parseLoad(await this.#proc("loadavg")), NO_LOAD),
        this.#attempt("memory", async () => parseMemory(await this.#proc("meminfo")), NO_MEMORY),
        this.#attempt("disk", () => this.#disk(), NO_DISK),
        this.#attempt("temperature", () => this.#temperature(sensors), null),
        this.#attempt("under-voltage", async () => (await sensors.firmware.underVoltage?.()) ?? null, null),
        this.#attempt("throttling", async () => (await sensors.firmware.throttling?.()) ?? null, null),
        this.#attempt("network", () => this.#network(), []),
        this.#attempt("uptime", async () => parseUptime(await this.#proc("uptime")), 0),
      ]);
    return {
      time: new Date(this.#clock.now()).toISOString(),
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
  }

  diskCounters(): Promise<DiskCounters | null> {
    return this.#attempt("disk counters", () => readDiskCounters(this.#files), null);
  }

  /** True when the files are this machine's own, so that commands and system calls tell of the same one. */
  #isOwn(): boolean {
    return this.#files.root === "/";
  }

  async #findSensors(): Promise<Sensors> {
    return {
      temperatureFile: await this.#attempt(
        "search for sensors",
        () => findTemperatureFile(this.#files),
        undefined,
      ),
      firmware: await this.#attempt(
        "search for throttling flags",
        () =>
          findFirmwareSensors(this.#files, {
            vcgencmd: this.#vcgencmd,
            monotonicMs: () => this.#clock.monotonic(),
          }),
        { underVoltage: undefined, throttling: undefined },
      ),
    };
  }

  async #cpuUsage(): Promise<number | null> {
    const before = this.#cpuTimes;
    const after = parseCpuTimes(await this.#proc("stat"));
    this.#cpuTimes = after;
    return before === undefined ? null : cpuUsage(before, after);
  }

  async #disk(): Promise<{ usedBytes: number | null; totalBytes: number | null }> {
    const { root } = this.#files;
    const system = await statfs(root);
    // Where only memory is written at `/`, the disk is where data are.
    const { blocks, bfree, bsize } = system.type === OVERLAY ? await statfs(join(root, "var")) : system;
    return { usedBytes: (blocks - bfree) * bsize, totalBytes: blocks * bsize };
  }

  async #temperature({ temperatureFile }: Sensors): Promise<number | null> {
    if (temperatureFile === undefined) return null;
    const thousandths = await this.#files.number(temperatureFile);
    return thousandths === undefined ? null : thousandths / 1000;
  }

  /** Only interfaces with a device behind them: what a bridge or a pod's link carries is in those again. */
  async #network(): Promise<MetricsSample["network"]> {
    const all = parseNetworkCounters(await this.#proc("net/dev")).filter(({ name }) => name !== "lo");
    const links = await Promise.all(all.map(({ name }) => this.#files.list(`sys/class/net/${name}/device`)));
    const physical = all.filter((_, index) => (links[index] ?? []).length > 0);
    return (physical.length > 0 ? physical : all).slice(0, MAX_INTERFACES);
  }

  async #proc(name: string): Promise<string> {
    const text = await this.#files.text(`proc/${name}`);
    if (text === undefined) throw new Error(`/proc/${name} is missing`);
    return text;
  }

  /** A sensor that fails is reported once, and again only after it has worked in between. */
  async #attempt<T>(what: string, read: () => Promise<T>, otherwise: T): Promise<T> {
    try {
      const value = await read();
      if (this.#reported.delete(what)) this.#logger.info({ sensor: what }, "A sensor works again.");
      return value;
    } catch (error) {
      if (!this.#reported.has(what)) {
        this.#reported.add(what);
        this.#logger.warn({ sensor: what, error }, "A sensor cannot be read; its values stay empty.");
      }
      return otherwise;
    }
  }
}

interface Sensors {
  readonly temperatureFile: string | undefined;
  readonly firmware: FirmwareSensors;
}

const NO_LOAD: MetricsSample["load"] = [0, 0, 0];
const NO_MEMORY = { usedBytes: 0, totalBytes: 0 };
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
