// Features: signatures, pins, devices
// What a user leaves behind without a signature: reserved pins, formulas and report URLs. The tests share one mesh.
import { createClient } from "@pi-controller/client";
import type { NewApiToken } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { addUser, bearerOf, logIn, nodeOf } from "../support/acts.ts";
import { logInWithCertificate } from "../support/logins.ts";
import { startMesh } from "../support/meshes.ts";
import { allConnected, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../support/pins.ts";
import { type Send, sendWith } from "../support/signed-kinds.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let home: PeerProcess;
let shed: PeerProcess;
let shedId: string;
let lastPin = 16;
const newPassword = "another-long-password";

beforeAll(async () => {
  [home, shed] = await startMesh(cleanup, 2);
  shedId = await nodeOf(shed);
}, 3 * PATIENCE_MS);

const asAdmin: Send = (method, path, body) =>
  sendWith(home, bearerOf(home.access.apiToken))(method, path, { ...body, password: home.access.password });

/** A user who has switched on a pin of the shed with an API token. */
async function userWithPin(name: string, { ttlMs = null as number | null } = {}) {
  const user = await addUser(home, name, ["operator"]);
  const request = { name: "script", expiresInDays: 1, password: user.password };
  const token = (await sendWith(home, await logIn(home, user))("POST", "api-tokens", request)) as NewApiToken;
  const client = createClient({ baseUrl: home.url, credentials: { bearer: token.token } });
  const resource = `GPIO${++lastPin}`;
  const pin = await waitFor("the shed knows the token", () =>
    reserveOutput(client, shedId, resource, { ttlMs }).catch(() => undefined),
  );
  await drive(client, pin, "high");
  const find = async () => (await clientOf(shed).gpio.list({ node: shedId, resource })).items[0];
  return { ...user, find, pin, send: sendWith(home, bearerOf(token.token)), token };
}

describe("a reserved pin", () => {
  it("stays on in the name of its removed user", async () => {
    const { find, id, pin } = await userWithPin("mona");
    await asAdmin("POST", `users/${id}/remove`, {});
    expect(await find()).toMatchObject({ holder: { userName: "mona" } });
    expect(await levelOf(clientOf(home), pin)).toBe("high");
  });

  it("is released if its user is disabled after a theft", async () => {
    const { find, id } = await userWithPin("nora");
    await asAdmin("PATCH", `users/${id}`, { disabled: true, stolen: true });
    await expect.poll(find).toBeUndefined();
  });

  it("is released if its token was stolen", async () => {
    const { find, token } = await userWithPin("olga");
    await asAdmin("POST", `api-tokens/${token.id}/revoke`, { stolen: true });
    await expect.poll(find).toBeUndefined();
  });

  it("is released by a password reset only after a theft", async () => {
    const [kept, stolen] = [await userWithPin("pia"), await userWithPin("quinn")];
    await asAdmin("PATCH", `users/${kept.id}`, { newPassword });
    await asAdmin("PATCH", `users/${stolen.id}`, { newPassword, stolen: true });
    await expect.poll(stolen.find).toBeUndefined();
    expect(await kept.find()).toBeDefined();
  });

  it("is released if its user is reported as stolen when already disabled", async () => {
    const { find, id } = await userWithPin("uma", { ttlMs: 3_600_000 });
    await asAdmin("PATCH", `users/${id}`, { disabled: true });
    await asAdmin("PATCH", `users/${id}`, { disabled: true, stolen: true });
    await expect.poll(find).toBeUndefined();
  });
});

it("a thief's job stays suspended when its user is enabled again", async () => {
  const user = await addUser(home, "tom", ["admin"]);
  const job = { name: "miner", command: ["true"], schedule: { cron: "@yearly" } };
  await sendWith(home, await logIn(home, user))("POST", "jobs", job);
  await asAdmin("PATCH", `users/${user.id}`, { disabled: true, stolen: true });
  await asAdmin("PATCH", `users/${user.id}`, { disabled: false, newPassword });
  const { body } = await home.request("/api/v2/jobs/miner");
  expect(body).toMatchObject({ state: "waiting", reason: expect.stringContaining("was stolen") });
});

it("a thief's client certificate stays invalid when its user is enabled again", async () => {
  const { id } = await addUser(home, "vera", ["monitor"]);
  const { ask } = await logInWithCertificate(home, id);
  await asAdmin("PATCH", `users/${id}`, { disabled: true, stolen: true });
  await asAdmin("PATCH", `users/${id}`, { disabled: false, newPassword });
  expect((await ask("/api/v2/devices")).status).toBe(401);
});

describe("on a node that was off during the removal", () => {
  async function userWithSensors(name: string) {
    const user = await userWithPin(name);
    const sensor = { node: shedId, kind: "sensor" };
    await user.send("POST", "devices", { ...sensor, name, source: "api" });
    await user.send("POST", "devices", { ...sensor, name: `${name}2`, formula: `${name} * 2` });
    const { url } = (await user.send("POST", `devices/${name}/report-url`)) as { url: string };
    const report = async () => (await fetch(`${shed.url}${new URL(url).pathname}?value=4`)).ok;
    const doubled = async () => (await shed.request(`/api/v2/devices/${name}2`)).body;
    return { ...user, doubled, report };
  }

  let retired: Awaited<ReturnType<typeof userWithSensors>>;
  let thief: typeof retired;
  let demoted: typeof retired;

  beforeAll(async () => {
    [retired, thief] = [await userWithSensors("paula"), await userWithSensors("rita")];
    demoted = await userWithSensors("sven");
    await shed.kill("SIGKILL");
    await asAdmin("PATCH", `users/${demoted.id}`, { roles: [] });
    await asAdmin("POST", `users/${retired.id}/remove`, {});
    await asAdmin("PATCH", `users/${thief.id}`, { disabled: true, stolen: true });
    // This must not make the theft a retirement.
    await asAdmin("POST", `users/${thief.id}/remove`, {});
    shed = cleanup.peer(await shed.again());
    await allConnected([home, shed]);
    await waitFor("the shed knows of both", async () => {
      const { items } = (await shed.request("/api/v2/users")).body as { items: { id: string }[] };
      return items.every(({ id }) => id !== retired.id && id !== thief.id);
    });
  }, 5 * PATIENCE_MS);

  it("a report URL and a formula go on", async () => {
    await expect.poll(retired.report).toBe(true);
    await expect.poll(retired.doubled).toMatchObject({ state: { values: { value: 8 } } });
  });

  it("the formula of a user who has lost all rights goes on", async () => {
    await expect.poll(demoted.report).toBe(true);
    await expect.poll(demoted.doubled).toMatchObject({ state: { values: { value: 8 } } });
  });

  it("a pin stays on", async () => {
    await expect.poll(() => levelOf(clientOf(shed), retired.pin)).toBe("high");
  });

  it("a thief's report URL and formula stop", async () => {
    expect(await thief.report()).toBe(false);
    await expect
      .poll(async () => JSON.stringify(await thief.doubled()))
      .toContain("Its author may no longer");
  });

  it("a thief's pin is released", async () => {
    await expect.poll(thief.find).toBeUndefined();
  });
});

it("the theft of a node releases the pins that its logins and tokens have reserved elsewhere", async () => {
  const { password, userName } = home.access;
  const homeId = await nodeOf(home);
  const bySession = sendWith(shed, await logIn(shed, { password, userName }));
  const request = { name: "shed", expiresInDays: 1, password };
  const { token } = (await bySession("POST", "api-tokens", request)) as NewApiToken;
  const senders = {
    GPIO17: bySession,
    GPIO18: sendWith(home, bearerOf(token)),
    GPIO19: sendWith(home, bearerOf(home.access.apiToken)),
  };
  for (const [resource, send] of Object.entries(senders)) {
    const reservation = { node: homeId, resource, mode: { kind: "output" }, ttlMs: null };
    await waitFor(`${resource} is reserved`, () => send("POST", "pins", reservation).catch(() => undefined));
  }
  await asAdmin("POST", `nodes/${shedId}/revoke`, { stolen: true });
  const reserved = async () =>
    (await clientOf(home).gpio.list({ node: homeId })).items.map(({ resource }) => resource);
  await expect.poll(reserved).toEqual(["GPIO19"]);
});
