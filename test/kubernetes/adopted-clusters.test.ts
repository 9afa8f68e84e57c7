// Features: clusters, backups
// Adoption on a real control plane without kubelets. cluster-adoption.test.ts has pods and pins.
import * as contract from "@pi-controller/clusters/contract";
import { type KubeClient, unlessNotFound, withKube } from "@pi-controller/kube";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createInNamespace } from "../../packages/core/kube/src/create-in-namespace.ts";
import { installDefinitions } from "../../packages/core/kube/src/install-definitions.ts";
import { ensurePriorityClasses } from "../../packages/core/kube/src/priority-classes.ts";
import { cordon, listKubeNodes } from "../../packages/features/clusters/src/kube/kube-nodes.ts";
import { clustersCollection, kubeNodesCollection } from "../../packages/features/clusters/src/records.ts";
import { classRuntimeDefinition } from "../../packages/features/deployments/src/runtime/definition.ts";
import {
  ID_LABEL,
  NAMESPACE as JOBS_NAMESPACE,
  JOBS_PATH,
} from "../../packages/features/jobs/src/cluster/kube-objects.ts";
import { pinDefinitions } from "../../packages/features/kubernetes/src/definitions/index.ts";
import {
  ALLOWED_DEVICES,
  PIN_BINDINGS,
  WIRINGS,
} from "../../packages/features/kubernetes/src/wiring/kinds.ts";
import { bindingName } from "../../packages/features/kubernetes/src/wiring/pin-bindings.ts";
import { shortHash } from "../../packages/features/workloads/src/offers/owned-objects.ts";
import { ensureReportKey } from "../../packages/features/workloads/src/offers/report-key.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { installForeignK3s, joinFlags } from "../support/foreign-k3s.ts";
import { Cleanup } from "../support/peer-process.ts";
import { manifest } from "../support/pin-objects.ts";
import {
  HOME,
  nodeStates,
  nodesOf,
  removeFromHome,
  restartPeer,
  startPeer,
  stopPeer,
  viewHome,
} from "../support/played-cluster.ts";
import { PlayedMesh } from "../support/played-mesh.ts";
import { waitFor } from "../support/wait.ts";

const { adoptCluster, detachCluster } = contract;
const PORT = 7443;
const POLL = { interval: 250 };
const PATIENTLY = { everyMs: 250 };
const PINS = "/apis/hardware.pi-controller.io/v1/namespaces/default/gpiopins";
const SERVICES = "/api/v1/namespaces/default/services";
const QUOTAS = "/api/v1/namespaces/default/resourcequotas";
const CLAIMS = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims";

const LONG_NAME = "pump-of-the-greenhouse-behind-the-shed-at-the-end-of-the-garden";

/** Creates a pin object with the status that the controller gives it. */
async function createHeldPin(kube: KubeClient, name: string): Promise<void> {
  const pin = manifest("GPIOPin", name, { pin: 17, mode: "output" });
  const metadata = { ...pin.metadata, finalizers: ["hardware.pi-controller.io/pin"] };
  await waitFor("the pin object is accepted", () => kube.create(PINS, { ...pin, metadata }), PATIENTLY);
  await kube.merge(`${PINS}/${name}/status`, {
    status: { state: "high", assignedNode: "shed", wiring: "shed" },
  });
}

/** Creates two StatefulSets without pods. Only `valve` claims one of our devices. */
async function createIdleWorkloads(kube: KubeClient): Promise<void> {
  for (const [name, deviceClassName] of Object.entries({
    valve: "pin.pi-controller.io",
    gpu: "gpu.example.org",
  })) {
    await kube.create("/apis/resource.k8s.io/v1/namespaces/default/resourceclaimtemplates", {
      metadata: { name },
      spec: { spec: { devices: { requests: [{ name, exactly: { deviceClassName } }] } } },
    });
    const spec = {
      containers: [{ name, image: "busybox" }],
      resourceClaims: [{ name, resourceClaimTemplateName: name }],
    };
    await kube.create("/apis/apps/v1/namespaces/default/statefulsets", {
      metadata: { name },
      spec: {
        replicas: 0,
        selector: { matchLabels: { name } },
        template: { metadata: { labels: { name } }, spec },
      },
    });
  }
}

