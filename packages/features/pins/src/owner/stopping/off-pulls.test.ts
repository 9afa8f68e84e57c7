import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { modeOf } from "../../testing/ledger.fixture.ts";
import { codeOf, OwnerFixture, originOf, wanted } from "../../testing/owner.fixture.ts";
import { outputConfig, safeStateOf } from "./safe-state.ts";

let machine: OwnerFixture;
beforeEach(async () => {
  machine = new OwnerFixture();
  await machine.begin();
});
afterEach(() => machine.cleanUp());

/** GPIO4 is pulled up at power-up, and GPIO17 down. With the polarities below, both pulls mean "on". */
const on = { 4: "high", 17: "low" } as const;
const off = { 4: "low", 17: "high" } as const;
const levels = () => ({ 4: machine.level(4), 17: machine.level(17) });
const stop = () => machine.finish(machine.owner.stop({ reason: "" }, originOf()));

const pwm = { kind: "pwm", method: "software", frequencyHz: 1, dutyCycle: 1 };

describe.each([
  ["an output", { initial: "high" }, { activeLow: true }],
  ["a PWM signal", pwm, { inverted: true }],
])("%s with the default safe state is pulled toward off", (_, mode, inverted) => {
  async function reserve(more = {}) {
    const held = await Promise.all([
      machine.reserve({ resource: "GPIO4", mode, ttlMs: 5_000, ...more }),
      machine.reserve({ resource: "GPIO17", mode: { ...mode, ...inverted }, ttlMs: 5_000, ...more }),
    ]);
    expect(levels()).toEqual(on);
    return held;
  }

  const ways: Record<string, (held: Awaited<ReturnType<typeof reserve>>) => Promise<unknown>> = {
    "the end of its lease": () => machine.run(6_000),
    "a release": (held) => Promise.all(held.map((each) => machine.release(each))),
    "an emergency stop": stop,
    "a stop and its clearing": () =>
      stop().then(() => machine.finish(machine.owner.clear(undefined, originOf()))),
    "a shutdown of the peer": () => machine.end(),
    "a restart that finds its lease expired": async () => {
      await machine.kill();
      await machine.run(10_000);
      await machine.begin();
    },
  };

  it.each(Object.entries(ways))("after %s", async (_, end) => {
    await end(await reserve());
    expect(levels()).toEqual(off);
  });

  it.each(["input", "low"])(
    "after its end with onExpire %s, and a reading of the free pin",
    async (onExpire) => {
      for (const held of await reserve({ onExpire })) await machine.release(held);
      for (const resource of ["GPIO4", "GPIO17"])
        await machine.release(
          await machine.reserve({ resource, mode: { kind: "input" }, onExpire: "input" }),
        );
      expect(levels()).toEqual(off);
    },
  );

  it("after its end, a restart of the peer, and a reading of the free pin", async () => {
    for (const held of await reserve()) await machine.release(held);
    await machine.end();
    await machine.begin();
    for (const resource of ["GPIO4", "GPIO17"])
      await machine.release(await machine.reserve({ resource, mode: { kind: "input" } }));
    expect(levels()).toEqual(off);
  });

  it("after a watchdog timeout", async () => {
    await reserve({ watchdogMs: 200, ttlMs: null });
    await machine.run(300);
    expect(levels()).toEqual(off);
  });
});

it("a stop pulls an output with onExpire hold toward off", async () => {
  await machine.reserve({ resource: "GPIO4", mode: { initial: "high" }, onExpire: "hold" });
  await stop();
  expect(machine.level(4)).toBe("low");
});

it("an output that is amended and then becomes an input ends pulled toward its new off level", async () => {
  const held = await machine.reserve({ resource: "GPIO17", onExpire: "high" });
  const { id, mode, powerMilliwatts, ttlMs, watchdogMs } = held.record;
  const token = held.record.token ?? "";
  const amendment = { mode, onExpire: "input", powerMilliwatts, ttlMs, watchdogMs } as const;
  await machine.finish(machine.owner.amend({ id, token, amendment }, originOf()));
  await machine.finish(machine.owner.setMode(id, { token, mode: modeOf({ kind: "input" }) }, originOf()));
  await machine.release(held);
  expect(machine.level(17)).toBe("low");
});

it("an open drain ends pulled up, because it is off when it sinks no current", async () => {
  await machine.release(await machine.reserve({ resource: "GPIO17", mode: { drive: "open-drain" } }));
  expect(machine.level(17)).toBe("high");
});

it.each([
  ["open-drain", "up"],
  ["open-source", "down"],
])("an %s output is pulled %s, whatever pull the pin's last use has left", (drive, pull) => {
  expect(outputConfig(wanted({ resource: "GPIO17", mode: { drive } }), "low")).toMatchObject({ pull });
});

it.each(["GPIO2", "GPIO3", "mcp23017@1-20:3"])(
  "%s is driven low, because it cannot be pulled down",
  (resource) => {
    expect(safeStateOf(wanted({ resource }), "stopped")).toEqual({ kind: "drive", level: "low" });
  },
);

it("a pod's output starts off after a reboot, whatever its initial level", async () => {
  const terms = { resource: "GPIO4", mode: { initial: "high" }, ttlMs: null, keep: false };
  await machine.reserve(terms, originOf("kubernetes:home"));
  await machine.kill();
  machine.reboot();
  await machine.begin();
  expect(machine.level(4)).toBe("low");
});

it("makeSafe switches an output off until its holder writes again", async () => {
  const held = await machine.reserve({ resource: "GPIO4", mode: { initial: "high" } });
  await machine.finish(machine.owner.makeSafe(held.record.id, held.record.token ?? "", originOf()));
  expect(machine.level(4)).toBe("low");
  expect([await machine.write(held, "high"), machine.level(4)]).toEqual(["ok", "high"]);
});

it.each(["none", "up", "down"])("an input with the pull %s returns to its power-up pull", async (pull) => {
  for (const resource of ["GPIO4", "GPIO17"])
    await machine.release(await machine.reserve({ resource, mode: { kind: "input", pull } }));
  expect(levels()).toEqual({ 4: "high", 17: "low" });
});

it("an output whose grant fails is pulled toward off", async () => {
  let calls = 0;
  const repair = machine.breakGpio([4], async () => {
    if (++calls > 1) repair();
    throw new Error("The line is there, and an answer is not");
  });
  expect(await codeOf(machine.reserve({ resource: "GPIO4", mode: { initial: "high" } }))).toBe("UNAVAILABLE");
  await machine.run(60_000);
  expect(machine.level(4)).toBe("low");
  expect(await machine.list()).toEqual([]);
});
