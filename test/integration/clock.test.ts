// Features: machine, nodes, pins
import { join } from "node:path";
import type { CertificateList } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { bearerOf, logIn, makeApiToken, nodeOf, statusWith } from "../support/acts.ts";
import { atTime, SettableClock } from "../support/fake-time.ts";
import { enrolMesh, startMesh } from "../support/meshes.ts";
import { allSee, Cleanup, PeerProcess } from "../support/peer-process.ts";
import { clientOf, drive, reserveOutput } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** Like a Pi without a clock battery that has found no time server. */
const YEARS_BEHIND = atTime("-9000d");

async function expectBehindAndOpen(peer: PeerProcess): Promise<void> {
  expect((await peer.session()).clock?.behindByMs).toBeGreaterThan(8_000 * 86_400_000);
  const { cookie } = await logIn(peer, peer.access);
  expect(await statusWith(peer, { cookie })).toBe(200);
  expect(await statusWith(peer, bearerOf(peer.access.apiToken))).toBe(200);
  const told = (await peer.request("/api/v2/events?type=security.clock.behind")).body as { items: unknown[] };
  expect(told.items).toHaveLength(1);
}

describe.skipIf(skipWithout(capabilities.fakeTime))("a peer whose clock is years behind", () => {
  it("starts as a member, reports the clock error, and still accepts valid logins", async () => {
    const [first, second] = await startMesh(cleanup, 2);
    await second.kill("SIGTERM");
    const { dataDirectory, name } = second;
    const flags = ["--no-mdns", "--join", first.meshAddress];
    const access = first.access;
    const behind = cleanup.peer(
      await PeerProcess.start({ name, dataDirectory, access, flags, env: YEARS_BEHIND }),
    );
    await allSee([first, behind], ["pi-a", "pi-b"], "alive");
    await expectBehindAndOpen(behind);
    expect((await first.session()).clock).toBeNull();
  });

  it("can be set up, and its credentials stay valid once the clock is corrected", async () => {
    const dataDirectory = cleanup.temporaryDirectory();
    const options = { name: "pi-a", dataDirectory, flags: ["--no-mdns"] };
    const behind = cleanup.peer(await PeerProcess.start({ ...options, env: YEARS_BEHIND }));
    const access = await behind.claim("clock-set-up");
    await expectBehindAndOpen(behind);
    await behind.kill("SIGTERM");
    const right = cleanup.peer(await PeerProcess.start({ ...options, access }));
    expect((await right.session()).clock).toBeNull();
    expect(await statusWith(right, bearerOf(access.apiToken))).toBe(200);
    await logIn(right, access);
  });
});

const YEARS_SECONDS = 1_200 * 86_400;

/** A node's clock error as seen by a peer, in ms. */
async function errorOf(observer: PeerProcess, name: string): Promise<number | undefined> {
  return (await observer.nodes()).find((node) => node.name === name)?.clockBehindByMs;
}

/** The latest start of validity among the certificates that a node serves. */
async function certificatesBegin(peer: PeerProcess): Promise<number> {
  const { items } = (await peer.request("/api/v2/certificates")).body as CertificateList;
  expect(items.length).toBeGreaterThan(1);
  return Math.max(...items.map(({ notBefore }) => Date.parse(notBefore)));
}

describe.skipIf(skipWithout(capabilities.fakeTime))("clock skew", () => {
  it("an admin's login on a node that is briefly years ahead does not affect the mesh", async () => {
    const clock = new SettableClock(join(cleanup.temporaryDirectory(), "clock"));
    const peers = await startMesh(cleanup, 2, { env: [{}, clock.env] });
    const [right, wrong] = peers;
    clock.set(YEARS_SECONDS);
    await waitFor("the other one sees it", async () => ((await errorOf(right, "pi-b")) ?? 0) < -1e9);
    const login = await logIn(wrong, wrong.access);
    const token = await makeApiToken(wrong, wrong.access, login);
    clock.set(0);
    await waitFor("it is right again", async () => (await errorOf(right, "pi-b")) === undefined);
    for (const peer of peers) {
      expect((await peer.session()).clock).toBeNull();
      expect(await statusWith(peer, bearerOf(peer.access.apiToken))).toBe(200);
      expect(await certificatesBegin(peer)).toBeLessThan(Date.now());
      await waitFor("what was made there is good everywhere, and ends when it should", async () => {
        const { items } = (await peer.request("/api/v2/api-tokens", { headers: bearerOf(token) })).body as {
          items: { name: string; expiresAt: string }[];
        };
        const expiresAt = items.find(({ name }) => name === "test")?.expiresAt ?? "";
        return Math.abs(Date.parse(expiresAt) - Date.now() - 86_400_000) < 600_000;
      });
    }
  });

  it("a node that is seven minutes behind can drive remote pins and serve its own", async () => {
    const clock = new SettableClock(join(cleanup.temporaryDirectory(), "clock"), -7 * 60);
    const env = [{}, clock.env];
    const peers = await enrolMesh(cleanup, 2, { meshName: "clock-minutes", env });
    const [right, behind] = peers;
    await waitFor("they know each other's time", async () => (await errorOf(behind, "pi-a")) !== undefined);
    const askedAtMs = Date.now();
    const { body } = await right.request(`/api/v2/nodes/${await nodeOf(behind)}/time`);
    const correctedMs = Date.parse((body as { time: string }).time) + 7 * 60_000;
    expect(correctedMs).toBeGreaterThan(askedAtMs - 1_000);
    expect(correctedMs).toBeLessThan(Date.now() + 1_000);
    for (const [asked, owner] of [
      [behind, right],
      [right, behind],
    ] as const) {
      const client = clientOf(asked);
      const pump = await reserveOutput(client, await nodeOf(owner), "17", { ttlMs: 300_000 });
      expect((await drive(client, pump, "high")).observed).toMatchObject({ value: { level: "high" } });
    }
  });
});
