import { type DeviceSettings, deleteDevice, updateDevice } from "@pi-controller/devices/contract";
import { listReservations, releasePin, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Home } from "./home.ts";

const GPIOS = { up: 17, down: 22 } as const;
const relay = (name: keyof typeof GPIOS): DeviceSettings => ({
  kind: "switch",
  gpio: GPIOS[name],
  interlock: "shutter",
});

async function shutter(settings: Partial<DeviceSettings> = {}): Promise<Home> {
  const home = await Home.start();
  for (const name of ["up", "down"] as const) await home.add(name, { ...relay(name), ...settings });
  await home.run(settings.deadTimeMs ?? 500);
  return home;
}

/** Its relay `up` is on, and no write reaches that pin any more. */
async function stuckShutter(): Promise<Home> {
  const home = await shutter();
  await home.set("up", "on");
  home.pins().failWrites(GPIOS.up, Infinity);
  // After a failed write the owner sets the line up again, which would switch it off too.
  const { gpio } = home.mesh.peer(0).hardware;
  const configure = gpio.configure.bind(gpio);
  vi.spyOn(gpio, "configure").mockImplementation((lines) =>
    lines.has(GPIOS.up)
      ? Promise.reject(new MeshError("UNAVAILABLE", "The chip is silent"))
      : configure(lines),
  );
  onTestFinished(() => repair(home));
  return home;
}

function repair(home: Home): void {
  home.pins().failWrites(GPIOS.up, 0);
  vi.restoreAllMocks();
}

/** The relays that are on, such as "up". */
function closed(home: Home): string {
  return Object.entries(GPIOS)
    .flatMap(([name, gpio]) => (home.pins().level(gpio) === "high" ? name : []))
    .join();
}

function byRule(home: Home, name: string, value: "on" | "off" | "toggle", forSeconds?: number): void {
  void home.directory().operate(name, { value, forSeconds }, { type: "rule", name: "evening" });
}

/** Which relays are on after each of these waits, in ms. */
async function closedAfter(home: Home, ...waitsMs: number[]): Promise<string[]> {
  const states: string[] = [];
  for (const waitMs of waitsMs) {
    await home.run(waitMs);
    states.push(closed(home));
  }
  return states;
}

