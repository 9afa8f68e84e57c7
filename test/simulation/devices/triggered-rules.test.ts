import { type DeviceSettings, updateDevice } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { deleteRule, type RuleInput } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

type Body = Omit<RuleInput, "name">;
const node = { id: nodeIdOf(0) };
const set = (value: "on" | "off" | "toggle", forSeconds?: number): Pick<Body, "actions"> => ({
  actions: [{ type: "set", device: "fan", value, forSeconds }],
});
const hot: Body = { when: { type: "reading", device: "air", above: 28 }, ...set("on") };
const cool: Body = { when: { type: "reading", device: "air", below: 26 }, ...set("off") };
const at = (time: string, value: "on" | "off"): Body => ({
  when: { type: "time", at: time, timeZone: "Europe/Berlin" },
  ...set(value),
});

const isOn = (home: Home) => home.pins().level(17) === "high";

async function homeWith(rules: Record<string, Body>, fan: Partial<DeviceSettings> = {}): Promise<Home> {
  const home = await Home.start();
  await home.add("fan", { kind: "switch", gpio: 17, ...fan });
  await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
  for (const [name, rule] of Object.entries(rules)) await home.addRule(name, rule);
  return home;
}

async function isOnAt(home: Home, temperature: number | "unplugged"): Promise<boolean> {
  home.setTemperature(temperature);
  await home.run(temperature === "unplugged" ? 20_000 : 2_000);
  return isOn(home);
}

/** @returns whether the fan is on after the stop was cleared */
async function isOnAfterStop(
  home: Home,
  meanwhile: () => Promise<unknown> = async () => {},
): Promise<boolean> {
  await home.call(stopPins, node);
  await meanwhile();
  expect(isOn(home)).toBe(false);
  await home.call(clearStop, node);
  await home.run(1_100);
  return isOn(home);
}

describe("after an emergency stop, a rule", () => {
  it("switches on again if its condition still holds, and says so beforehand", async () => {
    const home = await homeWith({ hot, cool });
    await isOnAt(home, 35);
    const announce = async () =>
      expect((await home.state("fan")).reason?.overruled).toEqual({ text: "rule hot wants it on", value: 1 });
    expect(await isOnAfterStop(home, announce)).toBe(true);
    expect(await isOnAt(home, 27)).toBe(true);
  });

  it("switches on if its condition began during the stop", async () => {
    const home = await homeWith({ hot });
    expect(await isOnAfterStop(home, () => isOnAt(home, 35))).toBe(true);
  });

  it("switches on again although another rule has set the output since", async () => {
    const home = await homeWith({ hot });
    await isOnAt(home, 35);
    await home.directory().operate("fan", { value: "on" }, { type: "rule", name: "morning" });
    expect(await isOnAfterStop(home)).toBe(true);
  });

  it("switches on again if it had waited for a contact", async () => {
    const home = await homeWith({});
    await home.add("float", { kind: "contact", gpio: 27 });
    await home.addRule("full", {
      when: { type: "change", device: "float", to: "off", forSeconds: 5 },
      ...set("on"),
    });
    await home.run(5_000);
    expect(await isOnAfterStop(home)).toBe(true);
  });

  it("leaves the output off if its condition ended during the stop", async () => {
    const home = await homeWith({ hot });
    await isOnAt(home, 35);
    expect(await isOnAfterStop(home, () => isOnAt(home, 27))).toBe(false);
  });

  it("does not override a user who switched the output off, and says why it is off", async () => {
    const home = await homeWith({ hot });
    await isOnAt(home, 35);
    await home.set("fan", "off");
    expect(await isOnAfterStop(home)).toBe(false);
    expect((await home.rule("hot")).activity).toBe("The condition is met, but fan is off: set by ada");
  });

  it.each<[string, Body, Partial<DeviceSettings>]>([
    ["toggle", { ...hot, ...set("toggle") }, {}],
    ["timed command", { ...hot, ...set("on", 600) }, {}],
    ["pulse", hot, { pulseMs: 60_000 }],
  ])("does not replay a missed %s", async (_what, rule, fan) => {
    const home = await homeWith({ rule }, fan);
    expect(await isOnAfterStop(home, () => isOnAt(home, 35))).toBe(false);
  });
});

