// Features: clusters
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  addClusterNodes,
  applyTemplate,
  createCluster,
  getCluster,
  restoreCluster,
  setClusterTemplate,
  upgradeCluster,
} from "@pi-controller/clusters";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { clusterAccess } from "../k3s/cli/cluster-access.ts";
import { objectsAt, textAt } from "../k3s/client/object.ts";
import { Cleanup } from "../support/peer-process.ts";
import { PlayedMesh } from "../support/played-mesh.ts";

const [OLD, NEW] = ["v1.37.1+k3s1", "v1.37.2+k3s1"];
const SETTINGS = "etc/rancher/k3s";
const DROP_IN = `${SETTINGS}/config.yaml.d/50-pi-controller-template.yaml`;
const MANIFEST = "var/lib/rancher/k3s/server/manifests/pi-controller-notes.yaml";

// The tests share one cluster, and run in this order.
describe("a cluster with a template", () => {
  const cleanup = new Cleanup();
  let mesh: PlayedMesh;
  beforeAll(async () => {
    mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": {}, "pi-b": {} }, versions: [OLD, NEW] });
  });
  afterAll(() => cleanup.run());

  const idsOf = (...names: string[]) => names.map((name) => ({ node: mesh.machine(name).node }));
  const pathOn = (name: string, path: string) => join(mesh.machine(name).root, path);
  const kube = () => clusterAccess(pathOn("pi-a", `${SETTINGS}/k3s.yaml`)).client;
  const rollOut = (template = "mine") => mesh.call(setClusterTemplate, { id: "home", template });
  const drift = async () => (await mesh.call(getCluster, { id: "home" })).nodes.flatMap((node) => node.drift);
  const note = async () =>
    textAt(await kube().find("/api/v1/namespaces/default/configmaps/notes"), "data", "note");
  const podLimits = async () =>
    objectsAt(await kube().get("/api/v1/nodes"), "items").map((node) =>
      textAt(node, "status", "capacity", "pods"),
    );

  function apply({ server = "20", agent = "10", text = "first" }) {
    const source = `name: mine
all: { node-label: shelf=upper }
server: { kubelet-arg: max-pods=${server}, disable: traefik, flannel-backend: host-gw }
agent: { kubelet-arg: max-pods=${agent} }
registries: { configs: { nas: { auth: { username: ada, password: correct-horse } } } }
manifests: [notes.yaml]`;
    const notes = `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: notes }\ndata: { note: ${text} }\n`;
    return mesh.call(applyTemplate, { source, files: { "notes.yaml": notes } });
  }

  it("starts with its settings, registries and manifests", async () => {
    await apply({});
    await mesh.ended(
      await mesh.call(createCluster, { id: "home", nodes: idsOf("pi-a"), version: OLD, template: "mine" }),
    );
    expect(await mesh.call(getCluster, { id: "home" })).toMatchObject({
      template: { name: "mine" },
      network: { flannelBackend: "host-gw" },
    });
    expect(await podLimits()).toEqual(["20"]);
    await expect.poll(note).toBe("first");
    expect(readFileSync(pathOn("pi-a", `${SETTINGS}/pi-controller-registries.yaml`), "utf8")).toContain(
      "correct-horse",
    );
  });

  it("has the template's labels on its nodes beside those of Pi-Controller", async () => {
    const { metadata } = await kube().get("/api/v1/nodes/pi-a");
    expect(metadata.labels).toMatchObject({
      shelf: "upper",
      "pi-controller.io/node": mesh.machine("pi-a").node,
    });
  });

  it("leaves Traefik's ports to other programs if the template disables it", () => {
    expect(mesh.machine("pi-a").clusters.reserved().tcpPorts).toEqual([]);
  });

  it("gives a new node the cluster's revision, not one that is still to be rolled out", async () => {
    await apply({ server: "21", agent: "11" });
    await mesh.ended(await mesh.call(addClusterNodes, { id: "home", nodes: idsOf("pi-b") }));
    expect(await podLimits()).toEqual(["20", "10"]);
    expect(existsSync(pathOn("pi-b", MANIFEST))).toBe(false);
  });

  it("gets a change although the steps of its rollout are interrupted", async () => {
    mesh.operations.interrupted.push("template.pi-a", "template.pi-b");
    const change = await rollOut();
    expect(change.operation.remarks).toContain("Add max-pods=11 to agent.kubelet-arg");
    await mesh.ended(change);
    expect(mesh.operations.interrupted).toEqual([]);
    await expect.poll(podLimits).toEqual(["21", "11"]);
    expect(await drift()).toEqual([]);
  });

  it("gets a changed manifest without a restart", async () => {
    await apply({ server: "21", agent: "11", text: "second" });
    const reports: string[] = [];
    mesh.operations.onReport = (_, message) => reports.push(message);
    await mesh.ended(await rollOut());
    expect(await note()).toBe("second");
    expect(reports).not.toContain("Restarting K3s");
  });

  it("returns to its earlier settings if K3s does not come back on a node", async () => {
    await apply({ server: "22", agent: "many", text: "second" });
    // Only the wait for the broken K3s is sped up.
    let restarts = 0;
    mesh.operations.onReport = (id, message) => {
      if (id === "template.pi-b" && message === "Restarting K3s") mesh.clock.hurry(++restarts === 1 ? 10 : 1);
    };
    await expect(mesh.ended(await rollOut())).rejects.toThrow(/K3s failed to start.*max-pods/s);
    await expect.poll(podLimits).toEqual(["21", "11"]);
    expect((await mesh.machine("pi-b").host.k3s()).state).toBe("running");
    expect(await drift()).toEqual([]);
  });

  it("reports a node that missed a rollout, until that is repeated", async () => {
    await apply({ server: "21", agent: "12", text: "second" });
    mesh.away.add(mesh.machine("pi-b").node);
    await mesh.ended(await rollOut());
    mesh.away.clear();
    expect(await drift()).toEqual([expect.stringContaining("pictl clusters set-template home mine")]);
    await mesh.ended(await rollOut());
    expect(await drift()).toEqual([]);
  });

  it("reports a file that was edited on a node, until a rollout restores it", async () => {
    writeFileSync(pathOn("pi-b", DROP_IN), "debug: true\n");
    // This triggers a health check.
    mesh.machine("pi-b").clusters.reportProblem("a check is due");
    mesh.machine("pi-b").clusters.reportProblem(undefined);
    await expect.poll(drift).toEqual([expect.stringContaining(DROP_IN)]);
    await mesh.ended(await rollOut());
    expect(await drift()).toEqual([]);
  });

  it("keeps the template through an upgrade", async () => {
    await mesh.ended(await mesh.call(upgradeCluster, { id: "home", version: NEW }));
    expect(await podLimits()).toEqual(["21", "12"]);
  });

  it("has the template again after a restore", async () => {
    await mesh.backups.save(mesh.machine("pi-a"));
    await mesh.ended(
      await mesh.call(restoreCluster, { id: "home", nodes: idsOf("pi-a", "pi-b"), kitKey: "on paper" }),
    );
    expect(await podLimits()).toEqual(["21", "12"]);
    expect(existsSync(pathOn("pi-a", MANIFEST))).toBe(true);
  });

  it("loses the files with the template, but keeps the manifests' objects", async () => {
    await mesh.ended(await rollOut("none"));
    await expect.poll(podLimits).toEqual(["110", "110"]);
    const files = [DROP_IN, MANIFEST, `${SETTINGS}/pi-controller-registries.yaml`];
    expect(files.filter((path) => existsSync(pathOn("pi-a", path)))).toEqual([]);
    expect(await note()).toBe("second");
  });
});
