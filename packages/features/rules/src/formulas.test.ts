import "@pi-controller/device-model/formula";
import { loadFormulas } from "@pi-controller/device-model/formula-input";
import { describe, expect, it } from "vitest";
import { findCycle } from "./cycles.ts";
import { all, type Body, deviceOf, is, keep, set, specNamed, when } from "./testing/sample-rules.ts";
import { HOUSE, TestHome } from "./testing/test-home.ts";
import { Analysis } from "./warnings/analysis.ts";

// The virtual clock does not wait for `import()`.
await loadFormulas();

const closed = is("door", "on");
const warm = { device: "air", above: "limit + 6" };
const whenWarm: Body = { when: { type: "reading", ...warm }, actions: [set("lamp", "on")] };

async function homeWithNumbers(): Promise<TestHome> {
  const home = await TestHome.start();
  for (const [name, unit] of Object.entries({ limit: "°C", delay: "min" })) {
    const channels = [{ name: "value", type: "gauge" as const, unit, decimals: 0 }];
    home.addDevice({ name, displayName: name, node: HOUSE, kind: "number", channels });
    home.report(name, 2);
  }
  return home;
}

describe("a formula in a rule", () => {
  it("is a threshold with a hysteresis", async () => {
    const home = await homeWithNumbers();
    await home.create(keep({ ...warm, hysteresis: "limit" }));
    const wanted = [];
    for (const celsius of [8, 8.1, 6.1, 6]) {
      await home.feed("air", celsius);
      wanted.push(home.wanted("lamp"));
    }
    expect(wanted).toEqual([undefined, "on", "on", undefined]);
  });

  it("fires a trigger when the threshold moves past the reading", async () => {
    const home = await homeWithNumbers();
    await home.create(whenWarm);
    await home.feed("air", 7);
    expect(home.isOn("lamp")).toBe(false);
    await home.feed("limit", 0);
    expect(home.isOn("lamp")).toBe(true);
  });

  it("makes a trigger's outputs safe when its input fails", async () => {
    const home = await homeWithNumbers();
    await home.create(whenWarm);
    await home.feed("air", 9);
    await home.fail("limit");
    expect(home.demands.get("lamp")).toMatchObject({ type: "fallback", value: "withdraw" });
  });

  it("is a duration in the unit of its device", async () => {
    const home = await homeWithNumbers();
    await home.create({ ...keep({ ...closed, forSeconds: "delay" }), offDelaySeconds: "delay / 2" });
    const wanted = [];
    for (const [door, seconds] of [
      [1, 119],
      [1, 2],
      [0, 59],
      [0, 2],
    ] as const) {
      home.report("door", door);
      await home.clock.advance(seconds * 1_000);
      wanted.push(home.wanted("lamp"));
    }
    expect(wanted).toEqual([undefined, "on", "on", undefined]);
  });

  it("puts values into an alarm, but not into its event", async () => {
    const home = await homeWithNumbers();
    await home.create({ while: closed, alert: { title: "At {limit + 0.5}", text: "{door}, {air}" } });
    await home.feed("door", 1, 1, 1);
    expect(home.alarms).toEqual(["At 2.5 °C: closed, unknown\ndoor: closed"]);
    expect(home.events.find(({ type }) => type === "rules.alarm.raised")?.data).toMatchObject({
      title: "Rule",
    });
  });

  it("gives an action its duration, and an alert its values", async () => {
    const home = await homeWithNumbers();
    await home.create(
      when(
        closed,
        { type: "set", device: "lamp", value: "on", forSeconds: "delay + 10s" },
        { type: "alert", severity: "info", title: "On for {delay}" },
      ),
    );
    home.report("door", 1);
    await home.clock.advance(129_000);
    expect([home.isOn("lamp"), home.alerts[0]?.title]).toEqual([true, "On for 2 min"]);
    await home.clock.advance(2_000);
    expect(home.isOn("lamp")).toBe(false);
  });

  it("is fitted to the range and step of its output", async () => {
    const home = await homeWithNumbers();
    const channel = {
      name: "value",
      type: "gauge",
      unit: "",
      decimals: 0,
      min: 0,
      max: 100,
      step: 5,
    } as const;
    home.addDevice({ name: "level", displayName: "level", node: HOUSE, kind: "number", channels: [channel] });
    await home.create(keep(is("door", "off"), "level", "limit * 21"));
    expect(home.wanted("level")).toBe("40");
    await home.feed("limit", 9);
    expect(home.wanted("level")).toBe("100");
  });

  const uses: [string, Body][] = [
    ["when.above", whenWarm],
    ["while.all[0].hysteresis", keep(all({ device: "air", above: 1, hysteresis: "limit" }))],
    ["while.forSeconds", keep({ ...closed, forSeconds: "limit * 1m" })],
    ["offDelaySeconds", { ...keep(closed), offDelaySeconds: "limit * 1m" }],
    ["alert.text", { while: closed, alert: { title: "Look", text: "{limit}" } }],
    ["actions[0].title", when(closed, { type: "alert", severity: "info", title: "{limit}" })],
  ];

  it.each(uses)("needs the right to see its devices in %s", async (_field, body) => {
    const home = await homeWithNumbers();
    home.deny("kim", ({ name }) => name === "limit");
    await expect(home.create(body, "kim")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("keeps its rule running, but withholds a value that the author may no longer see", async () => {
    const home = await homeWithNumbers();
    await home.create({ while: closed, alert: { title: "{limit} and {delay}" } }, "kim");
    home.deny("kim", ({ name }) => name === "limit");
    await home.feed("door", 1, 1, 1);
    expect(home.alarms).toEqual([expect.stringContaining("{limit} and 2 min")]);
  });

  it("sends braces that name no device as typed, like release 0.2.0", async () => {
    const home = await TestHome.start();
    await home.create(
      when(closed, { type: "alert", severity: "info", title: "{urgent} {Call Ann!} {1.50}" }),
    );
    await home.feed("door", 1, 1, 1);
    expect(home.alerts[0]?.title).toBe("{urgent} {Call Ann!} {1.50}");
  });

  it("is refused with a mistake about a device in an alert", async () => {
    const home = await TestHome.start();
    await expect(home.create({ while: closed, alert: { title: "{air.wind}" } })).rejects.toThrow(
      "no channel wind",
    );
  });

  it.each(uses.filter(([field]) => !/text|title/.test(field)))(
    "is refused with a missing device in %s",
    async (field, body) => {
      await expect((await TestHome.start()).create(body)).rejects.toMatchObject({
        details: { fields: [{ field, message: expect.stringContaining("no device named limit") }] },
      });
    },
  );

  it.each<[string, boolean, Body]>([
    ["two formula sensors", true, keep({ device: "cost", below: 10 })],
    ["a threshold", true, keep({ device: "air", above: "lamp * 50" })],
    ["a kept value", true, keep(closed, "dimmer", "dimmer + 1")],
    ["an average", false, keep({ device: "air", above: "average(max(load, 0), 1h) * 1" })],
    ["a duration", false, keep({ device: "cost", below: 10, forSeconds: 30 })],
    ["a value that is set once", false, when(closed, set("dimmer", "dimmer + 10"))],
  ])("makes a loop through %s: %s", (_what, isLoop, body) => {
    expect(findCycle(specNamed("rule", body), [], deviceOf) !== undefined).toBe(isLoop);
  });

  it.each<[boolean, Body]>([
    [false, keep(all(warm, { device: "air", below: "limit + 9" }))],
    [false, keep({ ...is("pump", "on"), forSeconds: "limit * 1m" })],
    [false, keep(all({ device: "air", above: 20, hysteresis: "limit" }, { device: "air", below: 19 }))],
    [true, keep(all({ ...closed, forSeconds: "limit * 1m" }, is("door", "off")))],
  ])("gets a warning only if no value could make it act (%#)", (isWarned, body) => {
    const rule = specNamed("rule", body);
    expect(new Analysis(deviceOf, [rule]).warningsOf(rule).length > 0).toBe(isWarned);
  });
});
