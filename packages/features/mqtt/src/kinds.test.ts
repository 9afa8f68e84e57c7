import type { Channel, DeviceInfo, DeviceState } from "@pi-controller/device-model";
import { describe, expect, it } from "vitest";
import { BridgeFixture, device } from "./bridge.fixture.ts";
import type { DiscoveryConfig } from "./discovery/announcement.ts";

const gauge = (name: string, unit: string, more: Partial<Channel> = {}): Channel => ({
  name,
  type: "gauge",
  unit,
  decimals: 1,
  ...more,
});
const binary = (name: string): Channel => ({ name, type: "binary", unit: "", decimals: 0 });
const energy = gauge("energy", "kWh", { type: "total" });

function thermostat(unit: string, mode: "heat" | "cool" = "heat", hasSchedule = true): DeviceInfo {
  return device("it", {
    kind: "thermostat",
    channels: [gauge("target", unit, { min: -25, max: 30 }), gauge("temperature", unit), binary("active")],
    thermostat: { sensor: "air", output: "heater", mode, hasSchedule },
  });
}

function cover(isShutter: boolean): DeviceInfo {
  const abilities = { canPosition: isShutter, canStop: isShutter };
  return device("it", { kind: "cover", channels: [gauge("position", "%")], cover: abilities });
}

const contact = (more: Partial<DeviceInfo> = {}) =>
  device("it", { kind: "contact", channels: [binary("closed")], ...more });
const number = device("it", {
  kind: "number",
  channels: [gauge("value", "°C", { min: -5, max: 5, step: 0.0001 })],
});
const modbusMeter = device("it", {
  kind: "sensor",
  meter: "energy",
  channels: [gauge("power", "W"), energy],
});

