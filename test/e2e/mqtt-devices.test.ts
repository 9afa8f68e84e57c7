// One peer and mosquitto. The tests build on each other.
// Features: mqtt, devices
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Device } from "@pi-controller/devices/contract";
import { systemClock } from "@pi-controller/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { BrokerSession } from "../../packages/features/mqtt/src/broker/broker.ts";
import { connectBroker } from "../../packages/features/mqtt/src/broker/mqtt-client.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { nodeOf } from "../support/acts.ts";
import { expectFits, launchBrowser, onPhone, openAddDevice, openAsAdmin } from "../support/browser.ts";
import { Daemon } from "../support/daemon.ts";
import { freePort } from "../support/free-ports.ts";
import { MESH_NAME, startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { TasmotaPlug } from "../support/tasmota-plug.ts";
import { waitFor } from "../support/wait.ts";

const ZIGBEE = new URL("../../packages/features/devices/src/testing/zigbee-devices.json", import.meta.url);

describe.skipIf(skipWithout(capabilities.mosquitto))("devices on Mosquitto", () => {
  const cleanup = new Cleanup();
  const topics = new Set<string>();
  let peer: PeerProcess;
  let broker: Daemon;
  let url: string;
  let session: BrokerSession;
  let wifi: AbortController;
  const publish = (topic: string, payload: string, retain = false) =>
    session.publish(topic, payload, { retain });
  const plug = new TasmotaPlug("boiler", systemClock(), publish);
  const add = async (name: string, settings: object) =>
    peer.send("POST", "/api/v2/devices", { name, node: await nodeOf(peer), ...settings });
  const set = (command: object) => peer.send("POST", "/api/v2/devices/boiler/state", command);
  const stateOf = async (name: string) =>
    ((await peer.request(`/api/v2/devices/${name}`)).body as Device).state;
  const shows = (name: string, state: object) =>
    expect.poll(() => stateOf(name), { timeout: 45_000 }).toMatchObject(state);
  const runBroker = () => broker.start((log) => log.includes(" running"));

  async function connectPlug(): Promise<void> {
    wifi = new AbortController();
    session = await connectBroker({
      settings: { url, role: "", baseTopic: "", discoveryPrefix: "" },
      password: undefined,
      clientId: "plug",
      will: { topic: "tele/boiler/LWT", payload: "Offline" },
      signal: wifi.signal,
      onMessage({ payload, topic }) {
        topics.add(topic);
        plug.onMessage(topic, payload);
      },
    });
    await session.subscribe("#");
    plug.setOnline(true);
  }

  beforeAll(async () => {
    const [config, port] = [join(cleanup.temporaryDirectory(), "conf"), await freePort()];
    writeFileSync(config, `listener ${port} 127.0.0.1\nallow_anonymous true\n`);
    url = `mqtt://127.0.0.1:${port}`;
    broker = new Daemon(["/usr/sbin/mosquitto", "-c", config]);
    cleanup.add(() => broker.kill());
    await runBroker();
    await connectPlug();
    [peer] = await startMesh(cleanup, 1);
  });
  afterAll(() => cleanup.run());

  it("starts a device that was added before the broker", async () => {
    await add("boiler", { kind: "switch", class: "heater", mqtt: { tasmota: "boiler" } });
    await shows("boiler", { problem: expect.stringContaining("No MQTT broker") });
    expect(await peer.send("PATCH", "/api/v2/mqtt", { url })).toMatchObject({ status: 200 });
    await shows("boiler", { status: "ok", values: { on: 0 } });
  });

  it("takes neither a press nor a reading from a retained message", async () => {
    publish("hall", '{"action":"single","power":5,"contact":true}', true);
    await waitFor("the broker has it", () => topics.has("hall"));
    await add("remote", { kind: "button", mqtt: { topic: "hall" } });
    await add("grid", { kind: "sensor", mqtt: { topic: "hall", field: "power" } });
    await add("door", { kind: "contact", mqtt: { topic: "hall", field: "contact" } });
    await shows("door", { values: { closed: 1 } });
    expect(await stateOf("remote")).toEqual({ status: "ok", values: { pressed: 0 } });
    expect((await stateOf("grid")).values).toEqual({});
  });

  it("takes a live message that the broker also retains, as ESPHome sends them", async () => {
    publish("hall", '{"action":"double","power":7}', true);
    await shows("grid", { values: { value: 7 } });
    await shows("remote", { changedAt: expect.any(String) });
  });

  it("keeps its values through nonsense", async () => {
    for (const payload of [
      "{",
      "\0\uFFFF",
      "x".repeat(200_000),
      `${"[".repeat(9_000)}${"]".repeat(9_000)}`,
      '{"power":"lots"}',
    ]) {
      publish("stat/boiler/RESULT", payload);
      publish("hall", payload);
    }
    await shows("grid", { values: { value: 7 }, warning: expect.stringContaining("lots") });
    await shows("boiler", { status: "ok", values: { on: 0 } });
  });

  it("announces only wired devices to Home Assistant", async () => {
    await add("pump", { kind: "switch", gpio: 17 });
    await expect
      .poll(() => [...topics].flatMap((topic) => /device-(.+)\/config/.exec(topic)?.[1] ?? []), {
        timeout: 45_000,
      })
      .toEqual(["pump"]);
  });

  it("refuses the command topic of one of the mesh's devices", async () => {
    const mqtt = { topic: "x", commandTopic: `pi-controller/${MESH_NAME}/devices/pump/set` };
    expect(JSON.stringify((await add("proxy", { kind: "switch", mqtt })).body)).toContain("own topics");
  });

  it("disables a device whose topic becomes the mesh's own", async () => {
    await add("proxy", { kind: "switch", mqtt: { topic: "x", commandTopic: "new/devices/pump/set" } });
    await peer.send("PATCH", "/api/v2/mqtt", { baseTopic: "new" });
    await shows("proxy", { status: "failed", problem: expect.stringContaining("own topics") });
  });

  it("finds Zigbee devices in a list of several hundred kilobytes", async () => {
    const { devices } = JSON.parse(readFileSync(ZIGBEE, "utf8")) as { devices: unknown[] };
    publish("zigbee2mqtt/bridge/devices", JSON.stringify([...devices, "x".repeat(500_000)]), true);
    expect(JSON.stringify((await peer.send("POST", "/api/v2/mqtt/discover", {})).body)).toContain("SNZB-02");
  });

  it.skipIf(skipWithout(capabilities.browser))("adds a found sensor in the page", async () => {
    const { complaints, page } = await openAsAdmin(
      cleanup,
      await launchBrowser(cleanup, undefined, { startsAtHome: true }),
      peer,
      {
        viewport: onPhone,
      },
    );
    await page.goto(`${peer.url}/devices`);
    await openAddDevice(page, "Zigbee, Tasmota, Shelly or other MQTT device");
    await page.getByLabel("Found on the broker").selectOption("TS0012 left · Switch");
    await expectAccessible(page, "a found switch");
    await expectFits(page, "a found switch");
    await page.getByLabel("Found on the broker").selectOption("SNZB-02 · Sensor");
    await page.getByRole("button", { name: "Add", exact: true }).click();
    await page.getByText("Zigbee2MQTT: SNZB-02").waitFor();
    publish("zigbee2mqtt/SNZB-02", '{"temperature":21.5,"humidity":40,"linkquality":9}');
    await shows("snzb-02", { values: { temperature: 21.5, humidity: 40 } });
    expect(complaints).toEqual([]);
  });

  it("refuses a command to a device that is offline", async () => {
    wifi.abort();
    await shows("boiler", { status: "failed", problem: expect.stringContaining("offline") });
    expect(await set({ value: "on" })).toMatchObject({ status: 503 });
    await connectPlug();
    await shows("boiler", { status: "ok", values: { on: 0 } });
  });

  it("leaves an output on while the broker restarts", async () => {
    expect(await set({ value: "on" })).toMatchObject({ body: { values: { on: 1 } } });
    await broker.kill();
    await shows("boiler", { status: "unknown" });
    await runBroker();
    await connectPlug();
    await shows("boiler", { status: "ok", values: { on: 1 } });
    expect(plug.switchings).toHaveLength(1);
  });

  it("switches an output off when the peer stops", async () => {
    await peer.kill("SIGTERM");
    await waitFor("the plug is off", () => !plug.isOn, { withinMs: 5_000 });
    peer = cleanup.peer(await peer.again());
    await shows("boiler", { status: "ok", values: { on: 0 } });
  });

  it("has the device end a timed command after its node has died", async () => {
    await set({ value: "on", forSeconds: 3 });
    await peer.kill("SIGKILL");
    expect(plug.isOn).toBe(true);
    await waitFor("the plug is off", () => !plug.isOn);
  });
});
