import type { DeviceInfo } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { HOUSE, MINUTE, TestHome } from "../testing/test-home.ts";

/** Starts a rule that alerts, and lets it wait a minute for a contact on MQTT. */
async function waitingFor(to: string | undefined, device: Partial<DeviceInfo> = {}): Promise<TestHome> {
  const home = await TestHome.start();
  home.addDevice({
    name: "cellar",
    displayName: "cellar",
    node: HOUSE,
    kind: "contact",
    class: "leak",
    mqtt: true,
    channels: [
      {
        name: "closed",
        type: "binary",
        unit: "",
        decimals: 0,
        words: device.class === "door" ? undefined : ["dry", "wet"],
      },
    ],
    ...device,
  });
  await home.create({
    when: { type: "change", device: "cellar", to },
    actions: [{ type: "alert", title: "Look" }],
  });
  await home.clock.advance(MINUTE);
  return home;
}

it.each<[string, string | undefined, Partial<DeviceInfo>, number, number]>([
  ["a leak fires a rule once", "wet", {}, 1, 1],
  ["a leak fires a rule for any change", undefined, {}, 1, 1],
  ["a leak fires a rule although the contact has no class", "on", { class: undefined }, 1, 1],
  ["a leak through the API fires a rule", "wet", { kind: "sensor", source: "api", mqtt: false }, 1, 1],
  ["an open door fires a rule", "open", { class: "door" }, 0, 1],
  ["a dry floor fires nothing", "dry", {}, 0, 0],
  ["a closed door fires nothing", "closed", { class: "door" }, 1, 0],
  ["a wired contact fires nothing", "wet", { mqtt: false }, 1, 0],
])("the first report of %s", async (_claim, to, device, value, alerts) => {
  const home = await waitingFor(to, device);
  await home.feed("cellar", value, value);
  expect(home.alerts).toHaveLength(alerts);
});

it.each([
  ["is replayed", undefined],
  ["is older than the rule", 2 * MINUTE],
])("a first alarm state that %s fires nothing", async (_case, ageMs) => {
  const home = await waitingFor("wet");
  const at = ageMs === undefined ? undefined : new Date(home.clock.now() - ageMs).toISOString();
  home.setState("cellar", { status: "ok", values: { closed: 1 }, at });
  await home.clock.advance(MINUTE);
  expect(home.alerts).toEqual([]);
});