/** Starts a bridge with one device, which is called `it`. */
async function publish(info: DeviceInfo, state: Partial<DeviceState> = {}) {
  const home = new BridgeFixture(info);
  home.report("it", { status: "ok", values: {}, ...state });
  const bridge = await home.start();
  const { retained } = home.broker;
  return {
    home,
    bridge,
    components: () =>
      (JSON.parse(retained.get("ha/device/pis/device-it/config") ?? "") as DiscoveryConfig).components,
    states: () =>
      Object.fromEntries(
        home.topicsWith("/it/state/").map((topic) => [topic.replace(/.*\//, ""), retained.get(topic)]),
      ),
    change: async (next: DeviceInfo) => {
      home.devices = [next];
      await home.changed();
    },
  };
}

it("shows a sequence as a switch that is on while it runs", async () => {
  const { components, states } = await publish(device("it", { kind: "sequence", channels: [binary("on")] }), {
    values: { on: 1 },
  });
  expect(Object.values(components())).toMatchObject([{ platform: "switch" }]);
  expect(states()).toMatchObject({ on: "ON" });
});

describe("a thermostat", () => {
  it("is one climate entity with its range, mode and action", async () => {
    const { components, states } = await publish(thermostat("°F"), {
      values: { target: 20, active: 0 },
      thermostat: { mode: "auto", activity: "idle" },
    });
    expect(Object.values(components())).toMatchObject([
      {
        platform: "climate",
        modes: ["off", "heat", "auto"],
        temperature_unit: "F",
        min_temp: -25,
        max_temp: 30,
      },
    ]);
    expect(states()).toEqual({ target: "20", temperature: "None", mode: "auto", action: "idle" });
  });

  it("offers auto only if it has a schedule", async () => {
    const { components } = await publish(thermostat("°C", "cool", false));
    expect(components()["climate_target"]?.["modes"]).toEqual(["off", "cool"]);
  });

  it("is a number and a select if it does not regulate a temperature", async () => {
    const { components } = await publish(thermostat("%"));
    expect(Object.keys(components())).toEqual([
      "number_target",
      "sensor_temperature",
      "binary_sensor_active",
      "select_mode",
    ]);
  });
});

describe("a cover", () => {
  it.each([
    [{}, "stopped", "None"],
    [{}, "closing", "closing"],
    [{ position: 0 }, "opening", "opening"],
    [{ position: 0 }, "stopped", "closed"],
    [{ position: 1 }, "stopped", "open"],
  ] as const)("with the values %j and the motion %s is published as %s", async (values, motion, expected) => {
    const { states } = await publish(cover(true), { values, cover: { motion } });
    expect(states()["cover"]).toBe(expected);
  });

  it("loses its position and stop button when it becomes a door", async () => {
    const { change, components, states } = await publish(cover(true));
    await change(cover(false));
    expect(components()["cover_position"]).toMatchObject({ payload_stop: null });
    expect(JSON.stringify(components())).not.toContain("position_topic");
    expect(Object.keys(states())).toEqual(["cover"]);
  });
});

describe("a class", () => {
  it.each([
    ["switch", "light", "light"],
    ["switch", "valve", "valve"],
    ["switch", "heater", "switch"],
    ["dimmer", "fan", "fan"],
    ["dimmer", "heater", "number"],
  ] as const)("makes a %s of the class %s a %s", async (kind, deviceClass, platform) => {
    const { components } = await publish(device("it", { kind, class: deviceClass }));
    expect(Object.values(components())).toMatchObject([{ platform }]);
  });

  it("removes the former entity when it changes the platform", async () => {
    const { change, components, home } = await publish(device("it"), { values: { on: 1 } });
    await change(device("it", { class: "light" }));
    expect(home.broker.log.join()).toContain('"switch_on":{"platform":"switch"}');
    expect(Object.keys(components())).toEqual(["light_on"]);
    expect(home.broker.log).not.toContainEqual(["pis/devices/it/state/on", ""]);
  });

  it.each([
    ["contact", undefined, "opening", "OFF"],
    ["contact", "garage", "garage_door", "OFF"],
    ["contact", "leak", "moisture", undefined],
    ["sensor", "window", "window", "OFF"],
    ["sensor", "motion", "motion", undefined],
    ["sensor", undefined, undefined, undefined],
  ] as const)(
    "gives a %s of the class %s the class %s and its polarity",
    async (kind, ours, theirs, payloadOn) => {
      const { components } = await publish(contact({ kind, class: ours }));
      const component = components()["binary_sensor_closed"];
      expect([component?.["device_class"], component?.["payload_on"]]).toEqual([theirs, payloadOn]);
    },
  );

  it("that reverses a contact makes it unknown until Home Assistant has the new polarity", async () => {
    const { change, home } = await publish(contact(), { values: { closed: 0 } });
    home.broker.log.length = 0;
    await change(contact({ class: "smoke" }));
    await home.clock.advance(2_000);
    const messages = home.broker.log.filter(([topic]) => /closed$|config$/.test(topic));
    expect(messages.map(([, payload]) => payload)).toEqual(["None", expect.stringContaining("smoke"), "OFF"]);
  });
});

describe("channels", () => {
  it("are announced under their display names, and removed when hidden", async () => {
    const sensor = (hidden: boolean) =>
      device("it", {
        kind: "sensor",
        channels: [gauge("a0", "%", { displayName: "Moisture" }), gauge("a1", "V", { hidden })],
      });
    const { change, components, states } = await publish(sensor(false));
    await change(sensor(true));
    expect(Object.values(components()).map(({ name }) => name)).toEqual(["Moisture"]);
    expect(Object.keys(states())).toEqual(["a0"]);
  });
});

describe("a meter", () => {
  const withStatistics = (components: DiscoveryConfig["components"]) =>
    Object.values(components)
      .filter((each) => String(each["state_class"]).startsWith("total"))
      .map((each) => each.state_topic);

  it("gives the energy dashboard only its consumption, never its reading", async () => {
    const { components, states } = await publish(modbusMeter, {
      values: { power: 5, energy: 9_000 },
      consumed: 3,
      today: 1,
    });
    expect(withStatistics(components())).toEqual(["pis/devices/it/state/consumed"]);
    expect(states()).toEqual({ power: "5", energy: "9000", consumed: "3", today: "1" });
  });

  it("has no statistics for a total once it is no longer a meter", async () => {
    const { change, components } = await publish(modbusMeter);
    await change({ ...modbusMeter, meter: undefined });
    expect(withStatistics(components())).toEqual([]);
  });

  it("keeps its own values apart from channels with the same names", async () => {
    const channels = [{ ...energy, name: "consumed" }, gauge("today", "kWh")];
    const { components, states } = await publish(
      { ...modbusMeter, channels },
      { values: { consumed: 9_000, today: 7 }, consumed: 3, today: 1 },
    );
    expect(states()).toEqual({ consumed: "9000", today: "7", _consumed: "3", _today: "1" });
    expect(Object.keys(components())).toHaveLength(4);
  });

  it("keeps the ids of an energy counter's entities", async () => {
    const channels = [{ ...energy, name: "count" }, gauge("rate", "kWh/min"), gauge("power", "W")];
    const { components } = await publish(device("it", { kind: "counter", meter: "energy", channels }));
    expect(Object.keys(components())).toEqual([
      "sensor_count",
      "sensor_reading",
      "sensor_rate",
      "sensor_power",
      "sensor_today",
    ]);
  });
});

it("announces a number with the smallest step that Home Assistant accepts", async () => {
  const { components } = await publish(number);
  expect(components()["number_value"]).toMatchObject({
    min: -5,
    max: 5,
    step: 0.001,
    unit_of_measurement: "°C",
  });
});

describe.each([
  [
    "thermostat",
    thermostat("°C"),
    { OFF: "off", false: "off", "0": "0", "-18.5 °C": "-18.5", Auto: "auto", ON: "on" },
    ["open", "70 °F", "None"],
  ],
  [
    "shutter",
    cover(true),
    { OPEN: "open", CLOSE: "close", STOP: "stop", "40%": "40" },
    ["ON", "OFF", "true", "-1"],
  ],
  ["door", cover(false), { OPEN: "open", toggle: "toggle" }, ["STOP", "OFF", "{}"]],
  ["number", number, { "-2.5": "-2.5", "0": "0" }, ["OFF", "ON", "toggle", "NaN"]],
] as const)("a %s", (_, info, accepted, refused) => {
  it("takes its own commands", async () => {
    const { home } = await publish(info);
    for (const payload of Object.keys(accepted)) await home.command("it", payload);
    expect(home.operated).toEqual(Object.values(accepted).map((value) => `it=${value}`));
  });

  it("refuses other payloads and retained commands", async () => {
    const { bridge, home } = await publish(info);
    for (const payload of Object.keys(accepted)) await home.command("it", payload, true);
    for (const payload of refused) await home.command("it", payload);
    expect(home.operated).toEqual([]);
    expect(bridge.status().lastRefusal?.reason).toMatch(/^The payload must be .*a number$/);
  });

  it("does not take 0 as off while the node is catching up", async () => {
    const { home } = await publish(info);
    home.isCaughtUp = false;
    await home.command("it", "0");
    expect(home.operated).toEqual([]);
  });

  it("has no command topic for a read-only role", async () => {
    const { components, home } = await publish(info);
    home.rules = [{ verbs: ["get"], resources: ["devices"] }];
    await home.changed();
    expect(JSON.stringify(components())).not.toContain("/set");
  });

  it("leaves no topic behind when it is deleted", async () => {
    const { home } = await publish(info);
    home.devices = [];
    await home.changed();
    expect(home.topicsWith("/it/")).toEqual([]);
  });
});

it("stops a shutter when a flood of commands ends with STOP", async () => {
  const { home } = await publish(cover(true));
  for (let count = 0; count < 300; count++) home.broker.publish("pis/devices/it/set", "OPEN");
  await home.command("it", "STOP");
  await home.clock.advance(100);
  expect(home.operated.slice(199)).toEqual(["it=open", "it=stop"]);
});
