// Features: clusters, provisioning
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterChange, ClusterView } from "@pi-controller/clusters";
import type { Provisioning } from "@pi-controller/provisioning";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import {
  approve,
  askOver,
  commandOver,
  install,
  PORT,
  shownCode,
  succeeds,
} from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { K3S_VERSION, writeClusterRelease } from "../support/machines/machine-cluster.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";

const CHANGED_WITHIN_MS = 280_000;
/** A node may hear that an operation has ended before it hears of what other nodes did in it. */
const GOSSIP = { interval: 500 };

describe.skipIf(skipWithout(capabilities.kubernetesMachines))("two fresh machines with the package", () => {
  const cleanup = new Cleanup();
  let pis: readonly Machine[];
  let one: Machine;
  let two: Machine;
  let laptop: Machine;
  let access: MeshAccess;
  let filesBefore: readonly string[];

  beforeAll(async () => {
    const [file = ""] = await makePackages([ownArchitecture()]);
    const lan = await MachineLan.start(cleanup, { kubernetes: true });
    one = await lan.boot("pi-a");
    two = await lan.boot("pi-b");
    pis = [one, two];
    laptop = await lan.boot("laptop");
    await Promise.all(pis.map((pi) => install(pi, file)));
  });
  afterAll(() => cleanup.run());

  const ask = <Answer>(machine: Machine, method: string, path: string, body?: object) =>
    commandOver(askOver(laptop, machine), access)<Answer>(method, path, body);

  /** Runs it as a user at the laptop would. */
  const curl = (...args: readonly string[]) =>
    laptop.run([
      ...["curl", "--silent", "--show-error", "--fail-with-body", "--cacert", "/root/root.pem"],
      ...["--header", `Authorization: Bearer ${access.apiToken}`, ...args],
    ]);

  const done = (machine: Machine, { operation }: Pick<ClusterChange, "operation">) =>
    succeeds(commandOver(askOver(laptop, machine), access), operation, CHANGED_WITHIN_MS);

  /** Its manifest is larger than a request to the root helper may be. */
  const applyTemplate = (maxPods: number, configMaps: readonly string[]) => {
    const source = `name: mine
all:
  kubelet-arg: [max-pods=${maxPods}, "system-reserved=cpu=100m,memory=100Mi"]
manifests: [notes.yaml]`;
    const objects = configMaps.map((name) => ({
      ...{ apiVersion: "v1", kind: "ConfigMap", metadata: { name, labels: { from: "template" } } },
      data: { text: "x".repeat(250_000) },
    }));
    const files = { "notes.yaml": objects.map((object) => JSON.stringify(object)).join("\n---\n") };
    writeFileSync(laptop.path("/root/template.json"), JSON.stringify({ source, files }));
    return curl("--json", "@/root/template.json", `https://pi-b.local:${PORT}/api/v2/cluster-templates`);
  };

  const kubectlGet = async (path: string, ...what: readonly string[]) => {
    const kubectl = ["/opt/kubernetes/kubectl", "--kubeconfig=/root/home.yaml"];
    return (await laptop.run([...kubectl, "get", ...what, `--output=jsonpath={.items[*].${path}}`])).trim();
  };
  const podLimits = () => kubectlGet("status.capacity.pods", "nodes");
  const configMaps = () => kubectlGet("metadata.name", "configmaps", "--selector=from=template");

  /** Installed and configured files, excluding those that peers and Debian's timers maintain. */
  const filesOf = (machines: readonly Machine[]) => {
    const kept = ["pi-controller", "systemd", "apt", "dpkg"].flatMap((name) => [
      "-o",
      "-path",
      `/var/lib/${name}`,
    ]);
    const find = [
      "find",
      "/etc",
      "/opt",
      "/usr",
      "/var/lib",
      "(",
      ...kept.slice(1),
      ")",
      "-prune",
      "-o",
      "-print",
    ];
    return Promise.all(machines.map((machine) => machine.run(find)));
  };

  it("are joined into a mesh from a laptop", async () => {
    access = await claimMesh(askOver(laptop, one), { code: await shownCode(one), meshName: "garden" });
    for (const pi of pis.slice(1)) await approve(askOver(laptop, one), access, pi, laptop);
    await laptop.run(["curl", "-sk", "-o", "/root/root.pem", `https://pi-a.local:${PORT}/root.pem`]);
    filesBefore = await filesOf(pis);
  });

  it("accept the K3s files as uploads to one of them", async () => {
    const release = await writeClusterRelease(cleanup);
    const architecture = ownArchitecture();
    const program = architecture === "arm64" ? "k3s-arm64" : "k3s";
    for (const name of [program, `k3s-airgap-images-${architecture}.tar.zst`]) {
      await laptop.copy(join(release, name), `/root/${name}`);
      const sha256 = createHash("sha256")
        .update(readFileSync(join(release, name)))
        .digest("hex");
      const url = `https://pi-b.local:${PORT}/api/v2/k3s-releases/${K3S_VERSION}/${name}?sha256=${sha256}`;
      await curl("--upload-file", `/root/${name}`, url);
    }
  });

  it("create a cluster with a template, and the roles that the plan chooses", async () => {
    await applyTemplate(40, ["first", "second"]);
    const { items } = await ask<{ items: readonly { id: string }[] }>(one, "GET", "nodes");
    const request = { id: "home", template: "mine", nodes: items.map(({ id }) => ({ node: id })) };
    const plan = await ask<ClusterChange>(two, "POST", "clusters", { ...request, dryRun: true });
    expect(plan, JSON.stringify(plan.nodes)).toMatchObject({ canStart: true, version: K3S_VERSION });

    await done(two, await ask<ClusterChange>(two, "POST", "clusters", request));
    await expect
      .poll(() => ask(one, "GET", "clusters/home"), GOSSIP)
      .toMatchObject({ state: "ready", summary: "All 2 nodes are ready" });
  });

  it("are reachable with kubectl from the laptop, by every name and address", async () => {
    for (const via of ["pi-a.local", "pi-b", one.host.address, undefined]) {
      const url = `https://pi-b.local:${PORT}/api/v2/clusters/home/kubeconfig`;
      const text = await curl(via === undefined ? url : `${url}?via=${via}`);
      writeFileSync(laptop.path("/root/home.yaml"), text);
      const nodes = await laptop.run([
        "/opt/kubernetes/kubectl",
        "--kubeconfig=/root/home.yaml",
        "get",
        "nodes",
      ]);
      const ready = nodes.split("\n").filter((line) => /^pi-[ab] +Ready /.test(line));
      expect(ready, `${via}: ${nodes}`).toHaveLength(2);
    }
  });

  it("run with the template's kubelet setting and manifest", async () => {
    expect(await podLimits()).toBe("40 40");
    expect(await configMaps()).toBe("first second");
  });

  it("get a change of the template rolled out", async () => {
    await applyTemplate(50, ["first", "third"]);
    // The change was sent to the other node.
    await expect
      .poll(() => ask(one, "GET", "cluster-templates/mine"), GOSSIP)
      .toMatchObject({ clusters: [{ id: "home", isCurrent: false }] });
    await done(one, await ask<ClusterChange>(one, "POST", "clusters/home/template", { template: "mine" }));
    await expect.poll(podLimits, GOSSIP).toBe("50 50");
    expect(await configMaps()).toBe("first third");
    await expect.poll(() => ask(one, "GET", "clusters/home"), GOSSIP).toMatchObject({ state: "ready" });
  });

  it("remove a node from the cluster and add it again, from that node's own page", async () => {
    const { nodes } = await ask<ClusterView>(one, "GET", "clusters/home");
    const agent = nodes.find(({ role }) => role === "agent")?.node;
    for (const [act, body] of [
      ["deprovision", { remove: "kubernetes" }],
      ["provision", { cluster: "home" }],
    ] as const) {
      const { operation } = await ask<Provisioning>(one, "POST", `nodes/${agent}/${act}`, body);
      if (operation === null) throw new Error("Nothing was started");
      await done(one, { operation });
    }
    await expect
      .poll(() => ask(one, "GET", "clusters/home"), GOSSIP)
      .toMatchObject({ summary: "All 2 nodes are ready" });
    expect(await podLimits()).toBe("50 50");
  });

  it("fail a rollout with Kubernetes' reason if it refuses a manifest", async () => {
    await applyTemplate(50, ["first", "Not_A_Name"]);
    await expect
      .poll(() => ask(one, "GET", "cluster-templates/mine"), GOSSIP)
      .toMatchObject({ clusters: [{ id: "home", isCurrent: false }] });
    const change = await ask<ClusterChange>(one, "POST", "clusters/home/template", { template: "mine" });
    await expect(done(one, change)).rejects.toThrow(/refused a manifest.*Not_A_Name.* is invalid/);
  });

  it("return to their original state once the cluster is deleted", async () => {
    await done(two, await ask<ClusterChange>(two, "DELETE", "clusters/home"));
    await expect.poll(() => ask(one, "GET", "clusters"), GOSSIP).toEqual({ items: [] });
    expect(await filesOf(pis)).toEqual(filesBefore);
    for (const pi of pis) {
      const units = await pi.run([
        "systemctl",
        "list-units",
        "--all",
        "--plain",
        "--no-legend",
        "k3s*",
        "kube*",
      ]);
      expect(units).toBe("");
    }
  });
});