describe("a rule whose condition holds", () => {
  it("switches on again after a fault of the output", async () => {
    const home = await homeWith({ hot });
    home.pins().failWrites(17, 1);
    await isOnAt(home, 35);
    expect([await isOnAt(home, 35), (await home.rule("hot")).status]).toEqual([true, "active"]);
  });

  it("switches on an output that was moved to another pin", async () => {
    const home = await homeWith({ hot });
    await isOnAt(home, 35);
    await home.call(updateDevice, { name: "fan", gpio: 22 });
    expect([isOn(home), home.pins().level(22)]).toEqual([false, "high"]);
  });

  it("cannot keep an output on beyond its maximum on time", async () => {
    const home = await homeWith({ hot }, { maxOnSeconds: 10 });
    await isOnAt(home, 35);
    await home.run(10_000);
    expect([isOn(home), await isOnAfterStop(home)]).toEqual([false, false]);
  });

  it("reaches an output that is still starting", async () => {
    const home = await homeWith({ hot });
    await isOnAt(home, 35);
    await home.crash();
    expect(isOn(home)).toBe(true);
  });
});

describe("a rule whose author is removed", () => {
  it("switches off what it has switched on", async () => {
    const home = await homeWith({ hot, cool });
    await isOnAt(home, 35);
    home.removeAsStolen("ada");
    expect(await isOnAt(home, 35)).toBe(false);
  });

  it("does not get its output back after a restart", async () => {
    const home = await homeWith({ hot }, { afterRestart: "last" });
    await isOnAt(home, 35);
    home.kill();
    home.removeAsStolen("ada");
    await home.begin();
    expect(isOn(home)).toBe(false);
  });

  it("leaves on what a person has switched on", async () => {
    const home = await homeWith({ hot });
    await home.set("fan", "on");
    home.removeAsStolen("ada");
    expect(await isOnAt(home, 35)).toBe(true);
  });
});

describe("when its input is lost and returns, a rule", () => {
  it("switches off and on again, even if another rule uses that input", async () => {
    const home = await homeWith({ hot, cool: { ...cool, staleAfterSeconds: 5 } });
    const states = [await isOnAt(home, 35), await isOnAt(home, "unplugged"), await isOnAt(home, 35)];
    expect(states).toEqual([true, false, true]);
  });

  it("does not undo a later command", async () => {
    const home = await homeWith({ hot });
    await isOnAt(home, 35);
    await home.set("fan", "off");
    await isOnAt(home, "unplugged");
    expect(await isOnAt(home, 35)).toBe(false);
  });

  it("yields to a user's command in the meantime", async () => {
    const home = await homeWith({ hot });
    await isOnAt(home, "unplugged");
    await home.set("fan", "on");
    expect([await isOnAt(home, "unplugged"), await isOnAt(home, 20)]).toEqual([true, true]);
  });

  it("with onStale on keeps its output on only while the input is lost", async () => {
    const home = await homeWith({ hot: { ...hot, onStale: "on" } });
    await isOnAt(home, 20);
    expect([await isOnAt(home, "unplugged"), await isOnAt(home, 20)]).toEqual([true, false]);
  });

  it("with onStale on no longer keeps its output on once it is deleted", async () => {
    const home = await homeWith({ hot: { ...hot, onStale: "on" } }, { afterRestart: "last" });
    await isOnAt(home, "unplugged");
    await home.call(deleteRule, { name: "hot" });
    expect(isOn(home)).toBe(false);
  });
});

