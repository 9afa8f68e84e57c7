// A Pi with a cable and Wi-Fi loses the cable, which closes no connection.
// Features: topology
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { startMeshOn } from "../support/hosts.ts";
import { Ethernet } from "../support/namespaces.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

/** Gives a busy machine time for a handshake, but ends long before a silent connection is closed. */
const DETECTOR = { PI_CONTROLLER_TOLERATED_STALL_SECONDS: process.env.TOLERATED_STALL_SECONDS ?? "4" };

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.namespaces))("a node whose cable is pulled", () => {
  it("moves to its second interface before it is declared down", async () => {
    const ethernet = new Ethernet();
    cleanup.add(() => ethernet.remove());
    const [hall, shed] = [ethernet.addHost("hall"), ethernet.addHost("shed")];
    const hosts = new Map(Object.entries({ hall, shed }));
    const peers = await startMeshOn(cleanup, hosts, { meshName: "two-ways", env: DETECTOR });
    const [first, second] = peers as [PeerProcess, PeerProcess];
    const wifi = ethernet.addSecondNetwork();
    await waitFor("both nodes know all addresses", async () => {
      const known = await Promise.all(peers.map(async (peer) => JSON.stringify(await peer.nodes())));
      return known.every((text) => wifi.every((address) => text.includes(`/ip4/${address}/`)));
    });

    shed.cut();
    const states = new Set<string | undefined>();
    const hasMoved = async () => {
      states.add(await first.stateOf("shed")).add(await second.stateOf("hall"));
      const connections = (await Promise.all(peers.map((peer) => peer.mesh()))).flatMap(
        (view) => view.connections,
      );
      const isOnWifi = ({ address }: { address: string }) =>
        wifi.some((each) => address.includes(`/${each}/`));
      return connections.length === 2 && connections.every(isOnWifi);
    };
    await waitFor("only a connection on the second interface is left", hasMoved, { everyMs: 100 });

    await allSee(peers, ["hall", "shed"], "alive");
    expect([...states]).not.toContain("dead");
    expect((await first.request(`/api/v2/nodes/${await nodeOf(second)}/logs`)).status).toBe(200);
  });
});
