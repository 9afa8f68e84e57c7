// Features: pins
import { type Client, createClient } from "@pi-controller/client";
import type { GpioChange, GpioView, Level } from "@pi-controller/pins/contract";
import type { EventPage } from "@pi-controller/schema";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { addUser, logIn, makeApiToken, nodeOf } from "../support/acts.ts";
import { type Peers, startMesh } from "../support/meshes.ts";
import { allConnected, allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import {
  clientOf,
  codeOf,
  drive,
  levelOf,
  reserveInput,
  reserveOutput,
  simulate,
  tokenOf,
} from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** The tests share these. Each one brings back the peers that it kills, except the last. */
let peers: Peers<3>;

beforeAll(async () => {
  peers = await startMesh(cleanup, 3);
});

afterEach(async () => {
  const running = peers.filter((peer) => peer.running);
  for (const peer of running) {
    peer.signal("SIGCONT");
    const client = clientOf(peer);
    const { items } = await client.gpio.list({ node: await nodeOf(peer) });
    for (const { id } of items) await client.gpio.release(id, { force: true });
  }
  for (const peer of running) await expect.poll(async () => (await clientOf(peer).gpio.list()).total).toBe(0);
});

/** Starts pi-b again after it was killed. It owns the pins in most tests. */
async function restartOwner(): Promise<PeerProcess> {
  peers[1] = cleanup.peer(await peers[1].again(["--join", peers[0].meshAddress]));
  return peers[1];
}

async function allAreBack(): Promise<void> {
  await allSee(peers, ["pi-a", "pi-b", "pi-c"], "alive");
  await allConnected(peers);
}

/** Leases start long and are shortened once a test has seen the pin driven, so that they cannot expire before that. */
async function shortenLease(client: Client, held: GpioView, ttlMs: number): Promise<void> {
  await client.gpio.renew(held.id, { token: tokenOf(held), ttlMs });
}

async function eventsOf(peer: PeerProcess, type: string): Promise<EventPage["items"]> {
  return ((await peer.request(`/api/v2/events?type=${type}`)).body as EventPage).items;
}

/** A simulated board polls its wiring file five times a second. */
async function shows(client: Client, sensor: GpioView, level: Level): Promise<void> {
  await waitFor(`the wire is ${level}`, async () => (await levelOf(client, sensor)) === level);
}

/** Drives a pin and changes its mode over a channel, with more requests than the rate limit of REST allows. */
async function useChannel(client: Client, output: GpioView, wired: GpioView): Promise<void> {
  const pins = client.gpio.connect(output.node);
  onTestFinished(() => pins.close());
  const levels = Array.from({ length: 500 }, (_, index): Level => (index % 3 === 0 ? "high" : "low"));
  const seen = await Promise.all(
    levels.map(async (level) => {
      const [, state] = await Promise.all([pins.write(output, { level }), pins.read(wired)]);
      return state.level;
    }),
  );
  expect(seen).toEqual(levels);
  expect(await codeOf(pins.write({ ...output, token: "0.0" }, { level: "high" }))).toBe("ABORTED");

  await pins.setMode(output, { kind: "input" });
  expect(await codeOf(pins.write(output, { level: "high" }))).toBe("INVALID_ARGUMENT");
  const mode = { kind: "output", initial: "high" } as const;
  expect(await client.gpio.setMode(output.id, { token: tokenOf(output), mode })).toMatchObject({
    token: output.token,
    mode,
  });
  expect((await pins.read(wired)).level).toBe("high");
  pins.close();
}

describe("a pin of another node", () => {
  it("is reserved, driven, watched and released through any peer, and has one holder", async () => {
    const [first, second] = peers;
    const owner = await nodeOf(second);
    const [near, far] = [clientOf(second), clientOf(first)];
    simulate(second, ["wire GPIO17 GPIO27"]);

    const sensor = await reserveInput(near, owner, "header:13");
    expect(sensor).toMatchObject({ resource: "GPIO27", gpio: 27, state: "granted", node: owner });
    const changes: GpioChange[] = [];
    const stream = far.gpio.follow({ node: owner }, { onChanges: (some) => changes.push(...some) });
    onTestFinished(() => stream.close());
    await waitFor("the stream is there", () => stream.status.state === "live");

    const pump = await reserveOutput(far, owner, "17", { name: "pump", purpose: "water", ttlMs: 300_000 });
    expect(pump).toMatchObject({ resource: "GPIO17", state: "granted", holder: { userName: "admin" } });
    expect(await codeOf(reserveOutput(near, owner, "GPIO17"))).toBe("ALREADY_EXISTS");
    expect((await drive(far, pump, "high")).observed).toMatchObject({
      status: "current",
      value: { level: "high" },
    });
    await shows(near, sensor, "high");
    await drive(near, pump, "low");
    expect(await levelOf(far, sensor)).toBe("low");
    await waitFor(
      "the stream told of both",
      () => changes.filter(({ gpio, cause }) => gpio === 27 && cause === "edge").length >= 2,
    );
    const [rise, fall] = changes.filter(({ gpio, cause }) => gpio === 27 && cause === "edge");
    expect([rise?.level, fall?.level]).toEqual(["high", "low"]);
    expect(BigInt(fall?.kernelTimestampNs ?? 0)).toBeGreaterThan(BigInt(rise?.kernelTimestampNs ?? 0));

    await useChannel(far, pump, sensor);

    await far.gpio.release(pump.id, { token: tokenOf(pump) });
    expect(await codeOf(drive(far, pump, "high"))).toBe("ABORTED");
    const next = await reserveOutput(far, owner, "GPIO17", { ttlMs: null });
    expect(Number(next.token?.split(".")[1])).toBeGreaterThan(Number(pump.token?.split(".")[1]));
    await waitFor("both peers know from the owner's document who holds what", async () =>
      (await far.gpio.list({ node: owner })).items.map(({ id }) => id).includes(next.id),
    );
  });

  it("goes to its safe state when its lease expires, and rejects the holder's later write", async () => {
    const [first, second] = peers;
    const owner = await nodeOf(second);
    const [near, far] = [clientOf(second), clientOf(first)];
    simulate(second, ["wire GPIO17 GPIO27"]);
    const sensor = await reserveInput(far, owner, "GPIO27");
    const heater = await reserveOutput(far, owner, "GPIO17", { ttlMs: 300_000, onExpire: "low" });
    await drive(far, heater, "high");
    await shows(near, sensor, "high");
    await shortenLease(far, heater, 1_000);
    // The holder's peer stops answering; the owner ends the lease by itself.
    first.signal("SIGSTOP");
    await shows(near, sensor, "low");
    const thief = await reserveOutput(near, owner, "GPIO17", { ttlMs: null });
    first.signal("SIGCONT");
    await waitFor(
      "the paused holder's write is refused",
      async () => ["ABORTED", "NOT_FOUND"].includes((await codeOf(drive(far, heater, "high"))) ?? ""),
      { everyMs: 250 },
    );
    expect(await levelOf(near, sensor)).toBe("low");
    expect((await near.gpio.get(thief.id)).state).toBe("granted");
    expect((await eventsOf(second, "gpio.reservation.ended")).map(({ data }) => data["reason"])).toContain(
      "expired",
    );
  });
});

describe("a disabled user", () => {
  it("cannot drive pins through any peer or credential, and their pins stay reserved until an admin releases them", async () => {
    const [first, second, third] = peers;
    const owner = await nodeOf(second);
    const olga = await addUser(first, "olga", ["operator"]);
    const { cookie } = await logIn(first, olga);
    const token = await makeApiToken(first, olga, { cookie });
    const clients = [first, second, third].map((peer) =>
      createClient({ baseUrl: peer.url, credentials: { bearer: token } }),
    );
    const { id, ...heater } = await waitFor("all know her", async () => {
      const codes = await Promise.all(clients.map((client) => codeOf(client.gpio.stops())));
      if (codes.some((code) => code !== undefined)) return undefined;
      const terms = { ttlMs: null, onExpire: "low" } as const;
      return clients[0] && reserveOutput(clients[0], owner, "GPIO17", terms);
    });
    const write = { token: tokenOf({ id, ...heater }), value: { level: "high" } } as const;
    for (const client of clients) await client.gpio.write(id, write);
    const withSession = () =>
      first.request(`/api/v2/pins/${id}`, {
        method: "PUT",
        headers: { "content-type": "application/json", cookie },
        body: JSON.stringify(write),
      });
    expect((await withSession()).status).toBe(200);
    const inLine = { node: owner, resource: "GPIO18", mode: { kind: "output" }, waitMs: 60_000 } as const;
    const pump = await reserveOutput(clientOf(first), owner, "GPIO18", { ttlMs: null });
    expect((await clients[2]?.gpio.reserve(inLine))?.state).toBe("waiting");

    const disabled = { roles: ["operator"], disabled: true, password: first.access.password };
    expect((await first.send("PATCH", `/api/v2/users/${olga.id}`, disabled)).status).toBe(200);
    await waitFor("she drives nothing", async () => {
      const codes = await Promise.all(clients.map((client) => codeOf(client.gpio.write(id, write))));
      return codes.every((code) => code === "UNAUTHENTICATED") && (await withSession()).status === 401;
    });
    // Her earlier requests are no longer granted, and her existing grants stay.
    const admin = clientOf(second);
    await clientOf(first).gpio.release(pump.id, { token: tokenOf(pump) });
    expect(
      (await admin.gpio.list()).items.map(({ resource, holder }) => [resource, holder.userName]),
    ).toEqual([["GPIO17", "olga"]]);
    expect((await admin.gpio.get(id)).observed.value?.level).toBe("high");
    await admin.gpio.release(id, { force: true });
    const next = await reserveInput(admin, owner, "GPIO17");
    expect(next.state).toBe("granted");
  });
});

describe("an owner that is killed", () => {
  it("restores valid reservations with their tokens, and puts expired ones in their safe state", async () => {
    const [, peer] = peers;
    const owner = await nodeOf(peer);
    const before = clientOf(peer);
    simulate(peer, ["wire GPIO17 GPIO27", "wire GPIO5 GPIO6"]);
    const sensor = await reserveInput(before, owner, "GPIO27");
    const other = await reserveInput(before, owner, "GPIO6");
    const lamp = await reserveOutput(before, owner, "GPIO17", { ttlMs: null });
    await drive(before, lamp, "high");
    await shows(before, sensor, "high");
    const heater = await reserveOutput(before, owner, "GPIO5", { ttlMs: 300_000, onExpire: "low" });
    await drive(before, heater, "high");
    await shows(before, other, "high");
    await shortenLease(before, heater, 1_500);
    const endsAtMs = Date.now() + 1_500;
    await peer.kill("SIGKILL");
    await waitFor("the lease is over", () => Date.now() > endsAtMs);

    const back = await restartOwner();
    const after = clientOf(back);
    await waitFor("the lamp is on", async () => (await levelOf(after, sensor)) === "high");
    expect(await levelOf(after, other)).toBe("low");
    expect(await codeOf(after.gpio.get(heater.id))).toBe("NOT_FOUND");
    expect((await after.gpio.get(lamp.id)).token).toBe(lamp.token);
    await drive(after, lamp, "low");
    expect(await levelOf(after, sensor)).toBe("low");
    // Tokens rise over restarts.
    const next = await reserveOutput(after, owner, "GPIO5", { ttlMs: null });
    expect(Number(next.token?.split(".")[0])).toBeGreaterThan(Number(lamp.token?.split(".")[0]));
    await allAreBack();
  });
});

describe("an emergency stop", () => {
  it("of the mesh makes all outputs safe until it is cleared, even on a node that was down", async () => {
    const [first, second, third] = peers;
    const client = clientOf(first);
    const [nodeB, nodeC] = [await nodeOf(second), await nodeOf(third)];
    const motor = await reserveOutput(client, nodeB, "GPIO17", { ttlMs: null, onExpire: "low" });
    const valve = await reserveOutput(client, nodeC, "GPIO17", { ttlMs: null, onExpire: "low" });
    await drive(client, motor, "high");
    await drive(client, valve, "high");
    third.signal("SIGSTOP");
    const stopped = await client.gpio.stop(null, "smoke");
    expect(stopped.mesh).toHaveLength(1);
    expect(stopped.unconfirmed).toEqual([nodeC]);
    expect((await client.gpio.get(motor.id)).observed.value).toMatchObject({ level: "low", stopped: true });
    expect(await codeOf(drive(client, motor, "high"))).toBe("FAILED_PRECONDITION");
    third.signal("SIGCONT");
    await waitFor(
      "the node that was away is safe",
      async () => (await client.gpio.get(valve.id).catch(() => undefined))?.observed.value?.stopped === true,
    );
    expect((await client.gpio.get(valve.id)).observed.value?.level).toBe("low");

    // A restart does not clear it.
    await second.kill("SIGKILL");
    const back = await restartOwner();
    await allAreBack();
    expect((await clientOf(back).gpio.get(motor.id)).observed.value).toMatchObject({
      level: "low",
      stopped: true,
    });

    const cleared = await client.gpio.clear(null);
    expect(cleared.mesh).toEqual([]);
    await waitFor(
      "the motor may run again",
      async () => (await codeOf(drive(client, motor, "high"))) === undefined,
    );
    expect((await client.gpio.get(valve.id)).observed.value?.level).toBe("low");
  });
});

describe("a write to a pin whose owner is down", () => {
  it("is applied if the owner returns in time and the lease is still valid", async () => {
    const [first, second] = peers;
    const client = clientOf(first);
    const owner = await nodeOf(second);
    const lamp = await reserveOutput(client, owner, "GPIO17", { ttlMs: null });
    await waitFor("the other peer has heard of it", async () => (await client.gpio.list()).total === 1);
    await second.kill("SIGKILL");
    await allSee([first], [second.name], "dead");
    expect(await codeOf(drive(client, lamp, "high"))).toBe("UNAVAILABLE");
    const pending = await client.gpio.write(lamp.id, {
      token: tokenOf(lamp),
      value: { level: "high" },
      applyWithinMs: 600_000,
    });
    expect(pending.pending).toMatchObject({ value: { level: "high" } });
    expect(pending.observed).toMatchObject({ status: "unknown", value: null });
    const back = await restartOwner();
    const near = clientOf(back);
    await waitFor("it is done", async () => (await levelOf(near, lamp)) === "high");
    await waitFor("it is pending no more", async () => (await client.gpio.get(lamp.id)).pending === null);
    await allAreBack();
  });
});

describe("tenants", () => {
  it("are isolated, each within its quota", async () => {
    const [first, second] = peers;
    const client = clientOf(first);
    const owner = await nodeOf(second);
    await client.gpio.setQuota({ namespace: "garden", pins: 1 });
    await waitFor("the owner knows of the quota", async () =>
      (await clientOf(second).gpio.quotas()).some(({ namespace }) => namespace === "garden"),
    );
    const role = {
      description: "",
      rules: [{ verbs: ["*"], resources: ["gpio"], namespaces: ["garden"] }],
    };
    const made = await first.send("PUT", "/api/v2/roles/gardener", {
      ...role,
      password: first.access.password,
    });
    expect(made.status).toBe(200);
    const person = await addUser(first, "flora", ["gardener"]);
    const { cookie } = await logIn(first, person);
    const ask = (body: unknown) =>
      first.request("/api/v2/pins", {
        method: "POST",
        headers: { cookie, "content-type": "application/json" },
        body: JSON.stringify(body),
      });
    const wanted = { node: owner, mode: { kind: "output" }, ttlMs: 300_000 };
    expect((await ask({ ...wanted, resource: "GPIO17", namespace: "garden" })).status).toBe(201);
    expect((await ask({ ...wanted, resource: "GPIO22", namespace: "house" })).status).toBe(403);
    expect((await ask({ ...wanted, resource: "GPIO22", namespace: "garden" })).status).toBe(429);
    const mine = await reserveOutput(client, owner, "GPIO22", { namespace: "house", ttlMs: null });
    const list = await first.request("/api/v2/pins", { headers: { cookie } });
    expect((list.body as { items: { namespace: string }[] }).items.map(({ namespace }) => namespace)).toEqual(
      ["garden"],
    );
    const seen = await first.request(`/api/v2/pins/${mine.id}`, { headers: { cookie } });
    expect([403, 404]).toContain(seen.status);
  });
});

// Last, because it leaves no mesh behind.
describe("a node that starts with outputs to restore", () => {
  it("checks the mesh for an emergency stop first, and restores them if no peer responds", async () => {
    const [first, second, third] = peers;
    const motor = await reserveOutput(clientOf(first), await nodeOf(second), "GPIO17", {
      ttlMs: null,
      onExpire: "low",
    });
    await drive(clientOf(first), motor, "high");
    await second.kill("SIGKILL");
    await clientOf(first).gpio.stop(null, "smoke");
    const stopped = await restartOwner();
    expect((await clientOf(stopped).gpio.get(motor.id)).observed.value).toMatchObject({
      level: "low",
      stopped: true,
    });

    await clientOf(stopped).gpio.clear(null);
    await waitFor(
      "the motor runs again",
      async () => (await codeOf(drive(clientOf(stopped), motor, "high"))) === undefined,
    );
    await Promise.all([first.kill("SIGKILL"), third.kill("SIGKILL")]);
    await stopped.kill("SIGTERM");
    const alone = cleanup.peer(await stopped.again());
    await waitFor(
      "the motor is restored",
      async () => (await levelOf(clientOf(alone), motor).catch(() => null)) === "high",
    );
    expect(alone.log).toContain("No other node answered");
  });
});
