import { expect, it } from "vitest";
import { Home } from "./home.ts";

const BRIDGE = "zigbee2mqtt/bridge/state";

it.each([
  ["sounds the siren soon after the bridge has started", BRIDGE, 5_000, 120, 1],
  ["sounds no siren if a starting bridge replays it", BRIDGE, 5_000, undefined, 0],
  ["sounds no siren if it is replayed for Home Assistant", "homeassistant/status", 30_000, 120, 0],
])("a leak sensor's first wet %s", async (_claim, topic, delayMs, linkquality, on) => {
  const home = await Home.start();
  await home.add("leak", { kind: "contact", class: "leak", mqtt: { zigbee2mqtt: "leak" } });
  await home.add("siren", { kind: "switch", gpio: 17 });
  await home.addRule("flood", {
    when: { type: "change", device: "leak", to: "wet" },
    actions: [{ type: "set", device: "siren", value: "on" }],
  });
  home.broker.publish(topic, "online");
  await home.run(delayMs);
  home.broker.publish("zigbee2mqtt/leak", { water_leak: true, linkquality });
  await home.run(1_000);
  expect((await home.state("siren")).values).toEqual({ on });
});
