import { type DeviceSettings, liftBlocks, resetDevice, updateDevice } from "@pi-controller/devices/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const isOn = (home: Home) => home.pins().level(17) === "high";
const causeOf = async (home: Home) => (await home.state("heater")).protection?.trip?.cause;
const reset = (home: Home, name = "heater") => home.call(resetDevice, { name });
const limited = { class: "heater", maxOnSeconds: 60 } as const;

async function homeWith(
  heater: Partial<DeviceSettings>,
  thermostat?: Partial<DeviceSettings>,
): Promise<Home> {
  const home = await Home.start(1, { isGuarded: true });
  await home.add("heater", { kind: "switch", gpio: 17, ...heater });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
  const regulation = { sensor: "air", output: "heater", target: 25, minOnSeconds: 0, minOffSeconds: 1 };
  if (thermostat) await home.add("climate", { kind: "thermostat", ...regulation, ...thermostat });
  return home;
}

async function readEach(
  home: Home,
  forMs: number,
  temperatures: readonly (number | "unplugged")[],
): Promise<void> {
  for (const temperature of temperatures) {
    home.setTemperature(temperature);
    await home.run(forMs);
  }
}

describe("the longest time on", () => {
  it.each<[Partial<DeviceSettings>, string | undefined]>([
    [{ class: "heater" }, "time-limit"],
    [{ class: "pump" }, "time-limit"],
    [{ class: "valve" }, "time-limit"],
    [{ afterMaxOn: "trip" }, "time-limit"],
    [{ class: "light" }, undefined],
    [{ class: "pump", afterMaxOn: "off" }, undefined],
  ])("leaves a new output with %j with the trip %s", async (settings, cause) => {
    const home = await homeWith({ maxOnSeconds: 60, ...settings });
    await home.set("heater", "on");
    await home.run(61_000);
    expect(await causeOf(home)).toBe(cause);
  });

  it("is only reported for a heater without tripsByDefault, even after an edit", async () => {
    const home = await homeWith(limited);
    const file = home.machine().definitionsFile;
    const { tripsByDefault: _new, ...record } = JSON.parse(file.text ?? "").devices[0];
    file.text = JSON.stringify({ devices: [record] });
    await home.crash();
    await home.call(updateDevice, { name: "heater", maxOnSeconds: 30 });
    await home.set("heater", "on");
    await home.run(31_000);
    expect([await causeOf(home), home.eventsOf("timed-out")]).toEqual([
      undefined,
      [{ name: "heater", seconds: 30 }],
    ]);
  });

  it("does not trip for a timed command of the same length", async () => {
    const home = await homeWith(limited);
    await home.set("heater", "on", 60);
    await home.run(61_000);
    expect(await causeOf(home)).toBeUndefined();
  });

  it("trips if it is reached during a planned restart", async () => {
    const home = await homeWith(limited, {});
    await home.run(55_000);
    await home.restart(10_000);
    await home.run(5_000);
    expect(await causeOf(home)).toBe("time-limit");
  });
});

describe("a tripped output", () => {
  async function trippedHome(): Promise<Home> {
    const home = await homeWith(limited, {});
    await home.run(65_000);
    return home;
  }

  it.each<[string, (home: Home) => Promise<unknown>]>([
    ["a crash", (home) => home.crash()],
    ["a restart", (home) => home.restart()],
    ["an edit", (home) => home.call(updateDevice, { name: "heater", unset: ["maxOnSeconds"] })],
    ["being switched off", (home) => home.set("heater", "off")],
  ])("stays off after %s", async (_what, act) => {
    const home = await trippedHome();
    await act(home);
    await home.run(10_000);
    await expect(home.set("heater", "on")).rejects.toThrow(
      "heater was tripped because it reached its time limit",
    );
    expect(isOn(home)).toBe(false);
  });

  it.each(["heater", "climate"])("follows its thermostat again once %s is reset", async (name) => {
    const home = await trippedHome();
    await reset(home, name);
    await home.crash();
    await home.run(5_000);
    expect(isOn(home)).toBe(true);
  });

  it("does not return to a person's command after a reset", async () => {
    const home = await homeWith(limited);
    await home.set("heater", "on");
    await home.run(61_000);
    expect((await reset(home)).values).toEqual({ on: 0 });
  });

  it("cannot be lifted", async () => {
    const home = await trippedHome();
    await expect(home.call(liftBlocks, { name: "heater", forSeconds: 60 })).rejects.toThrow(
      "reset it instead",
    );
  });
});

