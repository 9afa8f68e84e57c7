import { isProblem, nodeProblemKey } from "@pi-controller/feature/problems";
import { TestMesh } from "@pi-controller/feature/testing";
import type { KubeApi } from "@pi-controller/kube";
import type { ContainerStatus, PodStatus } from "@pi-controller/kube/objects";
import { STARTUP_ANNOTATION } from "@pi-controller/kube/pod-diagnosis";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { workloadsFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";
import type { ClustersPort } from "../ports.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "./workload-watch.ts";

const HOME = { id: "home", uid: "1" };
const SERVERS = ["a", "b"];
const at = (ms: number) => new Date(ms).toISOString();
const condition = (type: string, status = "True", message = type) => ({
  conditions: [{ type, status, message }],
});
const container = (status: Partial<ContainerStatus>): PodStatus => ({
  containerStatuses: [{ name: "main", restartCount: 3, ...status } as ContainerStatus],
});
const CRASHING = container({
  state: { waiting: { reason: "CrashLoopBackOff" } },
  lastState: { terminated: { exitCode: 3, message: "password=hunter2" } },
});

/** @param owner the kind of the controller `web` that owns it */
function object(name: string, status: object, owner?: string, metadata: object = {}): object {
  const ownerReferences = owner === undefined ? [] : [{ kind: owner, name: "web", controller: true }];
  return {
    metadata: { name, namespace: "shop", uid: name, creationTimestamp: at(0), ownerReferences, ...metadata },
    spec: { containers: [{ name: "main" }], nodeName: "b", replicas: 1 },
    status,
  };
}

/** The servers a and b, and the node x outside their cluster. @param lists the cluster's objects by plural */
async function start(lists: Record<string, object[]>) {
  const cluster = { exists: true, isApiDown: false, readers: new Set<string>(), objectsRead: 0 };
  const get = async (path: string) => {
    if (cluster.isApiDown) throw new MeshError("UNAVAILABLE", "No API");
    const { pathname, searchParams } = new URL(path, "https://api.invalid");
    const all = lists[pathname.split("/").at(-1) ?? ""] ?? [];
    const from = Number(searchParams.get("continue"));
    const to = from + Number(searchParams.get("limit"));
    const items = all.slice(from, to);
    cluster.objectsRead += items.length;
    return { items, metadata: to < all.length ? { continue: String(to) } : {} };
  };
  const portOf = (name: string): ClustersPort => ({
    access: {
      names: () => [HOME.id],
      askServer: () => expect.unreachable(),
      withApi(_, work) {
        cluster.readers.add(name);
        return work({ get } as KubeApi);
      },
    },
    find: () => (cluster.exists ? HOME : undefined),
    ownNode: {
      get: () => (SERVERS.includes(name) ? { cluster: HOME, kubeName: name, role: "server" } : undefined),
      observe: () => () => undefined,
    },
    nodesOf: () => SERVERS.map((kubeName) => ({ kubeName, node: mesh.node(kubeName).id })),
    workingServers: () => SERVERS.filter((each) => mesh.isRunning(each)).map((each) => mesh.node(each).id),
  });
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context, { node }) => ({ workloads: workloadsFeature(context, portOf(node.name)) }),
  });
  await mesh.add(...SERVERS, "x");
  /** The problems that x lists after this time. */
  const after = async (seconds: number) => {
    await mesh.clock.advance(seconds * 1_000);
    return mesh.peer("x").features.workloads.problems?.current?.().filter(isProblem);
  };
  return { after, cluster, lists, mesh };
}

const startCrashing = () =>
  start({ pods: ["web-0", "web-1"].map((name) => object(name, CRASHING, "StatefulSet")) });

it("lists a crashing workload once, with an alert and without its log", async () => {
  expect(await (await startCrashing()).after(60)).toMatchObject([
    {
      title: "The StatefulSet shop/web in cluster home is failing",
      text: "CrashLoopBackOff: Container main keeps restarting: it exited with code 3.",
      alert: { topic: "jobs" },
    },
  ]);
});

it.each<[string, Record<string, object[]>, string]>([
  [
    "an image that cannot be pulled",
    { pods: [object("p", container({ state: { waiting: { reason: "ErrImagePull" } } }), "DaemonSet")] },
    "DaemonSet",
  ],
  ["a pod that cannot be scheduled", { pods: [object("web", condition("PodScheduled", "False"))] }, "Pod"],
  [
    "an evicted pod without a controller",
    { pods: [object("web", { phase: "Failed", reason: "Evicted" })] },
    "Pod",
  ],
  [
    "a pod that blocks its replacement",
    { pods: [object("p", {}, "StatefulSet", { deletionTimestamp: at(0) })] },
    "StatefulSet",
  ],
  ["a failed Job", { jobs: [object("web", condition("Failed"))] }, "Job"],
  [
    "a Deployment over its quota",
    { deployments: [object("web", condition("ReplicaFailure"))] },
    "Deployment",
  ],
  [
    "a refusal that only an event reports",
    {
      statefulsets: [object("web", {})],
      events: [{ involvedObject: { uid: "web" }, reason: "FailedCreate", message: "No" }],
    },
    "StatefulSet",
  ],
])("lists %s", async (_, lists, kind) => {
  expect(await (await start(lists)).after(60)).toMatchObject([{ key: `workload home ${kind} shop/web` }]);
});

