// Features: clusters, kubernetes, jobs, backups, workloads, images
import type { BackupList } from "@pi-controller/backups";
import type { ClusterChange } from "@pi-controller/clusters";
import type { GpioPage } from "@pi-controller/pins/contract";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { succeeds } from "../support/machines/installed-peer.ts";
import {
  type MachineCluster,
  relayedKubeconfig,
  startMachineCluster,
} from "../support/machines/machine-cluster.ts";
import { pinClaimTemplate, pod, podSpec, workload } from "../support/machines/pod-manifests.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";
import { describeClusterJobRuns } from "./describe-cluster-jobs.ts";
import { describeImages } from "./describe-images.ts";
import { describeKubernetes } from "./describe-kubernetes.ts";
import { describeWorkloads } from "./describe-workloads.ts";

const PATIENTLY = { withinMs: 180_000, everyMs: 1_000 };
const TIMEOUT = `--timeout=${PATIENTLY.withinMs}ms`;
const RESTORED_WITHIN_MS = 480_000;
const STORAGE = "/var/lib/rancher/k3s/storage";

// The tests share one cluster, and take it apart in this order.
describe.skipIf(skipWithout(capabilities.kubernetesMachines))("a cluster with real kubelets", () => {
  const cleanup = new Cleanup();
  let cluster: MachineCluster;
  let kubeconfig: string;
  beforeAll(async () => {
    cluster = await startMachineCluster(cleanup);
    kubeconfig = await relayedKubeconfig(cleanup, cluster.machine("pi-a"));
    await cluster.apply([pinClaimTemplate]);
  });
  afterAll(() => cleanup.run());

  const reservedPins = async () => (await cluster.command<GpioPage>("GET", "pins")).items;

  describeKubernetes("through its API", () => kubeconfig);
  describeClusterJobRuns(() => cluster);
  describeWorkloads(() => cluster);
  describeImages(cleanup, () => cluster);

  it("gives a Node the labels of its node in the mesh", async () => {
    const room = () => cluster.kubectl("get", "node/pi-b", "--output=jsonpath={.metadata.labels.room}");
    await cluster.pictl("nodes", "update", "pi-b", "--labels", "room=garden");
    await expect.poll(room, { timeout: 60_000, interval: 1_000 }).toBe("garden");
  });

  it("runs Jobs that claim a pin, and scales a Deployment that another node reaches through a Service", async () => {
    const job = podSpec({ node: "pi-b", claimsPin: true, container: { command: ["true"] } });
    const serve = ["sh", "-c", "echo hello > /tmp/index.html && httpd -f -h /tmp"];
    await cluster.apply([
      {
        apiVersion: "batch/v1",
        kind: "Job",
        metadata: { name: "twice" },
        spec: { completions: 2, template: { spec: { ...job, restartPolicy: "Never" } } },
      },
      workload("Deployment", "web", podSpec({ node: "pi-b", container: { command: serve } })),
      workload("StatefulSet", "client", podSpec({ node: "pi-a" })),
    ]);
    await cluster.kubectl("expose", "deployment/web", "--port=80");
    await cluster.kubectl("autoscale", "deployment/web", "--min=2", "--max=3");

    const address = await cluster.kubectl("get", "service/web", "--output=jsonpath={.spec.clusterIP}");
    const request = () =>
      cluster.kubectl("exec", "client-0", "--", "curl", "-fsS", "--max-time", "5", address);
    expect(await waitFor("the Service answers", request, PATIENTLY)).toBe("hello");
    await cluster.kubectl("wait", "--for=condition=Complete", TIMEOUT, "job/twice");
    await cluster.kubectl("wait", "--for=jsonpath={.status.readyReplicas}=2", TIMEOUT, "deployment/web");
    await cluster.kubectl("delete", "--all", "--cascade=foreground", "jobs,hpa,deployments,statefulsets");
  });

  it("keeps the files in a volume when it is restored in place", async () => {
    const inPod = (script: string) => cluster.kubectl("exec", "writer-0", "--", "sh", "-c", script);
    await createLocalVolume(cluster, "notes", "pi-a");
    const container = { volumeMounts: [{ name: "notes", mountPath: "/notes" }] };
    const volumes = [{ name: "notes", persistentVolumeClaim: { claimName: "notes" } }];
    await cluster.apply([workload("StatefulSet", "writer", { ...podSpec({ container }), volumes })]);
    await cluster.becomesReady("pod/writer-0");

    const kitKey = await backUp(cluster);
    await inPod("echo written after the backup > /notes/today");
    await cluster.kubectl("create", "configmap", "mistake");
    const { items } = await cluster.command<NodePage>("GET", "nodes");
    const nodes = items.map(({ id, name }) => ({ node: id, role: name === "pi-a" ? "server" : "agent" }));
    const change = await cluster.command<ClusterChange>("POST", "clusters/home/restore", { nodes, kitKey });
    await succeeds(cluster.command, change.operation, RESTORED_WITHIN_MS);

    await expect(cluster.kubectl("get", "configmap/mistake")).rejects.toThrow("NotFound");
    const notes = await waitFor("the pod runs again", () => inPod("cat /notes/today"), PATIENTLY);
    expect(notes).toBe("written after the backup");
  });

  it("drains and removes a node, although one of its pods is in a namespace that is being deleted", async () => {
    const leaving = "--namespace=leaving";
    await cluster.kubectl("cordon", "pi-a");
    await cluster.kubectl("create", "namespace", "leaving");
    await cluster.apply([workload("Deployment", "movable", podSpec())]);
    await cluster.apply([workload("StatefulSet", "slow", { ...podSpec(), ...SLOW_TO_END })], leaving);
    await cluster.kubectl("rollout", "status", TIMEOUT, "deployment/movable");
    await cluster.becomesReady(leaving, "pod/slow-0");
    await cluster.kubectl("uncordon", "pi-a");

    await cluster.kubectl("delete", "namespace/leaving", "--wait=false");
    await cluster.pictl("clusters", "remove-node", "home", "pi-b", "--yes");

    expect(await cluster.kubectl("get", "nodes", "--output=name")).toBe("node/pi-a");
    await cluster.kubectl("rollout", "status", TIMEOUT, "deployment/movable");
    const nodeNames = "--output=jsonpath={.items[*].spec.nodeName}";
    expect(await cluster.kubectl("get", "pods", "--selector=app=movable", nodeNames)).toBe("pi-a");
  });

  describe("once it is deleted while a pod holds a pin", () => {
    const linesOf = async (name: string, script: string) =>
      (await cluster.machine(name).run(["sh", "-ec", script])).split("\n").filter((line) => line !== "");
    const podNetworks = (name: string) => linesOf(name, "find /run -path '/run/netns/cni-*'");

    let plan: string;

    beforeAll(async () => {
      await cluster.apply([pod("last", podSpec({ node: "pi-a", claimsPin: true }))]);
      await cluster.becomesReady("pod/last");
      expect(await reservedPins()).toHaveLength(1);
      expect(await podNetworks("pi-a")).not.toEqual([]);
      plan = await cluster.pictl("clusters", "delete", "home", "--dry-run");
      await cluster.pictl("clusters", "delete", "home", "--yes");
    });

    it("has named the pin and the pod in its plan", () => {
      expect(plan).toMatch(/pins are released.*: default\/last \(GPIO\d+ on pi-a\)/);
      expect(plan).toMatch(/workloads are deleted: .*default\/last/);
    });

    it("has released the pin", async () => {
      await expect.poll(reservedPins, { interval: 250 }).toEqual([]);
    });

    it.each(["pi-a", "pi-b"])("has left no process, packet rule or file of K3s on %s", async (name) => {
      const processes = await linesOf(name, "ps -e -o comm=");
      expect(processes.filter((each) => /k3s|kube|kine|etcd|containerd|sleep/.test(each))).toEqual([]);
      expect((await linesOf(name, "iptables-save")).filter((rule) => rule.includes("KUBE"))).toEqual([]);
      const places = "/etc/rancher /var/lib/rancher/k3s/* /var/lib/kubelet /usr/local/bin/k3s";
      const files = await linesOf(name, `for path in ${places}; do [ ! -e "$path" ] || echo "$path"; done`);
      expect(files.filter((path) => path !== STORAGE)).toEqual([]);
    });

    it.each(["pi-a", "pi-b"])("has left no network namespace of a pod on %s", async (name) => {
      expect(await podNetworks(name)).toEqual([]);
    });
  });
});

