import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { GpioMode, Level, Pull } from "@pi-controller/hardware/schemas";
import { fieldError } from "@pi-controller/schema";
import type { Jumper } from "../contract/doctor-report.ts";
import type { Check } from "../contract/index.ts";
import { checkOf, failed, ok, skipped } from "./finding.ts";

export interface TimedEdge {
  readonly level: Level;
  readonly timestampNs: bigint;
}

export interface TakenPin {
  read(): Promise<Level>;
  write(level: Level): Promise<void>;
  /** The edges since the pin was taken, oldest first. */
  edges(): Promise<readonly TimedEdge[]>;
  /** Leaves the pin as an input, or low if it can only do PWM. */
  release(): Promise<void>;
}

/** Port: the pins of the machine under test, by BCM number. */
export interface TestPins {
  /** @param text such as `GPIO23`, `23` or `header:16`. @throws MeshError INVALID_ARGUMENT if the board has no such pin */
  parse(text: string): number;
  /** Whether config.txt has given the pin to hardware PWM, so that it cannot be an input or output. */
  isPwmOnly(pin: number): boolean;
  /** @throws MeshError if the pin is in use, or cannot have this mode */
  take(pin: number, mode: GpioMode): Promise<TakenPin>;
  sleep(durationMs: number): Promise<void>;
}

interface Wire {
  readonly from: number;
  readonly to: number;
}

const NAMES = ["Pulls", "Jumper", "Output and input", "Edges", "PWM"] as const;
/** Time for a level to settle, and for its edge to be reported. */
const SETTLE_MS = 20;
const PULSES = 5;
/** Slow enough for software PWM on a busy Pi Zero. */
const PWM = { frequencyHz: 10, dutyCycle: 0.3, durationMs: 1_200 };
const PWM_TOLERANCE = { frequencyHz: 2, dutyCycle: 0.1 };
const OUTPUT: GpioMode = { kind: "output", activeLow: false, drive: "push-pull", initial: "low" };
const TRY_OTHERS = "Try two other pins. If they pass, one of these two is damaged.";

/**
 * Tests two pins that are connected by a jumper wire. Neither is driven until the weak pulls have shown that the two are connected,
 * and that nothing else drives them.
 *
 * @throws MeshError if a pin does not exist, is in use, or is named twice
 */
export async function jumperTest(pins: TestPins, jumper: Jumper): Promise<readonly Check[]> {
  const [from, to] = [pins.parse(jumper.from), pins.parse(jumper.to)];
  if (from === to) throw fieldError("Invalid jumper", "to", `must be a pin other than GPIO${from}`);
  const findings = pins.isPwmOnly(to)
    ? await testPwmPin(pins, { from: to, to: from })
    : await (pins.isPwmOnly(from) ? testPwmPin : testPlainPins)(pins, { from, to });
  return NAMES.map((name, index) =>
    checkOf(name, findings[index] ?? skipped("An earlier check failed."), "guides/doctor#jumper-test"),
  );
}

/** @returns findings in the order of `NAMES`, up to a failure that makes it unsafe to go on */
async function testPlainPins(pins: TestPins, wire: Wire): Promise<readonly DoctorFinding[]> {
  const pulled = [...(await pullBothWays(pins, wire)), ...(await pullBothWays(pins, reversed(wire)))];
  const stuck = pulled.find(({ expected, atFrom }) => atFrom !== expected);
  if (stuck !== undefined) {
    const detail = `GPIO${stuck.from} stays ${stuck.atFrom} when it is pulled ${stuck.pull}.`;
    return [
      failed(
        detail,
        "Disconnect everything but the jumper. Avoid GPIO2 and GPIO3, which have fixed pull-ups.",
      ),
    ];
  }
  const pulls = ok("Both pins follow their pull-up and pull-down.");
  if (pulled.some(({ expected, atTo }) => atTo !== expected)) return [pulls, notConnected(wire)];
  return [
    pulls,
    connected(wire),
    await testLevels(pins, wire),
    await testEdges(pins, wire),
    await testPwm(pins, wire, "software"),
  ];
}

async function testPwmPin(pins: TestPins, wire: Wire): Promise<readonly DoctorFinding[]> {
  const notApplicable = skipped(`GPIO${wire.from} can only do hardware PWM.`);
  const isConnected = await withPins(
    pins,
    wire,
    [pwmMode("hardware", 0), input("up")],
    async (_from, to) => (await to.read()) === "low",
  );
  if (!isConnected) return [notApplicable, notConnected(wire)];
  return [
    notApplicable,
    connected(wire),
    notApplicable,
    notApplicable,
    await testPwm(pins, wire, "hardware"),
  ];
}

async function pullBothWays(pins: TestPins, wire: Wire) {
  const pullTo = (pull: Pull, expected: Level) =>
    withPins(pins, wire, [input(pull), input("none")], async (from, to) => ({
      ...{ from: wire.from, pull, expected },
      atFrom: await from.read(),
      atTo: await to.read(),
    }));
  return [await pullTo("up", "high"), await pullTo("down", "low")];
}

