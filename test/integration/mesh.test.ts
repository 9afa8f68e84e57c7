import type { EventPage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { nodeOf } from "../support/acts.ts";
import { enrolMesh } from "../support/meshes.ts";
import { allConnected, allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const NAMES = ["pi-a", "pi-b", "pi-c", "pi-d", "pi-e"];

const cleanup = new Cleanup();
/** The peers that are running. The tests share them, and the last two each take one away. */
let peers: PeerProcess[];

beforeAll(async () => {
  peers = await enrolMesh(cleanup, NAMES.length, { meshName: "mesh" });
});
afterAll(() => cleanup.run());

/** Takes the last peer out of `peers`. @returns that peer, and one that stays */
function takeVictim(): { victim: PeerProcess; observer: PeerProcess } {
  const [victim, observer] = [peers.pop(), peers[0]];
  if (victim === undefined || observer === undefined) throw new Error("Expected at least two peers");
  return { victim, observer };
}

async function expectBack(peer: PeerProcess): Promise<void> {
  peers.push(peer);
  await allSee(peers, NAMES, "alive", 20_000);
  await allConnected(peers);
}

describe("a mesh of real peers", () => {
  it("shows every node with its board and current metrics on every peer", async () => {
    for (const peer of peers) {
      await waitFor(
        `${peer.name} has metrics of all`,
        async () =>
          (await peer.nodes()).every((node) => node.metrics.status === "current" && node.board !== null),
        { withinMs: 15_000 },
      );
      const nodes = await peer.nodes();
      expect(nodes.map((node) => node.name)).toEqual(NAMES);
      expect(nodes.filter((node) => node.self).map((node) => node.name)).toEqual([peer.name]);
    }
  });

  it("knows within a second when a peer was killed, and knows it as the same one when it is back", async () => {
    const { victim, observer } = takeVictim();
    const view = async () => (await observer.nodes()).find((node) => node.name === victim.name);
    const before = await view();

    await victim.kill("SIGKILL");
    await allSee(peers, [victim.name], "dead", 1_000);

    await expectBack(cleanup.peer(await victim.again()));
    const after = await view();
    expect(after?.id).toBe(before?.id);
    expect(after?.membership.bootEpoch).toBeGreaterThan(before?.membership.bootEpoch ?? 0);
    expect(await observer.nodes()).toHaveLength(NAMES.length);
  });

  it("knows when a peer has stopped answering, and takes it back when it goes on", async () => {
    const { victim } = takeVictim();
    victim.signal("SIGSTOP");
    await allSee(peers, [victim.name], "dead", 15_000);
    victim.signal("SIGCONT");
    await expectBack(victim);
  });

  it("forgets a dead node that is revoked, and lets nobody remove a member otherwise", async () => {
    const { victim, observer } = takeVictim();
    const path = `/api/v1/nodes/${await nodeOf(victim)}`;
    const refusal = { status: 412, body: { code: "FAILED_PRECONDITION" } };
    expect(await observer.request(path, { method: "DELETE" })).toMatchObject(refusal);
    await victim.kill("SIGKILL");
    await allSee(peers, [victim.name], "dead", 5_000);
    expect(await observer.request(path, { method: "DELETE" })).toMatchObject(refusal);

    const { password } = observer.access;
    expect((await observer.send("POST", `${path}/revoke`, { password })).status).toBe(204);
    for (const peer of peers) {
      await waitFor(`${peer.name} forgets it`, async () => (await peer.nodes()).length === peers.length, {
        withinMs: 5_000,
      });
      expect((await peer.request(path)).status).toBe(404);
    }
  });

  it("is told when a peer leaves in good order", async () => {
    const { victim, observer } = takeVictim();
    const id = await nodeOf(victim);
    const eventCount = async (type: string): Promise<number> => {
      const { items } = (await observer.request(`/api/v1/events?type=${type}`)).body as EventPage;
      return items.filter(({ node }) => node === id).length;
    };
    const suspicions = await eventCount("cluster.node.suspected");

    expect(await victim.kill("SIGTERM")).toBe(0);
    await allSee(peers, [victim.name], "left", 1_000);
    expect(await eventCount("cluster.node.left")).toBe(1);
    expect(await eventCount("cluster.node.suspected")).toBe(suspicions);
  });
});
