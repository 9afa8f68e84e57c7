// Features: clusters, kubernetes, pins, backups
// A cluster with real kubelets that was installed as K3s' own script does it, from its adoption until it is let go.
import type { BackupList } from "@pi-controller/backups/contract";
import type { ClusterView } from "@pi-controller/clusters";
import type { GpioPage, GpioView } from "@pi-controller/pins/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { claimingPod, LED } from "../support/claiming-pods.ts";
import type { ClusterAdmin } from "../support/machines/cluster-admin.ts";
import { installForeignCluster } from "../support/machines/foreign-cluster.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { probeGpio17 } from "../support/machines/pin-probe.ts";
import { pod, podSpec } from "../support/machines/pod-manifests.ts";
import { Cleanup } from "../support/peer-process.ts";
import { manifest } from "../support/pin-objects.ts";
import { waitFor } from "../support/wait.ts";

const POLL = { timeout: 180_000, interval: 500 };
const SERVER_NAME = "control.home.arpa";
const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
const WORKLOAD = [
  {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "notes" },
    spec: {
      ...storage,
      capacity: { storage: "1Mi" },
      hostPath: { path: "/var/lib/rancher/k3s/storage/notes", type: "DirectoryOrCreate" },
    },
  },
  {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "notes" },
    spec: { ...storage, volumeName: "notes", resources: { requests: { storage: "1Mi" } } },
  },
  pod("notes", {
    ...podSpec({ node: "pi-b", container: { volumeMounts: [{ name: "data", mountPath: "/data" }] } }),
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: "notes" } }],
  }),
];
const KINDS =
  "namespaces,clusterroles,clusterrolebindings,crds,deviceclasses,resourceslices,priorityclasses,validatingadmissionpolicies,validatingadmissionpolicybindings,leases,serviceaccounts";
const FILES = `find /etc/rancher /etc/cdi /etc/systemd/system/k3s* /etc/systemd/system/pi-controller-kubelet* /usr/local/bin \
  /var/lib/pi-controller-adoption /var/lib/kubelet/plugins_registry -printf '%p %s\\n' 2>/dev/null | sort; cat /run/k3s/*.pid;
  systemctl show --property=InvocationID k3s k3s-agent`;

describe.skipIf(skipWithout(capabilities.kubernetesMachines))("a cluster that was started without us", () => {
  const cleanup = new Cleanup();
  let mesh: MachineMesh;
  let admin: ClusterAdmin;
  let probe: GpioView;
  let before: Awaited<ReturnType<typeof snapshot>>;

  beforeAll(async () => {
    mesh = await startMachineMesh(cleanup, ["pi-a", "pi-b"]);
    const machines = { server: mesh.machine("pi-a"), agent: mesh.machine("pi-b") };
    admin = await installForeignCluster(cleanup, mesh.lan, { ...machines, serverName: SERVER_NAME });
    await waitFor("the workload is accepted", () => admin.apply(WORKLOAD));
    await admin.becomesReady("pod/notes");
    await inPod("notes", "echo kept > /data/note");
    probe = await probeGpio17(mesh, "pi-b");
    // A kubelet creates its lease some seconds after its node is ready.
    await waitFor("both nodes have a lease", () =>
      admin.kubectl("get", "leases", "--namespace=kube-node-lease", SERVER_NAME, "pi-b"),
    );
    before = await snapshot();
  });
  afterAll(() => cleanup.run());

  const inPod = (name: string, script: string) =>
    waitFor(`${name} runs ${script}`, async () => ({
      output: await admin.kubectl("exec", name, "--", "sh", "-c", script),
    }));
  const wire = async () => (await mesh.command<GpioView>("GET", `pins/${probe.id}`)).observed.value?.level;

  /** Everything that must be the same after the cluster was let go, including the processes of K3s and of the pod. */
  async function snapshot() {
    return {
      objects: await admin.kubectl("get", KINDS, "--all-namespaces", "--output=name"),
      nodes: await admin.kubectl(
        "get",
        "nodes",
        "--output=jsonpath={.items[*].metadata['labels', 'annotations']}",
      ),
      pod: await admin.kubectl(
        "get",
        "pod/notes",
        "--output=jsonpath={.metadata.uid} {.status.containerStatuses[0]['containerID', 'restartCount', 'state']}",
      ),
      machines: await Promise.all(mesh.machines.map((machine) => machine.run(["sh", "-c", FILES]))),
    };
  }

  it("is adopted with one command, and is healthy", async () => {
    await mesh.pictl("clusters", "adopt", "home");
    const isChecked = { state: "ready", drift: [], certificateExpiresAt: expect.any(String) };
    await expect
      .poll(() => mesh.command<ClusterView>("GET", "clusters/home"), POLL)
      .toMatchObject({
        state: "ready",
        nodes: [
          { ...isChecked, name: "pi-a", fullKubeName: SERVER_NAME, role: "server" },
          { ...isChecked, name: "pi-b", kubeName: "pi-b", role: "agent" },
        ],
      });
    expect(await mesh.pictl("clusters", "workloads", "list")).toContain("notes");
  });

  it("lets a pod drive the pin that it claims", async () => {
    await admin.apply(claimingPod("lamp", [LED]));
    await admin.becomesReady("pod/lamp");
    await inPod("lamp", "curl -fsS --unix-socket $GPIO17_SOCKET http://pin/ -X PUT -d high");
    await expect.poll(wire, POLL).toBe("high");
    await expect(mesh.pictl("clusters", "detach", "home", "--yes")).rejects.toThrow(
      /claim pins.*default\/lamp/s,
    );
    await admin.kubectl("delete", "pod/lamp");
    await expect.poll(wire, POLL).toBe("low");
  });

  it("drives a pin for a pin object", async () => {
    const spec = {
      pin: 17,
      mode: "output",
      state: "high",
      onExpire: "low",
      nodeSelector: { "kubernetes.io/hostname": "pi-b" },
    };
    await admin.apply([manifest("GPIOPin", "pump", spec)]);
    await admin.becomesReady("gpiopin/pump");
    await expect.poll(wire, POLL).toBe("high");
  });

  it("is backed up", async () => {
    await mesh.pictl("backups", "create-kit");
    await mesh.command("POST", "backups", {});
    await expect
      .poll(async () => (await mesh.command<BackupList>("GET", "backups")).clusters, POLL)
      .toContainEqual(
        expect.objectContaining({ cluster: "home", trial: expect.objectContaining({ state: "passed" }) }),
      );
  });

  it("is let go with its pin safe and its pin object kept", async () => {
    await mesh.pictl("clusters", "detach", "home", "--yes");
    await expect.poll(wire, POLL).toBe("low");
    const held = async () => (await mesh.command<GpioPage>("GET", "pins")).items.map(({ id }) => id);
    await expect.poll(held, POLL).toEqual([probe.id]);
    const ready = "--output=jsonpath={.status.conditions[?(@.type=='Ready')].reason}";
    expect(await admin.kubectl("get", "gpiopin/pump", ready)).toBe("Detached");
    // This would hang if the object still had its finalizer.
    await admin.kubectl("delete", "crd/gpiopins.hardware.pi-controller.io", "--timeout=1m");
  });

  it("is then as it was, and neither K3s nor the pod has ever restarted", async () => {
    await expect.poll(snapshot, POLL).toEqual(before);
    expect(await inPod("notes", "cat /data/note")).toEqual({ output: "kept" });
  });
});