describe("a block with a manual reset", () => {
  async function guardedHome(): Promise<Home> {
    const home = await homeWith({}, {});
    await home.addRule("overheat", {
      while: { device: "air", above: 60 },
      block: ["heater"],
      reset: "manual",
    });
    return home;
  }

  it("outlasts its condition", async () => {
    const home = await guardedHome();
    await readEach(home, 4_000, [70, 20]);
    expect([isOn(home), await causeOf(home)]).toEqual([false, "block"]);
  });

  it("does not trip for a lost reading", async () => {
    const home = await guardedHome();
    await readEach(home, 30_000, ["unplugged", 20]);
    expect(isOn(home)).toBe(true);
  });

  it("cannot be reset while its condition holds", async () => {
    const home = await guardedHome();
    await readEach(home, 4_000, [70]);
    await expect(reset(home)).rejects.toThrow("it is still blocked by rule overheat");
  });

  it("can be lifted after its condition has ended, so that a pump can be primed", async () => {
    const home = await guardedHome();
    await readEach(home, 4_000, [70, 20]);
    await home.call(liftBlocks, { name: "heater", forSeconds: 60 });
    await reset(home);
    await readEach(home, 4_000, [70]);
    expect(await causeOf(home)).toBeUndefined();
  });

  it("trips its output if the node loses its rules", async () => {
    const home = await guardedHome();
    home.machine().rulesFile.text = undefined;
    await home.crash();
    await home.run(5_000);
    expect([isOn(home), await causeOf(home)]).toEqual([false, "lost-rule"]);
  });
});

describe("a thermostat that expects a rise", () => {
  const rising = { riseWithinSeconds: 100 };

  it.each<[string, number[], string | undefined]>([
    ["stays the same", [20, 20], "no-rise"],
    ["only jitters", [20, 20.2, 20, 20.2], "no-rise"],
    ["stops rising", [20, 21, 22, 22, 22], "no-rise"],
    ["rises slowly", [20, 20.5, 21, 21.5], undefined],
    ["dips before it rises", [12, 13, 14, 15], undefined],
    ["stays just at the target", [20, 25, 25, 25], undefined],
  ])("judges a reading that %s", async (_what, temperatures, cause) => {
    const home = await homeWith({}, rising);
    await readEach(home, 60_000, temperatures);
    expect(await causeOf(home)).toBe(cause);
  });

  it.each<[string, number[], string | undefined]>([
    ["noise", [21, 20, 21, 20, 21], "no-rise"],
    ["a sharp drop", [21, 15, 16, 17, 18], undefined],
  ])("judges the recovery from %s", async (_what, temperatures, cause) => {
    const home = await homeWith({}, rising);
    await readEach(home, 30_000, temperatures);
    expect(await causeOf(home)).toBe(cause);
  });

  it("adds up runs that a time limit separates", async () => {
    const home = await homeWith({ maxOnSeconds: 30 }, rising);
    await home.run(120_000);
    expect(await causeOf(home)).toBe("no-rise");
  });

  it("counts from when a higher target starts the heating", async () => {
    const home = await homeWith({}, { ...rising, target: 18 });
    await home.run(200_000);
    await home.set("climate", 25);
    await home.run(90_000);
    expect(isOn(home)).toBe(true);
  });

  it("gets its whole time again after a reset", async () => {
    const home = await homeWith({}, rising);
    await home.run(110_000);
    await reset(home);
    await home.run(90_000);
    expect(isOn(home)).toBe(true);
  });

  it("expects a fall if it cools", async () => {
    const home = await homeWith({}, { ...rising, mode: "cool", target: 5 });
    await readEach(home, 60_000, [19, 18, 17]);
    expect(isOn(home)).toBe(true);
    await readEach(home, 60_000, [18, 19]);
    expect(await causeOf(home)).toBe("no-rise");
  });
});
