import { readFile } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import type { DeviceSettings } from "../../contract/index.ts";
import type { Surroundings } from "../../kinds/kind.ts";
import { planDevice } from "../../local/plan.ts";
import { describeAddress } from "../address.ts";
import { devicesIn } from "./survey.ts";

/** One line for each offer. @throws if a node would refuse one */
async function offers(messages: Readonly<Record<string, unknown>>): Promise<string[]> {
  const found = devicesIn(
    new Map(Object.entries(messages).map(([topic, json]) => [topic, JSON.stringify(json)])),
  );
  const plans = await Promise.all(found.map(({ settings }) => planDevice(settings, {} as Surroundings)));
  return plans.map(({ channels, settings: { class: deviceClass, kind, mqtt = {} } }) => {
    const what =
      kind === "sensor"
        ? channels.map(({ name, unit }) => `${name} ${unit}`).join(", ")
        : [deviceClass, kind].join(" ");
    return `${describeAddress(mqtt)}: ${what.trim()}`;
  });
}

function tasmotaWith(config: object, sensors: object = {}): DeviceSettings[] {
  const heard = new Map([
    ["tasmota/discovery/AB/config", JSON.stringify({ dn: "Shed", t: "shed", ...config })],
    ["tasmota/discovery/AB/sensors", JSON.stringify({ sn: sensors })],
  ]);
  return devicesIn(heard).map(({ settings }) => settings);
}

