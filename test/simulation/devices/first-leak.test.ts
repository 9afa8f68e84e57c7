import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const BRIDGE = "zigbee2mqtt/bridge/state";
const TOPIC = "zigbee2mqtt/cellar";

async function homeWithSiren(sensorClass: "leak" | "window"): Promise<Home> {
  const home = await Home.start();
  await home.add("cellar", { kind: "contact", class: sensorClass, mqtt: { zigbee2mqtt: "cellar" } });
  await home.add("siren", { kind: "switch", gpio: 17 });
  await home.addRule("alarm", {
    when: { type: "change", device: "cellar", to: sensorClass === "leak" ? "wet" : "open" },
    actions: [{ type: "set", device: "siren", value: "on" }],
  });
  return home;
}

it.each([
  ["just as the bridge comes online", BRIDGE, 100, 120],
  ["from a bridge that sends no link quality", BRIDGE, 5_000, undefined],
  ["when the replay for Home Assistant is due", "homeassistant/status", 30_000, 120],
])("a leak sensor's first wet sounds the siren %s", async (_claim, topic, delayMs, linkquality) => {
  const home = await homeWithSiren("leak");
  home.broker.publish(topic, "online");
  await home.run(delayMs);
  home.broker.publish(TOPIC, { water_leak: true, linkquality });
  await home.run(1_000);
  expect((await home.state("siren")).values).toEqual({ on: 1 });
});

it("the replay of a known leak does not sound the siren again", async () => {
  const home = await homeWithSiren("leak");
  home.broker.publish(TOPIC, { water_leak: true, linkquality: 120 });
  await home.run(1_000);
  await home.set("siren", "off");
  await home.restart();
  home.broker.publish(BRIDGE, "online");
  home.broker.publish(TOPIC, { water_leak: true, linkquality: null });
  await home.run(1_000);
  expect((await home.state("siren")).values).toEqual({ on: 0 });
});

it("an open window in the cache of a starting bridge sounds no siren", async () => {
  const home = await homeWithSiren("window");
  home.broker.publish(BRIDGE, "online");
  await home.run(1_000);
  home.broker.publish(TOPIC, { contact: false, linkquality: null });
  await home.run(1_000);
  expect((await home.state("siren")).values).toEqual({ on: 0 });
});

describe.each([
  ["a restart", (home: Home) => home.restart()],
  ["a power cut", (home: Home) => home.reboot(() => home.run(600_000))],
  ["an outage of the bridge", bridgeOutage],
])("after %s, which may have hidden its end,", (_outage, interrupt) => {
  async function sirenAfterSecondReport(sensorClass: "leak" | "window", report: object) {
    const home = await homeWithSiren(sensorClass);
    home.broker.publish(TOPIC, { ...report, linkquality: 120 });
    await home.run(1_000);
    await home.set("siren", "off");
    await interrupt(home);
    await home.run(70_000);
    home.broker.publish(TOPIC, { ...report, linkquality: 110 });
    await home.run(1_000);
    return (await home.state("siren")).values;
  }

  it("a leak that is reported again sounds the siren again", async () => {
    expect(await sirenAfterSecondReport("leak", { water_leak: true })).toEqual({ on: 1 });
  });

  it("a window that is still open does not", async () => {
    expect(await sirenAfterSecondReport("window", { contact: false })).toEqual({ on: 0 });
  });
});

it("a leak that is reported again without a gap sounds the siren once", async () => {
  const home = await homeWithSiren("leak");
  home.broker.publish(TOPIC, { water_leak: true, linkquality: 120 });
  await home.run(1_000);
  await home.set("siren", "off");
  home.broker.publish(TOPIC, { water_leak: true, linkquality: 110 });
  await home.run(1_000);
  expect((await home.state("siren")).values).toEqual({ on: 0 });
});

it("a leak that is reported again after a failure sounds the siren again", async () => {
  const home = await homeWithSiren("leak");
  home.broker.publish(TOPIC, { water_leak: true, linkquality: 120 });
  await home.run(1_000);
  await home.set("siren", "off");
  home.broker.publish(TOPIC, { water_leak: "unavailable", linkquality: 120 });
  await home.run(1_000);
  home.broker.publish(TOPIC, { water_leak: true, linkquality: 110 });
  await home.run(1_000);
  expect((await home.state("siren")).values).toEqual({ on: 1 });
});

async function bridgeOutage(home: Home): Promise<void> {
  home.broker.publish(BRIDGE, "offline");
  await home.run(10_000);
  home.broker.publish(BRIDGE, "online");
  home.broker.publish(TOPIC, { water_leak: true, contact: false, linkquality: null });
}
