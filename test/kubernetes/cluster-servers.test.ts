// Features: clusters
import { addClusterNodes, clusterKubeconfig, upgradeCluster } from "@pi-controller/clusters";
import { kubeHealthCollection, listKubeNodes } from "@pi-controller/clusters/testing";
import { withKube } from "@pi-controller/kube";
import type { Board } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { KubeWriter } from "../support/kube-writer.ts";
import { Cleanup } from "../support/peer-process.ts";
import {
  createHome,
  HOME,
  nodeStates,
  nodesOf,
  removeFromHome,
  startPeer,
  stopPeer,
  viewHome,
} from "../support/played-cluster.ts";
import { playedKubectl } from "../support/played-kubectl.ts";
import { PlayedMesh } from "../support/played-mesh.ts";
import { waitFor } from "../support/wait.ts";

const ssd: Partial<Board> = { storage: [{ name: "nvme0n1", type: "nvme", bytes: 2 ** 38, root: true }] };
const PATIENTLY = { withinMs: 180_000, everyMs: 1_000 };
const OLD = "v1.37.1+k3s1";
const NEW = "v1.37.2+k3s1";

// The tests share one cluster, and change it in this order.
describe.skipIf(skipWithout(capabilities.kubernetes))("a cluster with several servers", () => {
  const cleanup = new Cleanup();
  let mesh: PlayedMesh;
  let writer: KubeWriter;
  let kubectl: (...args: readonly string[]) => Promise<string>;

  beforeAll(async () => {
    const machines = { "pi-a": ssd, "pi-b": ssd, "pi-c": ssd };
    mesh = await PlayedMesh.start(cleanup, { machines, versions: [OLD, NEW], hasRealControlPlane: true });
    await createHome(mesh, { servers: ["pi-a"] }, OLD);
    writer = new KubeWriter([...mesh.machines.values()]);
  });
  afterAll(() => cleanup.run());

  const upgrade = () =>
    writer.writeUntil(mesh.call(upgradeCluster, { ...HOME, version: NEW }).then((it) => mesh.ended(it)));
  const versions = async () =>
    (await viewHome(mesh)).nodes.map(({ name, state, version }) => `${name} ${state} ${version}`);

  it("keeps its data when it grows from one server", async () => {
    await writer.write(5);
    const nodes = nodesOf(mesh, { servers: ["pi-b", "pi-c"] });
    await mesh.ended(await mesh.call(addClusterNodes, { ...HOME, nodes }));
    expect(await viewHome(mesh)).toMatchObject({ state: "ready", datastore: "etcd" });
    expect(await writer.lost()).toEqual([]);
  });

  it("answers kubectl while K3s is down on the server that the kubeconfig names", async () => {
    const { address, host } = mesh.machine("pi-a");
    kubectl = await playedKubectl(cleanup, mesh, "pi-a");
    expect(await kubectl("config", "view", "--minify")).toContain(`server: https://${address}:6443`);
    await kubectl("create", "namespace", "garden");
    await host.stopK3s();
    await expect(kubectl("--context=home@pi-a", "get", "namespaces")).rejects.toThrow("refused");
    expect(await kubectl("get", "namespaces")).toContain("garden");
    await host.startK3s();
    await waitFor("it is back", () => kubectl("--context=home@pi-a", "get", "--raw=/readyz"), PATIENTLY);
    await waitFor("all are ready", async () => (await viewHome(mesh)).state === "ready", PATIENTLY);
  });

  it("gives a program no proxy unless it asks for failover", async () => {
    const via = mesh.machine("pi-a").address;
    expect(await mesh.call(clusterKubeconfig, { ...HOME, via })).not.toContain("proxy-url");
  });

  it("rolls back a server that does not start with the new version, while a client writes", async () => {
    mesh.operations.onStep = (id) => {
      if (id !== "upgrade.pi-b") return;
      mesh.machine("pi-b").setVariables({ K3S_STAND_IN_BROKEN: NEW });
    };
    mesh.operations.onReport = (id, message) => {
      if (id !== "upgrade.pi-b") return;
      // Only the wait for the broken version is cut short. A busy machine needs the other deadlines in full.
      if (message.startsWith(`Restarting K3s with ${NEW}`)) mesh.clock.hurry(10);
      if (message.startsWith("Rolling back")) mesh.clock.hurry(1);
    };
    await expect(upgrade()).rejects.toThrow(
      /failed to start: .*is broken.* This node was rolled back to v1\.37\.1\+k3s1/s,
    );
    await expect.poll(versions).toEqual([`pi-a ready ${NEW}`, `pi-b ready ${OLD}`, `pi-c ready ${OLD}`]);
    expect(await writer.lost()).toEqual([]);
    expect(writer.mostServersDown).toBe(1);
  });

  it("finishes that upgrade on the second attempt, which clears the server's drift", async () => {
    const { holdTimers, node, own, setVariables } = mesh.machine("pi-b");
    const health = own.collection(kubeHealthCollection);
    const drift = ["K3s failed to start: is broken"];
    setVariables({});
    mesh.operations.onReport = undefined;
    // Without its timers the peer checks nothing by itself, so only the step can clear the drift.
    const releaseTimers = holdTimers();
    mesh.operations.onStep = async (id) => {
      if (id === "upgrade.pi-b")
        await health.put(node, { node, version: OLD, certificateExpiresAt: null, drift });
    };
    await upgrade();
    expect(health.get(node)).toMatchObject({ version: NEW, drift: [] });
    releaseTimers();

    await expect.poll(() => viewHome(mesh)).toMatchObject({ state: "ready", version: NEW });
    expect(writer.acknowledged).toBeGreaterThan(5);
    expect(await writer.lost()).toEqual([]);
    expect(writer.mostServersDown).toBe(1);
  });

  it("evicts a server that was removed while it was down and rejoins at boot", async () => {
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
  });

  it("keeps its data and its quorum when the first server is removed", async () => {
    // The last server could never write again if etcd still counted pi-c.
    await removeFromHome(mesh, "pi-a");
    await waitFor("the last server writes", () => writer.write(1).then(() => true), PATIENTLY);
    expect(await nodeStates(mesh)).toEqual(["pi-b ready"]);
    expect(await writer.lost()).toEqual([]);
  });

  it("answers kubectl after the server that the kubeconfig names has left the cluster", async () => {
    expect(await kubectl("get", "namespaces")).toContain("garden");
  });
});
