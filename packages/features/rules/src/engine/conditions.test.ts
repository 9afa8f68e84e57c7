import { describe, expect, it, vi } from "vitest";
import {
  type Condition,
  disableRule,
  explainRule,
  listRules,
  previewRule,
  type RuleInput,
} from "../contract/index.ts";
import { HOUSE, MINUTE, TestHome } from "../testing/test-home.ts";

type Body = Omit<RuleInput, "name">;
const HOUR = 60 * MINUTE;
const timeZone = "Europe/Berlin";
const berlin = { latitude: 52.52, longitude: 13.4 };
const alert = { type: "alert", title: "Look" } as const;
const set = (device: string, value: "on" | "off") => ({ type: "set", device, value }) as const;
const wait = (forSeconds: number) => ({ type: "wait", forSeconds }) as const;
const closing = { type: "change", device: "door", to: "closed" } as const;
const hot: Condition = { device: "air", above: 28, hysteresis: 1 };
const keepLamp = (condition: Condition): Body => ({
  while: condition,
  keep: [{ device: "lamp", value: "on" }],
});
const explanationOf = (home: TestHome) => home.call(explainRule, { name: "rule" }, { at: HOUSE });

/** Starts at 01:00 on a Monday. */
async function homeWith(rule?: Body): Promise<TestHome> {
  const home = await TestHome.start();
  home.node("house").setPlace({ location: berlin, timeZone });
  if (rule !== undefined) await home.create(rule);
  return home;
}

it("explains that a value is the last known one while its node is out of reach", async () => {
  const home = await homeWith({ while: { device: "pump", is: "on" }, block: ["lamp"] });
  home.setState("pump", { status: "unknown", values: {}, lastValues: { on: 0 } });
  expect((await explanationOf(home)).condition).toMatchObject([
    { holds: false, detail: expect.stringContaining("last known value, because its node is out of reach") },
  ]);
});

describe("a standing rule", () => {
  it("holds until the reading has gone back by the hysteresis", async () => {
    const home = await homeWith(keepLamp(hot));
    const wanted: unknown[] = [];
    for (const celsius of [27.5, 28.5, 27.5, 26.9])
      wanted.push(await home.feed("air", celsius).then(() => home.wanted("lamp")));
    expect(wanted).toEqual([undefined, "on", "on", undefined]);
  });

  it("keeps counting a duration through one failed read", async () => {
    const home = await homeWith(keepLamp({ ...hot, forSeconds: 30 }));
    await home.hold(30, 20);
    await home.fail("air");
    await home.hold(30, 9);
    expect(home.wanted("lamp")).toBeUndefined();
    await home.hold(30, 1);
    expect(home.wanted("lamp")).toBe("on");
  });

  it.each([
    ["off", undefined, "off"],
    ["on", "on", undefined],
    ["keep", "on", "off"],
  ] as const)("follows onStale: %s while its sensor is stale", async (onStale, lamp, heater) => {
    const keep = [
      { device: "lamp", value: "on" },
      { device: "heater", value: "off" },
    ];
    const home = await homeWith({ while: hot, keep, onStale });
    await home.feed("air", 30);
    await home.clock.advance(MINUTE);
    expect([home.wanted("lamp"), home.wanted("heater")]).toEqual([lamp, heater]);
  });

  it("ignores an unknown part if another one settles the result", async () => {
    const home = await homeWith(keepLamp({ any: [hot, { device: "door", is: "open" }] }));
    await home.clock.advance(MINUTE);
    expect(home.wanted("lamp")).toBe("on");
  });

  it("counts its off delay from the last time that the condition ended", async () => {
    const home = await homeWith({ ...keepLamp({ device: "door", is: "closed" }), offDelaySeconds: 10 });
    await home.feed("door", 1, 0, 0, 0, 1, 0);
    await home.clock.advance(8_999);
    expect(home.wanted("lamp")).toBe("on");
    await home.clock.advance(1);
    expect(home.wanted("lamp")).toBeUndefined();
  });

  it("begins exactly when its window opens", async () => {
    const home = await homeWith(keepLamp({ after: "01:30", before: "03:00" }));
    await home.clock.advance(Date.parse("2026-01-05T00:30Z") - home.clock.now() - 1);
    expect(home.wanted("lamp")).toBeUndefined();
    await home.clock.advance(1);
    expect(home.wanted("lamp")).toBe("on");
  });

  it("follows a jump of the clock", async () => {
    const home = await homeWith(keepLamp({ after: "02:00", before: "03:00" }));
    home.node("house").clock.jumpTo(home.clock.now() + HOUR);
    await home.clock.advance(MINUTE / 2);
    expect(home.wanted("lamp")).toBe("on");
  });

  it("follows a change of the mesh's time zone at once", async () => {
    const home = await homeWith(keepLamp({ after: "02:00", before: "03:00" }));
    home.node("house").setPlace({ location: berlin, timeZone: "Europe/Helsinki" });
    expect(home.wanted("lamp")).toBe("on");
  });

  it("reports a time zone that its node does not know", async () => {
    const home = await homeWith(keepLamp({ after: "00:30", before: "06:00" }));
    home.node("house").setPlace({ location: berlin, timeZone: "Europe/Atlantis" });
    await home.clock.advance(MINUTE);
    expect(home.wanted("lamp")).toBeUndefined();
    expect((await home.rule()).problem).toContain("does not know the time zone Europe/Atlantis");
  });

  it("compares with the current value of another device", async () => {
    const home = await homeWith();
    const channels = [{ name: "value", type: "gauge", unit: "°C", decimals: 0 } as const];
    home.addDevice({ name: "limit", displayName: "Limit", node: HOUSE, kind: "sensor", channels });
    await home.create(keepLamp({ device: "air", above: "limit" }));
    await home.feed("air", 20);
    await home.feed("limit", 25, 15);
    expect(home.wanted("lamp")).toBe("on");
  });

  it("is suspended when a device of its condition gets another unit", async () => {
    const home = await homeWith(keepLamp(hot));
    const channels = [{ name: "temperature", type: "gauge", unit: "°F", decimals: 0 } as const];
    home.deleteDevice("air");
    home.addDevice({ name: "air", displayName: "air", node: HOUSE, kind: "sensor", channels });
    expect((await home.rule()).status).toBe("suspended");
  });
});

