// The peer as it ships, with 200 MB and a quarter of a core, in a mesh of 20.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupList } from "@pi-controller/backups";
import type { MeshEvent } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bearer, becomesMember, createJoinToken } from "../../scripts/mesh-setup.ts";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cgroup } from "../support/cgroup.ts";
import { allSee, Cleanup, fetchJson, PeerProcess, type PeerProcessOptions } from "../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const PEERS = Number(process.env["SMALL_MACHINE_PEERS"] ?? 20);
const LIMITS = { memoryBytes: 200e6, cores: 0.25 };
/** More at once would starve the peers that are already running. */
const STARTED_AT_ONCE = 3;
const WITHIN_MS = 120_000;
const LOG_CHARACTERS = 8_000;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

type StartOptions = Pick<PeerProcessOptions, "access" | "flags" | "name" | "wrapper">;

/** Starts a peer through its launcher. Requests to it are patient, because twenty peers share this machine. */
async function startPeer({ flags = [], ...options }: StartOptions): Promise<PeerProcess> {
  const peer = await PeerProcess.start({
    ...options,
    program: [join(bundleDirectory, "pi-controller")],
    env: { NODE: process.execPath },
    dataDirectory: join(cleanup.temporaryDirectory(), "data"),
    flags: ["--no-mdns", ...flags],
    fetchJson: (url, init) => fetchJson(url, { timeoutMs: WITHIN_MS, ...init }),
  });
  return cleanup.peer(peer);
}

/** Starts a peer, and has `founder` admit it. */
async function addPeer(founder: PeerProcess, joinToken: string, options: StartOptions): Promise<PeerProcess> {
  const tokenFile = join(cleanup.temporaryDirectory(), "join-token");
  writeFileSync(tokenFile, joinToken, { mode: 0o600 });
  const peer = await startPeer({
    ...options,
    flags: ["--join-token-file", tokenFile],
    access: founder.access,
  });
  // Without multicast, nothing else would repeat a look-up that has timed out.
  const isFound = async () =>
    (await founder.send("POST", "/api/v1/pending-nodes", { address: peer.meshAddress })).status < 300 ||
    (await peer.session()).state === "member";
  await waitFor(`${peer.name} is found`, isFound, { withinMs: WITHIN_MS, everyMs: 1_000 });
  await becomesMember((path, init) => peer.request(path, init)).catch((error: unknown) => {
    const logs = [founder, peer].map(({ log }) => log.slice(-LOG_CHARACTERS)).join("\n");
    throw new Error(`${peer.name} was not admitted:\n${logs}`, { cause: error });
  });
  return peer;
}

/** Waits until all peers are connected and alive. Asks one at a time, so that asking adds little load. */
async function untilFormed(peers: readonly PeerProcess[]): Promise<void> {
  for (const peer of peers) {
    const hasAll = async () =>
      (await peer.mesh()).connections.length >= peers.length - 1 &&
      (await peer.nodes()).every(({ membership }) => membership.state === "alive");
    await waitFor(`${peer.name} reaches all others`, hasAll, { withinMs: WITHIN_MS, everyMs: 1_000 });
  }
}

