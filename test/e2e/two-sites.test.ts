// Two sites with the same range, joined by WireGuard over a slow and lossy link. The tests follow one mesh, in order.
// `QUIET_SECONDS=600` watches for false deaths for ten minutes instead of one.
// Features: jobs, locks, pins
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Run } from "@pi-controller/jobs/contract";
import type { Voters } from "@pi-controller/locks/contract";
import type { GpioView } from "@pi-controller/pins/contract";
import type { PendingNode } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createJoinToken, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { DEFAULT_DETECTOR } from "../support/failure-detector.ts";
import { type HostPeerOptions, joinsByItself, startOn } from "../support/hosts.ts";
import { allConnected, allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { type Station, TwoSites } from "../support/two-sites.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const QUIET_MS = Number(process.env.QUIET_SECONDS ?? 60) * 1_000;
const DELAY_MS = 80;
const LOSS_FRACTION = 0.01;
/** As on real Pis, all use the same ports, so that an address of the other site can lead to the wrong peer. */
const PORTS = ["--port", "8080", "--mesh-port", "4101"];
const NAMES = ["house", "garage", "cabin", "shed"] as const;
type Name = (typeof NAMES)[number];

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let sites: TwoSites;
let stations: Readonly<Record<Name, Station>>;
const peers = {} as Record<Name, PeerProcess>;
const all = () => NAMES.map((name) => peers[name]);

describe.skipIf(skipWithout(capabilities.wireGuard))(
  "a mesh at two sites that both use 192.168.1.0/24",
  () => {
    beforeAll(startHome);

    it("admits a node at its VPN address, by its set-up code", async () => {
      const { house } = peers;
      const cabin = await start("cabin", { access: house.access });
      const found = await house.send("POST", "/api/v2/pending-nodes", { address: stations.cabin.vpnAddress });
      expect(found.body).toMatchObject({ name: "cabin" });
      const code = await setupCodeIn(cabin.dataDirectory);
      const approval = { code, labels: { site: "cabin" }, password: house.access.password };
      const path = `/api/v2/pending-nodes/${(found.body as PendingNode).id}/approve`;
      expect((await house.send("POST", path, approval)).body).not.toHaveProperty("code");
      await allSee([house, peers.garage, cabin], ["house", "garage", "cabin"], "alive");
    });

    it("admits a node with a join token whose tunnel comes up after its peer", async () => {
      const { house } = peers;
      const flags = ["--no-mdns", "--join", stations.house.vpnAddress];
      const shed = await start("shed", { ...(await withJoinToken()), flags });
      await sites.startTunnel(stations.shed);
      await joinsByItself(shed);
      await allSee(all(), NAMES, "alive");
      await allConnected(all());
      const labelled = await house.send("PATCH", `/api/v2/nodes/${await nodeOf(shed)}`, {
        labels: { site: "cabin" },
      });
      expect(labelled.status).toBe(200);
    });

    it("certifies VPN addresses, and the address that two nodes have", async () => {
      await expect.poll(() => askWithTls("garage", "192.168.1.10")).toBe(await nodeOf(peers.house));
      await expect.poll(() => askWithTls("shed", "192.168.1.10")).toBe(await nodeOf(peers.cabin));
      await expect
        .poll(() => askWithTls("garage", stations.cabin.vpnAddress))
        .toBe(await nodeOf(peers.cabin));
    });

    it("lists the nodes at the other site as remote, with their VPN addresses first", async () => {
      const listed = async () =>
        (await peers.garage.nodes()).map(({ apiUrls, name, remote }) => [name, apiUrls[0], remote]);
      await expect.poll(listed).toEqual([
        ["cabin", "https://10.77.0.3:8080", true],
        ["garage", "https://192.168.1.11:8080", undefined],
        ["house", "https://192.168.1.10:8080", undefined],
        ["shed", "https://10.77.0.4:8080", true],
      ]);
    });

    it("finds itself again without multicast after all nodes have restarted", async () => {
      await Promise.all(all().map((peer) => peer.kill("SIGKILL")));
      for (const name of NAMES)
        peers[name] = cleanup.peer(await peers[name].again(["--listen", "0.0.0.0", ...PORTS]));
      await allSee(all(), NAMES, "alive");
      await allConnected(all());
    });

    it("runs a job at the other site", async () => {
      const node = await nodeOf(peers.shed);
      const job = { name: "far", command: ["true"], placement: { kind: "nodes", nodes: [node] } };
      expect((await peers.garage.send("POST", "/api/v2/jobs", job)).status).toBe(202);
      const runs = async () => (await peers.garage.request("/api/v2/jobs/far/runs")).body as { items: Run[] };
      await expect.poll(runs).toMatchObject({ items: [{ node, state: "succeeded" }] });
    });

    it("keeps a majority of the lock voters at the main site", async () => {
      await expect.poll(() => lockStatusAt("cabin", "first")).toBe(200);
      const voters = async () => {
        const { items } = (await peers.house.request("/api/v2/lock-voters")).body as Voters;
        return items.map(({ site = "home", state }) => `${site} ${state}`).sort();
      };
      await expect.poll(voters).toEqual(["cabin ready", "home ready", "home ready"]);
    });

    it("declares no node dead while a pin is driven across the link", {
      timeout: QUIET_MS + PATIENCE_MS,
    }, async () => {
      const deaths = watchDeaths();
      const drive = await reservePin("house", "cabin", "GPIO17");
      const endMs = performance.now() + QUIET_MS;
      const reached: boolean[] = [];
      let level = "low";
      const toggle = async () => {
        level = level === "low" ? "high" : "low";
        reached.push((await drive(level).catch(() => undefined)) === level);
        return performance.now() >= endMs;
      };
      await waitFor("the quiet period is over", toggle, { everyMs: 1_000, withinMs: QUIET_MS + PATIENCE_MS });
      expect(deaths()).toEqual([]);
      expect(reached).not.toContain(false);
    });

    describe("while the link is cut", () => {
      let deaths: () => string[];

      beforeAll(async () => {
        deaths = watchDeaths();
        sites.cut();
        await allSee([peers.house, peers.garage], ["cabin", "shed"], "dead");
        await allSee([peers.cabin, peers.shed], ["house", "garage"], "dead");
      });

      it("drives pins within each site", async () => {
        expect(await (await reservePin("garage", "house", "GPIO22"))("high")).toBe("high");
        expect(await (await reservePin("shed", "cabin", "GPIO22"))("high")).toBe("high");
      });

      it("grants locks only at the main site", async () => {
        expect(await lockStatusAt("garage", "second")).toBe(200);
        expect(await lockStatusAt("shed", "third")).toBe(503);
      });

      it("never takes a refusal by a local machine for a remote node's death", () => {
        expect(deaths()).not.toEqual([]);
        expect(deaths().filter((death) => death.includes("refuses connections"))).toEqual([]);
      });

      it("merges the changes of both sites once the link is back", async () => {
        for (const name of ["garage", "shed"] as const) {
          const path = `/api/v2/nodes/${await nodeOf(peers[name])}`;
          expect((await peers[name].send("PATCH", path, { displayName: `Cut off ${name}` })).status).toBe(
            200,
          );
        }
        sites.repair();
        await allSee(all(), NAMES, "alive");
        for (const peer of all()) {
          const displayNames = async () =>
            (await peer.nodes()).flatMap(({ displayName }) => displayName ?? []);
          await expect.poll(displayNames).toEqual(["Cut off garage", "Cut off shed"]);
          expect((await peer.nodes()).filter(({ machines }) => machines !== undefined)).toEqual([]);
        }
      });
    });
  },
);

async function startHome(): Promise<void> {
  sites = new TwoSites(cleanup);
  stations = {
    house: sites.addStation("house", "home", "192.168.1.10"),
    garage: sites.addStation("garage", "home", "192.168.1.11"),
    cabin: sites.addStation("hut", "cabin", "192.168.1.10"),
    shed: sites.addStation("shed", "cabin", "192.168.1.20"),
  };
  sites.addBystander("home", "192.168.1.20");
  await sites.startLink(DELAY_MS, LOSS_FRACTION);
  for (const name of ["house", "garage", "cabin"] as const) await sites.startTunnel(stations[name]);
  await (await start("house")).claim("sites");
  await joinsByItself(await start("garage", await withJoinToken()));
}

async function start(name: Name, { flags = [], ...options }: HostPeerOptions = {}): Promise<PeerProcess> {
  const settings = { ...options, env: DEFAULT_DETECTOR, flags: [...PORTS, ...flags] };
  peers[name] = await startOn(cleanup, stations[name].host, name, settings);
  return peers[name];
}

async function withJoinToken(): Promise<HostPeerOptions> {
  const { house } = peers;
  const { access } = house;
  return { access, joinToken: await createJoinToken((path, init) => house.request(path, init), access) };
}

/** @returns the id of the node at an address, as seen from a host that trusts only the mesh's root */
async function askWithTls(from: Name, address: string): Promise<string> {
  const curl = async (...args: string[]) => {
    const [program = "", ...wrapper] = stations[from].host.wrapper;
    return (await promisify(execFile)(program, [...wrapper, "curl", "-sSf", "--noproxy", "*", ...args]))
      .stdout;
  };
  const root = join(cleanup.temporaryDirectory(), "root.pem");
  writeFileSync(root, await curl(`${peers[from].url}/root.pem`));
  return (
    JSON.parse(await curl("--cacert", root, `https://${address}:8080/api/v2/session`)) as { node: string }
  ).node;
}

/** @returns a function that sets the pin's level, and returns the level that its owner then reports */
async function reservePin(through: Name, owner: Name, resource: string) {
  const peer = peers[through];
  const request = { node: await nodeOf(peers[owner]), resource, mode: { kind: "output" }, ttlMs: null };
  const granted = await peer.send("POST", "/api/v2/pins", request);
  expect(granted).toMatchObject({ status: 201 });
  const { id, token } = granted.body as GpioView;
  return async (level: string) => {
    await peer.send("PUT", `/api/v2/pins/${id}`, { token, value: { level } });
    const { observed } = (await peers[owner].request(`/api/v2/pins/${id}`)).body as GpioView;
    return observed.value?.level;
  };
}

async function lockStatusAt(name: Name, lock: string): Promise<number> {
  return (await peers[name].send("POST", `/api/v2/locks/${lock}/acquire`, { ttlMs: 10_000 })).status;
}

/** @returns a function that lists the log lines about deaths since this call */
function watchDeaths(): () => string[] {
  const starts = all().map((peer) => ({ peer, from: peer.log.length }));
  return () =>
    starts.flatMap(({ from, peer }) =>
      peer.log
        .slice(from)
        .split("\n")
        .filter((line) => line.includes('"state":"dead"')),
    );
}
