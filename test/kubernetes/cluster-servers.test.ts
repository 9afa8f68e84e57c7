import {
  addClusterNodes,
  createCluster,
  getCluster,
  removeClusterNode,
  upgradeCluster,
} from "@pi-controller/clusters";
import { kubeHealthCollection, listKubeNodes } from "@pi-controller/clusters/testing";
import { withKube } from "@pi-controller/kube";
import type { Board } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { KubeWriter } from "../support/kube-writer.ts";
import { Cleanup } from "../support/peer-process.ts";
import { createHome, nodeStates, removeFromHome, startPeer, stopPeer } from "../support/played-cluster.ts";
import { type PlayedMachine, PlayedMesh } from "../support/played-mesh.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

const ssd: Partial<Board> = { storage: [{ name: "nvme0n1", type: "nvme", bytes: 2 ** 38, root: true }] };
const PATIENTLY = { withinMs: 180_000, everyMs: 1_000 };
const OLD = "v1.37.1+k3s1";
const NEW = "v1.37.2+k3s1";

async function versions(mesh: PlayedMesh): Promise<string[]> {
  const { nodes } = await mesh.call(getCluster, { id: "home" });
  return nodes.map(({ name, state, version }) => `${name} ${state} ${version}`);
}

/** As when a node looks at its Kubernetes in the moment in which it is down. */
async function sayIllHealth({ node, own }: PlayedMachine): Promise<void> {
  const health = own.collection(kubeHealthCollection);
  const last = health.get(node) ?? { node, version: OLD, certificateExpiresAt: null };
  await health.put(node, { ...last, drift: ["K3s does not start: is broken"] });
}

describe.skipIf(skipWithout(capabilities.kubernetes))("a cluster with several servers", () => {
  it("grows from one with its data, is upgraded while a client writes, also in a second try, and lets a server go", async () => {
    const machines = { "pi-a": ssd, "pi-b": ssd, "pi-c": ssd };
    const mesh = await PlayedMesh.start(cleanup, {
      machines,
      versions: [OLD, NEW],
      hasRealControlPlane: true,
    });
    const node = (name: string) => mesh.machine(name).node;
    const nodes = [{ node: node("pi-a") }];
    await mesh.ended(await mesh.call(createCluster, { id: "home", nodes, version: OLD }));
    const writer = new KubeWriter(["pi-a", "pi-b", "pi-c"].map((name) => mesh.machine(name)));
    await writer.write(5);

    const servers = ["pi-b", "pi-c"].map((name) => ({ node: node(name), role: "server" as const }));
    await mesh.ended(await mesh.call(addClusterNodes, { id: "home", nodes: servers }));
    expect(await mesh.call(getCluster, { id: "home" })).toMatchObject({ state: "ready", datastore: "etcd" });
    expect(await writer.lost()).toEqual([]);

    // The second server does not get well with the new version, and goes back to its old one.
    const upgrade = () =>
      writer.writeUntil(mesh.call(upgradeCluster, { id: "home", version: NEW }).then((it) => mesh.ended(it)));
    mesh.operations.onStep = (id) => {
      if (id !== "upgrade.pi-b") return;
      mesh.machine("pi-b").setVariables({ K3S_STAND_IN_BROKEN: NEW });
      mesh.clock.hurry(10);
    };
    mesh.operations.onReport = (_id, message) => {
      if (message.startsWith("Going back")) mesh.clock.hurry(1);
    };
    await expect(upgrade()).rejects.toThrow(
      /does not start: .*is broken.* This node runs v1\.37\.1\+k3s1 again/s,
    );
    expect(await versions(mesh)).toEqual([`pi-a ready ${NEW}`, `pi-b ready ${OLD}`, `pi-c ready ${OLD}`]);
    expect(await writer.lost()).toEqual([]);
    expect(writer.mostServersDown).toBe(1);

    // Once that is mended, it goes on where it ended.
    mesh.operations.onStep = undefined;
    mesh.machine("pi-b").setVariables({});
    await sayIllHealth(mesh.machine("pi-b"));
    await upgrade();
    expect(await mesh.call(getCluster, { id: "home" })).toMatchObject({ state: "ready", version: NEW });
    expect(writer.acknowledged).toBeGreaterThan(5);
    expect(await writer.lost()).toEqual([]);
    expect(writer.mostServersDown).toBeLessThanOrEqual(1);

    await mesh.ended(await mesh.call(removeClusterNode, { id: "home", node: node("pi-a") }));
    const { nodes: left } = await mesh.call(getCluster, { id: "home" });
    expect(left.map(({ name, state }) => `${name} ${state}`)).toEqual(["pi-b ready", "pi-c ready"]);
    expect(await writer.lost()).toEqual([]);
  }, 600_000);

  it("keeps its quorum when a server that was removed while offline comes back", async () => {
    const machines = { "pi-a": ssd, "pi-b": ssd, "pi-c": ssd };
    const mesh = await PlayedMesh.start(cleanup, { machines, hasRealControlPlane: true });
    await createHome(mesh, { servers: Object.keys(machines) });
    const { clusters, host } = mesh.machine("pi-c");
    const kubeNode = async () =>
      (await withKube(mesh.machine("pi-a").host, listKubeNodes)).find((it) => it.metadata.name === "pi-c");
    await stopPeer(mesh, "pi-c");
    await host.stopK3s();
    await removeFromHome(mesh, "pi-c");
    expect(await nodeStates(mesh)).toEqual(["pi-a ready", "pi-b ready"]);

    // At boot, K3s is quicker than the peer. The other peers are off, so that it has to leave etcd by itself.
    for (const name of ["pi-a", "pi-b"]) await stopPeer(mesh, name);
    await host.startK3s();
    const hasJoined = async () => (await kubeNode()) !== undefined && (await host.k3s()).state === "running";
    await waitFor("it has joined again", hasJoined, PATIENTLY);
    await startPeer(mesh, "pi-c");
    await waitFor("it has left the cluster", () => clusters.ownNode.get() === undefined, PATIENTLY);
    expect((await host.k3s()).state).toBe("stopped");
    const isOutOfEtcd = async () =>
      (await kubeNode())?.metadata.annotations?.["etcd.k3s.cattle.io/removed-node-name"];
    await waitFor("it has left etcd", isOutOfEtcd, PATIENTLY);

    for (const name of ["pi-a", "pi-b"]) await startPeer(mesh, name);
    await waitFor("Kubernetes has forgotten it", async () => (await kubeNode()) === undefined, PATIENTLY);

    // The last server could never write again if etcd still counted pi-c.
    await removeFromHome(mesh, "pi-b");
    const writer = new KubeWriter([mesh.machine("pi-a")]);
    await waitFor("the last server writes", () => writer.write(1).then(() => true), PATIENTLY);
  }, 600_000);
});
