import { updateDevice } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import type { RuleInput } from "@pi-controller/rules/contract";
import { HOUR_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { closedShutter, garage, garageThatIs, plannedReboot, pulsesIn, setContact, text } from "./covers.ts";
import type { Home } from "./home.ts";

describe("a door whose node crashes", () => {
  async function closingDoor(): Promise<Home> {
    const home = await garageThatIs("open");
    await home.set("garage", "close");
    await home.run(1_000);
    return home;
  }

  const warningOf = (home: Home) => home.directory().stateOf("garage").warning;

  it("gets no second pulse while it is still moving", async () => {
    const home = await closingDoor();
    await home.crash(2_000);
    await home.set("garage", "close");
    expect(await pulsesIn(home, 1_000)).toBe(0);
  });

  it("is reported as stuck at its original deadline", async () => {
    const home = await closingDoor();
    await home.crash(10_000);
    expect(warningOf(home)).toBeUndefined();
    await home.run(4_000);
    expect(warningOf(home)).toMatch("did not close");
  });

  it("waits at most its travel time if the clock has gone back", async () => {
    const home = await closingDoor();
    home.machine().clockErrorMs = -3_600_000;
    await home.crash();
    await home.run(15_000);
    expect(warningOf(home)).toMatch("did not close");
  });

  it("is still reported as stuck", async () => {
    const home = await closingDoor();
    await home.run(20_000);
    await home.crash();
    expect(warningOf(home)).toMatch("did not close");
  });

  it("is not stuck if it opened, and was closed again meanwhile", async () => {
    const home = await garageThatIs("closed");
    await home.set("garage", "open");
    await setContact(home, "open");
    home.kill();
    await home.setContact(13, "closed");
    await home.run(60_000);
    await home.begin();
    expect([text(home, "garage"), warningOf(home)]).toEqual(["closed", undefined]);
  });
});

type Body = Omit<RuleInput, "name">;

async function positionAtRest(home: Home): Promise<string | undefined> {
  await home.run(13_000);
  return text(home);
}

describe("a shutter that is moving when its node goes down", () => {
  type Step = (home: Home) => Promise<unknown>;

  async function openingShutter(settings: Parameters<typeof closedShutter>[0] = {}): Promise<Home> {
    const home = await closedShutter(settings);
    await home.set("shutter", 80);
    await home.run(3_000);
    return home;
  }

  it.each<[string, string, Step]>([
    ["80 % open", "a restart", (home) => home.restart()],
    ["80 % open", "a reboot", plannedReboot],
    ["30 % open", "an hour's shutdown", (home) => home.reboot(() => home.run(HOUR_MS), "shutdown")],
    ["position unknown", "a crash", (home) => home.crash()],
  ])("shows %s after %s", async (expected, _outage, interrupt) => {
    const home = await openingShutter();
    await interrupt(home);
    expect(await positionAtRest(home)).toBe(expected);
  });

  it("stays halted if it is a gate", async () => {
    const home = await openingShutter({ class: "gate" });
    await home.restart();
    expect(await positionAtRest(home)).toBe("30 % open");
  });

  it.each<[string, Step]>([
    ["a person's stop", (home) => home.set("shutter", "stop")],
    ["an edit", (home) => home.call(updateDevice, { name: "shutter", travelSeconds: 20 })],
    [
      "an emergency stop",
      async (home) => {
        await home.call(stopPins, { id: nodeIdOf(0) });
        await home.call(clearStop, { id: nodeIdOf(0) });
      },
    ],
  ])("stays halted if %s comes before the clock is confirmed", async (_event, intervene) => {
    const home = await openingShutter();
    await home.reboot(async () => void (home.isClockSet = false), "shutdown");
    await intervene(home);
    home.confirmTime();
    expect(await positionAtRest(home)).toBe("30 % open");
  });
});

describe("a condition that begins during a power cut", () => {
  const hot = { device: "air", above: 28 };
  const keep = [
    { device: "shutter", value: "open" },
    { device: "garage", value: "close" },
  ];

  it.each<[string, Body]>([
    ["standing", { while: hot, keep }],
    [
      "triggered",
      {
        when: { type: "reading", ...hot, forSeconds: 1 },
        actions: keep.map((each) => ({ type: "set", ...each })),
      },
    ],
  ])("moves a shutter, but not a door: %s", async (_form, rule) => {
    const home = await closedShutter();
    await home.add("garage", garage);
    await home.add("air", { kind: "sensor", chip: "bme280" });
    await home.addRule("vent", rule);
    await home.reboot(async () => home.setTemperature(30));
    expect([await pulsesIn(home, 14_000), text(home)]).toEqual([0, "open"]);
  });
});

describe("a shutter that has missed its time", () => {
  const timeIn = (home: Home, hours: number): string =>
    new Date(home.clock.now() + hours * HOUR_MS).toISOString().slice(11, 16);

  /** @param moves by the hours from now */
  async function scheduled(moves: Record<number, string | number>, more: Body = {}): Promise<Home> {
    const home = await closedShutter();
    await home.add("terrace", { kind: "contact", gpio: 4 });
    for (const [hours, value] of Object.entries(moves)) {
      const when = { type: "time", at: timeIn(home, Number(hours)), timeZone: "UTC" } as const;
      await home.addRule(`in-${hours}`, {
        when,
        actions: [{ type: "set", device: "shutter", value }],
        ...more,
      });
    }
    return home;
  }

  it.each<[string, Record<number, string | number>, number, string]>([
    ["catches up", { 1: "open" }, 3, "open"],
    ["catches up until the opposite time", { 1: "open", 17: "close" }, 16, "open"],
    ["follows only the latest missed time", { 1: "open", 2: 50 }, 3, "50 % open"],
    ["stays if the latest missed action is a toggle", { 1: "open", 2: "toggle" }, 3, "closed"],
    ["stays after 12 hours if no rule moves it back", { 1: "open" }, 14, "closed"],
  ])("%s", async (_claim, moves, hoursDown, expected) => {
    const home = await scheduled(moves);
    await home.reboot(() => home.run(hoursDown * HOUR_MS));
    expect(await positionAtRest(home)).toBe(expected);
  });

  it.each([
    ["off", "open"],
    ["on", "closed"],
  ])("obeys an if that needs an open contact to be %s", async (is, expected) => {
    const home = await scheduled({ 1: "open" }, { if: { device: "terrace", is } });
    await home.reboot(() => home.run(2 * HOUR_MS));
    expect(await positionAtRest(home)).toBe(expected);
  });

  it("does not catch up again after another power cut", async () => {
    const home = await scheduled({ 1: "open" });
    await home.reboot(() => home.run(2 * HOUR_MS));
    await home.set("shutter", "close");
    await positionAtRest(home);
    await home.reboot();
    expect(await positionAtRest(home)).toBe("closed");
  });

  it.each(["a time", "a window"])(
    "stays where a person put it before the clock could tell of %s",
    async (form) => {
      const home = await scheduled(form === "a time" ? { 1: "open" } : {});
      home.timeZone = "UTC";
      const window = { after: timeIn(home, 1), before: timeIn(home, 5) };
      if (form === "a window")
        await home.addRule("day", { while: window, keep: [{ device: "shutter", value: "open" }] });
      home.isClockSet = false;
      await home.reboot(() => home.run(2 * HOUR_MS));
      await home.set("shutter", 50);
      home.confirmTime();
      expect(await positionAtRest(home)).toBe("50 % open");
    },
  );
});
