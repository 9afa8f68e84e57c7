// Features: kubernetes, clusters, nodes, pins
import type { GpioChange } from "@pi-controller/hardware/schemas";
import type { KubeNode, KubePod } from "@pi-controller/kube/objects";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { claimSpec, type DeviceRequest } from "../support/claiming-pods.ts";
import type { ClusterAdmin } from "../support/machines/cluster-admin.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import {
  adminOf,
  createCluster,
  importRelease,
  writeClusterRelease,
} from "../support/machines/machine-cluster.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { pod, podSpec, workload } from "../support/machines/pod-manifests.ts";
import { Cleanup } from "../support/peer-process.ts";
import { manifest, onNode } from "../support/pin-objects.ts";
import { waitFor } from "../support/wait.ts";

const PATIENTLY = { withinMs: 240_000, everyMs: 1_000 };
const POLL = { timeout: PATIENTLY.withinMs, interval: PATIENTLY.everyMs };
const HOSTNAME = "kubernetes.io/hostname";
/** On each machine, every pin that something claims is wired to an input. */
const PROBES = { 17: 27, 20: 16, 22: 5, 23: 6, 24: 12, 25: 13 } as const;
const RECORDING = "/root/pin-changes";

const cleanup = new Cleanup();
let mesh: MachineMesh;
let admin: ClusterAdmin;

function claimTemplate(name: string, selector: string): object {
  const config = { mode: "output", initialState: "high", onExpire: "low" };
  const request: DeviceRequest = { deviceClass: "pin", selector, config };
  const spec = { spec: claimSpec([request]) };
  return { apiVersion: "resource.k8s.io/v1", kind: "ResourceClaimTemplate", metadata: { name }, spec };
}

/** A pod that names no node. The scheduler prefers pi-a for it, so it never returns to pi-b by luck. */
function claiming(template: string, container: object = {}): object {
  const preference = { matchExpressions: [{ key: HOSTNAME, operator: "In", values: ["pi-a"] }] };
  return {
    ...podSpec({ claimsPin: true, container }),
    resourceClaims: [{ name: "pin", resourceClaimTemplateName: template }],
    affinity: {
      nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] },
    },
    tolerations: [
      {
        key: "node.kubernetes.io/unreachable",
        operator: "Exists",
        effect: "NoExecute",
        tolerationSeconds: 1,
      },
    ],
  };
}

const lonePod = pod("lone", claiming("gpio23"));
const patch = (object: string, change: object) =>
  admin.kubectl("patch", object, "--type=merge", `--patch=${JSON.stringify(change)}`);

async function podsOf(name: string): Promise<KubePod[]> {
  const { items } = await admin.get<{ items: KubePod[] }>("pods");
  return items.filter(({ metadata }) => metadata.name.startsWith(name) && !metadata.deletionTimestamp);
}

function runsOn(node: string, name: string, notUid?: string): Promise<KubePod> {
  const find = async () =>
    (await podsOf(name)).find(
      ({ metadata, spec, status }) =>
        metadata.uid !== notUid && spec.nodeName === node && status.phase === "Running",
    );
  return waitFor(`${name} runs on ${node}`, find, PATIENTLY);
}

/** Resolves once the scheduler has tried to give the pod another Pi's pin. */
async function isHeldBack(name: string): Promise<void> {
  const reasons = async () =>
    (await podsOf(name)).map(({ status }) => status.conditions?.[0]?.message).join();
  await expect.poll(reasons, POLL).toContain("waits for its pins on the wiring of pi-b");
}

async function withoutController(work: () => Promise<void>): Promise<void> {
  const peer = (action: string) => mesh.machine("pi-a").run(["systemctl", action, "pi-controller"]);
  await peer("stop");
  try {
    await work();
  } finally {
    await peer("start");
  }
}

