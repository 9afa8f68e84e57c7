// Features: devices, history
import {
  createDevice,
  createReportUrl,
  deleteDevice,
  getDevice,
  reportValues,
  revokeReportUrl,
} from "@pi-controller/devices/contract";
import { correctDay } from "@pi-controller/history/contract";
import { afterAll, beforeAll, expect, it } from "vitest";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let peer: PeerProcess;
let pondUrl: string;
beforeAll(async () => {
  [peer] = await startMesh(cleanup, 1);
  await add("pond", { paths: { value: "temp" } });
  pondUrl = await newUrl("pond");
});

async function add(name: string, settings: object = {}): Promise<void> {
  await clientOf(peer).call(createDevice, {
    node: await nodeOf(peer),
    name,
    kind: "sensor",
    source: "api",
    ...settings,
  });
}

async function newUrl(name: string): Promise<string> {
  const { url } = await clientOf(peer).call(createReportUrl, { name });
  return `http://${new URL(peer.url).host}${new URL(url).pathname}`;
}

const stateOf = async (name: string) => (await clientOf(peer).call(getDevice, { name })).state;

it.each([
  ["a Shelly's query", "?hum=50&temp=1.00&id=shellyht-AB", undefined, 1],
  ["a weather station's form", "/", "PASSKEY=AB&dateutc=2021-12-24+11:31:57&temp=2", 2],
  ["JSON", "", '{"Temp":3,"Wifi":{"RSSI":70}}', 3],
  ["a bare number", "", "4", 4],
  ["the API's body", "", '{"values":{"value":5}}', 5],
])("takes %s at a report URL", async (_what, suffix, body, value) => {
  const response = await fetch(pondUrl + suffix, body === undefined ? {} : { method: "POST", body });
  expect(await response.text()).toBe("OK\n");
  expect((await stateOf("pond")).values).toEqual({ value });
});

it.each<[string, (name: string) => Promise<unknown>]>([
  ["revoked", (name) => clientOf(peer).call(revokeReportUrl, { name })],
  ["replaced", newUrl],
  [
    "deleted",
    (name) =>
      clientOf(peer)
        .call(deleteDevice, { name })
        .then(() => add(name)),
  ],
])("refuses a report URL that was %s", async (name, end) => {
  await add(name);
  const url = await newUrl(name);
  await end(name);
  expect((await fetch(`${url}?value=1`)).status).toBe(401);
});

it("repeats a report URL's key in no error, event or audit record", async () => {
  const failures = [fetch(pondUrl), fetch(`${pondUrl}0`), fetch(pondUrl, { method: "DELETE" })];
  const errors = await Promise.all(failures.map(async (response) => (await response).text()));
  const records = await Promise.all(["audit", "events"].map((path) => peer.request(`/api/v2/${path}`)));
  const text = JSON.stringify([errors, records]);
  expect(text).toContain("/report/{key}");
  expect(text).not.toContain(pondUrl.slice(-32));
});

it("corrects today's total of a meter, whose history has dropped a wrong reading", async () => {
  const client = clientOf(peer);
  await add("water", { meter: "water", channels: { water: { unit: "m³", type: "total" } } });
  for (const value of [412, 422, 413, 414])
    await client.call(reportValues, { name: "water", values: { value } });
  expect(await client.call(correctDay, { name: "water", day: "today", total: 0.5 })).toMatchObject({
    before: 2,
  });
  expect((await stateOf("water")).today).toBe(0.5);
});
