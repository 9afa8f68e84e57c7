import type { DeviceSettings } from "@pi-controller/devices/contract";
import type { RuleInput } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

type Body = Omit<RuleInput, "name">;
const hot = { device: "air", above: 28 };
const when = { type: "reading", ...hot } as const;
const on = { type: "set", device: "load", value: "on" } as const;
const off = { ...on, value: "off" } as const;
const wait = { type: "wait", forSeconds: 60 } as const;
const keepOff: Body = { while: hot, keep: [{ device: "load", value: "off" }] };

async function homeWith(rule: Body, load: Partial<DeviceSettings> = {}): Promise<Home> {
  const home = await Home.start(1, { isGuarded: true });
  await home.add("load", { kind: "switch", gpio: 18, ...load });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
  await home.addRule("rule", rule);
  await valuesAt(home, 20);
  return home;
}

/** The load's value after 25 seconds at each temperature, which is long enough to lose the sensor. */
async function valuesAt(home: Home, ...temperatures: (number | "unplugged")[]): Promise<number[]> {
  const values: number[] = [];
  for (const temperature of temperatures) {
    home.setTemperature(temperature);
    await home.run(25_000);
    values.push(...Object.values((await home.state("load")).values));
  }
  return values;
}

describe("a rule without onStale that loses its input", () => {
  it("withdraws its command until the input is back", async () => {
    const home = await homeWith({ when, actions: [on] });
    expect(await valuesAt(home, 30, "unplugged", 30)).toEqual([1, 0, 1]);
  });

  it("is the reason why its output is off, in the past tense once the input is back", async () => {
    const home = await homeWith({ when, actions: [on] });
    await valuesAt(home, 30, "unplugged");
    expect((await home.state("load")).reason?.text).toContain("has lost its input");
    await valuesAt(home, 20);
    expect((await home.state("load")).reason?.text).toContain("had lost its input");
  });

  it("returns a dimmer to the level that a person had set, even after a restart", async () => {
    const home = await homeWith({ when, actions: [{ ...on, value: 80 }] }, { kind: "dimmer" });
    await home.set("load", 30);
    await valuesAt(home, 30);
    await home.restart();
    expect(await valuesAt(home, 30, "unplugged")).toEqual([80, 30]);
  });

  it("does not turn up a heater that it has turned down", async () => {
    const home = await homeWith(
      { when, actions: [{ ...on, value: 20 }] },
      { kind: "dimmer", class: "heater" },
    );
    await home.set("load", 100);
    expect(await valuesAt(home, 30, "unplugged")).toEqual([20, 0]);
  });

  it("does not bring back a timed command that has run out", async () => {
    const home = await homeWith({ when, actions: [on] });
    await home.set("load", "on", 10);
    expect(await valuesAt(home, 30, "unplugged")).toEqual([1, 0]);
  });

  it.each<[string, Body]>([
    ["switches on", { when, actions: [on] }],
    ["switches off", { when, actions: [off] }],
    ["pauses", { when, actions: [{ ...off, forSeconds: 5 }] }],
    ["keeps off", keepOff],
  ])("is a problem, but leaves alone a light that it %s at other times", async (_verb, rule) => {
    const home = await homeWith(rule, { class: "light" });
    await home.set("load", "on");
    expect(await valuesAt(home, "unplugged")).toEqual([1]);
    expect((await home.problems()).map(({ key }) => key)).toContain("rule input rule");
  });

  it("finishes a router's pause, and leaves the router on at the next loss", async () => {
    const home = await homeWith({ when, actions: [off, wait, on] });
    await home.set("load", "on");
    expect(await valuesAt(home, 30, "unplugged", "unplugged", 20, "unplugged")).toEqual([0, 0, 1, 1, 1]);
  });

  it("does not start a heater that it has paused", async () => {
    const home = await homeWith({ when, actions: [off, wait, on] }, { class: "heater" });
    expect(await valuesAt(home, 30, "unplugged", "unplugged")).toEqual([0, 0, 0]);
  });

  describe.each<[string, Body]>([
    ["switches off", { when, actions: [off] }],
    ["keeps off", keepOff],
  ])("and only %s its output", (_verb, rule) => {
    it.each<[Partial<DeviceSettings>, number]>([
      [{ class: "heater" }, 0],
      [{ class: "pump" }, 0],
      [{ class: "valve" }, 0],
      [{ maxOnSeconds: 600 }, 0],
      [{ class: "outlet", interlock: "motor" }, 0],
      [{ class: "outlet" }, 1],
      [{ class: "light", maxOnSeconds: 600 }, 1],
      [{}, 1],
      [{ gpio: undefined, virtual: true }, 1],
    ])("leaves a switch with %j at %d", async (settings, value) => {
      const home = await homeWith(rule, settings);
      await home.set("load", "on");
      expect(await valuesAt(home, "unplugged")).toEqual([value]);
    });

    it.each([
      ["heat", 0, undefined],
      ["heat", 0, "light"],
      ["cool", 1, undefined],
    ] as const)(
      "leaves a switch with which a thermostat is to %s at %d, as a %s",
      async (side, value, each) => {
        const home = await homeWith(rule, { class: each });
        await home.add("room", {
          kind: "sensor",
          chip: "ds18b20",
          serial: "28-000000000001",
          intervalSeconds: 2,
        });
        const target = side === "heat" ? 30 : 10;
        await home.add("climate", { kind: "thermostat", sensor: "room", [side]: "load", target });
        await home.run(600_000);
        expect(await valuesAt(home, 20, "unplugged")).toEqual([1, value]);
      },
    );
  });

  it("leaves a thermostat heating that it keeps off at other times", async () => {
    const home = await homeWith(keepOff);
    await home.add("heater", { kind: "switch", class: "heater", gpio: 17 });
    await home.add("room", {
      kind: "sensor",
      chip: "ds18b20",
      serial: "28-000000000001",
      intervalSeconds: 2,
    });
    await home.add("climate", { kind: "thermostat", sensor: "room", heat: "heater", target: 30 });
    await home.addRule("airing", { while: hot, keep: [{ device: "climate", value: "off" }] });
    await home.run(600_000);
    await valuesAt(home, "unplugged");
    expect((await home.state("heater")).values["on"]).toBe(1);
  });
});