/** Follows all changes of a machine's pins into a file, also across a restart of its peer. */
async function startRecording(name: string): Promise<void> {
  const machine = mesh.machine(name);
  const wires = Object.entries(PROBES).map(([output, input]) => `wire GPIO${output} GPIO${input}\n`);
  await machine.run(
    ["runuser", "--user=pi-controller", "tee", "/var/lib/pi-controller/simulated-pins"],
    wires.join(""),
  );
  const node = (await mesh.command<NodePage>("GET", "nodes")).items.find((each) => each.name === name)?.id;
  for (const input of Object.values(PROBES)) {
    const mode = { kind: "input", edges: "both", pull: "down" };
    await mesh.command("POST", "pins", { node, resource: `GPIO${input}`, mode, ttlMs: null });
  }
  const follow = `curl -sSN -H "Authorization: Bearer ${mesh.access.apiToken}" \\
    -H "Last-Event-ID: $(sed -n 's/^id: //p' ${RECORDING} | tail -1)" 'http://127.0.0.1:${PORT}/api/v2/pins/changes?node=${node}'`;
  await machine.run(["tee", "/root/record.sh"], `${follow} >> ${RECORDING}`);
  // With a start limit, systemd would give up on it while the peer is stopped.
  const properties = ["Restart=always", "RestartSec=1", "StartLimitIntervalSec=0"].flatMap((it) => [
    "-p",
    it,
  ]);
  await machine.run(["systemd-run", ...properties, "sh", "/root/record.sh"]);
  await waitFor(`${name} is recorded`, () => machine.run(["grep", "hello", RECORDING]), PATIENTLY);
}

async function changesOn(name: string): Promise<readonly GpioChange[]> {
  const messages = (await mesh.machine(name).run(["cat", RECORDING])).match(/(?<=^data: ).*$/gm) ?? [];
  return messages.flatMap((text) => (JSON.parse(text) as { changes?: GpioChange[] }).changes ?? []);
}

const levelsOn = async (name: string, output: keyof typeof PROBES = 17) =>
  (await changesOn(name)).filter(({ gpio }) => gpio === PROBES[output]).map(({ level }) => level);

async function expectUntouched(...names: readonly string[]): Promise<void> {
  for (const name of names) expect(await changesOn(name)).toEqual([]);
}

