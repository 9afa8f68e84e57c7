// Features: kubernetes, pins
import type { ClusterView } from "@pi-controller/clusters";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { descendantsOf } from "../support/descendants.ts";
import { type KubeMesh, startKubeMesh } from "../support/kube-mesh.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { manifest, onNode, PATIENCE, PinObjects } from "../support/pin-objects.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.kubernetes))("the pins controller on three servers", () => {
  let mesh: KubeMesh;
  let peers: [PeerProcess, PeerProcess, PeerProcess];
  const via = (peer: PeerProcess) => new PinObjects(mesh, peer);

  beforeAll(async () => {
    mesh = await startKubeMesh(cleanup, 3);
    peers = [...mesh.peers] as typeof peers;
    await via(peers[0]).installed();
  });

  afterEach(() => via(peers[0]).deleteAll());

  /** The leader first. */
  async function byRole(): Promise<typeof peers> {
    const lease = ["lease/pi-controller-pins", "--namespace=kube-system"];
    const findLeader = async () => {
      const holder = await via(peers[0]).kubectl("get", ...lease, "--output=jsonpath={.spec.holderIdentity}");
      return (await peers[0].nodes()).find(({ id }) => id === holder)?.name;
    };
    const leader = await waitFor("a server leads", findLeader, PATIENCE);
    return peers.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader)) as typeof peers;
  }

  /** Kills a peer and all parts of its Kubernetes at once. */
  async function cutPower(peer: PeerProcess): Promise<void> {
    const programs = descendantsOf(peer.pid);
    for (const pid of programs) signalIfRunning(pid, "SIGSTOP");
    await peer.kill("SIGKILL");
    for (const pid of programs) signalIfRunning(pid, "SIGKILL");
  }

  async function startAgain(peer: PeerProcess): Promise<void> {
    const again = cleanup.peer(await peer.again(mesh.flags));
    peers[peers.indexOf(peer)] = again;
    const isReady = async () => {
      await via(again).kubectl("get", "--raw=/readyz");
      return ((await again.request("/api/v2/clusters/home")).body as ClusterView).state === "ready";
    };
    await waitFor(`${peer.name} is back`, isReady, { ...PATIENCE, withinMs: 180_000 });
  }

  it("fails over when the leader's server is killed, and keeps that server's object there", async () => {
    const [leader, first, second] = await byRole();
    const cluster = via(first);
    // Without a selector, the lamp goes to the one node where its pin is free.
    const lamp = manifest("GPIOPin", "lamp", { pin: 19, mode: "output", state: "high" });
    const blockers = [first, second].map(({ name }) =>
      manifest("GPIOPin", name, { ...onNode(name), pin: 19 }),
    );
    await cluster.apply(...blockers);
    for (const { name } of [first, second]) await cluster.reaches(`gpiopin/${name}`, "Ready");
    await cluster.apply(lamp, manifest("GPIOPin", "valve", { ...onNode(leader.name), pin: 6 }));
    await cluster.reaches("gpiopin/valve", "Ready");
    await cluster.reaches("gpiopin/lamp", "Ready");
    await cluster.kubectl("delete", `gpiopin/${second.name}`);
    const grants = async () =>
      (await cluster.held()).map(({ id, purpose, token }) => ({ id, purpose, token }));
    // The lamp, the valve and one blocker. A node learns of the reservations of others by gossip.
    await expect.poll(grants, { interval: 250 }).toHaveLength(3);
    const kept = (await grants()).filter(({ purpose }) => !purpose.endsWith("valve"));

    await cutPower(leader);
    const dropMarks = () =>
      cluster.patch("gpiopin/lamp", { metadata: { annotations: null, finalizers: null } });
    await waitFor("the other servers accept writes", dropMarks, PATIENCE);
    await cluster.apply(manifest("GPIOPin", "after", { ...onNode(second.name), pin: 5, mode: "output" }));
    await cluster.reaches("gpiopin/after", "Ready");
    const { status } = await cluster.reaches("gpiopin/lamp", "NodeUnreachable");
    expect(status?.assignedNode).toBe(leader.name);
    await cluster.kubectl("delete", "gpiopin/after");
    await cluster.kubectl("delete", "gpiopin/valve", "--wait=false");

    await startAgain(leader);
    await cluster.reaches("gpiopin/lamp", "Ready");
    await expect.poll(grants, { interval: 250 }).toEqual(kept);
  });

  it("leaves pins unchanged while Kubernetes is unreachable", async () => {
    const [leader] = await byRole();
    const cluster = via(leader);
    await cluster.apply(manifest("GPIOPin", "siren", { pin: 27, mode: "output", state: "high" }));
    await cluster.reaches("gpiopin/siren", "Ready");
    await expect.poll(() => cluster.held(), { interval: 250 }).toHaveLength(1);
    const before = (await cluster.held()).map(({ id, token }) => ({ id, token }));
    const logged = leader.log.length;
    const programs = peers.flatMap(({ pid }) => descendantsOf(pid));
    expect(programs.length).toBeGreaterThanOrEqual(3);
    for (const pid of programs) signalIfRunning(pid, "SIGSTOP");
    try {
      const hasResigned = () => leader.log.includes("No longer the Kubernetes controller for pins", logged);
      await waitFor("the leader resigns", hasResigned, PATIENCE);
      expect(await cluster.held()).toMatchObject(before);
    } finally {
      for (const pid of programs) signalIfRunning(pid, "SIGCONT");
    }
    await waitFor(
      "the API answers",
      () => cluster.patch("gpiopin/siren", { spec: { state: "low" } }),
      PATIENCE,
    );
    await waitFor(
      "the siren is off",
      async () => (await cluster.read("gpiopin/siren")).status?.state === "low",
      PATIENCE,
    );
    expect(await cluster.held()).toMatchObject(before);
  });
});

function signalIfRunning(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