it.each([
  ["is still being created", object("p", { phase: "Pending" }, "StatefulSet")],
  ["was evicted and replaced", object("p", { phase: "Failed", reason: "Evicted" }, "ReplicaSet")],
  ["its Job will retry", object("p", { phase: "Failed" }, "Job")],
])("does not list a pod that %s", async (_, pod) => {
  expect(await (await start({ pods: [pod] })).after(300)).toEqual([]);
});

it.each([
  ["StatefulSet", 600, {}],
  ["DaemonSet", 600, {}],
  ["Job", 600, {}],
  ["Job", 1_800, { [STARTUP_ANNOTATION]: "1800" }],
])("lists a %s whose init container hangs, after %i seconds", async (kind, seconds, annotations) => {
  const { after, lists, mesh } = await start({});
  const state = { running: { startedAt: at(mesh.clock.now()) } };
  const initContainerStatuses = [{ name: "wait-for-db", restartCount: 0, ready: false, state }];
  lists.pods = [object("p", { phase: "Pending", initContainerStatuses }, kind, { annotations })];
  expect(await after(seconds - 10)).toEqual([]);
  expect(await after(90)).toMatchObject([
    { key: `workload home ${kind} shop/web`, text: "Its init container wait-for-db has not finished." },
  ]);
});

it("keeps a crash loop listed until the container has run twice as long as last time", async () => {
  const { after, lists, mesh } = await startCrashing();
  const listed = await after(60);
  const running = container({
    state: { running: { startedAt: at(mesh.clock.now()) } },
    lastState: { terminated: { exitCode: 3, startedAt: at(0), finishedAt: at(90_000) } },
  });
  lists.pods = [object("web-0", { ...running, ...condition("Ready") }, "StatefulSet")];
  expect(await after(170)).toEqual([listed?.[0]]);
  expect(await after(40)).toEqual([]);
});

it("stops listing a pod soon after it runs again, if a reboot ended its last run", async () => {
  const { after, lists, mesh } = await start({ pods: [object("web", condition("ContainersReady"))] });
  expect(await after(120)).toHaveLength(1);
  const running = container({
    state: { running: { startedAt: at(mesh.clock.now()) } },
    lastState: {
      terminated: { exitCode: 255, reason: "Unknown", startedAt: at(0), finishedAt: at(210_000) },
    },
  });
  lists.pods = [object("web", { ...running, ...condition("Ready") })];
  expect(await after(60)).toEqual([]);
});

it("lists a CronJob's failed runs as one problem, until a later run succeeds", async () => {
  const run = (ms: number, end: string) =>
    object(`web-${ms}`, condition(end), "CronJob", { creationTimestamp: at(ms) });
  const { after, lists } = await start({ jobs: [run(1, "Failed"), run(2, "Failed")] });
  expect(await after(60)).toMatchObject([{ key: "workload home CronJob shop/web" }]);
  // With `successfulJobsHistoryLimit: 0`, the successful Job is deleted at once.
  lists.cronjobs = [object("web", { lastSuccessfulTime: at(3) })];
  expect(await after(30)).toEqual([]);
  lists.jobs?.push(run(4, "Failed"));
  expect(await after(120)).toHaveLength(1);
});

it("lists a Deployment's pod that is stuck terminating only while it has no replacement", async () => {
  const pods = [object("p", {}, "Deployment", { deletionTimestamp: at(0) })];
  const { after, lists } = await start({ pods, deployments: [object("web", { replicas: 0 })] });
  expect(await after(60)).toMatchObject([{ text: expect.stringContaining("stuck terminating") }]);
  lists.deployments = [object("web", { replicas: 1 })];
  expect(await after(30)).toEqual([]);
});

it("keeps a workload listed while another server takes over", async () => {
  const { after, cluster, lists, mesh } = await startCrashing();
  await after(60);
  expect([...cluster.readers]).toEqual(["a"]);
  await mesh.stop("a");
  for (let step = 0; step < 20; step++) expect(await after(5)).toHaveLength(1);
  lists.pods = [];
  expect(await after(30)).toEqual([]);
});

it("keeps a workload listed while the API is down, until the cluster is deleted", async () => {
  const { after, cluster } = await startCrashing();
  await after(60);
  cluster.isApiDown = true;
  expect(await after(300)).toHaveLength(1);
  cluster.exists = false;
  expect(await after(0)).toEqual([]);
});

it("blames a dead node for the workloads on it, and leaves out its DaemonSets", async () => {
  const pods = ["StatefulSet", "DaemonSet"].map((kind) => object(kind, condition("ContainersReady"), kind));
  const { after, mesh } = await start({ pods });
  await mesh.stop("b");
  expect(await after(120)).toMatchObject([{ causes: [nodeProblemKey(mesh.node("b").id)] }]);
});

it("finds the last of 3,000 pods, and reads about ten objects a second at most", async () => {
  const healthy = Array.from({ length: 2_999 }, (_, index) => object(`p${index}`, condition("Ready")));
  const { after, cluster } = await start({ pods: [...healthy, object("web", CRASHING)] });
  expect(await after(600)).toHaveLength(1);
  expect(cluster.objectsRead).toBeLessThanOrEqual(6_000);
});

it("lists a failed schedule of the mesh's own jobs, but no single run", async () => {
  const labels = { "pi-controller.io/job": "1" };
  const jobs = ["CronJob", undefined].map((owner, index) =>
    object(`run-${index}`, condition("Failed"), owner, { labels }),
  );
  expect(await (await start({ jobs })).after(60)).toMatchObject([{ key: "workload home CronJob shop/web" }]);
});
