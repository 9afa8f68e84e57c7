import { hash } from "node:crypto";
import { arch } from "node:os";
import { type Clock, type Random, randomInteger } from "@pi-controller/runtime";
import type { Board, MetricsSample, Throttling } from "@pi-controller/schema";
import type { DiskCounters, Machine } from "../machine.ts";
import { type SimulatedBoard, type SimulatedBoardName, simulatedBoards } from "./boards.ts";
import { type BoardState, CAP_CELSIUS, initialState, STEP_MS, step, THROTTLE_CELSIUS } from "./physics.ts";

export interface SimulatedMachineComponents {
  readonly clock: Pick<Clock, "now" | "monotonic">;
  readonly random: Random;
}

export interface SimulatedMachineOptions {
  readonly board: SimulatedBoardName;
  readonly hostname: string;
  /** Any text that identifies the machine, so that it keeps its serial number. Without it, the number is random. */
  readonly serialSeed?: string;
}

/** Injects faults into a simulated board. They take effect gradually, as real ones do. */
export interface SimulatedControl {
  /** Blocks the airflow: the board passes 85 °C within a minute or so. */
  overheat(): void;
  cool(): void;
  /** Drops the supply below the firmware's threshold of 4.63 V. */
  brownOut(): void;
  restoreVoltage(): void;
  /** Makes the disk report that it is near the end of its life. */
  wearOutDisk(): void;
  replaceDisk(): void;
}

/** Above idle, enough for every board to pass 85 °C while idle and throttled. */
const OVERHEAT_CELSIUS = 60;
/** After a longer pause than this many steps the rest is skipped: the board has settled by then. */
const MAX_STEPS = 900;
const SIMULATED_DISK_USAGE = 0.21;
/** Typical write rates of an idle Raspberry Pi OS, and the peer's share of that. */
const DISK_BYTES_PER_SECOND = 8_000;
const PEER_BYTES_PER_SECOND = 50;
/** The bytes written to the disk before this start. */
const WRITTEN_BEFORE_BYTES = 40_000_000_000;

/** Creates a simulated Raspberry Pi. Its state follows the clock, and is the same for the same random seed. */
export function simulatedMachine(
  components: SimulatedMachineComponents,
  options: SimulatedMachineOptions,
): Machine & { readonly control: SimulatedControl } {
  return new SimulatedMachine(components, options);
}

class SimulatedMachine implements Machine {
  readonly control: SimulatedControl = {
    overheat: () => this.#change({ extraHeatCelsius: OVERHEAT_CELSIUS }),
    cool: () => this.#change({ extraHeatCelsius: 0 }),
    brownOut: () => this.#change({ underVoltage: true, underVoltageOccurred: true, throttledOccurred: true }),
    restoreVoltage: () => this.#change({ underVoltage: false }),
    wearOutDisk: () => {
      this.#isDiskWorn = true;
    },
    replaceDisk: () => {
      this.#isDiskWorn = false;
    },
  };
  readonly #components: SimulatedMachineComponents;
  readonly #model: SimulatedBoard;
  readonly #hostname: string;
  readonly #serial: string;
  /** The machine's uptime when this process started. */
  readonly #uptimeAtStartMs: number;
  #state: BoardState;
  /** The monotonic time up to which the state has been simulated; undefined before its first use. */
  #steppedToMs: number | undefined;
  #hasSampled = false;
  #isDiskWorn = false;

  constructor(components: SimulatedMachineComponents, options: SimulatedMachineOptions) {
    const { random } = components;
    const { serialSeed } = options;
    const digits = Array.from({ length: 8 }, () => randomInteger(random, 16).toString(16));
    this.#components = components;
    this.#model = simulatedBoards[options.board];
    this.#hostname = options.hostname;
    this.#serial = `10000000${serialSeed === undefined ? digits.join("") : hash("sha256", serialSeed).slice(0, 8)}`;
    this.#state = initialState(this.#model.thermal, random);
    this.#uptimeAtStartMs = this.#state.uptimeMs;
  }

  async detect(): Promise<Board> {
    const { board } = this.#model;
    return structuredClone({
      ...board,
      serial: this.#serial,
      architecture: arch(),
      hostname: this.#hostname,
    });
  }

