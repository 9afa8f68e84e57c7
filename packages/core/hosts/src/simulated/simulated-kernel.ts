import { randomUUID } from "node:crypto";
import type { Clock } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import type { HostFaults } from "./simulated-place.ts";

export interface KernelComponents {
  readonly clock: Clock;
  readonly board: () => Promise<Board>;
  readonly faults: () => Promise<HostFaults>;
}

/** The wall clock of a simulated machine, and its files in /proc and /sys. */
export class SimulatedKernel {
  readonly #components: KernelComponents;
  #commandLine = "";
  #bootedAtMs = 0;
  #bootId = randomUUID();
  /** Added to the real time, once the clock has been set. */
  #clockOffsetMs: number | undefined;

  constructor(components: KernelComponents) {
    this.#components = components;
  }

  boot(commandLine: string): void {
    this.#commandLine = commandLine;
    this.#bootedAtMs = this.#components.clock.monotonic();
  }

  /** Sets a new boot id. Call it after the units have started, because callers take a new id to mean that. */
  finishBoot(): void {
    this.#bootId = randomUUID();
  }

  /** @returns ms since 1970 */
  async nowMs(): Promise<number> {
    const { clock } = this.#components;
    if (this.#clockOffsetMs !== undefined) return clock.now() + this.#clockOffsetMs;
    const { faults } = await this.#components.faults();
    return faults.has("clock 1970") ? clock.monotonic() - this.#bootedAtMs : clock.now();
  }

  setClock(nowMs: number): void {
    this.#clockOffsetMs = nowMs - this.#components.clock.now();
  }

  /** @returns the content of a file that describes the system; undefined for any other path */
  async read(path: string): Promise<string | undefined> {
    const { board } = this.#components;
    const { faults } = await this.#components.faults();
    switch (path) {
      case "/proc/sys/kernel/hostname":
        return `${(await board()).hostname}\n`;
      case "/proc/sys/kernel/random/boot_id":
        return `${this.#bootId}\n`;
      case "/etc/os-release":
        return `PRETTY_NAME="${(await board()).operatingSystem}"\n`;
      case "/proc/meminfo": {
        const kibibytes = Math.round((await board()).memoryBytes / 1024);
        return `MemTotal: ${kibibytes} kB\nMemAvailable: ${Math.round(kibibytes * 0.8)} kB\n`;
      }
      case "/sys/fs/cgroup/cgroup.controllers": {
        const isOff = faults.has("memory cgroup off") && !this.#commandLine.includes("cgroup_enable=memory");
        return `cpuset cpu io ${isOff || faults.has("memory cgroup missing") ? "" : "memory "}pids\n`;
      }
      case "/proc/cmdline":
        return `${faults.has("memory cgroup off") ? "cgroup_disable=memory " : ""}${this.#commandLine}`;
      default: {
        const device = /^\/sys\/block\/(\w+)\/device\/type$/.exec(path)?.[1];
        const disk = (await board()).storage.find(({ name }) => name === device);
        return disk && (disk.type === "emmc" ? "MMC\n" : "SD\n");
      }
    }
  }
}
