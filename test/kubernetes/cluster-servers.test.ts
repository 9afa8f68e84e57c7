import {
  addClusterNodes,
  createCluster,
  getCluster,
  removeClusterNode,
  upgradeCluster,
} from "@pi-controller/clusters";
import { kubeHealthCollection } from "@pi-controller/clusters/testing";
import type { Board } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { KubeWriter } from "../support/kube-writer.ts";
import { Cleanup } from "../support/peer-process.ts";
import { type PlayedMachine, PlayedMesh } from "../support/played-mesh.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

const ssd: Partial<Board> = { storage: [{ name: "nvme0n1", type: "nvme", bytes: 2 ** 38, root: true }] };
const OLD = "v1.37.1+k3s1";
const NEW = "v1.37.2+k3s1";

async function versions(mesh: PlayedMesh): Promise<string[]> {
  const { nodes } = await mesh.call(getCluster, { id: "home" });
  return nodes.map(({ name, state, version }) => `${name} ${state} ${version}`);
}

/** As when a node looks at its Kubernetes in the moment in which it is down. */
async function sayIllHealth({ node, own }: PlayedMachine): Promise<void> {
  const health = own.collection(kubeHealthCollection);
  const last = health.get(node) ?? { node, version: OLD, certificateExpiresAt: null };
  await health.put(node, { ...last, drift: ["K3s does not start: is broken"] });
}

describe.skipIf(skipWithout(capabilities.kubernetes))("a cluster with several servers", () => {
  it("grows from one with its data, is upgraded while a client writes, also in a second try, and lets a server go", async () => {
    const machines = { "pi-a": ssd, "pi-b": ssd, "pi-c": ssd };
    const mesh = await PlayedMesh.start(cleanup, {
      machines,
      versions: [OLD, NEW],
      hasRealControlPlane: true,
    });
    const node = (name: string) => mesh.machine(name).node;
    const nodes = [{ node: node("pi-a") }];
    await mesh.ended(await mesh.call(createCluster, { id: "home", nodes, version: OLD }));
    const writer = new KubeWriter(["pi-a", "pi-b", "pi-c"].map((name) => mesh.machine(name)));
    await writer.write(5);

    const servers = ["pi-b", "pi-c"].map((name) => ({ node: node(name), role: "server" as const }));
    await mesh.ended(await mesh.call(addClusterNodes, { id: "home", nodes: servers }));
    expect(await mesh.call(getCluster, { id: "home" })).toMatchObject({ state: "ready", datastore: "etcd" });
    expect(await writer.lost()).toEqual([]);

    // The second server does not get well with the new version, and goes back to its old one.
    const upgrade = () =>
      writer.writeUntil(mesh.call(upgradeCluster, { id: "home", version: NEW }).then((it) => mesh.ended(it)));
    mesh.operations.onStep = (id) => {
      if (id !== "upgrade.pi-b") return;
      mesh.machine("pi-b").setVariables({ K3S_STAND_IN_BROKEN: NEW });
      mesh.clock.hurry(10);
    };
    await expect(upgrade()).rejects.toThrow(
      /does not start: .*is broken.* This node runs v1\.37\.1\+k3s1 again/s,
    );
    mesh.clock.hurry(1);
    expect(await versions(mesh)).toEqual([`pi-a ready ${NEW}`, `pi-b ready ${OLD}`, `pi-c ready ${OLD}`]);
    expect(await writer.lost()).toEqual([]);
    expect(writer.mostServersDown).toBe(1);

    // Once that is mended, it goes on where it ended.
    mesh.operations.onStep = undefined;
    mesh.machine("pi-b").setVariables({});
    await sayIllHealth(mesh.machine("pi-b"));
    await upgrade();
    expect(await mesh.call(getCluster, { id: "home" })).toMatchObject({ state: "ready", version: NEW });
    expect(writer.acknowledged).toBeGreaterThan(5);
    expect(await writer.lost()).toEqual([]);
    expect(writer.mostServersDown).toBeLessThanOrEqual(1);

    await mesh.ended(await mesh.call(removeClusterNode, { id: "home", node: node("pi-a") }));
    const { nodes: left } = await mesh.call(getCluster, { id: "home" });
    expect(left.map(({ name, state }) => `${name} ${state}`)).toEqual(["pi-b ready", "pi-c ready"]);
    expect(await writer.lost()).toEqual([]);
  }, 600_000);
});
