import { type DeviceSettings, describeCover } from "@pi-controller/devices/contract";
import { reservePin } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

async function switchedOn(
  settings: Partial<DeviceSettings> = {},
): Promise<{ home: Home; edges: () => string[] }> {
  const home = await Home.start(1, { isGuarded: true });
  await home.add("load", { kind: "switch", gpio: 18, ...settings });
  await home.set("load", "on");
  return { home, edges: home.board.record() };
}

const trips = (home: Home) => home.mesh.peer(0).events.filter(({ type }) => type === "gpio.guard.tripped");
const offAt = (seconds: number) => (seconds === Infinity ? [] : [`18 off at ${seconds} s`]);

describe.each<[Partial<DeviceSettings>, number]>([
  [{}, 90],
  [{ kind: "dimmer" }, 90],
  [{ kind: "servo" }, 0],
  [{ class: "heater" }, 0],
  [{ class: "pump" }, 0],
  [{ class: "valve" }, 0],
  [{ maxOnSeconds: 600 }, 0],
  [{ interlock: "fan" }, 0],
  [{ unattendedSeconds: 0 }, 0],
  [{ class: "pump", unattendedSeconds: 120 }, 120],
  [{ unattendedSeconds: "forever" }, Infinity],
])("an output with %j", (settings, seconds) => {
  it(`outlasts a kill by ${seconds} s`, async () => {
    const { edges, home } = await switchedOn(settings);
    await home.crash(200_000);
    expect(edges()).toEqual(offAt(seconds));
    expect(trips(home)).toHaveLength(edges().length);
  });

  it(`stays on for ${Math.max(5, seconds)} s of a hang, which then ends its command`, async () => {
    const { edges, home } = await switchedOn(settings);
    await home.hang(200_000);
    await home.run(10_000);
    expect(edges()).toEqual(offAt(Math.max(5, seconds)));
    expect(trips(home)).toHaveLength(edges().length);
  });

  it(`waits ${Math.max(90, seconds)} s for the next peer at a planned restart`, async () => {
    const { edges, home } = await switchedOn(settings);
    await home.restart(200_000);
    expect(edges()).toEqual(offAt(Math.max(90, seconds)));
  });
});

describe("the output guard", () => {
  it("lets a thermostat resume after a hang", async () => {
    const { edges, home } = await switchedOn();
    await home.add("air", { kind: "sensor", chip: "bme280" });
    await home.addRule("heat", {
      thermostat: { sensor: "air", output: "load", target: 25, minOffSeconds: 0 },
    });
    await home.hang(20_000);
    await home.run(10_000);
    expect(edges()).toEqual(["18 off at 5 s", "18 on at 20 s"]);
    expect(trips(home)).toHaveLength(1);
  });

  it("ends a pulse during a hang without an alert", async () => {
    const { edges, home } = await switchedOn({ pulseMs: 2_000 });
    await home.hang(20_000);
    await home.run(2_000);
    expect([edges(), trips(home)]).toEqual([offAt(2), []]);
    expect((await home.set("load", "on")).values).toEqual({ on: 1 });
  });

  it("ignores a hang of three seconds", async () => {
    const { edges, home } = await switchedOn({ class: "heater" });
    await home.run(900);
    await home.hang(3_000);
    await home.run(10_000);
    expect(edges()).toEqual([]);
  });

  it("gives no more time to peers that keep crashing during their start", async () => {
    const { edges, home } = await switchedOn({ class: "heater" });
    home.pinsDelayMs = 5_000;
    await home.restart();
    for (let count = 0; count < 5; count++) await home.crash(20_000);
    expect(edges()).toEqual(offAt(90));
  });
});

describe("a shutter", () => {
  async function closedShutter(): Promise<Home> {
    const home = await Home.start(1, { isGuarded: true });
    await home.add("shutter", { kind: "cover", openGpio: 5, closeGpio: 6, travelSeconds: 10 });
    await home.set("shutter", "close");
    await home.run(12_000);
    return home;
  }

  it.each([
    {
      target: 20,
      stopsAt: 2,
      position: 20,
      claim: "knows its position if the guard has ended its run on time",
    },
    {
      target: 80,
      stopsAt: 5,
      position: undefined,
      claim: "has no position if the guard has cut its run short",
    },
  ])("after a hang, $claim", async ({ position, stopsAt, target }) => {
    const home = await closedShutter();
    await home.set("shutter", target);
    const edges = home.board.record();
    await home.hang(20_000);
    await home.run(5_000);
    expect(edges()).toEqual([`5 off at ${stopsAt} s`]);
    expect((await home.state("shutter")).values["position"]).toBe(position);
  });

  it("pauses for a planned restart", async () => {
    const home = await closedShutter();
    await home.set("shutter", "open");
    const edges = home.board.record();
    await home.run(4_000);
    await home.restart();
    expect([describeCover(await home.state("shutter")), edges()]).toEqual(["opening", ["5 off at 4 s"]]);
    expect((await home.state("shutter")).values["position"]).toBe(40);
  });
});

describe("a peer", () => {
  it("switches outputs off before it waits for a stalled disk at a stop", async () => {
    const { edges, home } = await switchedOn({ unattendedSeconds: "forever" });
    home.mesh.stallDisk(0, 20_000);
    await home.end();
    expect(edges()).toEqual(offAt(0));
  });

  it("switches an unguarded output off before it waits for the mesh at a start", async () => {
    const { home } = await switchedOn({ afterRestart: "last" });
    const seen: number[] = [];
    home.board.guard.powerOff();
    home.mesh.catchUp = async () => {
      await new Promise<void>((resolve) => void home.clock.setTimer(resolve, 5));
      seen.push(home.board.valueAt(18));
      return true;
    };
    await home.crash();
    seen.push(home.board.valueAt(18));
    expect(seen).toEqual([0, 1]);
  });
});

describe.each(["crash", "hang"] as const)("a program's pin, during a %s,", (fault) => {
  it.each([
    ["goes safe when its lease ends", { ttlMs: 30_000 }, 30],
    ["goes safe when its watchdog expires", { ttlMs: 30_000, watchdogMs: 10_000 }, 10],
    ["stays as it is with onExpire: hold", { ttlMs: 30_000, onExpire: "hold" }, Infinity],
  ] as const)("%s", async (_claim, terms, seconds) => {
    const home = await Home.start(1, { isGuarded: true });
    await home.call(reservePin, {
      node: nodeIdOf(0),
      resource: "GPIO18",
      mode: { kind: "output", initial: "high" },
      onExpire: "low",
      ...terms,
    });
    const edges = home.board.record();
    await home[fault](60_000);
    await home.run(1_000);
    expect([edges(), trips(home)]).toEqual([offAt(seconds), []]);
  });
});
