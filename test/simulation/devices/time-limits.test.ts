import type { DeviceSettings } from "@pi-controller/devices/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const MAX_ON_SECONDS = 120;

/** A pump that a block pauses within five seconds of losing its sensor. */
async function homeWith(pump: Partial<DeviceSettings> = {}, { isGuarded = false } = {}): Promise<Home> {
  const home = await Home.start(1, { isGuarded });
  await home.add("pump", { kind: "switch", gpio: 17, maxOnSeconds: MAX_ON_SECONDS, ...pump });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
  await home.addRule("guard", { while: { device: "air", above: 28 }, block: ["pump"], staleAfterSeconds: 5 });
  await home.run(4_000);
  return home;
}

/** Lets time pass. @returns for how many seconds the pump was on */
async function secondsOn(home: Home, seconds: number): Promise<number> {
  let count = 0;
  for (let second = 0; second < seconds; second++) {
    await home.run(1_000);
    if (home.pins().level(17) === "high") count++;
  }
  return count;
}

/** Runs the pump, loses the sensor for a while, and runs the pump again. @returns for how many seconds the pump was on */
async function runWithDropout(home: Home): Promise<number> {
  await home.set("pump", "on");
  const before = await secondsOn(home, 40);
  home.setTemperature("unplugged");
  const during = await secondsOn(home, 30);
  home.setTemperature(20);
  return before + during + (await secondsOn(home, 10));
}

function expectWholeLimit(seconds: number): void {
  expect(seconds).toBeLessThanOrEqual(MAX_ON_SECONDS + 1);
  expect(seconds).toBeGreaterThan(MAX_ON_SECONDS - 5);
}

describe("an output that a lost sensor has paused is on for its maxOn in total", () => {
  it.each(["last", "on"] as const)(
    "across a new timed command and a power cut, with afterRestart: %s",
    async (afterRestart) => {
      const home = await homeWith({ afterRestart });
      const before = await runWithDropout(home);
      await home.set("pump", "on", 600);
      await home.reboot();
      expectWholeLimit(before + (await secondsOn(home, 150)));
    },
  );

  it("across a power cut", async () => {
    const home = await homeWith({ afterRestart: "last" });
    const before = await runWithDropout(home);
    await home.reboot();
    expectWholeLimit(before + (await secondsOn(home, 150)));
  });

  it("across a restart during which the guard keeps it on", async () => {
    const home = await homeWith({}, { isGuarded: true });
    const before = await runWithDropout(home);
    await home.restart(0);
    expectWholeLimit(before + (await secondsOn(home, 150)));
  });
});

describe("a command that waits for a block's sensor after a power cut does not renew maxOn", () => {
  async function waitingHome(forSeconds: number | undefined, isGuarded: boolean): Promise<Home> {
    const home = await homeWith({ afterRestart: "last" }, { isGuarded });
    await home.set("pump", "on", forSeconds);
    await home.run(60_000);
    home.setTemperature("unplugged");
    await home.crash(10_000);
    return home;
  }

  async function expectRestOfLimit(home: Home): Promise<void> {
    home.setTemperature(20);
    const seconds = await secondsOn(home, 150);
    expect(seconds).toBeLessThanOrEqual(50);
    expect(seconds).toBeGreaterThan(30);
  }

  it("if it is timed", async () => {
    await expectRestOfLimit(await waitingHome(600, false));
  });

  it("if the peer restarts meanwhile", async () => {
    const home = await waitingHome(undefined, true);
    await home.restart(0);
    await expectRestOfLimit(home);
  });
});

it("writes nothing to the card when a command is repeated after a lost sensor has paused it", async () => {
  const home = await homeWith({ afterRestart: "last" });
  await runWithDropout(home);
  const { writes } = home.machine().statesFile;
  for (let repeat = 0; repeat < 3; repeat++) {
    await home.set("pump", "on");
    await home.run(2_000);
  }
  expect(home.machine().statesFile.writes).toBe(writes);
});

describe("an output that a standing rule keeps on", () => {
  async function keptHome(pump: Partial<DeviceSettings> = {}): Promise<Home> {
    const home = await homeWith(pump);
    await home.addRule("drain", {
      while: { device: "air", above: 10 },
      keep: [{ device: "pump", value: "on" }],
    });
    return home;
  }

  it.each(["power cut", "shutdown"] as const)("has only the rest of its maxOn after a %s", async (how) => {
    const home = await keptHome();
    const before = await secondsOn(home, 70);
    await home.reboot(undefined, how);
    const total = before + (await secondsOn(home, 150));
    expect(total).toBeLessThanOrEqual(MAX_ON_SECONDS);
    expect(total).toBeGreaterThanOrEqual((MAX_ON_SECONDS * 5) / 6);
  });

  it("trips although power cuts keep interrupting it", async () => {
    const home = await keptHome({ class: "pump" });
    for (let cut = 0; cut < 3; cut++) {
      await home.run(50_000);
      await home.reboot();
    }
    expect(await secondsOn(home, 10)).toBe(0);
    expect((await home.state("pump")).protection?.trip).toMatchObject({ cause: "time-limit" });
  });

  it.each(["power cut", "shutdown"] as const)(
    "stays off after its maxOn and a %s, until the rule begins anew",
    async (how) => {
      const home = await keptHome();
      await home.run(130_000);
      await home.reboot(undefined, how);
      expect(await secondsOn(home, 150)).toBe(0);
      home.setTemperature(5);
      await home.run(4_000);
      home.setTemperature(20);
      expectWholeLimit(await secondsOn(home, 150));
    },
  );

  it("has its whole maxOn after a long outage", async () => {
    const home = await keptHome();
    await home.run(70_000);
    await home.reboot(() => home.run(15 * 60_000));
    expectWholeLimit(await secondsOn(home, 150));
  });

  it("has its whole maxOn if the rule has ended during a power cut, and begins minutes later", async () => {
    const home = await keptHome();
    await home.run(130_000);
    await home.reboot(async () => home.setTemperature(5));
    await home.run(150_000);
    home.setTemperature(20);
    expectWholeLimit(await secondsOn(home, 150));
  });

  it("writes nothing to the card in the first sixth of its maxOn", async () => {
    const home = await keptHome();
    const { writes } = home.machine().statesFile;
    await home.run(12_000);
    home.setTemperature(5);
    await home.run(6 * 60_000);
    expect(home.machine().statesFile.writes).toBe(writes);
  });
});
