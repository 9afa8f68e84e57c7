// Features: devices, pins, sensors

import { listRoles, putRole } from "@pi-controller/access/contract";
import { type Client, createClient } from "@pi-controller/client";
import type { DeviceState } from "@pi-controller/device-model";
import {
  createDevice,
  deleteDevice,
  familyRules,
  getDevice,
  listDevices,
  setDevice,
  watchDevices,
} from "@pi-controller/devices/contract";
import { listReservations } from "@pi-controller/pins/contract";
import { afterAll, beforeAll, expect, it } from "vitest";
import { bearer } from "../../scripts/mesh-setup.ts";
import { addUser, logIn, makeApiToken, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, codeOf, simulate } from "../support/pins.ts";
import { setSensors } from "../support/sensors.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let a: PeerProcess;
let b: PeerProcess;
let admin: Client;

const stateOf = async (name: string) => (await admin.call(getDevice, { name })).state;

/** All devices are on pi-b, and all requests go to pi-a. `feedback` is wired to `pump`, and so shows its real level. */
beforeAll(async () => {
  [a, b] = await startMesh(cleanup, 2);
  admin = clientOf(a);
  const node = await nodeOf(b);
  simulate(b, ["wire GPIO17 GPIO27"]);
  await admin.call(createDevice, { name: "pump", node, kind: "switch", gpio: 17, afterRestart: "last" });
  await admin.call(createDevice, { name: "feedback", node, kind: "contact", gpio: 27, pull: "down" });
  await admin.call(createDevice, { name: "air", node, kind: "sensor", chip: "bme280", intervalSeconds: 1 });
});

it("lets a family member see and operate only their device, through another node", async () => {
  await admin.call(putRole, { name: "family", rules: familyRules(["pump"]), password: a.access.password });
  const kim = await addUser(a, "kim", ["family"]);
  const token = await makeApiToken(a, kim, await logIn(a, kim));
  const client = createClient({ baseUrl: a.url, credentials: { bearer: token } });
  const states: Record<string, DeviceState> = {};
  const stream = client.follow(
    watchDevices,
    {},
    {
      onChanges(changes) {
        for (const change of changes) {
          for (const { name, state } of change.devices ?? []) states[name] = state;
          Object.assign(states, change.states);
        }
      },
    },
  );
  cleanup.add(() => stream.close());
  await expect.poll(() => states["pump"]?.values).toEqual({ on: 0 });

  // pi-b refuses the token until it has heard of it.
  await waitFor("the token is accepted", () => client.call(setDevice, { name: "pump", value: "on" }), {
    everyMs: 250,
  });
  await expect.poll(() => states["pump"]?.changedBy).toEqual({ type: "user", name: "kim" });
  await expect.poll(async () => (await stateOf("feedback")).values).toEqual({ closed: 1 });
  expect(Object.keys(states)).toEqual(["pump"]);
  expect((await client.call(listDevices, {})).items).toMatchObject([{ name: "pump", nodeName: "pi-b" }]);
  expect(await codeOf(client.call(getDevice, { name: "air" }))).toBe("PERMISSION_DENIED");
  expect(await codeOf(client.call(deleteDevice, { name: "pump" }))).toBe("PERMISSION_DENIED");
});

it("takes a deleted device out of the roles on another node", async () => {
  await admin.call(createDevice, { name: "away", node: await nodeOf(b), kind: "switch", virtual: true });
  await admin.call(putRole, {
    name: "guest",
    rules: familyRules(["away", "pump"]),
    password: a.access.password,
  });
  await admin.call(deleteDevice, { name: "away" });
  const guest = async () =>
    (await clientOf(b).call(listRoles, {})).items.find(({ name }) => name === "guest");
  await expect.poll(async () => (await guest())?.rules).toEqual(familyRules(["pump"]));
});

it("shows a reading in /metrics, and notifies the mesh when the sensor fails", async () => {
  const metrics = async () => (await fetch(`${b.url}/metrics`, { headers: bearer(b.access) })).text();
  setSensors(b, "bme280 temperature=30");
  await expect.poll(metrics).toMatch(/^picontroller_device_value\{device="air".*"temperature".*\} 30$/m);
  setSensors(b, "bme280 unplugged");
  const events = async () => (await a.request("/api/v2/events?type=devices.device.failed")).body;
  await expect.poll(events).toMatchObject({ items: [{ data: { name: "air" } }] });
  expect(await metrics()).not.toContain('picontroller_device_value{device="air"');
});

it("restores an output after a kill, and drops a device that was deleted meanwhile", async () => {
  await admin.call(setDevice, { name: "pump", value: "on" });
  await b.kill("SIGKILL");
  await allSee([a], ["pi-b"], "dead");
  expect(await stateOf("pump")).toMatchObject({ status: "unknown", problem: "pi-b is down" });
  await admin.call(deleteDevice, { name: "air", force: true });

  b = cleanup.peer(await b.again(["--join", a.meshAddress]));
  await expect.poll(async () => (await stateOf("feedback")).values).toEqual({ closed: 1 });
  const reserved = async () =>
    (await clientOf(b).call(listReservations, {})).items.map(({ name }) => name ?? "").sort();
  await expect.poll(reserved).toEqual(["feedback", "pump"]);
});
