// Crosses every class and connection of output with everything that can happen to it, using only default settings.
// Kinds, classes and MQTT dialects come from the product's schema, so a new one joins by itself.
import type { DeviceKind } from "@pi-controller/device-model";
import { mqttPresets } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { Home } from "../devices/home.ts";
import { type Connection, connectionsOf, connectLoads, type Load, outputKinds } from "./loads.ts";
import { beyondRateLimit } from "./rate-limit.ts";

/** Not taken from the product, whose list this checks. Any other class is expected to come back as it was. */
const DANGEROUS_CLASSES = ["heater", "pump", "valve"];
const DOOR_CLASSES = ["door", "garage", "gate"];
const WITHOUT_TIMER: readonly Connection[] = ["zigbee2mqtt", "esphome", "topic"];
/** Longer than any grace that the defaults give an output. */
const OUTAGE_MS = 3 * MINUTE_MS;
const RECOVERY_MS = 20_000;
const COMPRESSOR_REST_MS = 5 * MINUTE_MS;

function mustFailSafe({ settings }: Load): boolean {
  return ["cover", "servo"].includes(settings.kind) || DANGEROUS_CLASSES.includes(settings.class ?? "");
}

const namesOf = (loads: readonly Load[]) => loads.map(({ name }) => name);
const running = (loads: readonly Load[]) => namesOf(loads.filter((load) => load.isOn()));

/** A home in which a person has switched on every load that it accepts. */
async function switchedOn(kind: DeviceKind, connection: Connection) {
  const { home, loads: all } = await connectLoads(kind, connection);
  const refused: Load[] = [];
  for (const load of all)
    await home.add(load.name, load.settings).catch((error: unknown) => {
      expect(String(error)).toContain("timer");
      refused.push(load);
    });
  const loads = all.filter((load) => !refused.includes(load));
  await home.run(2_000);
  for (const { name } of loads) await home.set(name, kind === "cover" ? "open" : "on");
  await home.run(2_000);
  expect(running(loads)).toEqual(namesOf(loads));
  const [dangerous, harmless] = [loads.filter(mustFailSafe), loads.filter((load) => !mustFailSafe(load))];
  return { home, loads, dangerous, harmless, refused: namesOf(refused), all };
}

async function halt(home: Home, loads: readonly Load[], how: "shutdown" | "power cut"): Promise<void> {
  if (how === "shutdown") await home.end();
  else home.kill();
  home.board.guard.powerOff();
  for (const load of loads) load.onHalt(how);
  home.machine().bootId = "second";
}

/** How a node goes away, and how it comes back. */
const outages: Record<string, [(home: Home, loads: Load[]) => unknown, (home: Home) => unknown]> = {
  "a kill": [(home) => home.kill(), (home) => home.begin()],
  "a hang": [(home) => home.mesh.hub.pause(nodeIdOf(0)), (home) => home.mesh.hub.resume(nodeIdOf(0))],
  "a reboot": [(home, loads) => halt(home, loads, "shutdown"), (home) => home.begin()],
  "a power cut": [(home, loads) => halt(home, loads, "power cut"), (home) => home.begin()],
};

const setups = outputKinds.flatMap((kind) => connectionsOf(kind).map((each) => [kind, each] as const));

describe.each(setups)("with default settings, each class of %s (%s)", (kind, connection) => {
  const isPlug = mqttPresets.some((preset) => preset === connection);
  /** A plug's own timer runs for a minute. */
  const deadlineMs = isPlug ? MINUTE_MS + 5_000 : 10_000;

  it("is refused only if it must fail safe and nothing could end its run", async () => {
    const { all, refused } = await switchedOn(kind, connection);
    expect(refused).toEqual(WITHOUT_TIMER.includes(connection) ? namesOf(all.filter(mustFailSafe)) : []);
  });

  it.each(Object.entries(outages))("fails safe or comes back after %s", async (outage, [leave, comeBack]) => {
    const { dangerous, harmless, home, loads } = await switchedOn(kind, connection);
    await leave(home, loads);
    await home.run(deadlineMs);
    expect.soft(running(dangerous), "on without their node").toEqual([]);
    await home.run(OUTAGE_MS - deadlineMs);
    await comeBack(home);
    await home.run(RECOVERY_MS);
    // A shutter finishes the movement that an orderly reboot has interrupted. A door never moves unexpectedly.
    const mayResume = ({ settings }: Load) =>
      outage === "a reboot" && kind === "cover" && !DOOR_CLASSES.includes(settings.class ?? "");
    expect.soft(running(dangerous.filter((load) => !mayResume(load))), "on again by themselves").toEqual([]);

    const late = harmless.filter((load) => !load.isOn());
    await home.run(COMPRESSOR_REST_MS);
    const leftOff = late.filter((load) => load.settings.class !== "cooler" || !load.isOn());
    // The guard silences a siren whose node hangs.
    const mayStayOff = outage === "a hang" ? [undefined, "siren"] : [undefined];
    const withClass = leftOff.filter(({ settings }) => !mayStayOff.includes(settings.class));
    expect.soft(namesOf(withClass), "left off despite their class").toEqual([]);
    const trips = home.mesh.peer(0).events.filter(({ type }) => type === "gpio.guard.tripped");
    // The list of problems makes an incident of each trip.
    const pages = [
      ...(await home.problems()).map(({ page }) => page),
      ...trips.map(({ data }) => `devices/${(data as { name: string }).name}`),
    ];
    const unreported = leftOff.filter(({ name }) => !pages.includes(`devices/${name}`));
    expect.soft(namesOf(unreported), "left off without a problem").toEqual([]);
  });

  it("goes off at an emergency stop, and stays off when that is cleared", async () => {
    const { home, loads } = await switchedOn(kind, connection);
    await home.call(stopPins, { id: nodeIdOf(0) });
    expect(running(loads)).toEqual([]);
    await home.call(clearStop, { id: nodeIdOf(0) });
    await home.run(RECOVERY_MS);
    expect(running(loads)).toEqual([]);
  });

  it.each(["triggered", "standing"])(
    "goes off for a %s cut-off's lost input only if it must fail safe",
    async (form) => {
      const { home, loads } = await switchedOn(kind, connection);
      await home.add("air", { kind: "sensor", chip: "bme280", intervalSeconds: 2 });
      const hot = { device: "air", above: 40 };
      for (const { name: device } of loads) {
        const entry = { device, value: kind === "cover" ? "close" : "off" } as const;
        await home.addRule(
          device,
          form === "standing"
            ? { while: hot, keep: [entry] }
            : { when: { type: "reading", ...hot }, actions: [{ type: "set", ...entry }] },
        );
      }
      await home.run(5_000);
      expect(running(loads)).toEqual(namesOf(loads));
      home.setTemperature("unplugged");
      await home.run(30_000);
      // Neither end is a cover's safe state, so it finishes the movement that a person has asked for.
      expect(running(loads)).toEqual(
        namesOf(loads.filter((load) => kind === "cover" || !mustFailSafe(load))),
      );
    },
  );

  it("goes off, but not on, once its user's rate limit is exhausted", async () => {
    const { home, loads } = await switchedOn(kind, connection);
    const operate = beyondRateLimit(home);
    const [off, on] = kind === "cover" ? (["stop", "open"] as const) : (["off", "on"] as const);
    for (const { name } of loads) {
      await operate(name, off);
      await expect(operate(name, on)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    }
    await home.run(1_000);
    expect(running(loads)).toEqual([]);
  });
});
