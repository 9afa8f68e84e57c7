// Two peers, mosquitto and Home Assistant in one network namespace. The tests build on each other.
// Features: mqtt, devices, sensors, rules
import { globSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Device } from "@pi-controller/devices/contract";
import type { MqttOverview } from "@pi-controller/mqtt/contract";
import { ifThere } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf, revoke } from "../support/acts.ts";
import { HomeAssistant } from "../support/home-assistant.ts";
import { MESH_NAME, startMesh } from "../support/meshes.ts";
import { BROKER, DEAF_USER, LIMITED_USER, Mosquitto } from "../support/mosquitto.ts";
import { isolatedHost } from "../support/namespaces.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { simulate } from "../support/pins.ts";
import { encodingsOf } from "../support/secrets.ts";
import { setSensors } from "../support/sensors.ts";
import { waitFor } from "../support/wait.ts";

const BASE = `pi-controller/${MESH_NAME}`;
const DEVICES_OF_A = {
  pump: { kind: "switch", gpio: 17, displayName: 'Pump "{{ 1 }}"', room: "Küche" },
  gate: { kind: "switch", gpio: 27, pulseMs: 200 },
  lamp: { kind: "dimmer", gpio: 22 },
  vent: { kind: "servo", gpio: 18 },
  door: { kind: "contact", gpio: 23 },
  bell: { kind: "button", gpio: 24 },
  meter: { kind: "counter", gpio: 25, unit: "L", intervalSeconds: 1 },
  air: { kind: "sensor", chip: "bme280", intervalSeconds: 1 },
  light: { kind: "sensor", chip: "bh1750" },
  battery: { kind: "sensor", chip: "ina219" },
};
/** Added once Home Assistant is running, in this order. */
const HOUSE = {
  boiler: { kind: "switch", class: "heater", virtual: true },
  mister: { kind: "switch", class: "valve", virtual: true },
  climate: { kind: "thermostat", sensor: "air", output: "boiler", schedule: [{ at: "07:00", target: 18 }] },
  damp: { kind: "thermostat", sensor: "air", channel: "humidity", output: "mister", target: 5 },
  shutter: { kind: "cover", class: "shutter", openGpio: 12, closeGpio: 13, travelSeconds: 2 },
  garage: { kind: "cover", class: "garage", gpio: 19, contactGpio: 6, travelSeconds: 2, confirm: true },
  walker: { kind: "switch", gpio: 5 },
  motion: { kind: "contact", class: "motion", gpio: 16 },
  mains: { kind: "counter", gpio: 20, meter: "energy", unit: "kWh", unitsPerPulse: 0.001 },
  blower: { kind: "dimmer", class: "fan", gpio: 21 },
  holiday: { kind: "switch", virtual: true },
  horn: { kind: "switch", class: "siren", virtual: true },
  chiller: { kind: "switch", class: "cooler", gpio: 26 },
  offset: { kind: "number", min: -5, max: 5, step: 0.5, unit: "°C" },
  solar: {
    kind: "sensor",
    source: "api",
    meter: "energy",
    channels: { power: { unit: "W" }, energy: { unit: "kWh", type: "total" }, fault: { type: "binary" } },
  },
};
const PUMP = "switch.kuche_pump_1";
const PROBLEMS = ["dry_alarm", "well_blocked", "well_tripped"].map((id) => `binary_sensor.${id}`);