async function createJob(kube: KubeClient): Promise<void> {
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "job", image: "busybox" }] } };
  const object = {
    metadata: { name: "job-1", labels: { [ID_LABEL]: "1" } },
    spec: { suspend: true, template },
  };
  await createInNamespace(kube, JOBS_NAMESPACE, { path: JOBS_PATH, object });
}

/** Creates an object of each other kind that the features leave in a cluster, and a user's copy of an offered Service. */
async function useFeatures(kube: KubeClient): Promise<void> {
  await ensurePriorityClasses(kube);
  await ensureReportKey(kube);
  const labels = { "pi-controller.io/service-offer": shortHash("default/db") };
  for (const name of ["db", "db-copy"])
    await kube.create(SERVICES, { metadata: { name, labels }, spec: { ports: [{ port: 5432 }] } });
  await kube.create(QUOTAS, {
    metadata: { name: "pi-controller", labels: { "app.kubernetes.io/managed-by": "pi-controller" } },
    spec: { hard: { pods: "9" } },
  });
  await createJob(kube);
  await kube.create(CLAIMS, {
    metadata: {
      name: "led",
      annotations: { [ALLOWED_DEVICES]: "pi-b/gpio17", "pi-controller.io/wiring": "any" },
    },
    spec: {},
  });
  const header = { apiVersion: "hardware.pi-controller.io/v1", metadata: { name: "shed" } };
  const wiring = { ...header, kind: "Wiring", spec: { node: "former", nodeName: "shed" } };
  await waitFor("the wiring is accepted", () => kube.create(WIRINGS, wiring), PATIENTLY);
  const spec = {
    namespace: "default",
    kind: "Pod",
    name: "lamp",
    wirings: ["shed"],
    devices: [],
    podPatterns: [],
  };
  await waitFor(
    "the binding is accepted",
    () => kube.create(PIN_BINDINGS, { ...header, kind: "PinBinding", spec }),
    PATIENTLY,
  );
  for (const node of await listKubeNodes(kube)) await cordon(kube, node, "a failed restart");
}

