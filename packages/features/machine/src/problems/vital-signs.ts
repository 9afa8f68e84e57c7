import { type Finding, finding } from "@pi-controller/feature/problems";
import { nextAlarms, noAlarms } from "@pi-controller/hardware";
import type { Clock } from "@pi-controller/runtime";
import type { MetricsSample } from "@pi-controller/schema";
import type { OwnNode } from "./own-node.ts";

const DISK_FULL = 0.9;
const DISK_RECOVERED = 0.85;
/** A weak supply sags only at load peaks, so repeated dips count as one lasting problem. */
const REPEATED_DIPS = 3;
const DIPS_WITHIN_MS = 10 * 60_000;

/**
 * Judges this machine's power supply, temperature and disk space. It follows the samples rather than the monitor's events,
 * because the monitor does not announce an alarm again that has lasted through a restart.
 */
export class VitalSigns {
  readonly #clock: Pick<Clock, "monotonic">;
  #alarms = noAlarms;
  #latest: MetricsSample | undefined;
  /** When the latest voltage dips began, by the monotonic clock. */
  #dipsMs: readonly number[] = [];
  /** The fraction of the disk that was in use when it was last measured. */
  #diskUsed = 0;
  /** Undefined until the usage has been above or below both thresholds. */
  #isDiskFull: boolean | undefined;

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  record(sample: MetricsSample): void {
    const nowMs = this.#clock.monotonic();
    const { state } = nextAlarms(this.#alarms, sample, nowMs);
    if (state.lowVoltage && !this.#alarms.lowVoltage)
      this.#dipsMs = [...this.#dipsMs, nowMs].slice(-REPEATED_DIPS);
    this.#alarms = state;
    this.#latest = sample;
    this.#recordDisk(sample);
  }

  findings(node: OwnNode): Finding[] {
    return [this.#voltage(node), this.#temperature(node), this.#disk(node)];
  }

  #recordDisk({ diskTotalBytes, diskUsedBytes }: MetricsSample): void {
    if (diskUsedBytes === null || !diskTotalBytes) return;
    this.#diskUsed = diskUsedBytes / diskTotalBytes;
    if (this.#diskUsed >= DISK_FULL) this.#isDiskFull = true;
    if (this.#diskUsed < DISK_RECOVERED) this.#isDiskFull = false;
  }

  #voltage({ name, warning }: OwnNode): Finding {
    const recentDips = this.#dipsMs.filter((atMs) => this.#clock.monotonic() - atMs < DIPS_WITHIN_MS);
    const isLow = this.#alarms.lowVoltage || recentDips.length >= REPEATED_DIPS;
    return finding(
      this.#ifMeasured(isLow),
      {
        ...warning,
        key: "voltage",
        title: `${name} has under-voltage`,
        remedy: "Check its power supply and cable. Under-voltage can corrupt the SD card.",
        alert: { topic: "voltage" },
      },
      `${name} no longer has under-voltage`,
    );
  }

  #temperature({ name, warning }: OwnNode): Finding {
    const celsius = this.#latest?.temperatureCelsius;
    return finding(
      this.#ifMeasured(this.#alarms.hot),
      {
        ...warning,
        key: "temperature",
        title: `${name} is too hot`,
        text: typeof celsius === "number" ? `It is at ${Math.round(celsius)} °C.` : undefined,
        remedy: "Check its cooling.",
        alert: { topic: "temperature" },
      },
      `${name} has cooled down`,
    );
  }

  #disk({ name, warning }: OwnNode): Finding {
    return finding(
      this.#isDiskFull,
      {
        ...warning,
        key: "disk",
        title: `The disk on ${name} is nearly full`,
        text: `It is ${Math.round(this.#diskUsed * 100)}% full.`,
        remedy: "Delete files that you no longer need.",
        manual: "guides/disks#full-or-read-only",
        alert: { topic: "disks" },
      },
      `The disk on ${name} has free space again`,
    );
  }

  #ifMeasured(isBad: boolean): boolean | undefined {
    return this.#latest === undefined ? undefined : isBad;
  }
}
