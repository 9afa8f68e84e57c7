// Features: clusters
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import {
  addClusterNodes,
  clusterKubeconfig,
  kubeconfigWarning,
  recoverCluster,
  rotateClusterTokens,
} from "@pi-controller/clusters";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import {
  createHome,
  HOME,
  nodeStates,
  nodesOf,
  startPeer,
  stopPeer,
  viewHome,
} from "../support/played-cluster.ts";
import { PlayedMesh } from "../support/played-mesh.ts";

const LOST = ["pi-b", "pi-c"];
const SERVERS = ["pi-a", ...LOST];
const ALL_READY = [...SERVERS, "pi-d"].map((name) => `${name} ready`);

// The tests share one cluster, and change it in this order.
describe("recovering a cluster of three servers and an agent", () => {
  const cleanup = new Cleanup();
  let mesh: PlayedMesh;
  beforeAll(async () => {
    mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": {}, "pi-b": {}, "pi-c": {}, "pi-d": {} } });
    // The survivor and the agent have joined through a server that will be lost.
    await createHome(mesh, { servers: ["pi-b"], agents: ["pi-d"] });
    await addServers(["pi-a", "pi-c"]);
  });
  afterAll(() => cleanup.run());

  const addServers = async (servers: readonly string[]) =>
    mesh.ended(await mesh.call(addClusterNodes, { ...HOME, nodes: nodesOf(mesh, { servers }) }));
  const recover = async () => mesh.ended(await mesh.call(recoverCluster, HOME));
  const hostOf = (name: string) => mesh.machine(name).host;

  it("does not recommend a kubeconfig with failover while no address can move", async () => {
    const warning = kubeconfigWarning(await mesh.call(clusterKubeconfig, HOME));
    expect(warning).toContain("needs a virtual address");
    expect(warning).not.toContain("--failover");
  });

  it("refuses to touch the files of a running server", async () => {
    await expect(hostOf("pi-a").discardEtcd("copy")).rejects.toThrow("no stopped K3s server");
    await expect(hostOf("pi-a").resetEtcd("copy")).rejects.toThrow("no stopped K3s server");
  });

  it("is refused while two servers whose peers are down have a quorum", async () => {
    for (const name of LOST) await stopPeer(mesh, name);
    await hostOf("pi-a").stopK3s();
    await expect(recover()).rejects.toThrow("would split it");
    await hostOf("pi-a").startK3s();
  });

  it("changes nothing if the quorum returns after the plan was made", async () => {
    for (const name of LOST) await hostOf(name).stopK3s();
    mesh.operations.onStep = async () => {
      await hostOf("pi-b").startK3s();
      await expect.poll(() => hostOf("pi-b").k3s()).toMatchObject({ state: "running" });
    };
    await expect(recover()).rejects.toThrow("has a quorum again");
    await hostOf("pi-b").stopK3s();
  });

  it("starts K3s again if the disk has no room for the copy", async () => {
    const { fault } = mesh.machine("pi-a");
    mesh.operations.onStep = (id) => mesh.clock.hurry(id.startsWith("confirm") ? 10 : 1);
    mesh.operations.onReport = (_id, message) => fault(message.startsWith("Copying") ? "disk full" : "");
    await expect(recover()).rejects.toThrow(/space|full/);
    mesh.operations.onReport = undefined;
    fault("");
    await expect.poll(() => hostOf("pi-a").k3s()).toMatchObject({ state: "starting" });
  });

  it("finishes from the survivor although every step is interrupted", async () => {
    mesh.operations.onStep = (id) => {
      mesh.clock.hurry(id.startsWith("confirm") ? 10 : 1);
      mesh.operations.interrupted.push(id);
    };
    await recover();
    expect(mesh.operations.interrupted).toEqual([]);
    await expect.poll(() => nodeStates(mesh)).toEqual(["pi-a ready", "pi-d ready"]);
  });

  it("has kept one copy of the survivor's data", () => {
    const files = readdirSync(join(mesh.machine("pi-a").root, "var/lib/rancher/k3s/snapshots"), {
      recursive: true,
      encoding: "utf8",
    });
    expect(files.filter((it) => /^before-recovery-\d+\/etcd\/member\/wal$/.test(it))).toHaveLength(1);
  });

  it("points the agent at the survivor", async () => {
    await expect.poll(() => hostOf("pi-d").k3sJoinUrl()).toBe(`https://${mesh.machine("pi-a").address}:6443`);
  });

  it("stops K3s on the lost servers when they return", async () => {
    for (const name of LOST) await hostOf(name).startK3s();
    for (const name of LOST) await startPeer(mesh, name);
    for (const name of LOST) {
      await expect.poll(() => mesh.machine(name).clusters.ownNode.get()).toBeUndefined();
      expect(await hostOf(name).k3s()).toMatchObject({ state: "stopped" });
    }
  });

  it("continues a recovery that was cancelled after its reset", async () => {
    mesh.operations.onStep = undefined;
    await addServers(LOST);
    for (const name of LOST) await hostOf(name).stopK3s();
    mesh.operations.onStep = (id) => {
      mesh.clock.hurry(id.startsWith("confirm") ? 10 : 1);
      if (id === "clear-etcd.pi-b") mesh.operations.cancel();
    };
    await expect(recover()).rejects.toThrow("cancelled");
    mesh.operations.onStep = (id) => void mesh.operations.interrupted.push(id);
    await recover();
    const states = async () => (await viewHome(mesh)).nodes.flatMap(({ drift, state }) => [state, ...drift]);
    await expect.poll(states).toEqual(["ready", "ready", "ready", "ready"]);
  });

  it("rejoins a server that has lost its database and its token", async () => {
    mesh.operations.onStep = undefined;
    await hostOf("pi-c").stopK3s();
    rmSync(join(mesh.machine("pi-c").root, "var/lib/rancher/k3s/server"), { recursive: true });
    await recover();
    await expect.poll(() => nodeStates(mesh)).toEqual(ALL_READY);
  });

  it("recovers from a server that an unfinished rotation has left with the old token", async () => {
    const old = await hostOf("pi-a").serverToken();
    mesh.operations.onStep = (id) => {
      if (id.startsWith("restart")) throw new Error("power cut");
    };
    await expect(mesh.ended(await mesh.call(rotateClusterTokens, HOME))).rejects.toThrow("power cut");
    for (const name of SERVERS) await hostOf(name).stopK3s();
    const tokens = () => Promise.all(SERVERS.map((name) => hostOf(name).serverToken()));
    const before = await tokens();
    const from = mesh.machine(SERVERS[before.indexOf(old)] ?? "").node;
    mesh.operations.onStep = (id) => mesh.clock.hurry(id.startsWith("confirm") ? 10 : 1);
    await mesh.ended(await mesh.call(recoverCluster, { ...HOME, from }));
    expect(await tokens()).toEqual(SERVERS.map(() => before.find((token) => token !== old)));
  });
});