/** Keeps the pod, and with it its namespace, terminating until the drain has begun. */
const SLOW_TO_END = { terminationGracePeriodSeconds: 15 };

/** Creates a claim and its volume as K3s' storage class `local-path` does, whose provisioner the stand-in lacks. */
async function createLocalVolume(
  { apply, kubectl }: MachineCluster,
  claim: string,
  node: string,
): Promise<void> {
  const storage = { storage: "1Mi" };
  const shared = { storageClassName: "local-path", accessModes: ["ReadWriteOnce"] };
  await apply([
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: claim },
      spec: { ...shared, resources: { requests: storage } },
    },
  ]);
  const name = `pvc-${await kubectl("get", `pvc/${claim}`, "--output=jsonpath={.metadata.uid}")}`;
  const onNode = { key: "kubernetes.io/hostname", operator: "In", values: [node] };
  await apply([
    {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name },
      spec: {
        ...shared,
        capacity: storage,
        claimRef: { namespace: "default", name: claim },
        hostPath: { path: `${STORAGE}/${name}_default_${claim}`, type: "DirectoryOrCreate" },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
      },
    },
  ]);
}

/** Backs up the mesh and its cluster. @returns the emergency kit that opens the backup */
async function backUp({ command, pictl }: MachineCluster): Promise<string> {
  const kit = await pictl("backups", "create-kit");
  await command("POST", "backups", {});
  const isSaved = async () =>
    (await command<BackupList>("GET", "backups")).clusters.some(({ trial }) => trial.state === "passed");
  await waitFor("the cluster is backed up", isSaved, PATIENTLY);
  return kit;
}
