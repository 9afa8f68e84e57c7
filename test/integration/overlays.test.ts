// Features: devices, machine, pins
import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { simulatedPlace } from "@pi-controller/hosts/simulated";
import { afterAll, beforeAll, expect, it } from "vitest";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { pictlAt } from "../support/pictl-at.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const LINE = '"dtoverlay=hifiberry-dacplus" in line 3 of /boot/firmware/config.txt';
const OVERLAYS = ["hifiberry-dacplus", "w1-gpio", "dht11,gpiopin=27", "my-board"];
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let peer: PeerProcess;
let node: string;
let older: Awaited<ReturnType<typeof reserveOutput>>;

const addDevice = (name: string, settings: object) =>
  peer.send("POST", "/api/v2/devices", { name, node, ...settings });

beforeAll(async () => {
  [peer] = await startMesh(cleanup, 1);
  node = await nodeOf(peer);
  older = await reserveOutput(clientOf(peer), node, "GPIO21", { ttlMs: null });
  expect(await addDevice("pump", { kind: "switch", gpio: 20 })).toMatchObject({ status: 201 });
  const script = { kind: "sensor", source: "command", command: "echo 1", gpios: [19] };
  expect(await addDevice("door", script)).toMatchObject({ status: 201 });
  await peer.kill("SIGTERM");
  const config = join(simulatedPlace(peer.dataDirectory).root, "boot/firmware/config.txt");
  writeFileSync(config, "dtparam=i2c_arm=on\r\n[all]\r\n");
  for (const overlay of OVERLAYS) appendFileSync(config, `dtoverlay=${overlay}\r\n`);
  peer = cleanup.peer(await peer.again());
  await waitFor("the pins are open", async () => (await levelOf(clientOf(peer), older)) === "low");
});

it("refuses a reservation on an overlay's pin, and names the line", async () => {
  await expect(reserveOutput(clientOf(peer), node, "GPIO18")).rejects.toThrow(`GPIO18 is used for ${LINE}`);
});

it.each([
  [{ kind: "switch", gpio: 18 }, LINE],
  [{ kind: "sensor", source: "command", command: "true", gpios: [18] }, LINE],
  [{ kind: "sensor", chip: "dht22", gpio: 4 }, "dtoverlay=w1-gpio"],
  [{ kind: "contact", gpio: 27 }, "dtoverlay=dht11"],
])("refuses the device %j on an overlay's pin", async (settings, line) => {
  const { body } = await addDevice("new", settings);
  expect(body).toMatchObject({ code: "FAILED_PRECONDITION", detail: expect.stringContaining(line) });
});

it.each([
  ["probe", { chip: "ds18b20", serial: "28-0000071cbc72", gpio: 4 }],
  ["air", { chip: "dht22", gpio: 27 }],
])("accepts the sensor %s on the pin of its own overlay", async (name, settings) => {
  expect(await addDevice(name, { kind: "sensor", ...settings })).toMatchObject({ status: 201 });
});

it("keeps an older reservation, device and script working, and lists a problem for each", async () => {
  await drive(clientOf(peer), older, "high");
  expect(await peer.send("PATCH", "/api/v2/devices/pump", { activeLow: true })).toMatchObject({
    status: 200,
  });
  expect(await peer.send("POST", "/api/v2/devices/pump/state", { value: "on" })).toMatchObject({
    status: 200,
  });
  // A changed command starts a new run, which reserves its pin again.
  await peer.send("PATCH", "/api/v2/devices/door", { command: "echo 2" });
  await waitFor("the script has run again", async () => {
    const { state } = (await peer.request("/api/v2/devices/door")).body as { state: { values: object } };
    return Object.values(state.values).includes(2);
  });
  const { items } = (await peer.request("/api/v2/problems")).body as {
    items: { title: string; text: string }[];
  };
  const titles = items.filter(({ text }) => text.includes(LINE)).map(({ title }) => title);
  expect(titles.toSorted()).toEqual(
    [19, 20, 21].map((gpio) => `GPIO${gpio} on pi-a is also used by an overlay`),
  );
});

it("names an unknown overlay with the interfaces, and in the plan of a home file", async () => {
  const pictl = pictlAt(cleanup, peer, peer.url);
  const file = join(cleanup.temporaryDirectory(), "home.yaml");
  writeFileSync(file, "devices:\n  - { name: lamp, kind: switch, node: pi-a, gpio: 17 }\n");
  expect(await pictl("nodes", "list-interfaces", "pi-a")).toContain('"dtoverlay=my-board" in line 6');
  expect(await pictl("apply", "-f", file, "--dry-run")).toContain('"dtoverlay=my-board" in line 6');
});