describe("time rules", () => {
  const setClock = (home: Home, time: string) => {
    home.machine().clockErrorMs = Date.parse(time) - home.clock.now();
  };

  async function homeAt(
    time: string,
    rules: Record<string, Body>,
    fan?: Partial<DeviceSettings>,
  ): Promise<Home> {
    const home = await homeWith({}, fan);
    setClock(home, time);
    for (const [name, rule] of Object.entries(rules)) await home.addRule(name, rule);
    return home;
  }

  it.each([
    ["a", "b"],
    ["b", "a"],
  ])(
    "that coincide because of daylight saving leave a valve shut (%s opens, %s shuts)",
    async (open, shut) => {
      const home = await homeAt("2027-03-28T00:59:30Z", {
        [shut]: at("03:00", "off"),
        [open]: at("02:30", "on"),
      });
      const changes = home.recordSwitching();
      await home.run(60_000);
      expect([changes, (await home.rule(open)).lastFiredAt]).toEqual([[], expect.any(String)]);
    },
  );

  it("fire at midnight if daylight saving skips the last hour of the day", async () => {
    const when = { type: "time", at: "23:30", timeZone: "America/Nuuk" } as const;
    const home = await homeAt("2027-03-28T00:59:30Z", { late: { when, ...set("on") } });
    await home.run(60_000);
    expect(isOn(home)).toBe(true);
  });

  it("leave an output on if its node was down through an off time and the next on time", async () => {
    const rules = { open: at("06:00", "on"), shut: at("22:00", "off") };
    const home = await homeAt("2027-01-05T20:00:00Z", rules, { afterRestart: "last" });
    await home.set("fan", "on");
    setClock(home, "2027-01-06T06:00:00Z");
    await home.crash();
    expect(isOn(home)).toBe(true);
  });

  it("that are overdue after a restart apply in chronological order", async () => {
    const home = await homeAt("2027-01-05T05:00:00Z", { a: at("06:03", "on"), b: at("06:02", "off") });
    await home.crash(4 * 60_000);
    expect(isOn(home)).toBe(true);
  });

  it("switch off after a clock jump, however late", async () => {
    const home = await homeAt("2027-01-05T04:59:50Z", { open: at("06:00", "on"), shut: at("06:30", "off") });
    await home.run(20_000);
    expect(isOn(home)).toBe(true);
    setClock(home, "2027-01-05T09:00:00Z");
    await home.run(30_000);
    expect(await home.state("fan")).toMatchObject({
      values: { on: 0 },
      reason: { text: "set by rule shut" },
    });
  });

  it("keep an output from returning to on if its node was down at the time to switch off", async () => {
    const home = await homeAt("2027-01-05T05:10:00Z", { shut: at("06:30", "off") }, { afterRestart: "last" });
    await home.set("fan", "on");
    setClock(home, "2027-01-05T09:00:00Z");
    await home.crash();
    expect([isOn(home), home.eventsOf("operated").slice(1)]).toEqual([false, []]);
  });

  it.each([
    ["resume after a power cut that ends before", "05:20", true],
    ["do not resume after a power cut that outlasts", "09:00", false],
  ])("%s the time to switch off", async (_, trueTime, expected) => {
    const rules = { open: at("06:00", "on"), shut: at("06:30", "off") };
    const home = await homeAt("2027-01-05T04:59:50Z", rules, { afterRestart: "last" });
    await home.run(20_000);
    home.machine().bootId = "second";
    home.isClockSet = false;
    await home.crash();
    expect(isOn(home)).toBe(false);
    setClock(home, `2027-01-05T${trueTime}:00Z`);
    home.confirmTime();
    await home.run(1);
    expect(isOn(home)).toBe(expected);
  });

  it("do not switch off what a person has switched on since the missed time", async () => {
    const home = await homeAt("2027-01-05T05:10:00Z", { shut: at("06:30", "off") }, { afterRestart: "last" });
    setClock(home, "2027-01-05T09:00:00Z");
    await home.set("fan", "on");
    await home.run(30_000);
    await home.crash();
    expect(isOn(home)).toBe(true);
  });
});

describe("a rule that has lost the input of its trigger", () => {
  it("does not undo a later command when an input of its `if` changes", async () => {
    const home = await homeWith({});
    await home.add("holiday", { kind: "switch", virtual: true });
    await home.addRule("vent", { ...hot, if: { device: "holiday", is: "off" }, onStale: "on" });
    await isOnAt(home, 20);
    expect(await isOnAt(home, "unplugged")).toBe(true);
    await home.set("fan", "off");
    await home.set("holiday", "on");
    await home.run(1_000);
    expect(isOn(home)).toBe(false);
  });
});