describe("a triggered rule with an if", () => {
  const unlessHot: Body = { when: closing, if: { not: hot }, actions: [set("lamp", "on")] };

  it("says why it did not fire, also after a restart", async () => {
    const home = await homeWith(unlessHot);
    await home.feed("air", 30);
    await home.feed("door", 1);
    await home.restart("house");
    await home.clock.advance(1_000);
    expect(home.isOn("lamp")).toBe(false);
    expect((await explanationOf(home)).outcomes).toMatchObject([
      { type: "skipped", reason: "“the temperature of air is above 28 °C” holds (30 °C)" },
    ]);
  });

  it("waits for the first reading", async () => {
    const home = await homeWith(unlessHot);
    await home.feed("door", 1);
    expect(home.isOn("lamp")).toBe(false);
    await home.feed("air", 20);
    expect(home.isOn("lamp")).toBe(true);
  });

  it("does not fire for a first reading that comes too late", async () => {
    const home = await homeWith(unlessHot);
    await home.feed("door", 1);
    await home.clock.advance(MINUTE);
    await home.feed("air", 20);
    expect(home.isOn("lamp")).toBe(false);
  });

  it("skips its outputs if its contact changes back before the first reading", async () => {
    const home = await homeWith(unlessHot);
    await home.feed("door", 1, 0);
    await home.feed("air", 20);
    expect(home.isOn("lamp")).toBe(false);
  });

  it("sees the value that has triggered it", async () => {
    const home = await homeWith({ ...unlessHot, if: { device: "door", is: "closed" } });
    await home.feed("door", 1);
    expect(home.isOn("lamp")).toBe(true);
  });
});

it("fires once before sunrise, although the location is corrected afterwards", async () => {
  const home = await homeWith({ when: { type: "time", at: "sunrise-1h" }, actions: [alert] });
  const { nextFiringAt } = await explanationOf(home);
  expect(nextFiringAt).toMatch(/^2026-01-05T06:1/);
  await home.clock.advance(6.5 * HOUR);
  home.node("house").setPlace({ location: { ...berlin, longitude: 7 }, timeZone });
  await home.clock.advance(HOUR);
  expect(home.alerts.map(({ at }) => at)).toEqual([nextFiringAt]);
});

it("fires at the next sunset although it caught up on the last one only that morning", async () => {
  const home = await homeWith({ when: closing, actions: [alert] });
  const channels = [{ name: "position", type: "gauge" as const, unit: "%", decimals: 0 }];
  const cover = { canPosition: true, canStop: true };
  home.addDevice({ name: "shutter", displayName: "Shutter", node: HOUSE, kind: "cover", channels, cover });
  home.report("shutter", 100);
  const move = { type: "set", device: "shutter" } as const;
  await home.create({
    name: "down",
    when: { type: "time", at: "sunset" },
    actions: [{ ...move, value: "close" }],
  });
  await home.create({
    name: "up",
    when: { type: "time", at: "09:00" },
    actions: [{ ...move, value: "open" }],
  });
  const operate = vi.spyOn(home.devices, "operate");
  home.deny("ada", () => true);
  await home.clock.advance(30 * HOUR);
  home.deny("ada", () => false);
  await home.clock.advance(12 * HOUR);
  expect(operate.mock.calls.map(([, { value }]) => value)).toEqual(["close", "open", "close"]);
});