// The tests share one cluster, and build on each other.
describe.skipIf(skipWithout(capabilities.kubernetesMachines))(
  "workloads that have driven pins of pi-b",
  () => {
    beforeAll(async () => {
      mesh = await startMachineMesh(cleanup, ["pi-a", "pi-b", "pi-new"]);
      await importRelease(mesh, await writeClusterRelease(cleanup));
      await createCluster({ ...mesh, machines: ["pi-a", "pi-b"].map(mesh.machine) }, 1);
      admin = await adminOf(cleanup, mesh, mesh.lan.addHost("laptop"), "home");
      for (const { name } of mesh.machines) await startRecording(name);
      const valve = workload("Deployment", "valve", claiming("gpio17"));
      const template = { spec: { ...claiming("gpio24", { command: ["true"] }), restartPolicy: "Never" } };
      const spec = { schedule: "0 0 * * *", suspend: true, jobTemplate: { spec: { template } } };
      await admin.kubectl("cordon", "pi-a");
      await admin.apply([
        ...[17, 22, 23, 24].map((gpio) => claimTemplate(`gpio${gpio}`, `it.gpio == ${gpio}`)),
        valve,
        workload("StatefulSet", "door", claiming("gpio22")),
        lonePod,
        { apiVersion: "batch/v1", kind: "CronJob", metadata: { name: "feeder" }, spec },
        manifest("GPIOPin", "pump", {
          ...onNode("pi-b"),
          pin: 20,
          mode: "output",
          initialState: "high",
          state: "low",
        }),
      ]);
      await patch("deployment/valve", { spec: { strategy: { type: "Recreate", rollingUpdate: null } } });
      await admin.kubectl("create", "job", "--from=cronjob/feeder", "feeder-first");
      for (const name of ["valve", "door", "lone"]) await runsOn("pi-b", name);
      await admin.kubectl("wait", "--for=condition=Complete", "--timeout=3m", "job/feeder-first");
      await admin.becomesReady("gpiopin/pump");
      await admin.kubectl("uncordon", "pi-a");
    });
    beforeEach(() =>
      onTestFailed(async () => {
        console.error(
          await admin.shell(
            "kubectl get -o wide nodes,pods,gpiopins,wirings,pinbindings; kubectl events | tail -40",
          ),
        );
        console.error(await mesh.machine("pi-a").run(["journalctl", "-n", "40", "-u", "pi-controller"]));
      }),
    );
    afterAll(() => cleanup.run());

    it("wait during a drain, and return after it", async () => {
      await admin.kubectl("delete", "pod/lone");
      await mesh.pictl("clusters", "drain", "home", "pi-b");
      await admin.apply([lonePod]);
      await admin.kubectl("create", "job", "--from=cronjob/feeder", "feeder-second");
      for (const name of ["valve", "door", "lone", "feeder-second"]) await isHeldBack(name);
      await expect
        .poll(() => admin.kubectl("events"), POLL)
        .toContain("Deployment valve waits for its pins on pi-b, which is cordoned");
      await mesh.pictl("clusters", "uncordon", "home", "pi-b");
      for (const name of ["valve", "door", "lone"]) await runsOn("pi-b", name);
      await admin.kubectl("wait", "--for=condition=Complete", "--timeout=3m", "job/feeder-second");
      await expect.poll(() => levelsOn("pi-b"), POLL).toEqual(["high", "low", "high"]);
      expect(await levelsOn("pi-b", 20)).toEqual(["high", "low"]);
      await expectUntouched("pi-a", "pi-new");
    });

    it("return after a rollout", async () => {
      const { metadata } = await runsOn("pi-b", "valve");
      await admin.kubectl("rollout", "restart", "deployment/valve");
      await runsOn("pi-b", "valve", metadata.uid);
      await expectUntouched("pi-a", "pi-new");
    });

    it("take no other pin after an eviction while the controller is down", async () => {
      const { name, uid } = (await runsOn("pi-b", "valve")).metadata;
      const eviction = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name } });
      await withoutController(async () => {
        await admin.shell(
          `kubectl create --raw /api/v1/namespaces/default/pods/${name}/eviction -f it.json`,
          { "it.json": eviction },
        );
        await isHeldBack("valve");
      });
      await runsOn("pi-b", "valve", uid);
      await expectUntouched("pi-a", "pi-new");
    });

    it("are refused by the node if a pod gets past the admission policy", async () => {
      // The policy goes by the names of pods, and cannot know that this Job belongs to the CronJob.
      await withoutController(async () => {
        await admin.kubectl("create", "job", "--from=cronjob/feeder", "by-hand");
        await expect.poll(async () => (await podsOf("by-hand"))[0]?.spec.nodeName, POLL).toBe("pi-a");
      });
      await admin.kubectl("wait", "--for=condition=Complete", "--timeout=3m", "job/by-hand");
      expect(await admin.kubectl("events")).toContain("CronJob feeder has not used pi-a/gpio24");
      await expectUntouched("pi-a", "pi-new");
    });

    it("wait while their node is lost, even after it was revoked", async () => {
      await admin.kubectl("label", "node/pi-b", "room=shed");
      await admin.kubectl("annotate", "node/pi-b", "example.com/owner=ada");
      await admin.kubectl("taint", "node", "pi-b", "damp=yes:PreferNoSchedule");
      await admin.apply([workload("Deployment", "by-name", podSpec({ node: "pi-b" }))]);
      await mesh.machine("pi-b").pullPlug();
      await isHeldBack("valve");
      await mesh.pictl("nodes", "revoke", "pi-b", "--yes");
      await expect.poll(() => admin.kubectl("get", "nodes", "--output=name"), POLL).toBe("node/pi-a");
      await expectUntouched("pi-a", "pi-new");
    });

    it("follow a replacement with another name, like its pin objects and Node settings", async () => {
      const replace = (flag: string) => mesh.pictl("nodes", "replace", "pi-b", "pi-new", "--keep-name", flag);
      expect(await replace("--dry-run")).toContain("cannot follow: Deployment default/by-name.");
      await replace("--yes");
      for (const name of ["valve", "door"]) await runsOn("pi-new", name);
      const pump = () => admin.kubectl("get", "gpiopin/pump", "--no-headers");
      await expect.poll(pump, POLL).toMatch(/pi-new .* True /);
      expect(await admin.get<KubeNode>("node/pi-new")).toMatchObject({
        metadata: {
          labels: { room: "shed", "pi-controller.io/wiring": "pi-b", [HOSTNAME]: "pi-new" },
          annotations: { "example.com/owner": "ada" },
        },
        spec: { taints: [{ key: "damp", value: "yes", effect: "PreferNoSchedule" }] },
      });
      await expect.poll(() => levelsOn("pi-new"), POLL).toEqual(["high"]);
      expect(await levelsOn("pi-new", 20)).toEqual([]);
      await expectUntouched("pi-a");
    });

    it("can name the wiring in a claim", async () => {
      await admin.apply([
        claimTemplate("named", "it.gpio == 25 && it.wiring == 'pi-b'"),
        pod("named", claiming("named")),
      ]);
      await runsOn("pi-new", "named");
      await expectUntouched("pi-a");
    });

    it("move once their owner selects another node", async () => {
      await patch("deployment/valve", { spec: { template: { spec: onNode("pi-a") } } });
      await runsOn("pi-a", "valve");
      await expect
        .poll(() => Promise.all([levelsOn("pi-a"), levelsOn("pi-new")]), POLL)
        .toEqual([["high"], ["high", "low"]]);
    });
  },
);