describe.skipIf(skipWithout(capabilities.homeAssistant))("Home Assistant", () => {
  const cleanup = new Cleanup();
  /** Every peer process, including those that have ended. */
  const peers: PeerProcess[] = [];
  let a: PeerProcess;
  let b: PeerProcess;
  let broker: Mosquitto;
  let homeAssistant: HomeAssistant;
  let homeAssistantReady: Promise<void>;

  beforeAll(async () => {
    const host = isolatedHost("hass");
    cleanup.add(() => host.remove());
    broker = new Mosquitto(cleanup, host);
    await broker.run();
    homeAssistant = new HomeAssistant(cleanup, host, { energy: {} });
    // The first tests run while it starts.
    homeAssistantReady = homeAssistant.setUp();
    homeAssistantReady.catch(() => undefined);
    [a, b] = await startMesh(cleanup, 2, { host });
    peers.push(a, b);
    setSensors(a, "bme280 temperature=21.5");
    for (const [name, settings] of Object.entries(DEVICES_OF_A)) await addDevice(a, name, settings);
    await addDevice(b, "heater", { kind: "switch", gpio: 17 });
  });
  afterAll(() => cleanup.run());

  const connection = () => ({
    url: `mqtts://127.0.0.1:${BROKER.tlsPort}`,
    userName: BROKER.userName,
    brokerPassword: BROKER.password,
    caCertificate: broker.certificate,
  });
  const overview = async (peer = a) => (await peer.request("/api/v2/mqtt")).body as MqttOverview;
  const stateOf = async (name: string) => ((await a.request(`/api/v2/devices/${name}`)).body as Device).state;
  const attributesOf = async (id: string) => (await homeAssistant.entities())[id]?.attributes;
  const lastRefusal = async () => (await overview()).nodes[0]?.lastRefusal;

  async function addDevice(peer: PeerProcess, name: string, settings: object): Promise<void> {
    const answer = await peer.send("POST", "/api/v2/devices", {
      name,
      node: await nodeOf(peer),
      ...settings,
    });
    expect(answer).toMatchObject({ status: 201 });
  }

  /** An undefined state means that the entity does not exist. */
  async function shows(expected: Readonly<Record<string, unknown>>): Promise<void> {
    const states = async () => {
      const entities = await homeAssistant.entities();
      return Object.fromEntries(Object.keys(expected).map((id) => [id, entities[id]?.state]));
    };
    await expect.poll(states, { interval: 500 }).toEqual(expected);
  }

  const showsProblems = (state: string | undefined) =>
    shows(Object.fromEntries(PROBLEMS.map((id) => [id, state])));

  /** Repeats the action, because a peer that a busy machine has stalled rightly drops it. */
  async function performUntil(
    action: string,
    data: { entity_id: string } & Record<string, unknown>,
    state: string,
  ) {
    const hasWorked = async () => {
      await homeAssistant.perform(action, data);
      return (await homeAssistant.entities())[data.entity_id]?.state === state;
    };
    await waitFor(`${data.entity_id} is ${state}`, hasWorked, { everyMs: 500 });
  }

  it("says why a connection fails, and saves nothing", async () => {
    const plain = { caCertificate: null, url: `mqtt://127.0.0.1:${BROKER.plainPort}` };
    const failures: readonly (readonly [object, RegExp])[] = [
      [{ brokerPassword: "wrong" }, /rejected the user name or password/],
      [{ ...plain, userName: null, brokerPassword: null }, /requires a user name and password/],
      [{ caCertificate: null }, /certificate is self-signed/],
      [{ url: `mqtts://127.0.0.1:${BROKER.plainPort}` }, /does not use TLS/],
      [{ ...plain, url: `mqtt://127.0.0.1:${BROKER.tlsPort}` }, /If this port uses TLS/],
      [{ url: "mqtts://127.0.0.1:9" }, /connection was refused/],
      [{ userName: LIMITED_USER }, /rejected messages to homeassistant\/.*access rules/],
      [{ userName: DEAF_USER }, /Commands on .* do not reach this node/],
    ];
    for (const [change, cause] of failures) {
      const detail = async () =>
        JSON.stringify((await a.send("PATCH", "/api/v2/mqtt", { ...connection(), ...change })).body);
      await expect.poll(detail).toMatch(cause);
    }
    expect(await overview()).toEqual({ connection: null, nodes: [] });
  });

  it("connects every node, also one that was down, and ignores a retained command", async () => {
    await broker.publish(`${BASE}/devices/pump/set`, "ON", "--retain");
    await b.kill("SIGTERM");
    const isSaved = async () => (await a.send("PATCH", "/api/v2/mqtt", connection())).status === 200;
    await waitFor("the connection is saved", isSaved);
    b = cleanup.peer(await b.again(["--join", a.meshAddress]));
    peers.push(b);
    const states = async () => (await overview()).nodes.map(({ devices, state }) => `${state} ${devices}`);
    await expect.poll(states).toEqual(["connected 10", "connected 1"]);
    await broker.publish(`${BASE}/devices/lamp/set`, "ON", "--retain");
    await expect.poll(lastRefusal).toMatchObject({ device: "lamp", reason: "Retained commands are ignored" });
    expect([(await stateOf("pump")).values, (await stateOf("lamp")).values]).toEqual([
      { on: 0 },
      { level: 0 },
    ]);
  });

  it("shows nodes and every kind of device with their classes, units and rooms", {
    timeout: 360_000,
  }, async () => {
    await homeAssistantReady;
    await shows({
      ...{ [PUMP]: "off", "switch.heater": "off", "light.lamp": "off", "button.gate": "unknown" },
      ...{ "binary_sensor.door": "on", "binary_sensor.bell": "off", "sensor.air_temperature": "21.5" },
      ...{ "binary_sensor.pi_a_online": "on", "binary_sensor.pi_b_online": "on" },
      ...{
        "sensor.meter": "0",
        "sensor.meter_reading": "0",
        "sensor.pi_a_temperature": expect.stringMatching(/^\d/),
      },
    });
    const sensors = [
      "air_temperature",
      "air_humidity",
      "air_pressure",
      "light_illuminance",
      "battery_voltage",
      "meter",
      "meter_rate",
    ].map((id) => `sensor.${id}`);
    // Home Assistant adds entities one by one.
    await shows(Object.fromEntries(sensors.map((id) => [id, expect.any(String)])));
    const entities = await homeAssistant.entities();
    const classOf = (id: string) => {
      const { device_class, unit_of_measurement } = entities[id]?.attributes ?? {};
      return [device_class, unit_of_measurement];
    };
    expect(sensors.map(classOf)).toEqual([
      ["temperature", "°C"],
      ["humidity", "%"],
      ["pressure", "hPa"],
      ["illuminance", "lx"],
      ["voltage", "V"],
      ["water", "L"],
      ["volume_flow_rate", "L/min"],
    ]);
    expect(entities[PUMP]?.attributes.friendly_name).toBe(DEVICES_OF_A.pump.displayName);
    expect(await homeAssistant.evaluate(`[area_name('${PUMP}')]`)).toEqual(["Küche"]);
  });

  it("operates outputs through the gateway", async () => {
    await performUntil("switch.turn_on", { entity_id: PUMP }, "on");
    await performUntil("light.turn_on", { entity_id: "light.lamp", brightness_pct: 40 }, "on");
    await performUntil("number.set_value", { entity_id: "number.vent", value: 90 }, "90");
    expect(await stateOf("pump")).toMatchObject({ values: { on: 1 }, changedBy: { type: "mqtt" } });
    expect((await stateOf("lamp")).values).toEqual({ level: 40 });
    await performUntil("switch.turn_off", { entity_id: PUMP }, "off");
    await expect
      .poll(async () => ((await a.request("/api/v2/audit")).body as { items: unknown[] }).items)
      .toContainEqual(
        expect.objectContaining({
          actor: "mqtt:operator",
          action: "devices.set",
          target: "pump",
          detail: "via mqtt",
        }),
      );
  });

  it("shows thermostats, covers, numbers and devices with a class", async () => {
    simulate(a, ["wire GPIO5 GPIO16"]);
    for (const [name, settings] of Object.entries(HOUSE)) await addDevice(a, name, settings);
    const thermostat = { sensor: "air", output: "chiller", mode: "cool", target: 28 };
    expect(await a.send("POST", "/api/v2/rules", { name: "cellar", thermostat })).toMatchObject({
      status: 201,
    });
    await shows({
      ...{ "climate.climate": "auto", "climate.cellar_thermostat": "cool" },
      ...{ "number.damp_target": "5", "select.damp_mode": "manual", "valve.mister": "closed" },
      ...{ "cover.shutter": "unknown", "cover.garage": "open", "binary_sensor.motion": "off" },
      ...{ "fan.blower": "off", "siren.horn": "off", "switch.holiday": "off", "number.offset": "-5.0" },
    });
    await expect
      .poll(() => attributesOf("climate.climate"))
      .toMatchObject({
        ...{ current_temperature: 21.5, temperature: 18, min_temp: 5, max_temp: 30 },
        ...{ hvac_action: "idle", hvac_modes: ["off", "heat", "auto"] },
      });
    // The features are open and close.
    expect(await attributesOf("cover.garage")).toMatchObject({
      device_class: "garage",
      supported_features: 3,
    });
    expect(await attributesOf("binary_sensor.motion")).toMatchObject({ device_class: "motion" });
    await a.send("POST", "/api/v2/devices/walker/state", { value: "on" });
    await shows({ "binary_sensor.motion": "on" });
  });

  it("operates a thermostat", async () => {
    const entity = { entity_id: "climate.climate" };
    await performUntil("climate.turn_off", entity, "off");
    await performUntil("climate.turn_on", entity, "auto");
    await performUntil(
      "climate.set_temperature",
      { ...entity, hvac_mode: "heat", temperature: 24.5 },
      "heat",
    );
    await expect.poll(() => attributesOf(entity.entity_id)).toMatchObject({ temperature: 24.5 });
    expect(await stateOf("climate")).toMatchObject({
      values: { target: 24.5 },
      thermostat: { mode: "manual" },
    });
    await performUntil("climate.set_hvac_mode", { ...entity, hvac_mode: "off" }, "off");
    await performUntil("select.select_option", { entity_id: "select.damp_mode", option: "off" }, "off");
  });

  it("operates a shutter and a garage door", async () => {
    const entity = { entity_id: "cover.shutter" };
    await performUntil("cover.close_cover", entity, "closing");
    await shows({ "cover.shutter": "closed" });
    await performUntil("cover.set_cover_position", { ...entity, position: 50 }, "open");
    await expect.poll(() => attributesOf(entity.entity_id)).toMatchObject({ current_position: 50 });
    await performUntil("cover.close_cover", { entity_id: "cover.garage" }, "closing");
  });

  it("operates numbers and outputs with a class", async () => {
    await performUntil("number.set_value", { entity_id: "number.offset", value: -1.5 }, "-1.5");
    await performUntil("fan.set_percentage", { entity_id: "fan.blower", percentage: 30 }, "on");
    expect((await stateOf("blower")).values).toEqual({ level: 30 });
    await performUntil("siren.turn_on", { entity_id: "siren.horn" }, "on");
    await performUntil("siren.turn_off", { entity_id: "siren.horn" }, "off");
    await performUntil("valve.open_valve", { entity_id: "valve.mister" }, "open");
  });

  it("replaces a switch's entity when its class changes", async () => {
    expect(await a.send("PATCH", "/api/v2/devices/holiday", { class: "light" })).toMatchObject({
      status: 200,
    });
    await shows({ "switch.holiday": undefined, "light.holiday": "off" });
    await performUntil("light.turn_on", { entity_id: "light.holiday" }, "on");
  });

  it("keeps a wrong reading out of a meter's consumption", async () => {
    for (const [energy, consumed] of [
      [9_000, "0"],
      [9_001, "1"],
      [0, "1"],
      [9_002, "2"],
    ] as const) {
      const values = { power: 800, energy, fault: 0 };
      expect(await a.send("POST", "/api/v2/devices/solar/readings", { values })).toMatchObject({
        status: 200,
      });
      await shows({ "sensor.solar_energy": String(energy), "sensor.solar": consumed });
    }
    await shows({ "binary_sensor.solar_fault": "off", "sensor.mains_today": "0", "sensor.mains_power": "0" });
  });

  it("has meters that pass the energy dashboard's validation", async () => {
    await homeAssistant.command("energy/save_prefs", {
      energy_sources: [
        { type: "solar", stat_energy_from: "sensor.solar", stat_rate: "sensor.solar_power" },
        { type: "water", stat_energy_from: "sensor.meter" },
      ],
      device_consumption: [{ stat_consumption: "sensor.mains", stat_rate: "sensor.mains_power" }],
    });
    const validation = (await homeAssistant.command("energy/validate")) as Record<
      string,
      { type: string }[][]
    >;
    const results = Object.values(validation).flat();
    expect(results).toHaveLength(3);
    // Statistics are first compiled after up to five minutes, so the list of those that it will compile stands in for them.
    expect(results.flat().filter(({ type }) => type !== "statistics_not_defined")).toEqual([]);
    const sums = await homeAssistant.command("recorder/list_statistic_ids", { statistic_type: "sum" });
    const ids = (sums as { statistic_id: string }[]).map((each) => each.statistic_id);
    expect(ids.toSorted()).toEqual(["sensor.mains", "sensor.meter", "sensor.solar"]);
  });

  it("makes a failed sensor unavailable", async () => {
    setSensors(a, "bme280 unplugged");
    await shows({ "sensor.air_temperature": "unavailable" });
    setSensors(a, "bme280 temperature=4");
    await shows({ "sensor.air_temperature": "4" });
  });

  it("shows an alarm, a block and a trip with their reasons", async () => {
    await addDevice(a, "well", { kind: "switch", virtual: true });
    await addDevice(a, "empty", { kind: "switch", virtual: true });
    const rule = {
      name: "dry",
      while: { device: "empty", is: "on" },
      block: ["well"],
      reset: "manual",
      alert: { title: "No water" },
    };
    expect(await a.send("POST", "/api/v2/rules", rule)).toMatchObject({ status: 201 });
    await showsProblems("off");
    await performUntil("switch.turn_on", { entity_id: "switch.empty" }, "on");
    await showsProblems("on");
    for (const id of PROBLEMS)
      expect(await attributesOf(id)).toMatchObject({
        device_class: "problem",
        reason: id.endsWith("_alarm") ? "empty: on" : expect.stringContaining("empty is on"),
      });
  });

  it("leaves a blocked switch off", async () => {
    const isRefused = async () => {
      await homeAssistant.perform("switch.turn_on", { entity_id: "switch.well" });
      return (await lastRefusal())?.reason.includes("rule dry");
    };
    await waitFor("the command is refused", isRefused, { everyMs: 500 });
    await shows({ "switch.well": "off" });
  });

  it("removes the problem sensors of a deleted rule", async () => {
    await a.request("/api/v2/rules/dry", { method: "DELETE" });
    expect(await a.send("POST", "/api/v2/devices/well/reset", {})).toMatchObject({ status: 200 });
    await showsProblems(undefined);
  });

  it("drops a command that waited while the peer or the broker was frozen", async () => {
    for (const [frozen, name, action, entity, angle] of [
      [a, "pump", "switch.turn_on", PUMP, 10],
      [broker, "gate", "button.press", "button.gate", 20],
    ] as const) {
      const before = await stateOf(name);
      frozen.signal("SIGSTOP");
      const frozenAtMs = performance.now();
      await homeAssistant.perform(action, { entity_id: entity });
      await waitFor("the command is late", () => performance.now() - frozenAtMs > 3_200);
      frozen.signal("SIGCONT");
      // Commands arrive in order, so the late one has been handled once a later one works.
      await performUntil("number.set_value", { entity_id: "number.vent", value: angle }, String(angle));
      expect((await stateOf(name)).changedAt).toBe(before.changedAt);
    }
  });

  it("recovers after the broker, a peer and Home Assistant restart", { timeout: 360_000 }, async () => {
    await broker.kill();
    await shows({ [PUMP]: "unavailable" });
    await a.send("POST", "/api/v2/devices/pump/state", { value: "on" });
    await broker.run();
    await shows({ [PUMP]: "on", "switch.heater": "off" });

    await b.kill("SIGKILL");
    await shows({ "switch.heater": "unavailable", "binary_sensor.pi_b_online": "off", [PUMP]: "on" });
    b = cleanup.peer(await b.again(["--join", a.meshAddress]));
    peers.push(b);
    await shows({ "switch.heater": "off", "binary_sensor.pi_b_online": "on" });

    await homeAssistant.restart();
    await shows({ [PUMP]: "on", "sensor.air_temperature": "4" });
    await performUntil("switch.turn_on", { entity_id: "switch.heater" }, "on");
  });

  it("shows only sensors to a read-only role, and rejects its commands", async () => {
    expect(await a.send("PATCH", "/api/v2/mqtt", { role: "monitor", skipTest: true })).toMatchObject({
      status: 200,
    });
    await shows({
      [PUMP]: undefined,
      "binary_sensor.kuche_pump_1": "on",
      "light.lamp": undefined,
      "sensor.lamp": "40",
    });
    const isRefused = async () => {
      await broker.publish(`${BASE}/devices/pump/set`, "OFF");
      return (await lastRefusal())?.reason.includes("mqtt:monitor has no right");
    };
    await waitFor("the command is refused", isRefused);
    expect((await stateOf("pump")).values).toEqual({ on: 1 });
  });

  it("keeps the password out of logs, files and responses", async () => {
    const paths = [a, b]
      .flatMap(({ dataDirectory }) => globSync("**", { cwd: dataDirectory, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map(({ name, parentPath }) => join(parentPath, name));
    // The peers are running, so a file may be gone by now.
    const files = await Promise.all(
      paths.map(async (path) => (await ifThere(readFile(path))) ?? Buffer.of()),
    );
    const texts = [...peers.map(({ log }) => log), JSON.stringify(await overview(b))];
    const leftovers = Buffer.concat([...files, Buffer.from(texts.join())]);
    expect(paths).toContain(join(b.dataDirectory, "mqtt-connection"));
    expect(encodingsOf(BROKER.password).filter((form) => leftovers.includes(form))).toEqual([]);
  });

  it("removes the entities of a deleted device, a removed node and a removed connection", async () => {
    await a.request("/api/v2/devices/door", { method: "DELETE" });
    await shows({ "binary_sensor.door": undefined, "binary_sensor.heater": "on" });
    const node = await nodeOf(b);
    await b.kill("SIGKILL");
    await revoke(a, node);
    await shows({
      "binary_sensor.heater": undefined,
      "binary_sensor.pi_b_online": undefined,
      "sensor.lamp": "40",
    });
    expect(await a.request("/api/v2/mqtt", { method: "DELETE" })).toMatchObject({ status: 204 });
    const remaining = () => homeAssistant.evaluate("integration_entities('mqtt')");
    await expect.poll(remaining).toEqual([]);
    await expect.poll(() => broker.retainedTopics()).toEqual([]);
  });

  it("logs no warnings about our entities", () => {
    const ours =
      /components\.(mqtt|sensor|binary_sensor|switch|light|number|button|climate|cover|fan|select|siren|valve|energy)\b|helpers\.(entity|template|frame|device_registry)|pi-controller/;
    // The broker was killed and frozen on purpose, and a busy machine makes everything slow.
    const expected =
      /Disconnected from MQTT|MQTT server|MQTT broker|No ACK|took [\d.]+ seconds|is taking (over|longer)/;
    const warnings = homeAssistant.log.split("\n").filter((line) => / (WARNING|ERROR) /.test(line));
    expect(warnings.filter((line) => ours.test(line) && !expected.test(line))).toEqual([]);
    expect(homeAssistant.log).not.toContain("components/mqtt/");
  });
});
