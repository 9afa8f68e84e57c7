// The reasons of errors, as the SDK gets them from a node that has passed the request on to another.
// Features: devices, flags, locks, pins, rules
import { afterAll, beforeAll, expect, it } from "vitest";
import { createClient } from "../../packages/client/src/index.ts";
import { type MeshMethods, meshMethods } from "../../packages/client/src/procedures.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
const node = "pi-b";
const value = { level: "high" } as const;
let first: PeerProcess;
let second: PeerProcess;
let client: ReturnType<typeof createClient>;
let mesh: MeshMethods;

const failsWith = (request: Promise<unknown>, reason: string) =>
  expect(request).rejects.toMatchObject({ details: { reason } });
const reserve = (resource: string, name: string) =>
  mesh.pins.reserve({ node, resource, name, mode: { kind: "output" } });

beforeAll(async () => {
  [first, second] = await startMesh(cleanup, 2);
  client = createClient({ baseUrl: first.url, credentials: { bearer: first.access.apiToken } });
  mesh = meshMethods(client);
});
afterAll(() => cleanup.run());

it("repeats the code if there is no specific reason", async () => {
  await failsWith(mesh.nodes.list({ limit: 0 }), "INVALID_ARGUMENT");
});

it("tells a reserved pin from a stale token and an ended lease", async () => {
  const { id, token } = await reserve("GPIO20", "lamp");
  await failsWith(reserve("GPIO20", "other"), "PIN_RESERVED");
  await failsWith(mesh.pins.write({ id, token: "1.1", value }), "STALE_TOKEN");
  const { results } = await mesh.pins.writeBatch({ writes: [{ id, token: "1.1", value }] });
  expect(results).toMatchObject([{ error: { reason: "STALE_TOKEN" } }]);
  const channel = client.gpio.connect(node);
  await failsWith(channel.write({ id, token: "1.1" }, value), "STALE_TOKEN").finally(() => channel.close());
  await mesh.pins.release({ id, token: token ?? "" });
  await failsWith(mesh.pins.write({ id, token: token ?? "", value }), "LEASE_ENDED");
});

it("knows the name of another node's reservation as soon as it is granted or released", async () => {
  for (let round = 0; round < 5; round++) {
    const { id, token } = await reserve("GPIO21", "fan");
    expect(await mesh.pins.get({ id: "fan" })).toMatchObject({ id });
    await mesh.pins.release({ id: "fan", token: token ?? "" });
    await failsWith(mesh.pins.get({ id: "fan" }), "UNKNOWN_NAME");
  }
});

it("reports a stale revision", async () => {
  await failsWith(client.nodes.update(node, { labels: {} }, { ifMatch: "0".repeat(16) }), "STALE_REVISION");
});

it("reports a lock that is held", async () => {
  await mesh.locks.acquire({ name: "door" });
  await failsWith(mesh.locks.acquire({ name: "door" }), "LOCK_HELD");
});

it("reports a missing OpenID provider", async () => {
  const { password } = first.access;
  expect(await first.send("POST", "/api/v2/oidc-providers/trust", { password })).toMatchObject({
    status: 412,
    body: { reason: "NO_OIDC_PROVIDER" },
  });
});

it("reports a wrong password", async () => {
  await failsWith(
    mesh.apiTokens.create({ name: "ci", expiresInDays: 1, password: "not the right one" }),
    "WRONG_PASSWORD",
  );
});

it("tells a blocked output from an emergency stop", async () => {
  await mesh.devices.create({ node, name: "heater", kind: "switch", gpio: 17 });
  await mesh.devices.create({ node, name: "pump", kind: "switch", gpio: 18 });
  await mesh.rules.create({ name: "dry-run", while: { device: "heater", is: "off" }, block: ["pump"] });
  const switchOn = (name: string) => mesh.devices.set({ name, value: "on" });
  await failsWith(switchOn("pump"), "OUTPUT_BLOCKED");
  await mesh.pins.stop({ id: node });
  await failsWith(switchOn("heater"), "EMERGENCY_STOP");
});

it("reports a node that is down", async () => {
  await second.kill("SIGTERM");
  await waitFor("pi-b has left", async () => (await first.stateOf(node)) === "left");
  await failsWith(reserve("GPIO22", "late"), "NODE_DOWN");
  await failsWith(mesh.devices.set({ name: "heater", value: "on" }), "NODE_DOWN");
});

it("reports a node that is not set up", async () => {
  const options = { name: "new", dataDirectory: cleanup.temporaryDirectory(), flags: ["--no-mdns"] };
  const fresh = cleanup.peer(await PeerProcess.start(options));
  expect(await fresh.request("/api/v2/nodes")).toMatchObject({ body: { reason: "NOT_SET_UP" } });
});
