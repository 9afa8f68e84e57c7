// Features: clusters, mesh-address, nodes
import type { ClusterView } from "@pi-controller/clusters";
import { KEYS_THAT_STAY } from "@pi-controller/clusters/contract";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import type { ClusterAdmin } from "../support/machines/cluster-admin.ts";
import {
  adminOf,
  createCluster,
  importRelease,
  writeClusterRelease,
} from "../support/machines/machine-cluster.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { podSpec, workload } from "../support/machines/pod-manifests.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const PATIENTLY = { withinMs: 180_000, everyMs: 2_000 };
/** In the machines' own network. */
const VIRTUAL_ADDRESS = "10.99.0.200";
const NOTE = "written before the theft";

// The tests share one cluster and one kubeconfig, and build on each other.
describe.skipIf(skipWithout(capabilities.kubernetesMachines))("three servers, of which one is stolen", () => {
  const cleanup = new Cleanup();
  let mesh: MachineMesh;
  let admin: ClusterAdmin;
  let stolenToken: string;

  const tokenOn = (name: string) => mesh.machine(name).run(["cat", "/var/lib/rancher/k3s/server/token"]);
  const kubectl = (...args: readonly string[]) =>
    waitFor(`kubectl ${args.join(" ")}`, () => admin.kubectl("--request-timeout=20s", ...args), PATIENTLY);
  const readNote = () => kubectl("exec", "writer-0", "--", "cat", "/notes/today");
  const write = (key: string) => kubectl("label", "--overwrite", "statefulset/writer", `${key}=yes`);

  async function printLogs(): Promise<void> {
    for (const machine of mesh.machines.filter(({ isOn }) => isOn))
      console.error(
        machine.name,
        await machine.run(["journalctl", "-n", "40", "-u", "pi-controller", "-u", "k3s"]),
      );
  }

  beforeAll(async () => {
    mesh = await startMachineMesh(cleanup, ["pi-a", "pi-b", "pi-c", "pi-new"], { packages: ["keepalived"] });
    await mesh.command("PUT", "mesh/address", { address: VIRTUAL_ADDRESS });
    await importRelease(mesh, await writeClusterRelease(cleanup));
    // The first survey of four machines that have just booted can outlast a request.
    const nodes = (await mesh.command<NodePage>("GET", "nodes")).items.map(({ id }) => ({ node: id }));
    await waitFor(
      "a plan",
      () => mesh.command("POST", "clusters", { id: "home", nodes, dryRun: true }),
      PATIENTLY,
    );
    await createCluster({ ...mesh, machines: ["pi-b", "pi-a", "pi-c"].map(mesh.machine) }, 3);
    admin = await adminOf(cleanup, mesh, mesh.lan.addHost("laptop"), "home");
    const container = { volumeMounts: [{ name: "notes", mountPath: "/notes" }] };
    const volumes = [{ name: "notes", hostPath: { path: "/var/lib/notes", type: "DirectoryOrCreate" } }];
    await admin.apply([
      workload("StatefulSet", "writer", { ...podSpec({ node: "pi-a", container }), volumes }),
    ]);
    await admin.becomesReady("pod/writer-0");
    await admin.kubectl("exec", "writer-0", "--", "sh", "-c", `echo ${NOTE} > /notes/today`);
    stolenToken = await tokenOn("pi-b");
    await mesh.machine("pi-b").pullPlug();
  });
  afterAll(() => cleanup.run());

  it("keep answering kubectl", async () => {
    onTestFailed(printLogs);
    await write("after-theft");
    expect(await readNote()).toBe(NOTE);
  });

  it("have a plan that names the keys which cannot be replaced", async () => {
    const plan = await mesh.pictl("nodes", "replace", "pi-b", "pi-new", "--stolen", "--dry-run");
    for (const text of ["- Join cluster home as a server", ...KEYS_THAT_STAY]) expect(plan).toContain(text);
  });

  it("are three again after one command", async () => {
    onTestFailed(printLogs);
    const progress = { hasEnded: false };
    const replaced = mesh.pictl("nodes", "replace", "pi-b", "pi-new", "--stolen", "--yes").finally(() => {
      progress.hasEnded = true;
    });
    const written = ["after-theft"];
    const keepWriting = async (): Promise<boolean> => {
      const key = `meanwhile-${written.length}`;
      await write(key);
      written.push(key);
      return progress.hasEnded;
    };
    await Promise.all([
      replaced,
      waitFor("the replacement has ended", keepWriting, { withinMs: 540_000, everyMs: 5_000 }),
    ]);

    const labels = await kubectl("get", "statefulset/writer", "--output=jsonpath={.metadata.labels}");
    expect(Object.keys(JSON.parse(labels) as object)).toEqual(expect.arrayContaining(written));
    expect(await kubectl("get", "nodes", "--output=name")).toBe("node/pi-a\nnode/pi-c\nnode/pi-new");
    expect((await mesh.command<NodePage>("GET", "nodes")).items).toHaveLength(3);
    const states = async () =>
      (await mesh.command<ClusterView>("GET", "clusters/home")).nodes.map(
        ({ role, state }) => `${role} ${state}`,
      );
    await expect
      .poll(states, { interval: PATIENTLY.everyMs })
      .toEqual(["server ready", "server ready", "server ready"]);
    expect(await readNote()).toBe(NOTE);
  });

  it("share a token that the thief does not have", async () => {
    const tokens = new Set(await Promise.all(["pi-a", "pi-c", "pi-new"].map(tokenOn)));
    expect({ count: tokens.size, isStolen: tokens.has(stolenToken) }).toEqual({ count: 1, isStolen: false });
  });

  // Two would be no majority if etcd still counted the stolen server.
  it("survive the loss of another server", async () => {
    onTestFailed(printLogs);
    await mesh.machine("pi-c").pullPlug();
    await write("after-second-loss");
    expect(await readNote()).toBe(NOTE);
  });
});
