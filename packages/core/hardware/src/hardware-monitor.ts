import {
  type Clock,
  jitter,
  type Logger,
  type Random,
  repeat,
  type Service,
  type Timer,
} from "@pi-controller/runtime";
import type { CoreEvents, MetricsSample } from "@pi-controller/schema";
import { type HardwareEventType, nextAlarms, noAlarms } from "./alarms.ts";
import type { Machine } from "./machine.ts";

export interface HardwareMonitorComponents {
  readonly machine: Pick<Machine, "sample">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly publish: (sample: MetricsSample) => void;
  readonly emit: <Type extends HardwareEventType>(type: Type, data: CoreEvents[Type]) => void;
}

export interface HardwareMonitorOptions {
  /** Called for every sample, because the interval may depend on the size of the mesh. */
  readonly intervalMs: () => number;
  /**
   * The alarms that were active before the restart, so that a good measurement can end them. Called once at the start, which
   * does not wait for it. None if it is omitted or fails.
   */
  readonly alarmsBefore?: () => Promise<readonly ("hot" | "lowVoltage")[]>;
}

/** So that peers that were started together do not measure, and then send, together. */
const JITTER_FRACTION = 0.1;

/** Samples this machine periodically, and raises alarms for high temperature and low voltage. */
export function hardwareMonitor(
  { machine, clock, random, logger, publish, emit }: HardwareMonitorComponents,
  { intervalMs, alarmsBefore }: HardwareMonitorOptions,
): Service {
  let alarms = noAlarms;
  let timer: Timer | undefined;
  /** Changes with every start and stop, so that a measurement from before is not published after. */
  let currentRun = 0;
  let failing = false;

  async function measure(run: number): Promise<void> {
    const sample = await machine.sample();
    if (run !== currentRun) return;
    if (failing) logger.info({}, "Hardware measurements have recovered.");
    failing = false;
    const { state, events } = nextAlarms(alarms, sample, clock.monotonic());
    alarms = state;
    publish(sample);
    for (const { type, data } of events) {
      logger.warn({ event: type, ...data }, "A hardware alarm was raised or cleared.");
      emit(type, data);
    }
  }

  function onFailure(error: unknown): void {
    if (!failing) logger.error({ error }, "Failed to measure this machine; retrying.");
    failing = true;
  }

  return {
    name: "hardware-monitor",
    /** The first sample follows at once, but `start` does not wait for it. */
    async start() {
      timer?.cancel();
      const run = ++currentRun;
      alarmsBefore?.().then(
        (before) => {
          if (run !== currentRun) return;
          for (const alarm of before) alarms = { ...alarms, [alarm]: true };
        },
        () => {
          // The source of the alarms has logged why it failed.
        },
      );
      let first = true;
      const nextMs = () => {
        if (!first) return jitter(random, intervalMs(), JITTER_FRACTION);
        first = false;
        return 0;
      };
      timer = repeat(clock, nextMs, () => measure(run), onFailure);
    },

    async stop() {
      currentRun++;
      timer?.cancel();
    },
  };
}
