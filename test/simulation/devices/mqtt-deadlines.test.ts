// A plug that must fail safe has a deadline that holds without its node, or is refused.
import { type DeviceSettings, deleteDevice, updateDevice } from "@pi-controller/devices/contract";
import { type RuleInput, updateRule } from "@pi-controller/rules/contract";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { TasmotaPlug } from "../../support/tasmota-plug.ts";
import { backUp, recover } from "./backups.ts";
import { Home } from "./home.ts";

const name = "load";
const ESPHOME = { esphome: "shed/switch/load" };

describe.each<[string, Omit<RuleInput, "name">, string]>([
  ["thermostat rule", { thermostat: { sensor: "air", output: name, target: 20 } }, "thermostat.output"],
  ["block", { while: { device: "air", above: 40 }, block: [name] }, "block[0]"],
])("a %s on a plug without a timer", (_what, rule, field) => {
  async function homeWith(settings: Partial<DeviceSettings>): Promise<Home> {
    const home = await Home.start();
    await home.add("air", { kind: "sensor", chip: "bme280" });
    await home.add(name, { kind: "switch", mqtt: ESPHOME, ...settings });
    return home;
  }

  /** Only a backup can still bring such a rule. */
  async function restored(): Promise<Home> {
    const original = await homeWith({ mqtt: { ...ESPHOME, timer: false } });
    await original.addRule("rule", rule);
    const backup = new Map(await backUp(original));
    backup.set("devices", JSON.parse(JSON.stringify(backup.get("devices")).replace(',"timer":false', "")));
    const home = await Home.start();
    await recover(home, backup);
    return home;
  }

  it("is refused with the remedy", async () => {
    await expect((await homeWith({})).addRule("rule", rule)).rejects.toMatchObject({
      details: { fields: [{ field, message: expect.stringContaining("mqtt.timer: false") }] },
    });
  });

  it("is accepted if the plug may stay on unattended", async () => {
    const home = await homeWith({ unattendedSeconds: "forever" });
    expect(await home.addRule("rule", rule)).toMatchObject({ enabled: true });
  });

  it("cannot come about by an edit of the plug", async () => {
    const home = await homeWith({ mqtt: { tasmota: "plug" } });
    await home.addRule("rule", rule);
    await home.run(1_000);
    await expect(home.call(updateDevice, { name, mqtt: ESPHOME })).rejects.toThrow("has no timer");
  });

  it("raises a warning when it is restored from a backup", async () => {
    const problems = await (await restored()).problems();
    expect(problems).toContainEqual(expect.objectContaining({ key: "no timer load", severity: "warning" }));
  });

  it("stays editable once it is stored", async () => {
    const home = await restored();
    const edited = await home.call(updateRule, { name: "rule", displayName: "Mine", ...rule });
    expect(edited.displayName).toBe("Mine");
  });
});

describe.each<[string, Partial<TasmotaPlug>]>([
  ["shares its PowerOnState with a relay that is on", { powerOnState: 3, isOtherRelayOn: true }],
  ["lacks TimedPower", { hasTimedPower: false }],
])("a Tasmota heater that %s", (_what, traits) => {
  async function heating() {
    const home = await Home.start();
    const plug = Object.assign(home.broker.addPlug("plug", home.clock), traits);
    await home.add(name, { kind: "switch", class: "heater", mqtt: { tasmota: "plug" } });
    await home.set(name, "on");
    await home.run(10 * MINUTE_MS);
    return { home, plug };
  }

  it("stays on without a warning while its node runs", async () => {
    const { home, plug } = await heating();
    expect([plug.switchings.length, (await home.state(name)).warning]).toEqual([1, undefined]);
  });

  it("goes off by itself after a power cut that its node has not survived", async () => {
    const { home, plug } = await heating();
    home.kill();
    plug.losePower({ comesBackOn: true });
    await home.run(3 * MINUTE_MS);
    expect([plug.isOn, plug.powerOnState]).toEqual([false, traits.powerOnState ?? 0]);
  });

  it("loses that limit when it becomes a cooler", async () => {
    const { home, plug } = await heating();
    await home.call(updateDevice, { name, class: "cooler" });
    await home.run(1_000);
    expect(plug.pulseSeconds).toBe(0);
  });

  it("loses that limit when it is deleted", async () => {
    const { home, plug } = await heating();
    await home.call(deleteDevice, { name });
    expect(plug.pulseSeconds).toBe(0);
  });
});

describe("a Zigbee heater that shares its power-on setting with a relay that is on", () => {
  const address = { zigbee2mqtt: "relays" };

  /** @param other the settings of that relay, if it is a device */
  async function homeWith(other?: Partial<DeviceSettings>) {
    const home = await Home.start();
    const device = { state_l1: "OFF", state_l2: "ON", power_on_behavior: "previous" };
    const report = () => home.broker.publish("zigbee2mqtt/relays", device);
    home.broker.attach({
      onMessage(topic, payload) {
        if (topic === "zigbee2mqtt/relays/set") Object.assign(device, JSON.parse(payload));
        if (topic.startsWith("zigbee2mqtt/relays/")) report();
      },
    });
    await home.add(name, { kind: "switch", class: "heater", mqtt: { ...address, part: "l1", timer: true } });
    if (other) await home.add("other", { kind: "switch", mqtt: { ...address, part: "l2" }, ...other });
    await home.run(2 * MINUTE_MS);
    return { device, home, report };
  }

  it.each<[string, Partial<DeviceSettings> | undefined, string]>([
    ["an outlet", { class: "outlet" }, "off"],
    ["a device without a class", {}, "previous"],
    ["unknown", undefined, "previous"],
  ])("starts off only if a node restores that relay: %s", async (_, other, setting) => {
    expect((await homeWith(other)).device.power_on_behavior).toBe(setting);
  });

  it("has that outlet switched on again after the device's power cut", async () => {
    const { device, home, report } = await homeWith({ class: "outlet" });
    device.state_l2 = "OFF";
    home.broker.publish("zigbee2mqtt/bridge/event", {
      type: "device_announce",
      data: { friendly_name: "relays" },
    });
    report();
    await home.run(MINUTE_MS);
    expect(device).toMatchObject({ state_l1: "OFF", state_l2: "ON" });
  });

  it("has that outlet switched on again after a power cut of the whole house", async () => {
    const { device, home } = await homeWith({ class: "outlet" });
    await home.run(60 * MINUTE_MS);
    await home.reboot(async () => void (device.state_l2 = "OFF"), "power cut");
    await home.run(MINUTE_MS);
    expect(device).toMatchObject({ state_l1: "OFF", state_l2: "ON" });
  });
});
