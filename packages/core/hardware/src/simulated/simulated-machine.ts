import { arch } from "node:os";
import { type Clock, type Random, randomInteger } from "@pi-controller/runtime";
import type { Throttling } from "@pi-controller/schema";
import type { Machine } from "../machine.ts";
import { type SimulatedBoard, type SimulatedBoardName, simulatedBoards } from "./boards.ts";
import { type BoardState, CAP_CELSIUS, initialState, STEP_MS, step, THROTTLE_CELSIUS } from "./physics.ts";

export interface SimulatedMachineComponents {
  readonly clock: Pick<Clock, "now" | "monotonic">;
  readonly random: Random;
}

export interface SimulatedMachineOptions {
  readonly board: SimulatedBoardName;
  readonly hostname: string;
}

/** What a test or a demonstration does to a simulated board. Takes effect over time, as it would. */
export interface SimulatedControl {
  /** Blocks its air: it passes 85 °C within a minute or so. */
  overheat(): void;
  cool(): void;
  /** Its power supply sags below what the firmware takes (4.63 V). */
  brownOut(): void;
  restoreVoltage(): void;
  /** Its disk says that it is near its end. */
  wearOutDisk(): void;
  replaceDisk(): void;
}

/** Above idle, enough for every board to pass 85 °C while idle and throttled. */
const OVERHEAT_CELSIUS = 60;
/** After a longer pause than this many steps the rest is skipped: the board has settled by then. */
const MAX_STEPS = 900;
const SIMULATED_DISK_USAGE = 0.21;
/** About what an idle Raspberry Pi OS writes, and a peer of it. */
const DISK_BYTES_PER_SECOND = 8_000;
const PEER_BYTES_PER_SECOND = 50;
/** What had been written to the disk before this start. */
const WRITTEN_BEFORE_BYTES = 40_000_000_000;

/** A Raspberry Pi that is not there. It moves with the clock and repeats itself for the same random seed. */
export function simulatedMachine(
  { clock, random }: SimulatedMachineComponents,
  options: SimulatedMachineOptions,
): Machine & { readonly control: SimulatedControl } {
  const { board, thermal, networkInterface }: SimulatedBoard = simulatedBoards[options.board];
  const digits = Array.from({ length: 8 }, () => randomInteger(random, 16).toString(16));
  const serial = `10000000${digits.join("")}`;
  let state = initialState(thermal, random);
  /** Monotonic time that the state belongs to; undefined until somebody looks. */
  let steppedToMs: number | undefined;
  let sampled = false;
  let isDiskWorn = false;
  /** Of the machine, when this process began. */
  const uptimeAtStartMs = state.uptimeMs;

  function change(changes: Partial<BoardState>): void {
    catchUp();
    state = { ...state, ...changes };
  }

  function catchUp(): void {
    const nowMs = clock.monotonic();
    let fromMs = steppedToMs ?? nowMs;
    for (let steps = 0; fromMs + STEP_MS <= nowMs; steps++) {
      if (steps === MAX_STEPS) {
        state = { ...state, uptimeMs: state.uptimeMs + nowMs - fromMs };
        fromMs = nowMs;
        break;
      }
      state = step(state, thermal, board.cpuCores, random);
      fromMs += STEP_MS;
    }
    steppedToMs = fromMs;
  }

  return {
    control: {
      overheat: () => change({ extraHeatCelsius: OVERHEAT_CELSIUS }),
      cool: () => change({ extraHeatCelsius: 0 }),
      brownOut: () => change({ underVoltage: true, underVoltageOccurred: true, throttledOccurred: true }),
      restoreVoltage: () => change({ underVoltage: false }),
      wearOutDisk: () => {
        isDiskWorn = true;
      },
      replaceDisk: () => {
        isDiskWorn = false;
      },
    },

    async detect() {
      return structuredClone({ ...board, serial, architecture: arch(), hostname: options.hostname });
    },

    async sample() {
      catchUp();
      const first = !sampled;
      sampled = true;
      const { memoryBytes, storage } = board;
      const disk = storage.find(({ root }) => root)?.bytes ?? 0;
      return {
        time: new Date(clock.now()).toISOString(),
        uptimeSeconds: state.uptimeMs / 1000,
        cpuUsage: first ? null : rounded(state.cpuUsage, 1000),
        load: [
          rounded(state.loadAverages[0], 100),
          rounded(state.loadAverages[1], 100),
          rounded(state.loadAverages[2], 100),
        ],
        memoryUsedBytes: Math.round(memoryBytes * state.memoryUsage),
        memoryTotalBytes: memoryBytes,
        diskUsedBytes: Math.round(disk * SIMULATED_DISK_USAGE),
        diskTotalBytes: disk,
        temperatureCelsius: rounded(state.temperatureCelsius, 10),
        throttling: throttlingOf(state, thermal.softLimitCelsius),
        network: [{ name: networkInterface, receivedBytes: state.receivedBytes, sentBytes: state.sentBytes }],
        processMemoryBytes: process.memoryUsage.rss(),
      };
    },

    async diskCounters() {
      catchUp();
      const disk = board.storage.find(({ root }) => root);
      if (disk === undefined) return null;
      const uptimeSeconds = state.uptimeMs / 1000;
      const peerSeconds = (state.uptimeMs - uptimeAtStartMs) / 1000;
      const writtenBytes = Math.round(uptimeSeconds * DISK_BYTES_PER_SECOND);
      return {
        disk: { ...disk },
        uptimeSeconds,
        writtenBytes,
        k3sBytes: 0,
        peerBytes: Math.round(peerSeconds * PEER_BYTES_PER_SECOND),
        peerSeconds,
        lifetimeBytes: WRITTEN_BEFORE_BYTES + writtenBytes,
        // Only eMMC tells.
        usedPercent: disk.type === "emmc" ? 10 : null,
        lacksSpares: isDiskWorn,
      };
    },
  };
}

/**
 * What the firmware would say: from 80 °C on the ARM clock is capped, from 85 °C on, or with too little
 * voltage, the board is throttled (Raspberry Pi documentation, "Frequency management and thermal control").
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
