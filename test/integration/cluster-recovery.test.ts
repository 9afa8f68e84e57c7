// Features: clusters
import { X509Certificate } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { addClusterNodes, upgradeCluster } from "@pi-controller/clusters";
import { removalNoticesCollection } from "@pi-controller/clusters/testing";
import { parseKubeconfig } from "@pi-controller/kube";
import { DAY_MS } from "@pi-controller/schema";
import { afterEach, describe, expect, it, vi } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import {
  createHome,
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

const QUARTER_HOUR_MS = 15 * 60_000;
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe("a node that was removed while it was down", () => {
  it("disables K3s when it is back, keeps its data, and can be added again", async () => {
    const mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": {}, "pi-b": {} } });
    await createHome(mesh, { servers: ["pi-a"], agents: ["pi-b"] });
    const { clusters, host, node, root } = mesh.machine("pi-b");
    const isEnabled = () =>
      readdirSync(join(root, "etc/systemd/system/multi-user.target.wants")).includes("k3s-agent.service");
    await stopPeer(mesh, "pi-b");
    await removeFromHome(mesh, "pi-b");
    expect(await nodeStates(mesh)).toEqual(["pi-a ready"]);
    expect(isEnabled()).toBe(true);

    await startPeer(mesh, "pi-b");
    await waitFor("it has left", () => clusters.ownNode.get() === undefined);
    expect((await host.k3s()).state).toBe("stopped");
    expect(isEnabled()).toBe(false);
    expect(existsSync(join(root, "var/lib/rancher/k3s/agent"))).toBe(true);

    await mesh.ended(
      await mesh.call(addClusterNodes, { ...HOME, nodes: nodesOf(mesh, { agents: ["pi-b"] }) }),
    );
    expect(mesh.mesh.collection(removalNoticesCollection).get(node)).toBeDefined();
    expect(await nodeStates(mesh)).toEqual(["pi-a ready", "pi-b ready"]);
  });
});

describe("a server that is being removed", () => {
  it("cannot restart and join etcd again, unless the removal fails", async () => {
    const mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": {}, "pi-b": {} } });
    // A further server must be able to repeat its join, too.
    mesh.operations.interrupted.push("join.pi-b");
    await createHome(mesh, { servers: ["pi-a", "pi-b"] });
    expect(mesh.operations.interrupted).toEqual([]);
    const units = join(mesh.machine("pi-b").root, "etc/systemd/system");
    const autoStart = () => ({
      atBoot: readdirSync(join(units, "multi-user.target.wants")).includes("k3s.service"),
      afterExit: readFileSync(join(units, "k3s.service"), "utf8").includes("Restart=always"),
    });
    mesh.operations.onStep = (id) => {
      if (id === "forget.pi-b") throw new Error("etcd is busy");
    };
    await expect(removeFromHome(mesh, "pi-b")).rejects.toThrow("etcd is busy");
    expect(autoStart()).toEqual({ atBoot: true, afterExit: true });

    const beforeLeavingEtcd: unknown[] = [];
    mesh.operations.onStep = (id) => {
      if (id === "forget.pi-b") beforeLeavingEtcd.push(autoStart());
    };
    await removeFromHome(mesh, "pi-b");
    expect(beforeLeavingEtcd).toEqual([{ atBoot: false, afterExit: false }]);
    expect(await nodeStates(mesh)).toEqual(["pi-a ready"]);
  });
});

describe("a server whose certificates expire in a month", () => {
  it("restarts K3s when its turn comes, which renews them", async () => {
    const mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": {} } });
    const server = mesh.machine("pi-a");
    server.setVariables({ CATTLE_NEW_SIGNED_CERT_EXPIRATION_DAYS: "30" });
    await createHome(mesh, { servers: ["pi-a"] });
    server.setVariables({});
    const daysLeft = async () => {
      const { certificate } = await parseKubeconfig(await server.host.kubeconfig());
      const { validTo } = new X509Certificate(Buffer.from(certificate, "base64"));
      return Math.round((Date.parse(validTo) - Date.now()) / DAY_MS);
    };
    expect(await daysLeft()).toBe(30);
    await waitFor("it knows that", async () => (await viewHome(mesh)).nodes[0]?.certificateExpiresAt);

    // A turn begins every quarter of an hour.
    vi.spyOn(mesh.clock, "now").mockReturnValue(Date.now() - (Date.now() % QUARTER_HOUR_MS));
    await restartPeer(mesh, "pi-a");
    await expect.poll(daysLeft).toBe(365);
    await waitFor("K3s runs again", async () => (await server.host.k3s()).state === "running");
  });
});

describe("the health of a cluster", () => {
  it("reports an ingress port conflict and another feature's problem until they are resolved", async () => {
    const mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": {} } });
    await createHome(mesh, { servers: ["pi-a"] });
    const server = mesh.machine("pi-a");
    server.fault("port 443 taken");
    server.clusters.reportProblem("The pins controller is not running");
    const drift = async () => (await viewHome(mesh)).nodes[0]?.drift;
    await expect
      .poll(drift)
      .toEqual([
        expect.stringMatching(/443.*move that program to another port/),
        "The pins controller is not running",
      ]);
    expect((await viewHome(mesh)).state).toBe("degraded");

    server.fault("");
    server.clusters.reportProblem(undefined);
    await expect.poll(drift).toEqual([]);
  });
});

it("a cancelled upgrade shows the version that stays, and can be taken back", async () => {
  const [from, to] = ["v1.37.1+k3s1", "v1.37.2+k3s1"];
  const mesh = await PlayedMesh.start(cleanup, {
    machines: { "pi-a": {}, "pi-b": {} },
    versions: [from, to],
  });
  await createHome(mesh, { servers: ["pi-a"], agents: ["pi-b"] }, from);
  const install = async (version: string) =>
    mesh.ended(await mesh.call(upgradeCluster, { ...HOME, version }));
  const agent = async () => (await viewHome(mesh)).nodes[1];
  mesh.machine("pi-b").setVariables({ K3S_STAND_IN_BROKEN: to });
  mesh.operations.onReport = (id, message) => {
    if (id === "upgrade.pi-b" && /^Still waiting: .*is broken/.test(message)) mesh.operations.cancel();
  };
  await expect(install(to)).rejects.toThrow("cancelled");
  expect(await agent()).toMatchObject({ version: to });
  expect((await agent())?.drift.join()).toContain(`To go back, run it with ${from}`);

  mesh.operations.onReport = undefined;
  await install(from);
  await expect
    .poll(() => viewHome(mesh))
    .toMatchObject({ state: "ready", nodes: [{ version: from }, { version: from }] });
});

describe("a server that does not start with the next minor version", () => {
  it("stays at that version, names the snapshot, and finishes the upgrade once it is fixed", async () => {
    const [from, to] = ["v1.36.4+k3s1", "v1.37.2+k3s1"];
    const mesh = await PlayedMesh.start(cleanup, { machines: { "pi-a": {} }, versions: [from, to] });
    await createHome(mesh, { servers: ["pi-a"] }, from);
    const server = mesh.machine("pi-a");
    const upgrade = async () => mesh.ended(await mesh.call(upgradeCluster, { ...HOME, version: to }));
    server.setVariables({ K3S_STAND_IN_BROKEN: to });
    mesh.operations.onStep = (id) => mesh.clock.hurry(id === "upgrade.pi-a" ? 10 : 1);
    await expect(upgrade()).rejects.toMatchObject({
      message: expect.stringContaining(`This server stays on ${to}`),
      advice: expect.stringMatching(/the snapshot before-v1-37-2-k3s1-\d+ on pi-a/),
    });
    expect((await server.host.k3s()).version).toBe(to);

    mesh.operations.onStep = undefined;
    mesh.clock.hurry(1);
    server.setVariables({});
    const isReported = async () => (await viewHome(mesh)).nodes[0]?.drift.join().includes(`runs K3s ${to}`);
    await waitFor("K3s has started", async () => (await server.host.k3s()).state === "running");
    await waitFor("the new version is reported", isReported);
    await upgrade();
    expect(await viewHome(mesh)).toMatchObject({ state: "ready", version: to });
  });
});
