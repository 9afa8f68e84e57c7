// Features: clusters
import { admittedAgentsCollection, evictPods, isReady, listKubeNodes } from "@pi-controller/clusters/testing";
import { KubeClient, parseKubeconfig } from "@pi-controller/kube";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { createHome, nodeStates, removeFromHome, restartPeer } from "../support/played-cluster.ts";
import { PlayedMesh } from "../support/played-mesh.ts";
import { waitFor } from "../support/wait.ts";

describe.skipIf(skipWithout(capabilities.kubernetes))("an agent", () => {
  const cleanup = new Cleanup();
  let mesh: PlayedMesh;
  let kube: KubeClient;

  beforeAll(async () => {
    const machines = { server: {}, deleted: {}, leaving: {} };
    mesh = await PlayedMesh.start(cleanup, { machines, hasRealControlPlane: true });
    await createHome(mesh, { servers: ["server"], agents: ["deleted", "leaving"] });
    kube = new KubeClient(await parseKubeconfig(await mesh.machine("server").host.kubeconfig()));
    cleanup.add(async () => kube.close());
  });
  afterAll(() => cleanup.run());

  /** Creates a namespace with two pods on a node, one with a controller and one without, that stay until they are released. */
  async function createHeldPods(namespace: string, nodeName: string): Promise<() => Promise<unknown>> {
    const path = `/api/v1/namespaces/${namespace}`;
    await kube.create("/api/v1/namespaces", { metadata: { name: namespace } });
    await waitFor("the namespace is usable", () => kube.get(`${path}/serviceaccounts/default`));
    const { metadata } = await kube.create<{ metadata: { name: string; uid: string } }>(
      `${path}/configmaps`,
      {
        metadata: { name: "owner" },
      },
    );
    const owner = { apiVersion: "v1", kind: "ConfigMap", name: "owner", uid: metadata.uid, controller: true };
    const pods = { lone: [], owned: [owner] };
    for (const [name, ownerReferences] of Object.entries(pods)) {
      await kube.create(`${path}/pods`, {
        metadata: { name, ownerReferences, finalizers: ["example.com/hold"] },
        spec: { nodeName, terminationGracePeriodSeconds: 0, containers: [{ name, image: "unused" }] },
      });
    }
    const release = (name: string) => kube.merge(`${path}/pods/${name}`, { metadata: { finalizers: null } });
    return () => Promise.all(Object.keys(pods).map(release));
  }

  it("is removed while its pods are in a terminating namespace, once they are gone", async () => {
    const release = await createHeldPods("ending", "leaving");
    await kube.delete("/api/v1/namespaces/ending");
    // Kubernetes waits a few seconds before it deletes the pods; evictions are refused from the start.
    expect(await evictPods(kube, "leaving")).toEqual({ moving: ["ending/lone", "ending/owned"], alone: [] });

    const waiting = Promise.withResolvers<void>();
    mesh.operations.onReport = (_id, message) => {
      if (/still on the node: \S+, \S+$/.test(message)) waiting.resolve();
    };
    const removal = removeFromHome(mesh, "leaving");
    await Promise.race([waiting.promise, removal]);
    expect((await mesh.machine("leaving").host.k3s()).state).toBe("running");
    await release();
    await removal;
    expect(await nodeStates(mesh)).toEqual(["server ready", "deleted ready"]);
  });

  it("joins again with a new token after kubectl delete node", async () => {
    await restartPeer(mesh, "server");
    const { node } = mesh.machine("deleted");
    const { own } = mesh.machine("server");
    await waitFor("the server knows its agent", () => own.collection(admittedAgentsCollection).get(node));
    for (const name of await joinTokens())
      await kube.delete(`/api/v1/namespaces/kube-system/secrets/${name}`);
    await kube.delete("/api/v1/nodes/deleted");

    await restartPeer(mesh, "deleted");
    const isBack = async () =>
      (await listKubeNodes(kube)).some((it) => it.metadata.name === "deleted" && isReady(it));
    await waitFor("the agent is ready again", isBack);
    expect(await joinTokens()).toHaveLength(1);
  });

  async function joinTokens(): Promise<string[]> {
    const { items } = await kube.get<{ items: { metadata: { name: string } }[] }>(
      "/api/v1/namespaces/kube-system/secrets?fieldSelector=type=bootstrap.kubernetes.io/token",
    );
    return items.map(({ metadata }) => metadata.name);
  }
});
