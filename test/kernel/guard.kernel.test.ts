// The real guard acts on the kernel's drivers. Levels are read from the far end of each wire.
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import {
  type GuardConnection,
  idleInput,
  type LineConfig,
  linuxMachine,
  openPinHardware,
  type PwmOutput,
  type PwmSetting,
  processGuard,
  type SafeTarget,
} from "@pi-controller/hardware";
import { expanderLine, type I2cOperation } from "@pi-controller/hardware/schemas";
import { trip, uptimeMs, watchOf } from "@pi-controller/hardware/testing";
import { directClient, localAccess } from "@pi-controller/hosts";
import { expanderActions } from "@pi-controller/pins/root";
import { silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { EXPANDER_BUS, mockExpander } from "./support/mock-expanders.ts";
import { readPwmChannel } from "./support/mock-pwm.ts";
import { HEADER_LABELS, SimulatedChip } from "./support/simulated-chip.ts";

const components = { clock: systemClock(), random: systemRandom(), logger: silentLogger };
const binder = directClient(expanderActions, localAccess());
const board = { ...(await linuxMachine(components).detect()), i2cBuses: [0, 1, EXPANDER_BUS] };
const chip = SimulatedChip.withLabel(HEADER_LABELS.pi4);
const off = { direction: "output", activeLow: false, drive: "push-pull", level: "low" } as const;
const on = { ...off, level: "high" } as const;

let guard: GuardConnection;
let address: string;
let peer: ReturnType<typeof openPinHardware>;

async function startPeer() {
  guard = processGuard(components, { address });
  const options = { driver: "gpiod", chip: "", pigpiodAddress: "", simulationFile: "" } as const;
  peer = openPinHardware({ ...components, binder, guard }, board, options);
  await peer.start(new AbortController().signal);
}

async function restartPeer() {
  await peer.stop();
  await startPeer();
}

const configure = (line: number, config: LineConfig) => peer.gpio.configure(new Map([[line, config]]));
const pin = (
  line: number,
  safe: LineConfig,
  signal?: PwmSetting & Pick<PwmOutput, "method">,
): SafeTarget => ({ kind: "pin", line, safe, ...(signal && { signal }) });
const watch = (target: SafeTarget, terms = {}) => guard.watch("output", watchOf(0, { target, ...terms }));
const tripNow = (target: SafeTarget) => trip(guard, "output", watchOf(0, { target, dueMs: uptimeMs() }));

beforeEach(async () => {
  address = `@guard-test-${randomUUID()}`;
  for (const line of [17, 22, 27]) chip.setPull(line, "pull-down");
  await startPeer();
});

afterEach(async () => {
  await restartPeer();
  for (const name of [...guard.inherited.keys()]) guard.forget(name);
  await peer.gpio.dropInherited?.([]);
  await peer.stop();
  await expect.poll(() => readFileSync("/proc/net/unix", "latin1")).not.toContain(address);
});

describe("a guarded header pin", () => {
  it.each([
    ["low", on, off, 0],
    ["high if it is active low", { ...on, activeLow: true }, { ...off, activeLow: true }, 1],
    ["to its pull as an input", on, idleInput, 0],
    [
      "against its power-up pull if it is active low",
      { ...on, activeLow: true },
      { ...idleInput, pull: "up" as const },
      1,
    ],
  ])("goes %s when the peer ends", async (_, config, safe, level) => {
    await configure(17, config);
    watch(pin(17, safe), { graceMs: 0 });
    expect(chip.readValue(17)).toBe(1 - level);
    await peer.stop();
    await expect.poll(() => chip.readValue(17)).toBe(level);
  });

  it("trips without the other lines of its request", async () => {
    await peer.gpio.configure(new Map([17, 22, 27].map((line) => [line, on])));
    await tripNow(pin(22, off));
    expect([17, 22, 27].map((line) => chip.readValue(line))).toEqual([1, 0, 1]);
  });

  it("keeps its level until the next peer writes it", async () => {
    await configure(17, on);
    watch(pin(17, off));
    await restartPeer();
    await peer.gpio.dropInherited?.([17]);
    expect(chip.readValue(17)).toBe(1);
    await configure(17, off);
    expect(chip.readValue(17)).toBe(0);
  });

  it("is released if the next peer has no use for it", async () => {
    await peer.gpio.configure(new Map([17, 22].map((line) => [line, on])));
    watch(pin(17, off));
    await restartPeer();
    await peer.gpio.dropInherited?.([17]);
    expect([chip.readValue(17), chip.readValue(22)]).toEqual([1, 0]);
  });

  it("can be requested again during and right after its release", async () => {
    for (let round = 0; round < 20; round++) {
      await configure(17, on);
      const released = peer.gpio.release(17, "input");
      if (round % 2 === 0) await released;
    }
    await configure(17, on);
    await tripNow(pin(17, off));
    expect(chip.readValue(17)).toBe(0);
  });
});

describe("a guarded PWM signal", () => {
  const signal = { frequencyHz: 50, dutyCycle: 0.5, inverted: false };

  it.each([
    ["low", off, 0],
    ["high", on, 20_000_000],
  ])("from hardware is held %s", async (_, safe, dutyCycleNs) => {
    await peer.pwm.set(18, "hardware", signal);
    await tripNow(pin(18, safe, { ...signal, method: "hardware" }));
    expect(readPwmChannel(0)).toMatchObject({ dutyCycleNs, enabled: true });
  });

  it.each([
    ["low", { ...off, activeLow: true }],
    ["input", { ...idleInput, pull: "up" }],
  ] as const)("from hardware goes off if it is inverted, and its safe state is %s", async (_, safe) => {
    const inverted = { ...signal, inverted: true };
    await peer.pwm.set(18, "hardware", inverted);
    await tripNow(pin(18, safe, { ...inverted, method: "hardware" }));
    expect(readPwmChannel(0)).toMatchObject({ dutyCycleNs: 0, polarity: "inversed", enabled: true });
  });

  it("from hardware is not touched by a restart", async () => {
    await peer.pwm.set(18, "hardware", signal);
    watch(pin(18, off, { ...signal, method: "hardware" }));
    const before = readPwmChannel(0);
    await peer.pwm.end(18, "as-is");
    await restartPeer();
    await peer.pwm.set(18, "hardware", signal);
    expect(readPwmChannel(0)).toEqual(before);
  });

  it("from software stays off although its thread runs on", async () => {
    await peer.pwm.set(17, "software", signal);
    await tripNow(pin(17, off, { ...signal, method: "software" }));
    const levels = new Set();
    for (const untilMs = uptimeMs() + 300; uptimeMs() < untilMs;) levels.add(chip.readValue(17));
    expect(levels).toEqual(new Set([0]));
  });
});

describe.each([
  { chip: "mcp23017", bus: EXPANDER_BUS, address: 0x20 },
  { chip: "pcf8574", bus: EXPANDER_BUS, address: 0x22 },
] as const)("a guarded relay on the $chip", (expander) => {
  const heater = expanderLine({ ...expander, pin: 1 });
  const light = expanderLine({ ...expander, pin: 2 });
  const relayOn = { ...on, activeLow: true };
  const relayOff = { ...off, activeLow: true };

  async function switchOn() {
    const relays = mockExpander(expander);
    onTestFinished(() => binder.unbindExpander(expander));
    for (const line of [heater, light]) await configure(line, relayOn);
    relays.takeDriven("high");
    return relays;
  }

  it("trips without disturbing its board", async () => {
    const relays = await switchOn();
    const faults: unknown[] = [];
    peer.gpio.observeFaults?.((fault) => faults.push(fault));
    await tripNow(pin(heater, relayOff));
    expect([relays.level(1), relays.level(2)]).toEqual(["high", "low"]);
    await configure(heater, relayOff);
    expect(faults).toEqual([]);
  });

  it("goes off once its bus works again", async () => {
    const relays = await switchOn();
    watch(pin(heater, relayOff));
    await restartPeer();
    relays.plug(false);
    await tripNow(pin(heater, relayOff));
    relays.plug(true);
    await expect.poll(() => [relays.level(1), relays.level(2)]).toEqual(["high", "low"]);
  });

  it("stays on through a restart", async () => {
    const relays = await switchOn();
    watch(pin(light, relayOff));
    await restartPeer();
    await peer.gpio.dropInherited?.([light]);
    await configure(heater, relayOff);
    expect(relays.level(2)).toBe("low");
    await configure(light, relayOn);
    expect(relays.takeDriven("high")).not.toContain(2);
  });
});

describe("a guarded device on a bus", () => {
  it("gets every kind of I2C operation", async () => {
    const operations: I2cOperation[] = [
      { op: "read", length: 1 },
      { op: "read-register", register: 0x60, length: 1 },
      { op: "read-register", register: 0x60, length: 2 },
      { op: "write", bytes: [0x60, 11] },
      { op: "write-register", register: 0x61, bytes: [12] },
      { op: "write-register", register: 0x62, bytes: [13, 14] },
    ];
    await tripNow({ kind: "i2c", bus: 1, address: 0x50, operations });
    expect(await peer.i2c.transact(1, 0x50, [{ op: "read-register", register: 0x60, length: 4 }])).toEqual([
      [11, 12, 13, 14],
    ]);
  });

  it("gets its SPI transfers", async () => {
    const sent = () => Number(readFileSync("/sys/bus/spi/devices/spi0.0/statistics/bytes_tx", "utf8"));
    const before = sent();
    const settings = { mode: 0, speedHz: 500_000, bitsPerWord: 8 } as const;
    await tripNow({ kind: "spi", device: "0.0", settings, transfers: [[0x40, 0x12], [0]] });
    expect(sent() - before).toBe(3);
  });
});