describe("an interlock", () => {
  it("switches one output off, waits for the dead time, and switches the other on", async () => {
    const home = await shutter();
    await home.set("up", "on");
    byRule(home, "down", "on");
    expect(await closedAfter(home, 0, 499, 1)).toEqual(["", "", "down"]);
    expect((await home.state("up")).reason).toEqual({ source: "interlock", text: "down was switched on" });
  });

  it("responds to a command after a short dead time", async () => {
    const home = await shutter();
    await home.set("up", "on");
    expect((await home.set("down", "on")).values).toEqual({ on: 1 });
  });

  it("responds at once if the dead time is long, and says what it is waiting for", async () => {
    const home = await shutter();
    await home.call(updateDevice, { name: "up", deadTimeMs: 10_000 });
    await home.run(10_000);
    await home.set("up", "on");
    expect(await home.set("down", "on")).toMatchObject({
      values: { on: 0 },
      reason: { source: "interlock", until: expect.any(String), overruled: { text: "ada wants it on" } },
    });
    expect(await closedAfter(home, 9_900, 100)).toEqual(["", "down"]);
  });

  it("keeps the dead time after an output was switched off by a command", async () => {
    const home = await shutter();
    await home.set("up", "on");
    byRule(home, "up", "off");
    await home.run(200);
    byRule(home, "down", "on");
    expect(await closedAfter(home, 299, 1)).toEqual(["", "down"]);
  });

  it("needs no dead time to switch the same output on again", async () => {
    const home = await shutter();
    await home.set("up", "on");
    await home.set("up", "off");
    byRule(home, "up", "on");
    expect(await closedAfter(home, 0)).toEqual(["up"]);
  });

  it("leaves an output on when the other is switched off", async () => {
    const home = await shutter();
    await home.set("up", "on");
    await home.set("down", "off");
    expect(closed(home)).toBe("up");
  });

  it.each(["off", "toggle"] as const)(
    "lets %s cancel a command that waits for the dead time",
    async (value) => {
      const home = await shutter();
      await home.set("up", "on");
      byRule(home, "down", "on");
      await home.run(100);
      byRule(home, "down", value);
      expect(await closedAfter(home, 1_000)).toEqual([""]);
    },
  );

  it("runs a timed command for its full duration, and does not return to the other output", async () => {
    const home = await shutter();
    await home.set("up", "on");
    byRule(home, "down", "on", 2);
    expect(await closedAfter(home, 2_499, 1, 5_000)).toEqual(["down", "", ""]);
  });

  it("lets the last of several simultaneous commands win, even without a dead time", async () => {
    const home = await shutter({ deadTimeMs: 0 });
    await home.set("up", "on");
    const changes = home.recordSwitching();
    for (const name of ["down", "up", "down"]) byRule(home, name, "on");
    await home.run(0);
    expect(changes).toEqual(["up 0", "down 1"]);
  });

  it("rejects a command if the other output does not go off, and does not run it later", async () => {
    const home = await shutter();
    await home.set("up", "on");
    home.pins().failWrites(GPIOS.up, 3);
    await expect(home.set("down", "on")).rejects.toThrow("interlocked with up, which did not switch off");
    expect(await closedAfter(home, 10_000)).toEqual([""]);
  });

  describe.each<[string, (home: Home) => Promise<unknown>]>([
    ["deleted", (home) => home.call(deleteDevice, { name: "up" })],
    ["moved to another pin", (home) => home.call(updateDevice, { name: "up", gpio: 23 })],
    ["inverted", (home) => home.call(updateDevice, { name: "up", activeLow: true })],
    [
      "made a contact",
      (home) => home.call(updateDevice, { name: "up", kind: "contact", gpio: 17, replace: true }),
    ],
  ])("whose output is to be %s", (_what, change) => {
    it("rejects the change while the output is stuck on", async () => {
      const home = await stuckShutter();
      await expect(change(home)).rejects.toThrow("up did not switch off, so it cannot be deleted or rewired");
      await expect(home.set("down", "on")).rejects.toThrow("interlocked with up, which did not switch off");
      expect(closed(home)).toBe("up");
      repair(home);
      await change(home);
      await home.set("down", "on");
      expect((await home.state("down")).values).toEqual({ on: 1 });
    });
  });

  it("lets an output be deleted that goes off at the second attempt", async () => {
    const home = await shutter();
    await home.set("up", "on");
    home.pins().failWrites(GPIOS.up, 1);
    await home.call(deleteDevice, { name: "up" });
    expect(closed(home)).toBe("");
  });

  it("refuses to delete an output that an emergency stop could not switch off", async () => {
    const home = await stuckShutter();
    await home.call(stopPins, { id: nodeIdOf(0) }).catch(() => {});
    await expect(home.call(deleteDevice, { name: "up" })).rejects.toThrow("up did not switch off");
  });

  it("lets an output be deleted during an emergency stop that began before the node's start", async () => {
    const home = await shutter();
    await home.call(stopPins, { id: nodeIdOf(0) });
    await home.crash();
    await home.call(deleteDevice, { name: "up" });
    expect(await home.names()).toEqual(["down"]);
  });

  it("lets a stuck output be deleted once it is taken out", async () => {
    const home = await stuckShutter();
    await home.call(updateDevice, { name: "up", unset: ["interlock"] });
    await home.call(deleteDevice, { name: "up" });
    expect((await home.set("down", "on")).values).toEqual({ on: 1 });
  });

  it("keeps the others off after the pin of a stuck output is released by force", async () => {
    const home = await stuckShutter();
    await expect(home.set("up", "off")).rejects.toThrow();
    const { items } = await home.call(listReservations, {});
    const id = items.find(({ name }) => name === "up")?.id ?? "";
    await home.call(releasePin, { id, force: "true" }).catch(() => {});
    await home.run(40_000);
    await expect(home.set("down", "on")).rejects.toThrow("interlocked with up, which did not switch off");
  });

  it("keeps the dead time after an output that was on is deleted", async () => {
    const home = await shutter();
    await home.set("up", "on");
    await home.call(deleteDevice, { name: "up" });
    byRule(home, "down", "on");
    expect(await closedAfter(home, 400, 100)).toEqual(["", "down"]);
  });

  it("switches off an output that joins it", async () => {
    const home = await shutter();
    await home.call(updateDevice, { name: "down", deadTimeMs: 100 });
    await home.call(updateDevice, { name: "down", unset: ["interlock"] });
    for (const name of ["up", "down"]) await home.set(name, "on");
    await home.call(updateDevice, { name: "down", interlock: "shutter" });
    expect(closed(home)).toBe("up");
  });

  it("warns on both outputs when a mistyped name splits it", async () => {
    const home = await shutter();
    expect((await home.state("up")).warning).toBeUndefined();
    const { state } = await home.call(updateDevice, { name: "down", interlock: "shuter" });
    expect([state.warning, (await home.state("up")).warning]).toEqual([
      "No other output is in its interlock, shuter",
      "No other output is in its interlock, shutter",
    ]);
  });

  it("keeps the dead time after a restart, and restores only one output", async () => {
    const home = await shutter({ afterRestart: "last" });
    await home.set("up", "on");
    const before = JSON.parse(home.machine().statesFile.text ?? "") as Record<
      string,
      { output: { value: number } }
    >;
    for (const { output } of Object.values(before)) output.value = 1;
    home.machine().statesFile.text = JSON.stringify(before);
    await home.crash();
    expect(await closedAfter(home, 0, 500)).toEqual(["", "up"]);
  });

  it("resumes a command that was waiting for the dead time after a restart", async () => {
    const home = await shutter({ afterRestart: "last", deadTimeMs: 10_000 });
    await home.set("up", "on");
    await home.set("down", "on");
    await home.crash();
    expect(await closedAfter(home, 0, 10_000)).toEqual(["", "down"]);
  });

  it("does not pulse an output whose maximum on time expires in the dead time after a restart", async () => {
    const home = await shutter({ afterRestart: "last", deadTimeMs: 10_000, maxOnSeconds: 5 });
    await home.set("up", "on");
    await home.crash();
    const changes = home.recordSwitching();
    await home.run(11_000);
    expect(changes).toEqual([]);
  });

  it("counts the maximum on time from the end of the dead time, also after a power cut", async () => {
    const home = await shutter({ afterRestart: "last", deadTimeMs: 10_000, maxOnSeconds: 60 });
    await home.set("up", "on");
    await home.set("down", "on");
    expect(await closedAfter(home, 9_000, 2_000)).toEqual(["", "down"]);
    await home.reboot();
    expect(await closedAfter(home, 58_000, 2_000)).toEqual(["down", ""]);
  });

  it("writes nothing to the card when a rule repeats its command during the dead time", async () => {
    const home = await shutter({ afterRestart: "last", deadTimeMs: 10_000, maxOnSeconds: 60 });
    await home.set("up", "on");
    await home.set("down", "on");
    await home.run(2_000);
    const { writes } = home.machine().statesFile;
    for (let repeat = 0; repeat < 3; repeat++) {
      byRule(home, "down", "on");
      await home.run(2_000);
    }
    expect(home.machine().statesFile.writes).toBe(writes);
  });

  it("holds a thermostat's output off while a command has the other on", async () => {
    const home = await shutter();
    await home.add("air", { kind: "sensor", chip: "bme280" });
    await home.addRule("heat", { thermostat: { sensor: "air", output: "up", target: 30, minOffSeconds: 0 } });
    byRule(home, "down", "on", 10);
    expect(await closedAfter(home, 500, 10_000, 500)).toEqual(["down", "", "up"]);
  });

  it("lets the first of two thermostats keep its output on", async () => {
    const home = await shutter();
    await home.add("air", { kind: "sensor", chip: "bme280" });
    for (const output of ["down", "up"])
      await home.addRule(output, { thermostat: { sensor: "air", output, target: 30 } });
    expect(await closedAfter(home, 120_000)).toEqual(["down"]);
    expect((await home.rule("up")).activity).toContain("up is held off: interlocked with down, which is on");
  });

  it.each<[string, number, DeviceSettings]>([
    ["afterRestart", 0, { ...relay("down"), afterRestart: "on" }],
    ["deadTimeMs", 0, { kind: "switch", gpio: 22, deadTimeMs: 100 }],
    ["interlock", 0, { ...relay("down"), kind: "servo" }],
    ["interlock", 1, relay("down")],
  ])("rejects an invalid %s on node %i", async (field, node, settings) => {
    const home = await Home.start(2);
    await home.add("up", { ...relay("up"), afterRestart: "on" });
    await home.run(1_000);
    await expect(home.add("down", settings, node)).rejects.toMatchObject({
      details: { fields: [{ field }] },
    });
  });
});