describe.skipIf(skipWithout(capabilities.cgroups))("a peer with 200 MB and a quarter of a core", () => {
  const cgroup = new Cgroup(`pi-controller-small-${process.pid}`);
  let founder: PeerProcess;
  let others: PeerProcess[];
  let small: PeerProcess;
  let smallId: string;

  /** Allows for a password hash on a quarter of a core. @returns the response's text */
  async function post(path: string, body: object): Promise<string> {
    const answer = await fetch(small.url + path, {
      method: "POST",
      headers: { ...bearer(small.access), "content-type": "application/json" },
      body: JSON.stringify(body),
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`POST ${path}: ${answer.status} ${text}`);
    return text;
  }

  beforeAll(async () => {
    const isRemoved = () => {
      cgroup.remove();
      return true;
    };
    cleanup.add(() => waitFor("the cgroup is removed", isRemoved, { withinMs: WITHIN_MS }));
    cgroup.create(LIMITS);
    founder = await startPeer({ name: "pi-1" });
    await founder.claim("small");
    const joinToken = await createJoinToken((path, init) => founder.request(path, init), founder.access);
    others = [founder];
    const waiting = Array.from({ length: PEERS - 2 }, (_, index) => `pi-${index + 2}`);
    while (waiting.length > 0) {
      const names = waiting.splice(0, STARTED_AT_ONCE);
      others.push(...(await Promise.all(names.map((name) => addPeer(founder, joinToken, { name })))));
    }
    small = await addPeer(founder, joinToken, { name: "small", wrapper: cgroup.wrapper });
    smallId = (await small.mesh()).node;
  }, 5 * WITHIN_MS);

  it("joins the mesh, with the settings for a small machine", async () => {
    const names = others.map(({ name }) => name);
    await untilFormed([small, ...others]);
    await allSee([small], names, "alive", WITHIN_MS);
    await allSee(others, ["small"], "alive", WITHIN_MS);
    const hasAllMetrics = async () =>
      (await small.nodes()).every(({ metrics }) => metrics.lastValue !== null);
    await waitFor("it has the metrics of all", hasAllMetrics, { withinMs: WITHIN_MS });
    expect(small.log).toContain('"memoryProfile":"small"');
  });

  it("serves its page", async () => {
    const page = await (await fetch(small.url)).text();
    const assets = [...page.matchAll(/(?:src|href)="([^"]+\.(?:js|css))"/g)].map(([, path = ""]) => path);
    expect(assets).not.toEqual([]);
    for (const path of assets) {
      const answer = await fetch(new URL(path, small.url));
      expect([answer.status, (await answer.bytes()).length > 0], path).toEqual([200, true]);
    }
  });

  it("drives its pins, for its own clients and for those of another node", async () => {
    for (const [peer, pin] of [[small, "GPIO17"] as const, [founder, "GPIO27"] as const]) {
      const client = clientOf(peer);
      const held = await reserveOutput(client, smallId, pin, { ttlMs: null });
      for (const level of ["high", "low", "high"] as const) {
        await drive(client, held, level);
        expect(await levelOf(client, held)).toBe(level);
      }
    }
  });

  it("makes a backup while a user logs in, and skips the trial restore, which would not fit", async () => {
    const { password, userName } = small.access;
    await post("/api/v1/backup-kit", { password });
    const login = { method: "POST", headers: { "content-type": "application/json" } };
    const [made, session] = await Promise.all([
      post("/api/v1/backups", {}),
      fetch(`${small.url}/api/v1/session`, { ...login, body: JSON.stringify({ userName, password }) }),
    ]);
    expect(session.ok).toBe(true);
    const { id } = JSON.parse(made) as { id: string };
    const endOfTrial = async () => {
      const { items } = (await small.request("/api/v1/backups")).body as BackupList;
      return items.find((backup) => backup.id === id && backup.trial.state !== "running");
    };
    expect(await waitFor("the trial has ended", endOfTrial, { withinMs: WITHIN_MS })).toMatchObject({
      summary: { nodes: expect.arrayContaining(others.map(({ name }) => name)) },
      trial: { state: "skipped", problem: expect.stringContaining("of free memory") },
    });
  });

  it("was never declared dead, nor killed", async () => {
    for (const peer of others) {
      const path = `/api/v1/events?type=cluster.node.alive,cluster.node.failed&node=${smallId}`;
      const { items } = (await peer.request(path)).body as { items: MeshEvent[] };
      expect(new Set(items.map(({ type }) => type)), peer.name).toEqual(new Set(["cluster.node.alive"]));
    }
    expect([small.running, cgroup.oomKills()]).toEqual([true, 0]);
    expect(cgroup.throttledPeriods()).toBeGreaterThan(0);
  });
});