describe.skipIf(skipWithout(capabilities.kubernetes))(
  "a mesh whose nodes run K3s that somebody else installed",
  () => {
    const cleanup = new Cleanup();
    let mesh: PlayedMesh;
    const kube = <T>(work: (client: KubeClient) => Promise<T>, name = "pi-a") =>
      withKube(
        {
          kubeconfig:
            name === "pi-a" ? mesh.machine(name).host.foreignKubeconfig : mesh.machine(name).host.kubeconfig,
        },
        work,
      );
    const namesIn = async (path: string) =>
      (
        await kube((client) =>
          client.get<{ items: { metadata: { name: string; deletionTimestamp?: string } }[] }>(path),
        )
      ).items
        .filter(({ metadata }) => metadata.name.includes("pi-controller") && !metadata.deletionTimestamp)
        .map(({ metadata }) => metadata.name);

    async function boundWirings() {
      type List = { items: { metadata: { name: string }; spec: { wirings: string[] } }[] };
      const { items } = await waitFor(
        "the bindings are listed",
        () => kube((client) => client.get<List>(PIN_BINDINGS)),
        PATIENTLY,
      );
      return Object.fromEntries(items.map(({ metadata, spec }) => [metadata.name, spec.wirings]));
    }

    async function run(name: string, unit: string, args: string[]): Promise<void> {
      const { host, root, systemctl } = mesh.machine(name);
      await installForeignK3s(root, unit, args);
      await systemctl("start", `${unit}.service`);
      await waitFor(`${name} has joined`, async () => (await host.inspectForeignK3s())?.kubeName, PATIENTLY);
    }

    beforeAll(async () => {
      const machines = { "pi-a": {}, "pi-b": {}, "pi-c": {}, other: {}, fresh: {} };
      mesh = await PlayedMesh.start(cleanup, { machines, hasRealControlPlane: true });
      mesh.machine("other").setVariables({ K3S_STAND_IN_PROGRAMS: "" });
      await Promise.all([
        run("pi-a", "k3s-home", [
          "server",
          "--cluster-init",
          "--node-name=control.home.arpa",
          `--https-listen-port=${PORT}`,
        ]),
        run("other", "k3s", ["server", "--data-dir", "/ssd"]),
      ]);
      for (const name of ["pi-b", "pi-c"])
        await run(name, "k3s-node", [
          "agent",
          `--node-name=${name}-1a2b`,
          ...joinFlags(mesh.machine("pi-a"), PORT),
        ]);
      await waitFor(
        "all nodes have registered",
        async () => (await kube(listKubeNodes)).length === 3,
        PATIENTLY,
      );
      await kube((client) => client.create("/api/v1/namespaces", { metadata: { name: "pi-controller" } }));
    });
    afterAll(() => cleanup.run());

    it("tells two clusters apart, and asks which one is meant", async () => {
      const { items } = await mesh.call(contract.listAdoptableClusters, {});
      expect(items.map(({ nodes }) => nodes.map(({ name }) => name))).toEqual([
        ["other"],
        ["pi-a", "pi-b", "pi-c"],
      ]);
      await expect(mesh.call(adoptCluster, HOME)).rejects.toThrow("must name a node, such as other or pi-a");
    });

    it("names adoption, and the loss of data, in the plan of a new cluster", async () => {
      const nodes = nodesOf(mesh, { servers: ["other"] });
      const plan = await mesh.call(contract.createCluster, { id: "new", nodes, dryRun: true });
      expect(plan.nodes[0]?.findings[0]?.advice).toMatch(
        /clusters adopt.*deletes the cluster's data and local volumes/,
      );
    });

    it("refuses a cluster that has no server in the mesh", async () => {
      const server = mesh.machine("pi-a").node;
      mesh.away.add(server);
      const adopt = mesh
        .machine("pi-b")
        .clusters.procedures.find(({ definition }) => definition === adoptCluster);
      const input = adoptCluster.input.parse({ ...HOME, from: mesh.machine("pi-b").node });
      await expect(adopt?.run(input, { timeoutMs: 10_000 } as never)).rejects.toThrow(
        "install Pi-Controller on a server",
      );
      mesh.away.delete(server);
    });

    it("changes nothing in a dry run", async () => {
      const plan = await mesh.call(adoptCluster, { ...HOME, from: mesh.machine("pi-b").node, dryRun: true });
      expect(plan).toMatchObject({ canStart: true, datastore: "etcd" });
      expect((await mesh.call(contract.listClusters, {})).items).toEqual([]);
      expect((await mesh.machine("pi-a").host.k3s()).state).toBe("foreign");
    });

    it("adopts the nodes that are up, and shows the other machine as an ordinary node", async () => {
      mesh.away.add(mesh.machine("pi-c").node);
      await mesh.ended(await mesh.call(adoptCluster, { ...HOME, from: mesh.machine("pi-b").node }));
      await restartPeer(mesh, "pi-a");
      await expect
        .poll(() => viewHome(mesh), POLL)
        .toMatchObject({
          summary: "All 3 nodes are ready",
          apiUrls: [`https://${mesh.machine("pi-a").address}:${PORT}`],
          nodes: [
            { kubeName: "control", fullKubeName: "control.home.arpa", drift: [] },
            { kubeName: "pi-b-1a2b", drift: [] },
          ],
          adoption: { nodesWithoutPeer: [{ kubeName: "pi-c-1a2b", state: "ready" }] },
        });
      expect(
        mesh
          .machine("pi-a")
          .clusters.place()
          ?.nodes.map(({ address }) => address),
      ).toContain(mesh.machine("pi-c").address);
      expect(await mesh.call(contract.clusterKubeconfig, HOME)).toContain(`:${PORT}\n`);
    });

    it("leaves no record among those of created clusters", () => {
      expect(mesh.mesh.collection(clustersCollection).all()).toEqual([]);
      expect(mesh.machine("pi-a").own.collection(kubeNodesCollection).all()).toEqual([]);
    });

    it("adopts a later node only under the cluster's name", async () => {
      const { node } = mesh.machine("pi-c");
      mesh.away.delete(node);
      await kube((client) =>
        client.merge("/api/v1/nodes/pi-c-1a2b", {
          metadata: { labels: { "pi-controller.io/node": "former" } },
        }),
      );
      await expect(mesh.call(adoptCluster, { id: "second", from: node })).rejects.toThrow(
        "already adopted as home",
      );
      await mesh.ended(await mesh.call(adoptCluster, HOME));
      await expect.poll(() => nodeStates(mesh), POLL).toEqual(["pi-a ready", "pi-b ready", "pi-c ready"]);
    });

    it("labels a Node that still names a former member", async () => {
      const node = (await kube(listKubeNodes)).find(({ metadata }) => metadata.name === "pi-c-1a2b");
      expect(node?.metadata.labels).toMatchObject({
        "pi-controller.io/node": mesh.machine("pi-c").node,
        "pi-controller.io/gpio": "true",
      });
    });

    it("runs no step that belongs to clusters of our own", async () => {
      const allowed =
        /^clusters\.(cordon|drain|undrain|await-ready|forget|stop-serving|(adopt|detach)-node|\w+-adopted)$/;
      const steps = mesh.machine("pi-a").clusters.actions.filter(({ name }) => !allowed.test(name));
      expect(steps.length).toBeGreaterThanOrEqual(20);
      for (const step of steps)
        await expect(step.run({}, undefined as never), step.name).rejects.toThrow("adopted cluster home");
    });

    it("refuses every change of the cluster but the few that leave K3s alone", async () => {
      const allowed = /^clusters\.(create|adopt|detach|update|cordon|uncordon|drain|remove-node)$/;
      const changes = mesh
        .machine("pi-a")
        .clusters.procedures.filter(
          ({ definition: { changes: kind, name } }) =>
            kind !== undefined && name.startsWith("clusters.") && !allowed.test(name),
        );
      expect(changes.length).toBeGreaterThanOrEqual(8);
      for (const change of changes)
        await expect(change.run(HOME, undefined as never), change.definition.name).rejects.toThrow(
          "Cluster home is adopted",
        );
    });

    it("drains and uncordons a node whose name has dots", async () => {
      const target = { ...HOME, node: mesh.machine("pi-a").node };
      await mesh.ended(await mesh.call(contract.drainClusterNode, target));
      expect(await mesh.call(contract.uncordonNode, target)).toMatchObject({ state: "ready" });
    });

    it("refuses to remove the last server in the mesh, or a node's volumes", async () => {
      await expect(removeFromHome(mesh, "pi-a")).rejects.toThrow("pictl clusters detach home");
      const input = { ...HOME, node: mesh.machine("pi-c").node, deleteVolumes: true };
      await expect(mesh.call(contract.removeClusterNode, input)).rejects.toThrow("deleteVolumes");
    });

    it("lets go of one node, and takes only our labels from its Node", async () => {
      const { clusters, host } = mesh.machine("pi-c");
      await removeFromHome(mesh, "pi-c");
      expect(clusters.ownNode.get()).toBeUndefined();
      expect((await host.k3s()).isAdopted).not.toBe(true);
      expect(await host.inspectForeignK3s()).toMatchObject({ isRunning: true });
      const node = (await kube(listKubeNodes)).find(({ metadata }) => metadata.name === "pi-c-1a2b");
      expect(JSON.stringify(node?.metadata.labels)).not.toContain("pi-controller");
      expect(node?.spec?.unschedulable).toBeUndefined();
      expect(await nodeStates(mesh)).toEqual(["pi-a ready", "pi-b ready"]);
    });

    it("lets go of a node that is off and whose Node its owner has deleted", async () => {
      const { clusters, host, systemctl } = mesh.machine("pi-c");
      await mesh.ended(await mesh.call(adoptCluster, HOME));
      await stopPeer(mesh, "pi-c");
      await systemctl("stop", "k3s-node.service");
      await kube((client) => client.delete("/api/v1/nodes/pi-c-1a2b"));
      await expect
        .poll(async () => (await viewHome(mesh)).nodes[2]?.drift.join(), POLL)
        .toContain("pictl clusters remove-node home pi-c");
      await removeFromHome(mesh, "pi-c");
      await expect.poll(() => viewHome(mesh), POLL).toMatchObject({ summary: "All 2 nodes are ready" });
      await startPeer(mesh, "pi-c");
      await expect.poll(async () => (await host.k3s()).isAdopted, POLL).not.toBe(true);
      expect(clusters.ownNode.get()).toBeUndefined();
    });

    it("adopts a removed node again", async () => {
      await mesh.machine("pi-c").systemctl("start", "k3s-node.service");
      await expect.poll(() => kube(listKubeNodes), POLL).toHaveLength(3);
      await mesh.ended(await mesh.call(adoptCluster, HOME));
      await expect.poll(() => nodeStates(mesh), POLL).toEqual(["pi-a ready", "pi-b ready", "pi-c ready"]);
    });

    it("leaves a revoked node in the cluster, with its K3s running", async () => {
      const { host } = mesh.machine("pi-c");
      mesh.revoke("pi-c");
      // The firewall must let it in even before a server has listed the nodes again.
      expect(mesh.machine("pi-b").clusters.place()?.cluster.adopted?.nodes).toHaveLength(3);
      await stopPeer(mesh, "pi-c");
      await restartPeer(mesh, "pi-a");
      expect(await host.inspectForeignK3s()).toMatchObject({ isRunning: true });
      expect((await host.k3s()).state).toBe("foreign");
      await expect
        .poll(() => viewHome(mesh), POLL)
        .toMatchObject({ summary: "All 3 nodes are ready", nodes: [{ drift: [] }, { drift: [] }] });
    });

    it("is detached with the user's objects kept, and with them only their definition", async () => {
      await kube(async (client) => {
        const apps = { group: "apps.pi-controller.io", objects: [classRuntimeDefinition] };
        for (const definitions of [pinDefinitions, apps])
          await installDefinitions(client, { definitions, build: { version: "0.1.0", dateMs: 0 } });
        await createHeldPin(client, "pump");
        await createIdleWorkloads(client);
        await useFeatures(client);
      });
      await mesh.backups.save(mesh.machine("pi-a"));
      await stopPeer(mesh, "pi-b");
      const change = await mesh.call(detachCluster, HOME);
      expect(change.operation.remarks.join()).toMatch(
        /stay.*GPIOPin default\/pump, ResourceQuota default\/pi-controller, Job .*job-1.*deleted: default\/db\./,
      );
      expect(change.operation.remarks).toContain(
        "These workloads claim pins, so their pods will stay Pending: StatefulSet default/valve.",
      );
      await mesh.ended(change);

      expect(await kube((client) => client.get(`${PINS}/pump`))).not.toHaveProperty("metadata.finalizers");
      expect(await namesIn("/apis/apiextensions.k8s.io/v1/customresourcedefinitions")).toEqual([
        "gpiopins.hardware.pi-controller.io",
      ]);
      expect(await namesIn("/apis/rbac.authorization.k8s.io/v1/clusterroles")).toEqual([]);
      const nodes = await kube(listKubeNodes);
      expect(
        JSON.stringify(nodes.map(({ metadata }) => [metadata.labels, metadata.annotations])),
      ).not.toContain("pi-controller");
      expect(nodes).toHaveLength(3);
    });

    it("has cleared the level of a released pin, but not its node", async () => {
      const { status } = await kube((client) => client.get<{ status: object }>(`${PINS}/pump`));
      expect(status).not.toHaveProperty("state");
      expect(status).toMatchObject({ assignedNode: "shed", wiring: "shed" });
    });

    it("has left no policy, priority class, Secret, verdict or cordon of ours", async () => {
      const admission = "/apis/admissionregistration.k8s.io/v1/validatingadmission";
      for (const path of [
        `${admission}policies`,
        `${admission}policybindings`,
        "/apis/scheduling.k8s.io/v1/priorityclasses",
        "/api/v1/secrets",
      ])
        expect(await namesIn(path), path).toEqual([]);
      expect(await kube((client) => client.get(`${CLAIMS}/led`))).toHaveProperty("metadata.annotations", {
        "pi-controller.io/wiring": "any",
      });
      expect((await kube(listKubeNodes)).filter(({ spec }) => spec?.unschedulable)).toEqual([]);
    });

    it("has deleted the Service of an offer, but not a user's copy of it", async () => {
      await expect(kube((client) => client.get(`${SERVICES}/db`))).rejects.toMatchObject({ status: 404 });
      expect(await kube((client) => client.get(`${SERVICES}/db-copy`))).toHaveProperty("spec.ports");
    });

    it("has kept the quota, the namespace of the job, and a namespace that was there before", async () => {
      expect(await namesIn(QUOTAS)).toEqual(["pi-controller"]);
      expect(await namesIn("/api/v1/namespaces")).toEqual(["pi-controller", "pi-controller-jobs"]);
    });

    it("is let go by a node that was down, once that is back", async () => {
      const { host } = mesh.machine("pi-b");
      expect((await host.k3s()).isAdopted).toBe(true);
      await startPeer(mesh, "pi-b");
      await expect.poll(async () => (await host.k3s()).state, POLL).toBe("foreign");
    });

    it("deletes the user's objects when asked to", async () => {
      // A namespace that the next adoption finds would stay.
      const namespace = `/api/v1/namespaces/${JOBS_NAMESPACE.name}`;
      await kube((client) => client.delete(namespace));
      await expect
        .poll(() => kube((client) => client.get(namespace).catch(unlessNotFound)), POLL)
        .toBeUndefined();
      await mesh.ended(await mesh.call(adoptCluster, { ...HOME, from: mesh.machine("pi-a").node }));
      await kube(createJob);
      await mesh.ended(await mesh.call(detachCluster, { ...HOME, deleteObjects: true }));
      expect(await namesIn("/apis/apiextensions.k8s.io/v1/customresourcedefinitions")).toEqual([]);
      expect(await namesIn(QUOTAS)).toEqual([]);
      expect(await namesIn("/api/v1/namespaces")).toEqual(["pi-controller"]);
    });

    it("has its wirings and bindings back after an adoption under another name", async () => {
      await mesh.ended(await mesh.call(adoptCluster, { id: "again", from: mesh.machine("pi-a").node }));
      const install = (client: KubeClient) =>
        installDefinitions(client, { definitions: pinDefinitions, build: { version: "0.1.0", dateMs: 0 } });
      await expect.poll(() => kube(install), POLL).toEqual([]);
      await expect
        .poll(() => kube((client) => client.get(`${WIRINGS}/shed`)), POLL)
        .toHaveProperty("spec.node", "former");
      expect(await boundWirings()).toEqual({ shed: ["shed"], "default.gpiopin.pump": ["shed"] });
    });

    it("remembers a pin object that the detachment deletes, but no binding that a user has deleted", async () => {
      await kube((client) => createHeldPin(client, LONG_NAME));
      await kube((client) => client.delete(`${PIN_BINDINGS}/shed`));
      await mesh.ended(await mesh.call(detachCluster, { id: "again", deleteObjects: true }));
      await mesh.ended(await mesh.call(adoptCluster, { id: "again", from: mesh.machine("pi-a").node }));
      expect(await boundWirings()).toEqual({
        "default.gpiopin.pump": ["shed"],
        [bindingName({ kind: "GPIOPin", namespace: "default", name: LONG_NAME })]: ["shed"],
      });
      await mesh.ended(await mesh.call(detachCluster, { id: "again" }));
      expect(await namesIn("/apis/apiextensions.k8s.io/v1/customresourcedefinitions")).toEqual([]);
    });

    it("restores its backup on a machine without K3s, as a cluster that the mesh manages", async () => {
      const nodes = nodesOf(mesh, { servers: ["fresh"] });
      await mesh.ended(await mesh.call(contract.restoreCluster, { ...HOME, nodes, kitKey: "on paper" }));
      expect(await viewHome(mesh)).not.toHaveProperty("adoption");
      expect(await kube((client) => client.get(`${PINS}/pump`), "fresh")).toHaveProperty("spec.pin", 17);
    });
  },
);
