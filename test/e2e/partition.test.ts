// One real partition. The simulation proves the rules for all others. The tests follow the cut and the repair, in order.
// Features: pins, topology
import type { GpioView } from "@pi-controller/pins/contract";
import type { NodeView } from "@pi-controller/schema";
import type { LinkMap } from "@pi-controller/topology/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf, revoke } from "../support/acts.ts";
import { DEFAULT_DETECTOR } from "../support/failure-detector.ts";
import { startMeshOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

/** Long enough for a busy machine to write to the pin before it expires. */
const LEASE_MS = 15_000;
const UNREACHABLE = [503, 504];

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let near: PeerProcess;
/** Has the pins. */
let owner: PeerProcess;
/** Is cut off. */
let far: PeerProcess;
/** Is revoked during the cut. */
let spare: PeerProcess;
let farHost: Host;
let ids: Readonly<Record<"near" | "owner" | "spare", string>>;
/** Reserved through `far` before the cut, and switched on. */
let heater: GpioView;
let heaterRequestedMs: number;
/** The same pin, reserved through `near` during the cut. */
let successor: GpioView;
/** The pin that both sides ask for. */
let contested: GpioView;

describe.skipIf(skipWithout(capabilities.namespaces))("a mesh with one node's cable unplugged", () => {
  beforeAll(startAndCut);

  it("grants a pin only on its owner's side", async () => {
    const [here, there] = await Promise.all([reserve(near, "GPIO17"), reserve(far, "GPIO17")]);
    expect(here.status).toBe(201);
    expect(UNREACHABLE).toContain(there.status);
    expect((await reserve(near, "GPIO17")).status).toBe(409);
    contested = here.body as GpioView;
  });

  it("puts a cut-off holder's pin in its safe state and regrants it only after the lease expires", async () => {
    successor = await granted(near, "GPIO22");
    expect(performance.now() - heaterRequestedMs).toBeGreaterThan(LEASE_MS);
    expect(successor.observed.value?.level).toBe("low");
  });

  it("reports a partition only on the side that has lost several nodes", async () => {
    await allSee([near, owner, spare], [far.name], "dead");
    await allSee([far], [near.name, owner.name, spare.name], "dead");
    expect((await far.mesh()).partition?.unreachable).toHaveLength(3);
    await expect.poll(async () => (await near.mesh()).partition).toBeNull();
  });

  it("shows the links to the lost node as offline", async () => {
    for (const peer of [near, owner, spare]) {
      await expect
        .poll(() => linksAt(peer), { interval: 1_000 })
        .toEqual({ silent: [far.name], up: 3, offline: 3 });
    }
  });

  it("shows the other side's metrics as unknown, with their last values", async () => {
    const metrics = (await far.nodes()).find(({ id }) => id === ids.near)?.metrics;
    expect(metrics).toMatchObject({ status: "unknown", value: null });
    expect(metrics?.lastValue).not.toBeNull();
  });

  it("accepts writes on both sides", async () => {
    const label = (peer: PeerProcess, node: string, side: string) =>
      peer.send("PATCH", `/api/v2/nodes/${node}`, { labels: { side } });
    expect((await label(far, ids.near, "lonely")).status).toBe(200);
    expect((await label(near, ids.owner, "many")).status).toBe(200);
  });

  it("revokes a node on one side without the other side knowing", async () => {
    await revoke(near, ids.spare);
    for (const peer of [near, owner]) await expect.poll(() => listsSpare(peer)).toBe(false);
    expect(await listsSpare(far)).toBe(true);
  });

  describe("once the cable is plugged in again", () => {
    beforeAll(async () => {
      farHost.plug();
      await allSee([near, owner, far], [near.name, owner.name, far.name], "alive");
    });

    it("merges the writes of both sides", async () => {
      await waitFor("all peers have equal records", async () => {
        const rosters = await Promise.all(
          [near, owner, far].map(async (peer) => JSON.stringify((await peer.nodes()).map(recordOf))),
        );
        return new Set(rosters).size === 1 && rosters[0]?.includes("lonely") && rosters[0].includes("many");
      });
    });

    it("no longer reports a partition", async () => {
      await expect.poll(async () => (await far.mesh()).partition).toBeNull();
    });

    it("delivers the revocation to the node that was cut off", async () => {
      expect(await listsSpare(far)).toBe(false);
    });

    it("rejects a write by the pin's former holder", async () => {
      // A node that is known to be alive may still be out of reach.
      const answered = async () => {
        const { status } = await switchHeaterOn();
        return !UNREACHABLE.includes(status) && status;
      };
      expect(await waitFor("the owner answers", answered)).toBe(409);
      const { observed } = (await owner.request(`/api/v2/pins/${successor.id}`)).body as GpioView;
      expect(observed).toMatchObject({ status: "current", value: { level: "low" } });
    });

    it("does not grant a request that failed during the partition", async () => {
      const holders = async () => {
        const { items } = (await far.request(`/api/v2/pins?node=${ids.owner}`)).body as { items: GpioView[] };
        const found = items.filter(({ resource }) => resource === "GPIO17").map(({ id }) => id);
        return found.length > 0 && found;
      };
      expect(await waitFor("the far side knows the pin's holder", holders)).toEqual([contested.id]);
    });
  });
});

async function startAndCut(): Promise<void> {
  const ethernet = new Ethernet();
  cleanup.add(() => ethernet.remove());
  const hosts = new Map(["near", "owner", "far", "spare"].map((name) => [name, ethernet.addHost(name)]));
  const peers = await startMeshOn(cleanup, hosts, { meshName: "cut", env: DEFAULT_DETECTOR });
  [near, owner, far, spare] = peers as [PeerProcess, PeerProcess, PeerProcess, PeerProcess];
  farHost = hosts.get("far") as Host;
  ids = { near: await nodeOf(near), owner: await nodeOf(owner), spare: await nodeOf(spare) };
  const hasAllMetrics = async () => (await far.nodes()).every(({ metrics }) => metrics.lastValue !== null);
  await waitFor("the far node has the metrics of all", hasAllMetrics);

  heaterRequestedMs = performance.now();
  heater = await granted(far, "GPIO22", { ttlMs: LEASE_MS, onExpire: "low" });
  expect((await switchHeaterOn()).status).toBe(200);
  farHost.cut();
}

function reserve(through: PeerProcess, resource: string, more: object = {}) {
  const request = { node: ids.owner, resource, mode: { kind: "output" }, ttlMs: null, ...more };
  return through.send("POST", "/api/v2/pins", request);
}

/** Asks for a pin until it is granted. */
function granted(through: PeerProcess, resource: string, more: object = {}): Promise<GpioView> {
  const attempt = async () => {
    const { status, body } = await reserve(through, resource, more);
    return status === 201 && (body as GpioView);
  };
  return waitFor(`${through.name} gets ${resource}`, attempt, { everyMs: 500 });
}

function switchHeaterOn() {
  return far.send("PUT", `/api/v2/pins/${heater.id}`, { token: heater.token, value: { level: "high" } });
}

async function listsSpare(peer: PeerProcess): Promise<boolean> {
  return (await peer.nodes()).some(({ id }) => id === ids.spare);
}

async function linksAt(peer: PeerProcess) {
  const { links, nodes } = (await peer.request("/api/v2/topology/links")).body as LinkMap;
  const count = (state: string) => links.filter((link) => link.state === state).length;
  const silent = nodes.filter(({ report }) => report !== "answered").map(({ name }) => name);
  return { silent, up: count("up"), offline: count("offline") };
}

/** The replicated part of a node, without what each peer measures or believes about it. */
function recordOf({ id, name, labels, kind, createdAt, updatedAt }: NodeView) {
  return { id, name, labels, kind, createdAt, updatedAt };
}
