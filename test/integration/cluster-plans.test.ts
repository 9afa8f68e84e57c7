// Features: clusters
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import {
  addClusterNodes,
  applyTemplate,
  createCluster,
  deleteCluster,
  drainClusterNode,
  getCluster,
  removeClusterNode,
  restoreCluster,
  setClusterTemplate,
} from "@pi-controller/clusters";
import { listKubeNodes } from "@pi-controller/clusters/testing";
import { withKube } from "@pi-controller/kube";
import { MeshError } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import { PlayedMesh } from "../support/played-mesh.ts";

const RECIPE = new URL("../../docs/recipes/replicated-volumes.md", import.meta.url);
const LONGHORN_NEEDS = [
  "usr/sbin/iscsiadm",
  "usr/bin/curl",
  "sys/module/iscsi_tcp",
  "etc/systemd/system/multi-user.target.wants/iscsid.socket",
];

// The tests share one cluster, and run in this order.
describe("Pis with USB SSDs, a private switch, and Wi-Fi for the internet", () => {
  const cleanup = new Cleanup();
  let mesh: PlayedMesh;
  const id = "home";
  const idsOf = (...names: string[]) => names.map((name) => ({ node: mesh.machine(name).node }));
  const give = (name: string, paths: readonly string[]) => {
    for (const path of paths) mkdirSync(join(mesh.machine(name).root, path), { recursive: true });
  };
  const settingsOf = (name: string) =>
    readFileSync(join(mesh.machine(name).root, "etc/rancher/k3s/config.yaml"), "utf8");

  beforeAll(async () => {
    const board = { storage: [{ name: "sda", type: "usb" as const, bytes: 240e9, root: true }] };
    mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": board, "pi-b": board, "pi-c": board } });
    for (const name of mesh.machines.keys()) give(name, ["sys/class/net/wlan0/phy80211"]);
    const source = /<<'END'\n(.*?)\nEND/s.exec(readFileSync(RECIPE, "utf8"))?.[1] ?? "";
    await mesh.call(applyTemplate, { source, files: {} });
  });
  afterAll(() => cleanup.run());

  it("are planned as three servers", async () => {
    const { nodes } = await mesh.call(createCluster, {
      id,
      nodes: idsOf("pi-a", "pi-b", "pi-c"),
      dryRun: true,
    });
    expect(nodes.map(({ role }) => role)).toEqual(["server", "server", "server"]);
  });

  it.each([
    [["pi-a", "pi-b", "pi-c"], true],
    [["pi-a", "pi-b"], false],
  ])("are advised to get a virtual address only if a server may fail: %j", async (names, isAdvised) => {
    const nodes = idsOf(...names).map((each) => ({ ...each, role: "server" as const }));
    const { operation } = await mesh.call(createCluster, { id, nodes, dryRun: true });
    expect(operation.remarks.join().includes("virtual address")).toBe(isAdvised);
  });

  it("say which server could not install keepalived for a virtual address, and make no cluster", async () => {
    mesh.address.install = (name) => {
      if (name === "pi-c") throw new MeshError("FAILED_PRECONDITION", "keepalived could not be installed");
    };
    const request = { id, nodes: idsOf("pi-a", "pi-b", "pi-c"), virtualAddress: "192.0.2.50" };
    await mesh.call(createCluster, { ...request, dryRun: true });
    expect(mesh.address.current).toBeUndefined();
    await expect(mesh.ended(await mesh.call(createCluster, request))).rejects.toMatchObject({
      message: "pi-c: keepalived could not be installed",
      advice: expect.stringContaining("Without the internet"),
    });
    expect(mesh.address.current).toBeUndefined();
    await expect(mesh.call(getCluster, { id })).rejects.toThrow("not found");
  });

  it.each([
    ["lose the virtual address that a failed creation has set", undefined],
    ["keep the virtual address that they had before a failed creation", "192.0.2.50"],
  ])("%s", async (_, before) => {
    mesh.address.current = before;
    mesh.operations.onStep = (step) => {
      if (step === "enter") throw new Error(`Failed with the address ${mesh.address.current}`);
    };
    const request = { id, nodes: idsOf("pi-a"), virtualAddress: "192.0.2.50" };
    await expect(mesh.ended(await mesh.call(createCluster, request))).rejects.toThrow("address 192.0.2.50");
    mesh.operations.onStep = undefined;
    expect(mesh.address.current).toBe(before);
  });

  it("cannot replace the mesh's virtual address", async () => {
    mesh.address.current = "192.0.2.50";
    await expect(
      mesh.call(createCluster, { id, nodes: idsOf("pi-a"), virtualAddress: "192.0.2.51" }),
    ).rejects.toMatchObject({
      details: { fields: [{ field: "virtualAddress" }] },
    });
    mesh.address.current = undefined;
  });

  it("use their own choice of interface before the cluster's", async () => {
    const nodes = [...idsOf("pi-a"), { node: mesh.machine("pi-b").node, interface: "wlan0" }];
    const plan = await mesh.call(createCluster, { id, nodes, interface: "eth0", dryRun: true });
    const used = plan.nodes.map(({ networks }) => networks?.find(({ isUsed }) => isUsed)?.interface);
    expect(used).toEqual(["eth0", "wlan0"]);
  });

  it("get a warning about Wi-Fi", async () => {
    const { nodes } = await mesh.call(createCluster, { id, nodes: idsOf("pi-a"), dryRun: true });
    expect(nodes[0]?.findings.map(({ message }) => message).join()).toContain("Wi-Fi (wlan0)");
  });

  it("cannot start a cluster with Longhorn without open-iscsi", async () => {
    const creation = mesh.call(createCluster, { id, nodes: idsOf("pi-a"), template: "longhorn" });
    await expect(creation).rejects.toThrow("pi-a: Longhorn needs the package open-iscsi");
  });

  it("run K3s on the chosen interface, also if they are added later", async () => {
    mesh.label("pi-b", { room: "shed", floor: "1" });
    await mesh.ended(await mesh.call(createCluster, { id, nodes: idsOf("pi-a"), interface: "eth0" }));
    await mesh.ended(await mesh.call(addClusterNodes, { id, nodes: idsOf("pi-b") }));
    for (const name of ["pi-a", "pi-b"]) {
      expect(settingsOf(name)).toContain(`node-ip: "${mesh.machine(name).address}"`);
      expect(settingsOf(name)).toContain('flannel-iface: "eth0"');
    }
    expect(await mesh.call(getCluster, { id })).toMatchObject({
      interface: "eth0",
      nodes: [{ drift: [] }, { drift: [] }],
    });
  });

  it("have their labels in Kubernetes once they have joined, and follow changes", async () => {
    const labels = async () => {
      const all = (await withKube(mesh.machine("pi-a").host, listKubeNodes))[1]?.metadata.labels ?? {};
      return Object.fromEntries(Object.entries(all).filter(([key]) => !key.includes("/")));
    };
    expect(await labels()).toEqual({ room: "shed", floor: "1" });
    mesh.label("pi-b", { room: "garden" });
    await expect.poll(labels).toEqual({ room: "garden" });
  });

  it("have their pins and apps looked up by plans that end or move them", async () => {
    const { node } = mesh.machine("pi-b");
    await mesh.call(drainClusterNode, { id, node, dryRun: true });
    await mesh.call(removeClusterNode, { id, node, dryRun: true });
    await mesh.call(deleteCluster, { id, dryRun: true });
    expect(mesh.impacts).toEqual([
      { cluster: id, change: "drain", kubeNames: ["pi-b"] },
      { cluster: id, change: "remove", kubeNames: ["pi-b"] },
      { cluster: id, change: "delete" },
    ]);
  });

  it("publish their disks' speed for the placement of apps", () => {
    expect(mesh.machine("pi-a").clusters.find(id)?.nodes[0]?.dataDisk).toEqual({
      type: "usb",
      syncMs: 4,
      bytes: 240e9,
    });
  });

  it("get Longhorn only once all of them have what it needs", async () => {
    const rollOut = () => mesh.call(setClusterTemplate, { id, template: "longhorn" });
    give("pi-a", LONGHORN_NEEDS);
    await expect(rollOut()).rejects.toThrow(/^pi-b: Longhorn needs/);
    give("pi-b", LONGHORN_NEEDS);
    await mesh.ended(await rollOut());
  });

  it("cannot join a cluster with Longhorn without open-iscsi", async () => {
    await expect(mesh.call(addClusterNodes, { id, nodes: idsOf("pi-c") })).rejects.toThrow(
      "pi-c: Longhorn needs",
    );
  });

  it("cannot restore a cluster with Longhorn without open-iscsi", async () => {
    await mesh.backups.save(mesh.machine("pi-a"));
    const restore = mesh.call(restoreCluster, { id, nodes: idsOf("pi-c"), kitKey: "on paper" });
    await expect(restore).rejects.toThrow("pi-c: Longhorn needs");
  });
});
