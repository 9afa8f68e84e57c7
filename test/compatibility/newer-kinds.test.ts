// Features: devices, rules
import { createDevice, listDevices } from "@pi-controller/devices/contract";
import { EXTENDED_JSON } from "@pi-controller/procedures/v1";
import { createRule, listRules } from "@pi-controller/rules/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let peer: PeerProcess;
beforeAll(async () => {
  [peer] = await startMesh(cleanup, 1);
  const client = clientOf(peer);
  const node = await nodeOf(peer);
  await client.call(createDevice, { node, name: "lamp", kind: "switch", gpio: 17 });
  await client.call(createDevice, { node, name: "door", kind: "contact", gpio: 4 });
  await client.call(createDevice, { node, name: "level", kind: "number" });
  await client.call(createDevice, { node, name: "price", kind: "sensor", source: "api" });
  const relays = { openGpio: 5, closeGpio: 6, travelSeconds: 20 };
  await client.call(createDevice, { node, name: "shutter", kind: "cover", ...relays });
  const when = { type: "change", device: "door" } as const;
  const on = { type: "set", device: "lamp", value: "on" } as const;
  await client.call(createRule, { name: "at-once", when, actions: [on] });
  await client.call(createRule, { name: "later", when, actions: [{ type: "wait", forSeconds: 60 }, on] });
});

const namesOf = ({ items }: { items: { name: string }[] }) => items.map(({ name }) => name);

it.each([
  ["devices", ["door", "lamp"]],
  ["rules", ["at-once"]],
])("lists only the %s that a released client can read as plain JSON", async (path, names) => {
  const { body } = await peer.request(`/api/v1/${path}`, { headers: { accept: "application/json" } });
  expect(namesOf(body as Parameters<typeof namesOf>[0])).toEqual(names);
});

it.each<Record<string, string>>([
  { accept: "*/*", "user-agent": "curl/8.14.1" },
  { accept: "application/json", "user-agent": "curl/8.14.1" },
])("lists all rules to a client that sends %j", async (headers) => {
  const { body } = await peer.request("/api/v1/rules", { headers });
  expect(JSON.stringify(body)).toContain("later");
});

it("says in a header that a list was narrowed", async () => {
  const { headers } = await peer.request("/api/v1/devices", { headers: { accept: "application/json" } });
  expect(headers["x-omitted"]).toContain(EXTENDED_JSON);
});

it("lists all devices and rules to the current client", async () => {
  const client = clientOf(peer);
  expect(namesOf(await client.call(listDevices, {}))).toEqual(["door", "lamp", "level", "price", "shutter"]);
  expect(namesOf(await client.call(listRules, {}))).toEqual(["at-once", "later"]);
});

it.each([
  ["devices/lamp", "application/json; charset=utf-8"],
  ["devices/level", EXTENDED_JSON],
  ["devices/price", EXTENDED_JSON],
  ["rules/at-once", "application/json; charset=utf-8"],
  ["rules/later", EXTENDED_JSON],
])("sends %s as %s", async (path, mediaType) => {
  const { headers, status } = await peer.request(`/api/v1/${path}`);
  expect([status, headers["content-type"]]).toEqual([200, mediaType]);
});

it.each(["application/json", "*/*", `${EXTENDED_JSON}, application/json`])(
  "lists every device in /api/v2 as plain JSON to a client that accepts %s",
  async (accept) => {
    const { body, headers } = await peer.request("/api/v2/devices", { headers: { accept } });
    expect(namesOf(body as Parameters<typeof namesOf>[0])).toEqual([
      "door",
      "lamp",
      "level",
      "price",
      "shutter",
    ]);
    expect(headers["content-type"]).toBe("application/json; charset=utf-8");
  },
);

describe("a client of 0.2.0", () => {
  const alarm = { while: { device: "door", is: "on" }, alert: { title: "Look" } } as const;
  const save = (version: string, name: string, rule: object) =>
    peer.request(`/api/${version}/rules/${name}`, {
      method: "PUT",
      headers: { accept: "application/json", "content-type": "application/json" },
      body: JSON.stringify(rule),
    });
  async function listed(path: string): Promise<string[]> {
    const { body } = await peer.request(`/api/v1/${path}`, {
      headers: { accept: `${EXTENDED_JSON}, application/json` },
    });
    return namesOf(body as Parameters<typeof namesOf>[0]);
  }

  beforeAll(async () => {
    const client = clientOf(peer);
    const node = await nodeOf(peer);
    await client.call(createDevice, { node, name: "air", kind: "sensor", source: "api", unit: "°C" });
    await client.call(createDevice, { node, name: "heater", kind: "switch", gpio: 23 });
    const thermostat = {
      sensor: "air",
      output: "heater",
      target: 20,
      schedule: [{ at: "22:00", target: "off" as const }],
    };
    await client.call(createDevice, { node, name: "climate", kind: "thermostat", ...thermostat });
    await client.call(createRule, {
      name: "run",
      kind: "sequence",
      actions: [{ type: "set", device: "lamp", value: "off" }],
    });
  });

  it("is not shown a sequence, or a schedule with off", async () => {
    expect(await listed("devices")).toEqual(["air", "door", "heater", "lamp", "level", "price", "shutter"]);
    expect(await listed("rules")).toEqual(["at-once", "later"]);
  });

  it.each([
    ["blocks", { block: ["lamp"] }],
    ["reminds", { remindEverySeconds: 60 }],
  ])("cannot drop what makes a rule that %s, whereas /api/v2 can", async (name, field) => {
    await clientOf(peer).call(createRule, { name, ...alarm, ...field });
    expect((await save("v1", name, { ...alarm, ...field })).status).toBe(200);
    expect((await save("v1", name, alarm)).status).toBe(412);
    expect((await save("v2", name, alarm)).status).toBe(200);
  });
});

it("splits a role's rights in /api/v1, and shows them as they were written in /api/v2", async () => {
  const rules = [{ verbs: ["get"], resources: ["nodes", "clusters", "devices"] }];
  const role = { rules, password: peer.access.password };
  expect((await peer.send("PUT", "/api/v2/roles/family", role)).body).toMatchObject({ rules });
  expect((await peer.send("PUT", "/api/v1/roles/family", role)).body).toMatchObject({
    rules: [{ resources: ["nodes"] }],
    laterRules: [{ resources: ["clusters"] }],
    extraRules: [{ resources: ["devices"] }],
  });
});