describe("a sequence", () => {
  const zones: Body = {
    when: closing,
    actions: [
      set("lamp", "on"),
      wait(10),
      set("lamp", "off"),
      set("heater", "on"),
      wait(10),
      set("heater", "off"),
    ],
  };

  it("starts again with a new firing, and switches off what the old run had on", async () => {
    const home = await homeWith(zones);
    await home.feed("door", 1, 0);
    await home.clock.advance(10_000);
    expect([home.isOn("lamp"), home.isOn("heater")]).toEqual([false, true]);
    await home.feed("door", 1);
    await home.clock.advance(8_000);
    expect([home.isOn("lamp"), home.isOn("heater")]).toEqual([true, false]);
  });

  it("leaves nothing on when its rule is disabled", async () => {
    const home = await homeWith(zones);
    await home.feed("door", 1);
    await home.call(disableRule, { name: "rule" }, { at: HOUSE });
    await home.clock.advance(15_000);
    expect([home.isOn("lamp"), home.isOn("heater")]).toEqual([false, false]);
    expect((await explanationOf(home)).outcomes.map(({ type }) => type)).toEqual(["interrupted", "fired"]);
  });

  it("does not write to the disk for each firing", async () => {
    const home = await TestHome.start();
    home.addMotionSensor("hall");
    await home.create({ ...zones, when: { type: "change", device: "hall", to: "on" } });
    await home.feed("hall", 1, 0);
    const disk = home.disks.get(HOUSE);
    await home.clock.advance(MINUTE);
    await home.feed("hall", 1, 0);
    expect(home.disks.get(HOUSE)).toBe(disk);
  });
});

describe("saving a rule", () => {
  it.each<[Body, string]>([
    [keepLamp({}), "while: needs one of device"],
    [keepLamp({ ...hot, after: "07:00" }), "cannot combine a device with a time window"],
    [keepLamp({ all: [{ device: "door", is: "wet" }] }), "while.all[0].is: must be on, off, open or closed"],
    [keepLamp({ device: "air", is: "on" }), "needs above or below"],
    [keepLamp({ device: "air", above: 30, below: 10 }), "while.below: must be more than 30"],
    [keepLamp({ after: "sunset+13h" }), "within 12 hours of sunset"],
    [keepLamp({ not: { not: { not: { not: hot } } } }), "at most 4 levels"],
    [keepLamp({ device: "lamp", is: "off" }), "rule → rule"],
    [{ ...keepLamp(hot), when: closing }, "while: cannot be combined with when"],
    [{ while: hot, keep: [{ device: "lamp", value: "toggle" }] }, "keep[0].value: must be on or off"],
    [{ when: closing, actions: [alert, wait(1)] }, "a wait must be followed"],
  ])("refuses %j", async (rule, message) => {
    await expect(homeWith(rule)).rejects.toThrow(message);
  });

  it("refuses sun times while the mesh has no location", async () => {
    const home = await TestHome.start();
    await expect(home.create(keepLamp({ after: "sunset" }))).rejects.toThrow("needs the mesh's location");
  });

  it("refuses standing rules that feed each other", async () => {
    const home = await homeWith(keepLamp({ device: "heater", is: "on" }));
    const back = {
      name: "back",
      while: { device: "lamp", is: "on" },
      keep: [{ device: "heater", value: "off" }],
    };
    await expect(home.create(back)).rejects.toThrow("back → rule → back");
  });

  it("needs the right to see the devices of its condition", async () => {
    const home = await homeWith();
    home.deny("ada", ({ name }) => name === "air");
    await expect(home.create(keepLamp({ not: hot }))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });
});

it("lists a rule under the devices of its condition", async () => {
  const home = await homeWith(keepLamp({ not: hot }));
  expect((await home.call(listRules, { device: "air" }, { at: HOUSE })).items).toHaveLength(1);
});

it("shows readings only to those who may see the devices", async () => {
  const home = await homeWith(keepLamp(hot));
  home.deny("ada", ({ name }) => name === "air");
  await expect(explanationOf(home)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});

it("previews each part of a draft", async () => {
  const home = await homeWith();
  await home.feed("air", 30);
  const draft = { name: "draft", ...keepLamp({ all: [hot, { after: "07:00", before: "sunset" }] }) };
  expect(await home.call(previewRule, draft, { at: HOUSE })).toMatchObject({
    text: "While the temperature of air is above 28 °C and it is between 07:00 and sunset, keep lamp on.",
    condition: [
      { depth: 0, holds: false },
      { depth: 1, holds: true, detail: "30 °C" },
      { depth: 1, holds: false, detail: "next from 2026-01-05 07:00" },
    ],
    nextWindowChangeAt: "2026-01-05T06:00:00.000Z",
  });
});

it("tells an output that a standing rule withdraws because its condition is unknown", async () => {
  const home = await TestHome.start();
  await home.create({ while: { device: "door", is: "open" }, keep: [{ device: "lamp", value: "on" }] });
  const demand = vi.spyOn(home.devices, "demand");
  await home.fail("door");
  expect(demand.mock.calls.map((call) => call[2])).toEqual([{ type: "interrupted" }, undefined]);
});
