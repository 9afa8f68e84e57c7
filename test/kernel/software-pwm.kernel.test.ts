import type { PwmSetting } from "@pi-controller/hardware";
import {
  describePwmDriverContract,
  gpiodDriver,
  piPulls,
  softwarePwm,
  threadSwitcher,
} from "@pi-controller/hardware/testing";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { HEADER_LABELS, SimulatedChip } from "./support/simulated-chip.ts";

const LINES = [17, 27];
const servo = { frequencyHz: 50, dutyCycle: 0.075, inverted: false };
const PERIOD_MS = 1_000 / servo.frequencyHz;
/** A longer gap between two samples means that the host was busy and did not run the guest. */
const STALL_MS = 2.5;

function make() {
  const gpio = gpiodDriver(
    { logger: silentLogger },
    { chip: HEADER_LABELS.pi4, chips: [], powerUpPulls: piPulls },
  );
  const switcher = threadSwitcher({ clock: systemClock(), logger: silentLogger, gpio });
  return { gpio, pwm: softwarePwm({ gpio, switcher }, { lines: LINES }) };
}

interface Observation {
  /** The share of the samples that were high. */
  readonly share: number;
  /** Rising edges. */
  readonly pulses: number;
  /** Includes stalls. */
  readonly elapsedMs: number;
}

/**
 * Samples the wire without a pause, so that the event loop of this process stands still meanwhile.
 *
 * @param forMs time spent sampling; stalls of the guest, during which pulses go unseen, do not count
 * @param enoughPulses ends the observation early
 */
function observe(line: number, forMs: number, enoughPulses = Number.POSITIVE_INFINITY): Observation {
  const chip = SimulatedChip.withLabel(HEADER_LABELS.pi4);
  const startedMs = performance.now();
  let [high, samples, pulses, before] = [0, 0, 0, chip.readValue(line)];
  let [observedMs, lastMs] = [0, startedMs];
  while (observedMs < forMs && pulses < enoughPulses) {
    const value = chip.readValue(line);
    if (value === 1 && before === 0) pulses++;
    high += value;
    samples++;
    before = value;
    const nowMs = performance.now();
    observedMs += Math.min(nowMs - lastMs, STALL_MS);
    lastMs = nowMs;
  }
  return { share: high / samples, pulses, elapsedMs: lastMs - startedMs };
}

describePwmDriverContract("software PWM through the kernel's GPIO", async () => {
  const { gpio, pwm } = make();
  await gpio.start(new AbortController().signal);
  return { driver: pwm, dispose: () => gpio.stop() };
});

describe("software PWM through the kernel's GPIO", () => {
  let subject: ReturnType<typeof make>;
  beforeEach(async () => {
    subject = make();
    await subject.gpio.start(new AbortController().signal);
    await subject.pwm.start(new AbortController().signal);
  });
  afterEach(async () => {
    await subject.pwm.stop();
    await subject.gpio.stop();
  });
  const set = (setting: PwmSetting, line = 17) => subject.pwm.set(line, "software", setting);

  it("keeps its timing while the event loop is blocked", async () => {
    await set({ ...servo, dutyCycle: 0.25 });
    const { share, pulses, elapsedMs } = observe(17, 1_000);
    expect(pulses).toBeGreaterThan(40);
    expect(pulses).toBeLessThanOrEqual(Math.round(elapsedMs / PERIOD_MS) + 1);
    expect(share).toBeGreaterThan(0.15);
    expect(share).toBeLessThan(0.35);
  });

  it("leaves the line off when it ends", async () => {
    await set({ ...servo, dutyCycle: 0.9, inverted: true });
    await set(servo, 27);
    await subject.pwm.end(17);
    expect(observe(17, 50)).toMatchObject({ share: 1, pulses: 0 });
    // A servo's pulse is short enough to fall between two samples, so wait for pulses instead of counting them.
    expect(observe(27, 5_000, 16).pulses).toBe(16);
    await subject.pwm.end(27);
    expect(observe(27, 50)).toMatchObject({ share: 0, pulses: 0 });
  });

  it("is not disturbed when other lines of the same request are reconfigured", async () => {
    const output = { direction: "output", activeLow: false, drive: "push-pull", level: "low" } as const;
    const both = new Map(LINES.map((line) => [line, output]));
    await subject.gpio.configure(both);
    await set({ ...servo, dutyCycle: 1 });
    await subject.gpio.configure(new Map([[27, { ...output, level: "high" }]]));
    expect(observe(17, 20)).toMatchObject({ share: 1, pulses: 0 });
  });
});