async function testLevels(pins: TestPins, wire: Wire): Promise<DoctorFinding> {
  for (const direction of [wire, reversed(wire)]) {
    const missed = await withPins(pins, direction, [OUTPUT, input("none")], async (from, to) => {
      for (const level of ["high", "low"] as const) {
        await from.write(level);
        await pins.sleep(SETTLE_MS);
        if ((await to.read()) !== level) return level;
      }
      return undefined;
    });
    if (missed === undefined) continue;
    return failed(
      `GPIO${direction.to} does not read ${missed} when GPIO${direction.from} drives it.`,
      TRY_OTHERS,
    );
  }
  return ok("Each pin reads the levels that the other drives.");
}

async function testEdges(pins: TestPins, wire: Wire): Promise<DoctorFinding> {
  const { length } = await withPins(pins, wire, [OUTPUT, input("none", "both")], async (from, to) => {
    for (let edge = 0; edge < 2 * PULSES; edge++) {
      await from.write(edge % 2 === 0 ? "high" : "low");
      await pins.sleep(SETTLE_MS);
    }
    // pigpio's daemon reports edges in batches.
    await pins.sleep(5 * SETTLE_MS);
    return to.edges();
  });
  const detail = `GPIO${wire.to} saw ${length} of ${2 * PULSES} edges.`;
  return length === 2 * PULSES
    ? ok(detail)
    : failed(detail, `Check that the jumper is firmly seated. ${TRY_OTHERS}`);
}

async function testPwm(pins: TestPins, wire: Wire, method: "hardware" | "software"): Promise<DoctorFinding> {
  const modes = [pwmMode(method, PWM.dutyCycle), input("none", "both")] as const;
  const signal = signalOf(
    await withPins(pins, wire, modes, async (_from, to) => {
      await pins.sleep(PWM.durationMs);
      return to.edges();
    }),
  );
  const fix =
    method === "hardware"
      ? "Check the PWM overlay in config.txt. Up to the Pi 3, also set dtparam=audio=off there."
      : "Repeat the test when the machine is less busy, or use hardware PWM.";
  if (signal === undefined) return failed(`No ${method} PWM signal was received from GPIO${wire.from}.`, fix);
  const detail = `Sent ${signalText(PWM)} by ${method} PWM, and measured ${signalText(signal)}.`;
  const isClose = (key: keyof Signal) => Math.abs(signal[key] - PWM[key]) <= PWM_TOLERANCE[key];
  return isClose("frequencyHz") && isClose("dutyCycle") ? ok(detail) : failed(detail, fix);
}

interface Signal {
  readonly frequencyHz: number;
  readonly dutyCycle: number;
}

/** Uses medians, so that one late edge does not count. @returns undefined without a whole period */
function signalOf(edges: readonly TimedEdge[]): Signal | undefined {
  /** From a rising edge to the edge that is `distance` after it. */
  const medianSeconds = (distance: number) => {
    const durations = edges.flatMap(({ level, timestampNs }, index) => {
      const end = edges[index + distance];
      return level === "high" && end !== undefined ? [Number(end.timestampNs - timestampNs) / 1e9] : [];
    });
    return durations.toSorted((one, other) => one - other)[Math.floor(durations.length / 2)];
  };
  const [high, period] = [medianSeconds(1), medianSeconds(2)];
  return high === undefined || !period ? undefined : { frequencyHz: 1 / period, dutyCycle: high / period };
}

function signalText({ dutyCycle, frequencyHz }: Signal): string {
  return `${frequencyHz.toFixed(1)} Hz at ${Math.round(dutyCycle * 100)} %`;
}

/** Takes both ends of the wire, and releases them however `use` ends. */
async function withPins<Result>(
  pins: TestPins,
  wire: Wire,
  [fromMode, toMode]: readonly [from: GpioMode, to: GpioMode],
  use: (from: TakenPin, to: TakenPin) => Promise<Result>,
): Promise<Result> {
  const from = await pins.take(wire.from, fromMode);
  try {
    const to = await pins.take(wire.to, toMode);
    try {
      await pins.sleep(SETTLE_MS);
      return await use(from, to);
    } finally {
      await to.release();
    }
  } finally {
    await from.release();
  }
}

function connected({ from, to }: Wire): DoctorFinding {
  return ok(`GPIO${from} and GPIO${to} are connected.`);
}

function notConnected({ from, to }: Wire): DoctorFinding {
  return failed(
    `GPIO${from} and GPIO${to} are not connected.`,
    "Connect them with a jumper wire. GPIO numbers differ from positions on the header: write header:16 for a position.",
  );
}

function reversed({ from, to }: Wire): Wire {
  return { from: to, to: from };
}

function input(pull: Pull, edges: "none" | "both" = "none"): GpioMode {
  return { kind: "input", pull, activeLow: false, edges, debounceMs: 0 };
}

function pwmMode(method: "hardware" | "software", dutyCycle: number): GpioMode {
  return { kind: "pwm", method, frequencyHz: PWM.frequencyHz, dutyCycle, inverted: false };
}
