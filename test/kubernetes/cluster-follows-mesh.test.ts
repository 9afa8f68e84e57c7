// Features: clusters
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  addClusterNodes,
  removeUnknownNode,
  restoreCluster,
  rotateClusterTokens,
} from "@pi-controller/clusters";
import { listKubeNodes } from "@pi-controller/clusters/testing";
import { K3S_VOLUMES_FOLDER } from "@pi-controller/hosts";
import { SERVER_TOKEN } from "@pi-controller/hosts/k3s";
import { withKube } from "@pi-controller/kube";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { askSupervisor, reachServer } from "../k3s/agent/join.ts";
import { KubeWriter } from "../support/kube-writer.ts";
import { Cleanup } from "../support/peer-process.ts";
import {
  createHome,
  HOME,
  nodesOf,
  restartPeer,
  startPeer,
  stopPeer,
  viewHome,
} from "../support/played-cluster.ts";
import { PlayedMesh } from "../support/played-mesh.ts";
import { waitFor } from "../support/wait.ts";

const POLL = { timeout: 90_000, interval: 500 };

// The tests share one cluster, and change it in this order.
describe.skipIf(skipWithout(capabilities.kubernetes))("a cluster on real etcd", () => {
  const cleanup = new Cleanup();
  let mesh: PlayedMesh;
  let writer: KubeWriter;

  beforeAll(async () => {
    const machines = { "pi-a": {}, "pi-b": {}, "pi-c": {}, "pi-d": {} };
    mesh = await PlayedMesh.start(cleanup, { machines, hasRealControlPlane: true });
    await createHome(mesh, { servers: ["pi-a", "pi-b", "pi-c"] });
    writer = new KubeWriter([mesh.machine("pi-a")]);
    await writer.write(3);
  });
  afterAll(() => cleanup.run());
  beforeEach(({ onTestFailed }) => {
    mesh.operations.onStep = undefined;
    onTestFailed(async () => {
      for (const [name, { host }] of mesh.machines) console.error(name, await host.k3s());
    });
  });

  const first = () => mesh.machine("pi-a").host;
  const kubeNodes = () => withKube(first(), listKubeNodes);
  const names = async () => (await kubeNodes()).map(({ metadata }) => metadata.name);
  const drift = async () => (await viewHome(mesh)).nodes.flatMap((node) => node.drift).join("\n");
  const rotate = async () => mesh.ended(await mesh.call(rotateClusterTokens, HOME));

  async function askK3s(name: string, token: string, path = "/v1-k3s/config"): Promise<string> {
    const access = await reachServer(`https://${mesh.machine(name).address}:6443`, token, "server");
    return askSupervisor(access, path).finally(() => access.https.close());
  }

  async function etcdMembers(): Promise<string[]> {
    const info = await askK3s("pi-a", await first().serverToken(), "/db/info");
    const { members } = JSON.parse(info) as { readonly members: readonly { readonly name: string }[] };
    return members.map(({ name }) => name.replace(/-\w+$/, "")).sort();
  }

  it("removes a dead server that was revoked while the other peers were off", async () => {
    for (const name of ["pi-a", "pi-b", "pi-c"]) await stopPeer(mesh, name);
    await mesh.machine("pi-c").host.stopK3s();
    mesh.revoke("pi-c");
    await waitFor("etcd has a leader", () => writer.write(1).then(() => true));
    expect(await etcdMembers()).toEqual(["pi-a", "pi-b", "pi-c"]);
    for (const name of ["pi-a", "pi-b"]) await startPeer(mesh, name);
    await expect.poll(names, POLL).toEqual(["pi-a", "pi-b"]);
    expect(await etcdMembers()).toEqual(["pi-a", "pi-b"]);
  });

  it("updates a node's labels when its buses change", async () => {
    Object.assign(mesh.machine("pi-b").board, { i2cBuses: [3] });
    await restartPeer(mesh, "pi-b");
    const buses = async () =>
      Object.keys((await kubeNodes())[1]?.metadata.labels ?? {}).filter((key) => key.includes("i2c"));
    await expect.poll(buses, POLL).toEqual(["pi-controller.io/i2c-3"]);
  });

  it("reports an unknown node until an admin removes it", async () => {
    await withKube(first(), (kube) => kube.create("/api/v1/nodes", { metadata: { name: "laptop.lan" } }));
    await restartPeer(mesh, "pi-a");
    await expect.poll(drift, POLL).toContain("remove-unknown-node home laptop.lan");
    await mesh.ended(await mesh.call(removeUnknownNode, { ...HOME, name: "laptop.lan" }));
    expect(await names()).toEqual(["pi-a", "pi-b"]);
    await expect.poll(drift, POLL).not.toContain("laptop.lan");
  });

  it("does not remove a member as an unknown node", async () => {
    await expect(mesh.call(removeUnknownNode, { ...HOME, name: "pi-b" })).rejects.toThrow(
      "pi-b is a node of",
    );
  });

  it("starts a server that still has the old token after a rotation has failed", async () => {
    await mesh.backups.save(mesh.machine("pi-a"));
    mesh.operations.onStep = (id) => {
      if (id === "restart.pi-a") throw new Error("Interrupted");
    };
    await expect(rotate()).rejects.toThrow("Interrupted");
    for (const { clusters } of mesh.machines.values()) expect(clusters.clusterToBackUp()).toBeUndefined();
    const { host } = mesh.machine("pi-b");
    await stopPeer(mesh, "pi-b");
    await host.restartK3s();
    await expect.poll(async () => (await host.k3s()).reason, POLL).toContain("different token");
    await startPeer(mesh, "pi-b");
    await expect.poll(() => host.serverToken(), POLL).toBe(await first().serverToken());
    await expect.poll(drift, POLL).toContain("rotate-tokens home again");
    await expect.poll(async () => (await host.k3s()).state, POLL).toBe("running");
  });

  it("refuses all earlier tokens after a rotation whose steps were interrupted", async () => {
    const { token: original } = await mesh.backups.open();
    const earlier = [original, await first().serverToken(), await first().createAgentToken(3_600_000)];
    mesh.operations.interrupted.push("rotate.pi-a", "restart.pi-b", "restart.pi-b");
    await rotate();
    for (const name of ["pi-a", "pi-b"]) {
      await askK3s(name, await first().serverToken());
      for (const token of earlier) await expect(askK3s(name, token)).rejects.toThrow("401");
    }
    await expect.poll(drift, POLL).not.toContain("rotate-tokens");
  });

  it("keeps its quorum when one of two running servers is revoked", async () => {
    const { host, root } = mesh.machine("pi-b");
    const volume = join(root, K3S_VOLUMES_FOLDER, "pvc-1_default_photos");
    mkdirSync(volume, { recursive: true });
    mesh.revoke("pi-b");
    await stopPeer(mesh, "pi-b");
    expect((await host.k3s()).state).toBe("stopped");
    expect(existsSync(volume)).toBe(true);
    await expect.poll(names, POLL).toEqual(["pi-a"]);
    expect(await etcdMembers()).toEqual(["pi-a"]);
  });

  it("finishes a rotation after K3s has changed only its token file", async () => {
    const file = join(mesh.machine("pi-a").root, SERVER_TOKEN);
    const before = readFileSync(file, "utf8").trim();
    mesh.operations.onStep = (id) => {
      if (id === "rotate.pi-a") writeFileSync(file, `${before}0\n`);
    };
    await rotate();
    await expect(askK3s("pi-a", before)).rejects.toThrow("401");
  });

  it("admits a new server after a rotation", async () => {
    await mesh.ended(
      await mesh.call(addClusterNodes, { ...HOME, nodes: nodesOf(mesh, { servers: ["pi-d"] }) }),
    );
    expect(await etcdMembers()).toEqual(["pi-a", "pi-d"]);
    expect(await writer.lost()).toEqual([]);
  });

  it("is restored from a backup that was made before the rotations", async () => {
    const nodes = nodesOf(mesh, { servers: ["pi-a"] });
    await mesh.ended(await mesh.call(restoreCluster, { ...HOME, nodes, kitKey: "on paper" }));
    expect(await writer.lost()).toEqual([]);
  });
});

describe.skipIf(skipWithout(capabilities.kubernetes))("a cluster with one server on SQLite", () => {
  const cleanup = new Cleanup();
  let mesh: PlayedMesh;

  beforeAll(async () => {
    mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": {} }, hasRealControlPlane: true });
    await createHome(mesh, { servers: ["pi-a"] });
  });
  afterAll(() => cleanup.run());

  it("keeps its data under a new token", async () => {
    const machine = mesh.machine("pi-a");
    const writer = new KubeWriter([machine]);
    await writer.write(3);
    const before = await machine.host.serverToken();
    await mesh.ended(await mesh.call(rotateClusterTokens, HOME));
    expect(await machine.host.serverToken()).not.toBe(before);
    expect(await writer.lost()).toEqual([]);
  });

  it("stops K3s and keeps its files when the server is revoked", async () => {
    const { host, root } = mesh.machine("pi-a");
    mesh.revoke("pi-a");
    await stopPeer(mesh, "pi-a");
    expect((await host.k3s()).state).toBe("stopped");
    expect(existsSync(join(root, SERVER_TOKEN))).toBe(true);
  });
});