  async sample(): Promise<MetricsSample> {
    const { clock } = this.#components;
    const { board, networkInterface, thermal } = this.#model;
    this.#catchUp();
    const isFirst = !this.#hasSampled;
    this.#hasSampled = true;
    const { memoryBytes, storage } = board;
    const disk = storage.find(({ root }) => root)?.bytes ?? 0;
    return {
      time: new Date(clock.now()).toISOString(),
      uptimeSeconds: this.#state.uptimeMs / 1000,
      cpuUsage: isFirst ? null : rounded(this.#state.cpuUsage, 1000),
      load: [
        rounded(this.#state.loadAverages[0], 100),
        rounded(this.#state.loadAverages[1], 100),
        rounded(this.#state.loadAverages[2], 100),
      ],
      memoryUsedBytes: Math.round(memoryBytes * this.#state.memoryUsage),
      memoryTotalBytes: memoryBytes,
      diskUsedBytes: Math.round(disk * SIMULATED_DISK_USAGE),
      diskTotalBytes: disk,
      temperatureCelsius: rounded(this.#state.temperatureCelsius, 10),
      throttling: throttlingOf(this.#state, thermal.softLimitCelsius),
      network: [
        {
          name: networkInterface,
          receivedBytes: this.#state.receivedBytes,
          sentBytes: this.#state.sentBytes,
        },
      ],
      processMemoryBytes: process.memoryUsage.rss(),
    };
  }

  async diskCounters(): Promise<DiskCounters | null> {
    const { board } = this.#model;
    this.#catchUp();
    const disk = board.storage.find(({ root }) => root);
    if (disk === undefined) return null;
    const uptimeSeconds = this.#state.uptimeMs / 1000;
    const peerSeconds = (this.#state.uptimeMs - this.#uptimeAtStartMs) / 1000;
    const writtenBytes = Math.round(uptimeSeconds * DISK_BYTES_PER_SECOND);
    return {
      disk: { ...disk },
      uptimeSeconds,
      writtenBytes,
      k3sBytes: 0,
      peerBytes: Math.round(peerSeconds * PEER_BYTES_PER_SECOND),
      peerSeconds,
      lifetimeBytes: WRITTEN_BEFORE_BYTES + writtenBytes,
      // Only eMMC reports its wear.
      usedPercent: disk.type === "emmc" ? 10 : null,
      lacksSpares: this.#isDiskWorn,
    };
  }

  async diskSerial(): Promise<string | null> {
    return "simulated-card";
  }

  #change(changes: Partial<BoardState>): void {
    this.#catchUp();
    this.#state = { ...this.#state, ...changes };
  }

  #catchUp(): void {
    const { clock, random } = this.#components;
    const { board, thermal } = this.#model;
    const nowMs = clock.monotonic();
    let fromMs = this.#steppedToMs ?? nowMs;
    for (let steps = 0; fromMs + STEP_MS <= nowMs; steps++) {
      if (steps === MAX_STEPS) {
        this.#state = { ...this.#state, uptimeMs: this.#state.uptimeMs + nowMs - fromMs };
        fromMs = nowMs;
        break;
      }
      this.#state = step(this.#state, thermal, board.cpuCores, random);
      fromMs += STEP_MS;
    }
    this.#steppedToMs = fromMs;
  }
}

/**
 * Emulates the firmware's flags: the ARM clock is capped from 80 °C, and the board is throttled from 85 °C or on
 * under-voltage (Raspberry Pi documentation, "Frequency management and thermal control").
 */
function throttlingOf(state: BoardState, softLimitCelsius: number | null): Throttling {
  const { temperatureCelsius, underVoltage } = state;
  return {
    underVoltage,
    frequencyCapped: temperatureCelsius >= CAP_CELSIUS,
    throttled: underVoltage || temperatureCelsius >= THROTTLE_CELSIUS,
    softTemperatureLimit: softLimitCelsius !== null && temperatureCelsius >= softLimitCelsius,
    underVoltageOccurred: state.underVoltageOccurred,
    throttledOccurred: state.throttledOccurred,
  };
}

function rounded(value: number, steps: number): number {
  return Math.round(value * steps) / steps;
}