it("switches off what a person has switched on if the rule has onStale: off", async () => {
  const home = await homeWith({ when, actions: [on], onStale: "off" }, { class: "outlet" });
  await home.set("load", "on");
  expect(await valuesAt(home, "unplugged")).toEqual([0]);
});

describe.each<[string, Body]>([
  ["one trigger", { when }],
  ["two triggers on one sensor", { when, orWhen: [{ type: "reading", device: "air", below: 5 }] }],
])(
  "a rule with onStale: on and %s that fires on the reading that brings its input back",
  (_form, triggers) => {
    it("toggles an output on that a block has kept off until that reading", async () => {
      const home = await homeWith({ while: { device: "air", below: 25 }, block: ["load"] });
      await home.addRule("toggling", { ...triggers, actions: [{ ...on, value: "toggle" }], onStale: "on" });
      expect(await valuesAt(home, "unplugged", 30)).toEqual([0, 1]);
    });

    it("gives a thermostat a lasting target, as at any other firing", async () => {
      const home = await homeWith(keepOff);
      await home.add("heater", { kind: "switch", gpio: 17 });
      await home.add("room", { kind: "sensor", source: "api", unit: "°C" });
      await home.add("climate", { kind: "thermostat", sensor: "room", heat: "heater", target: 20 });
      await home.addRule("saving", {
        ...triggers,
        actions: [{ ...on, device: "climate", value: 16 }],
        onStale: "on",
      });
      await valuesAt(home, "unplugged", 30);
      const { until, values } = await home.state("climate");
      expect([values["target"], until]).toEqual([16, undefined]);
    });
  },
);

it("lets a trigger override the fallback while the sensor of another trigger stays lost", async () => {
  const home = await homeWith(keepOff);
  await home.add("lamp", { kind: "switch", gpio: 17 });
  await home.add("wish", { kind: "switch", virtual: true });
  const orWhen = [{ type: "change", device: "wish", to: "on" } as const];
  await home.addRule("lighting", { when, orWhen, actions: [{ ...on, device: "lamp" }], onStale: "off" });
  await valuesAt(home, 20, "unplugged");
  await home.set("wish", "on");
  await home.run(1_000);
  expect((await home.state("lamp")).values).toEqual({ on: 1 });
});

describe("onStale: on with a formula that has no value", () => {
  const curve: Body = {
    while: hot,
    keep: [{ device: "load", value: "table(air, 30:40, 70:100)" }],
    onStale: "on",
  };

  it.each([
    ["dimmer", 100],
    ["servo", 180],
  ] as const)("sets an idle %s to its full value", async (kind, full) => {
    expect(await valuesAt(await homeWith(curve, { kind }), "unplugged", 30)).toEqual([full, 40]);
  });

  it.each([
    ["fan", 100],
    ["heater", 40],
  ] as const)("runs a %s that was at 40 percent at %d percent", async (deviceClass, level) => {
    const home = await homeWith(curve, { kind: "dimmer", class: deviceClass });
    expect(await valuesAt(home, 30, "unplugged")).toEqual([40, level]);
  });
});

describe.each<[string, (device: string, value: number) => Body]>([
  ["triggered", (device, value) => ({ when, actions: [{ type: "set", device, value }] })],
  ["standing", (device, value) => ({ while: hot, keep: [{ device, value }] })],
])("a %s rule that loses its input", (_form, setting) => {
  const shutter = { kind: "cover", gpio: undefined, openGpio: 5, closeGpio: 6, travelSeconds: 5 } as const;

  it.each([
    ["on", 0],
    ["off", 100],
  ] as const)("with onStale: %s leaves an open shutter at %d percent", async (onStale, position) => {
    const home = await homeWith({ ...setting("load", 0), onStale }, shutter);
    await home.set("load", "open");
    await valuesAt(home, 20, "unplugged", "unplugged");
    expect((await home.state("load")).values["position"]).toBe(position);
  });

  it("with onStale: on gives a thermostat its target until the input is back", async () => {
    const home = await homeWith(keepOff);
    await home.add("heater", { kind: "switch", gpio: 17 });
    await home.add("room", { kind: "sensor", source: "api", unit: "°C" });
    await home.add("climate", { kind: "thermostat", sensor: "room", heat: "heater", target: 20 });
    await home.addRule("saving", { ...setting("climate", 16), onStale: "on" });
    await valuesAt(home, 20, "unplugged");
    expect((await home.state("climate")).values["target"]).toBe(16);
    await valuesAt(home, 20);
    expect((await home.state("climate")).values["target"]).toBe(20);
  });
});
