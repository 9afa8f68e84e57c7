import { gpioModeSchema } from "@pi-controller/hardware/schemas";
import { DAY_MS, MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type * as z from "zod";
import { reservationsIn } from "../../collections.ts";
import { author, codeOf, NODE, OwnerFixture, originOf, user } from "../../testing/owner.fixture.ts";
import type { OwnedReservation } from "../pin-owner.ts";

type Mode = z.input<typeof gpioModeSchema>;

const INPUT: Mode = { kind: "input", pull: "down" };
const HIGH: Mode = { kind: "output", initial: "high" };
const SERVO: Mode = { kind: "pwm", frequencyHz: 50, dutyCycle: 0.075 };

let machine: OwnerFixture;
beforeEach(async () => {
  machine = new OwnerFixture();
  await machine.begin();
});
afterEach(() => machine.cleanUp());

function change({ record }: OwnedReservation, mode: Mode, by = originOf()) {
  return machine.owner.setMode(
    record.id,
    { token: record.token ?? "", mode: gpioModeSchema.parse(mode) },
    by,
  );
}
const setMode: typeof change = (...given) => machine.finish(change(...given));
const reserve = (more = {}) => machine.reserve({ resource: "GPIO17", ttlMs: DAY_MS, ...more });
const stop = () => machine.finish(machine.owner.stop({ reason: "" }, originOf()));
const clear = () => machine.finish(machine.owner.clear(undefined, originOf()));
const stored = () => reservationsIn(machine.documents.own, NODE)[0];
const current = async () => (await machine.list())[0];

function countRecordWrites(): () => number {
  const transact = vi.spyOn(machine.documents.own, "transact");
  return () => transact.mock.calls.length;
}

describe("changing a pin's mode", () => {
  it("keeps the reservation, token and lease, without granting the pin to the queue", async () => {
    const held = await reserve({ mode: INPUT });
    await machine.reserve({ resource: "GPIO17", waitMs: 60_000 }, originOf("bob"));
    await machine.run(1_000);
    const changed = await setMode(held, HIGH);
    expect(changed.record).toEqual({ ...held.record, mode: gpioModeSchema.parse(HIGH), stopped: true });
    expect(changed.remainingMs).toBe(DAY_MS - 1_000);
    expect(machine.drives(17)).toBe("high");
    expect(await machine.write(held, "low")).toBe("ok");
    expect((await setMode(held, SERVO)).observed).toMatchObject({ dutyCycle: 0.075, frequencyHz: 50 });
    expect((await setMode(held, INPUT)).observed).toMatchObject({ level: "low", dutyCycle: null });
    expect(machine.drives(17)).toBe("input");
    expect(await machine.write(held, "low")).toBe("INVALID_ARGUMENT");
    expect(machine.told("gpio.reservation.granted")).toHaveLength(1);
  });

  it("uses one driver call, without releasing the line or interrupting a running signal", async () => {
    const held = await reserve({ mode: HIGH });
    const { gpio, pwm } = machine.hardware;
    const [configure, release, end] = [
      vi.spyOn(gpio, "configure"),
      vi.spyOn(gpio, "release"),
      vi.spyOn(pwm, "end"),
    ];
    await setMode(held, { kind: "output", activeLow: true, initial: "low" });
    expect(configure).toHaveBeenCalledTimes(1);
    expect(machine.drives(17)).toBe("high");
    await setMode(held, SERVO);
    await setMode(held, { kind: "pwm", frequencyHz: 100, dutyCycle: 0.5 });
    expect(release).not.toHaveBeenCalled();
    expect(end).not.toHaveBeenCalled();
  });

  it("requires the holder, the current token and the right to update", async () => {
    const held = await reserve({ mode: INPUT });
    const viewer = { ...originOf(), requester: user("ada", ({ verb }) => verb === "update") };
    expect(await codeOf(setMode(held, HIGH, originOf("bob")))).toBe("PERMISSION_DENIED");
    expect(await codeOf(setMode(held, HIGH, viewer))).toBe("PERMISSION_DENIED");
    expect(await codeOf(setMode({ ...held, record: { ...held.record, token: "0.1" } }, HIGH))).toBe(
      "ABORTED",
    );
    expect(machine.drives(17)).toBe("input");
  });

  it.each<[string, object, Mode]>([
    ["a bus mode for a pin", {}, { kind: "i2c" }],
    ["an input with a watchdog", { watchdogMs: 1_000 }, INPUT],
    ["an input whose safe state is driven", { onExpire: "low" }, INPUT],
    ["any mode for a bus device", { resource: "i2c-1:0x48", mode: { kind: "i2c" } }, { kind: "i2c" }],
  ])("refuses %s", async (_, terms, mode) => {
    const held = await reserve(terms);
    expect(await codeOf(setMode(held, mode))).toBe("INVALID_ARGUMENT");
    expect((await current())?.record).toEqual(held.record);
  });

  it("respects the PWM quota and other pins' channels, and frees what it no longer needs", async () => {
    const hardware: Mode = { kind: "pwm", method: "hardware" };
    const first = await reserve({ resource: "GPIO18", mode: hardware });
    const second = await reserve({ resource: "GPIO12" });
    expect(await codeOf(setMode(second, hardware))).toBe("ALREADY_EXISTS");
    await machine.finish(machine.limits.quotaStore.save({ namespace: "default", pwm: 1 }, author()));
    expect(await codeOf(setMode(second, SERVO))).toBe("RESOURCE_EXHAUSTED");
    await machine.release(second);
    await reserve({ resource: "GPIO12", mode: hardware, waitMs: 60_000 });
    await setMode(first, HIGH);
    await machine.settle();
    expect((await machine.list()).map(({ record }) => record.state)).toEqual(["granted", "granted"]);
  });

  it("makes the safe state apply to a pin that was granted as an input", async () => {
    const held = await reserve({ mode: INPUT, ttlMs: 5_000 });
    await setMode(held, HIGH);
    await stop();
    expect(machine.drives(17)).toBe("input");
    await clear();
    await setMode(held, HIGH);
    expect(machine.drives(17)).toBe("high");
    await machine.run(5_000);
    expect(machine.drives(17)).toBe("input");
  });

  it("allows only inputs during an emergency stop", async () => {
    const held = await reserve({ mode: HIGH });
    await stop();
    expect(await codeOf(setMode(held, HIGH))).toBe("FAILED_PRECONDITION");
    expect(await codeOf(setMode(held, SERVO))).toBe("FAILED_PRECONDITION");
    expect((await setMode(held, INPUT)).observed.stopped).toBe(false);
    expect(machine.drives(17)).toBe("input");
  });

  it("blocks writes while in progress, and yields to a stop that arrives meanwhile", async () => {
    const held = await reserve({ mode: SERVO });
    const { pwm } = machine.hardware;
    const end = pwm.end.bind(pwm);
    const slow = Promise.withResolvers<void>();
    vi.spyOn(pwm, "end").mockImplementationOnce((line) => slow.promise.then(() => end(line)));
    const changing = codeOf(change(held, HIGH));
    await machine.settle();
    expect(await machine.write(held, "high")).toBe("UNAVAILABLE");
    await stop();
    slow.resolve();
    expect(await machine.finish(changing)).toBe("FAILED_PRECONDITION");
    expect(machine.drives(17)).toBe("input");
    expect((await current())?.record.mode.kind).toBe("pwm");
  });

  it.each<[string, () => unknown]>([
    [
      "hardware",
      () =>
        vi.spyOn(machine.hardware.pwm, "set").mockRejectedValueOnce(new MeshError("UNAVAILABLE", "Broken")),
    ],
    [
      "disk",
      () =>
        vi
          .spyOn(machine.documents.own, "transact")
          .mockRejectedValueOnce(new MeshError("UNAVAILABLE", "Full")),
    ],
  ])("leaves the old mode and value if the %s fails", async (_, breakIt) => {
    const held = await reserve({ ttlMs: null });
    await machine.write(held, "high");
    breakIt();
    expect(await codeOf(setMode(held, SERVO))).toBe("UNAVAILABLE");
    expect(machine.drives(17)).toBe("high");
    await machine.restart();
    expect((await current())?.record.mode.kind).toBe("output");
    expect(machine.drives(17)).toBe("high");
  });
});

it("does not return to the old mode if the lease has ended during a change that fails", async () => {
  const held = await reserve({ mode: HIGH, ttlMs: 1_000, onExpire: "low" });
  const saving = Promise.withResolvers<never>();
  vi.spyOn(machine.documents.own, "transact").mockReturnValueOnce(saving.promise);
  const changed = codeOf(change(held, SERVO));
  await machine.settle();
  await machine.run(1_000);
  const configure = vi.spyOn(machine.hardware.gpio, "configure");
  saving.reject(new MeshError("UNAVAILABLE", "Full"));
  expect(await machine.finish(changed)).toBe("UNAVAILABLE");
  expect(configure).not.toHaveBeenCalled();
  expect(machine.drives(17)).toBe("low");
});

describe("a changed mode", () => {
  async function cutPower(): Promise<void> {
    await machine.kill();
    await machine.hardware.gpio.release(17, "input");
    machine.reboot();
    await machine.begin();
  }

  /** Ends as an input, while the record on the disk says output. */
  async function flip(held: OwnedReservation): Promise<void> {
    for (const mode of [INPUT, HIGH, SERVO, HIGH, INPUT]) await setMode(held, mode);
    expect(stored()?.mode.kind).toBe("output");
  }

  it("is saved immediately, without the old mode's kept value", async () => {
    const held = await reserve({ ttlMs: null });
    await machine.write(held, "low");
    await setMode(held, HIGH);
    await cutPower();
    expect(machine.drives(17)).toBe("high");
  });

  it("does not reapply its initial level at a restart if it has a lease and no kept value", async () => {
    const held = await reserve({ mode: INPUT });
    await setMode(held, HIGH);
    await machine.write(held, "low");
    await machine.run(60_000);
    await machine.restart();
    expect(machine.drives(17)).toBe("input");
    expect(await machine.write(held, "high")).toBe("ok");
    expect(machine.drives(17)).toBe("high");
  });

  it("is saved every 15 s while it keeps changing, and once more afterwards", async () => {
    const held = await reserve({ ttlMs: null });
    const writes = countRecordWrites();
    for (let second = 0; second < 60; second++) {
      await setMode(held, second % 2 === 0 ? INPUT : HIGH);
      await machine.clock.advance(1_000);
    }
    await machine.settle();
    expect(writes()).toBe(2 + 4);
    await machine.run(60_000);
    expect(writes()).toBe(2 + 4 + 1);
    expect(stored()).toEqual({ ...held.record, mode: gpioModeSchema.parse(HIGH) });
  });

  it("survives a kill while its record is out of date", async () => {
    await flip(await reserve());
    await machine.restart();
    await machine.restart();
    expect((await current())?.record.mode.kind).toBe("input");
    await machine.run(15_000);
    expect(stored()?.mode.kind).toBe("input");
  });

  it("is not driven in an outdated mode after a power cut", async () => {
    await flip(await reserve({ ttlMs: null }));
    await cutPower();
    expect(machine.drives(17)).toBe("input");
  });

  it("is saved when the peer shuts down", async () => {
    await flip(await reserve());
    await machine.end();
    machine.reboot();
    await machine.begin();
    expect((await current())?.record.mode.kind).toBe("input");
  });
});