describe("discovery", () => {
  it("offers the parts of real Zigbee devices", async () => {
    const text = await readFile(new URL("../../testing/zigbee-devices.json", import.meta.url), "utf8");
    const { devices } = JSON.parse(text) as { devices: unknown[] };
    const coordinator = { friendly_name: "Coordinator", definition: null };
    expect(await offers({ "zigbee2mqtt/bridge/devices": [coordinator, ...devices] })).toMatchInlineSnapshot(`
      [
        "Zigbee2MQTT: LED1836G9: light dimmer",
        "Zigbee2MQTT: E1757: cover",
        "Zigbee2MQTT: E1757: battery %",
        "Zigbee2MQTT: E1743 (on): button",
        "Zigbee2MQTT: E1743 (off): button",
        "Zigbee2MQTT: E1743: battery %",
        "Zigbee2MQTT: MCCGQ11LM (contact): door contact",
        "Zigbee2MQTT: MCCGQ11LM: battery %",
        "Zigbee2MQTT: SJCGQ11LM (water_leak): leak contact",
        "Zigbee2MQTT: SJCGQ11LM: battery %",
        "Zigbee2MQTT: 324131092621 (on): button",
        "Zigbee2MQTT: 324131092621 (up): button",
        "Zigbee2MQTT: 324131092621 (down): button",
        "Zigbee2MQTT: 324131092621 (off): button",
        "Zigbee2MQTT: 324131092621: battery %",
        "Zigbee2MQTT: SNZB-01: button",
        "Zigbee2MQTT: SNZB-01: battery %",
        "Zigbee2MQTT: SNZB-02: temperature °C, humidity %, battery %",
        "Zigbee2MQTT: TS011F_plug_1: switch",
        "Zigbee2MQTT: TS011F_plug_1: power W, current A, voltage V, energy kWh",
        "Zigbee2MQTT: TS0012 (left): switch",
        "Zigbee2MQTT: TS0012 (right): switch",
      ]
    `);
  });

  it("offers Tasmota's relays, shutters and chips under its own full topic", async () => {
    expect(
      await offers({
        "tasmota/discovery/AB/config": {
          dn: "Shed",
          t: "shed",
          ft: "%topic%/%prefix%/",
          rl: [3, 3, 1, 0],
          swc: [-1],
          btn: [1, 0],
        },
        "tasmota/discovery/AB/sensors": {
          sn: {
            Time: "x",
            ENERGY: { Total: 1, Today: 0, Power: 5 },
            "DS18B20-1": { Id: "01", Temperature: 70 },
            TempUnit: "F",
          },
        },
      }),
    ).toMatchInlineSnapshot(`
      [
        "Tasmota: shed/%prefix% (3): switch",
        "Tasmota: shed/%prefix%: cover",
        "Tasmota: shed/%prefix%: button",
        "Tasmota: shed/%prefix%: power W, total kWh",
        "Tasmota: shed/%prefix%: temperature °F",
      ]
    `);
  });

  it("inverts only the Tasmota shutters that have ShutterInvert", () => {
    const shutters = tasmotaWith({ rl: [3, 3, 3, 3], sho: [2, 9] });
    expect(shutters.map(({ invertPosition }) => invertPosition)).toEqual([undefined, true]);
  });

  it("adopts Tasmota's own words for on and off", () => {
    const [relay] = tasmotaWith({ rl: [1], state: ["ZU", "AUF", "TOGGLE", "HOLD"] });
    expect(relay?.mqtt).toMatchObject({ stateOn: "AUF", stateOff: "ZU" });
  });

  it("reads a numbered probe by its id", () => {
    const [probe] = tasmotaWith({}, { "DS18B20-2": { Id: "0316A279B1FF", Temperature: 55 } });
    expect(probe?.paths).toEqual({ temperature: "0316A279B1FF.Temperature" });
  });

  it.each([
    [
      ["1_8_0", "16.7.0"],
      ["value_1_8_0", "value_16_7_0"],
    ],
    [
      ["1_power", "2_power"],
      ["value_1_power", "value_2_power"],
    ],
    [
      ["L1 in", "L1-in"],
      ["l1_in", "l1_in_2"],
    ],
    [
      ["功率", "电压"],
      ["value_", "value__2"],
    ],
  ])("gives each of a meter's fields %j a channel", (fields, channels) => {
    const [meter] = tasmotaWith({}, { SML: Object.fromEntries(fields.map((field) => [field, 1])) });
    expect(meter?.paths).toEqual(
      Object.fromEntries(channels.map((name, index) => [name, `SML.${fields[index]}`])),
    );
  });

  it("keeps the total of a meter that has more fields than a sensor has channels", () => {
    const phases = Object.fromEntries(Array.from({ length: 16 }, (_, index) => [`P${index}`, 1]));
    const [, second] = tasmotaWith({}, { SML: { "1_8_0": 5, ...phases } });
    expect(second?.channels).toEqual({ value_1_8_0: { type: "total" } });
  });

  it("offers ESPHome's valve as a switch", async () => {
    const config = { dev: { name: "shed" }, stat_t: "shed/valve/main/state", dev_cla: "water" };
    expect(await offers({ "homeassistant/valve/shed/main/config": config })).toEqual([
      "ESPHome: shed/valve/main: valve switch",
    ]);
  });

  it("offers the components of a Shelly of either generation", async () => {
    const result = {
      sys: { uptime: 1 },
      "input:0": { state: null },
      "switch:0": { output: false, apower: 0, aenergy: { total: 1 } },
    };
    expect(
      await offers({ "pm/pi-controller/rpc": { result }, "shellies/one/relay/0": "off" }),
    ).toMatchInlineSnapshot(`
      [
        "Shelly: pm (input:0): button",
        "Shelly: pm (switch:0): switch",
        "Shelly: pm (switch:0): power W, energy Wh",
        "MQTT: shellies/one/relay/0: switch",
      ]
    `);
  });

  it("offers ESPHome's entities, and not those of other programs", async () => {
    const dev = { name: "shed" };
    expect(
      await offers({
        "homeassistant/sensor/shed/air/config": {
          dev,
          stat_t: "shed/sensor/air/state",
          dev_cla: "temperature",
          unit_of_meas: "°C",
        },
        "homeassistant/binary_sensor/shed/floor/config": {
          dev,
          stat_t: "shed/binary_sensor/floor/state",
          dev_cla: "moisture",
        },
        "homeassistant/switch/other/pump/config": { dev, stat_t: "other/pump/state" },
      }),
    ).toMatchInlineSnapshot(`
      [
        "ESPHome: shed/sensor/air: temperature °C",
        "ESPHome: shed/binary_sensor/floor: leak contact",
      ]
    `);
  });

  it.each([null, 5, [[]], { dn: "x", t: "#", rl: [1] }])("skips the nonsense %j", async (json) => {
    const topics = [
      "z/bridge/devices",
      "tasmota/discovery/AB/config",
      "a/pi-controller/rpc",
      "h/switch/a/b/config",
    ];
    expect(await offers(Object.fromEntries(topics.map((topic) => [topic, json])))).toEqual([]);
  });
});
