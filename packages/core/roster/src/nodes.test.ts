import { describe, expect, it, vi } from "vitest";
import { announcementsCollection, nodesCollection } from "./collections.ts";
import { hostOf } from "./host-address.ts";
import { Fixture, type FixturePeer, PENDING_ADDRESS } from "./testing/nodes.fixture.ts";

/** After this time, a new peer that finds no others has added itself to the roster. */
const ALONE_MS = 7_500;
const context = { correlationId: "request-1" };
const IDS = ["peer-aaaa1", "peer-bbbb2", "peer-cccc3"] as const;

async function mesh(count: number) {
  const fixture = new Fixture();
  for (const [index, id] of IDS.slice(0, count).entries()) {
    await fixture.add(id, { name: `pi-${index}` });
    if (index > 0) await fixture.connectAll();
  }
  const [one, two] = fixture.peers as [FixturePeer, FixturePeer];
  return { fixture, one, two };
}

describe("a node", () => {
  it("keeps announcing its last addresses while its cable is unplugged", async () => {
    const { fixture, one, two } = await mesh(2);
    const status = one.network.status();
    const shownWith = async (...hosts: readonly string[]) => {
      const addresses = hosts.map((host) => `/ip4/${host}/tcp/4101`);
      vi.spyOn(one.network, "status").mockReturnValue({ ...status, addresses });
      await fixture.finish(one.registration.start(new AbortController().signal));
      await fixture.run(1_000);
      return two.nodes.get(one.id).value.addresses;
    };
    expect(await shownWith("192.168.1.7", "127.0.0.1")).toEqual(["/ip4/192.168.1.7/tcp/4101"]);
    expect(await shownWith("127.0.0.1")).toEqual(["/ip4/192.168.1.7/tcp/4101"]);
    expect(await shownWith("192.168.1.8", "127.0.0.1")).toEqual(["/ip4/192.168.1.8/tcp/4101"]);
  });

  it("rewrites its announcement after another value overwrites it", async () => {
    const { fixture, one, two } = await mesh(2);
    const announcements = two.documents.mesh.collection(announcementsCollection);
    const current = announcements.get(one.id);
    await fixture.finish(
      announcements.put(one.id, { id: one.id, addresses: [], apiUrls: [], version: "0.9.0" }),
    );
    await fixture.run(1_000);
    expect(announcements.get(one.id)).toEqual(current);
  });

  it("adds itself to the roster, with its board and API URLs", async () => {
    const { one, two } = await mesh(2);
    for (const peer of [one, two]) {
      expect(peer.names()).toEqual(["pi-0", "pi-1"]);
      expect(peer.nodes.get(IDS[1]).value).toMatchObject({
        kind: "peer",
        self: peer === two,
        membership: { state: "alive", bootEpoch: 1 },
        apiUrls: ["http://127.0.0.1:8080"],
        version: "1.0.0",
        board: { family: "pi-5" },
      });
    }
  });

  it("adds itself together with its announcement", async () => {
    const fixture = new Fixture();
    const one = await fixture.add(IDS[0]);
    const listedWith: (readonly string[])[] = [];
    one.documents.mesh.collection(nodesCollection).observe(() => {
      listedWith.push(one.nodes.get(one.id).value.apiUrls);
    });
    await fixture.run(ALONE_MS);
    expect(listedWith).toEqual([["http://127.0.0.1:8080"]]);
  });

  it("announces only the first 32 API URLs", async () => {
    const fixture = new Fixture();
    const apiUrls = Array.from({ length: 100 }, (_, index) => `https://172.18.${index}.1:8080`);
    const one = await fixture.add(IDS[0], { apiUrls });
    await fixture.run(ALONE_MS);
    expect(one.nodes.get(IDS[0]).value.apiUrls).toEqual(apiUrls.slice(0, 32));
  });

  it("picks another name if its own is taken", async () => {
    const fixture = new Fixture();
    const one = await fixture.add(IDS[0]);
    await fixture.run(ALONE_MS);
    const two = await fixture.add(IDS[1]);
    await fixture.connectAll();
    expect(one.names()).toEqual(["raspberrypi", "raspberrypi-bbbb2"]);
    expect(two.names()).toEqual(one.names());
  });

  it("is renamed if an older node has the same name when two sides merge", async () => {
    const fixture = new Fixture();
    // Each peer stays alone for longer than it waits for a roster.
    const one = await fixture.add(IDS[1]);
    await fixture.run(10_000);
    const two = await fixture.add(IDS[0]);
    await fixture.run(10_000);
    expect(one.names()).toEqual(["raspberrypi"]);
    expect(two.names()).toEqual(["raspberrypi"]);
    await fixture.connectAll();
    await fixture.run(5_000);
    expect(one.nodes.get(IDS[1]).value.name).toBe("raspberrypi");
    expect(one.nodes.get(IDS[0]).value.name).toBe("raspberrypi-aaaa1");
    expect(two.names()).toEqual(one.names());
  });

  it("keeps its name in a conflict with a node whose clock was never set", async () => {
    const fixture = new Fixture();
    const one = await fixture.add(IDS[0]);
    await fixture.run(ALONE_MS);
    fixture.clock.jumpTo(Date.UTC(1970, 0, 1));
    await fixture.add(IDS[1]);
    await fixture.run(ALONE_MS);
    await fixture.connectAll();
    await fixture.run(5_000);
    expect(one.nodes.get(IDS[0]).value.name).toBe("raspberrypi");
    expect(one.nodes.get(IDS[1]).value.name).toBe("raspberrypi-bbbb2");
  });

  it("stops immediately, even while its first write is waiting for other nodes", async () => {
    const { fixture, two } = await mesh(2);
    const disk = two.disk;
    fixture.hub.kill(IDS[0]);
    fixture.hub.kill(IDS[1]);
    disk.kill();
    const again = await fixture.add(IDS[1], { disk });
    let isStopped = false;
    void again.registration.stop().then(() => {
      isStopped = true;
    });
    await fixture.run(10);
    expect(isStopped).toBe(true);
  });

  it("stays listed if its entry is removed while it is a member", async () => {
    const { fixture, one, two } = await mesh(2);
    fixture.hub.partition([[IDS[0]], [IDS[1]]]);
    await fixture.run(60_000);
    expect(one.nodes.get(IDS[1]).value.membership.state).toBe("dead");
    await fixture.finish(one.nodes.forget(IDS[1], context));
    expect(one.names()).toEqual(["pi-0", "pi-1"]);
    fixture.hub.healAll();
    await fixture.connectAll();
    await fixture.run(10_000);
    expect(one.names()).toEqual(["pi-0", "pi-1"]);
    expect(two.names()).toEqual(["pi-0", "pi-1"]);
    expect(one.nodes.get(IDS[1]).value.board).not.toBeNull();
  });

  it("adds itself again if its entry was removed while it was down", async () => {
    const { fixture, one, two } = await mesh(2);
    fixture.hub.kill(IDS[1]);
    await fixture.run(10_000);
    await fixture.finish(one.nodes.forget(IDS[1], context));
    two.disk.kill();
    const again = await fixture.add(IDS[1], { disk: two.disk, name: "pi-1" });
    await fixture.connectAll();
    await fixture.run(20_000);
    for (const peer of [one, again]) expect(peer.names()).toEqual(["pi-0", "pi-1"]);
    expect(again.errors).toEqual([]);
  });
});

describe("registering a node manually", () => {
  it("records a machine without a peer once, however often it is registered", async () => {
    const { fixture, one, two } = await mesh(2);
    const registration = { address: "192.168.1.50", macAddress: "dc:a6:32:01:02:03" };
    const first = await fixture.finish(one.nodes.register(registration, context));
    expect(first).toMatchObject({
      created: true,
      value: { kind: "manual", name: "192-168-1-50", membership: { state: "unknown" }, lastSeen: null },
    });
    await fixture.run(100);
    const again = await fixture.finish(two.nodes.register({ address: "192.168.1.50:22" }, context));
    expect(again).toMatchObject({ created: false, value: { id: first.value.id } });
    const moved = { ...registration, address: "192.168.1.51" };
    expect(await fixture.finish(two.nodes.register(moved, context))).toMatchObject({ created: false });
    expect(
      one.events().filter(({ type, node }) => type === "cluster.node.added" && node === first.value.id),
    ).toHaveLength(1);
  });

  it("returns a member that responds at the address", async () => {
    const fixture = new Fixture();
    const one = await fixture.add(IDS[0], { name: "pi-0" });
    await fixture.add(IDS[1], { name: "pi-1" });
    await fixture.run(ALONE_MS);
    const address = fixture.hub.addressOf(IDS[1]);
    const joined = await fixture.finish(one.nodes.register({ address }, context));
    expect(joined).toMatchObject({
      value: { id: IDS[1], kind: "peer", name: "pi-1" },
    });
  });

  it("is rejected for a peer that needs approval", async () => {
    const { fixture, one } = await mesh(1);
    await fixture.run(ALONE_MS);
    const refused = fixture.finish(one.nodes.register({ address: PENDING_ADDRESS }, context));
    await expect(refused).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining("approve it"),
    });
    expect(one.names()).toEqual(["pi-0"]);
  });

  it("rejects the name of an app", async () => {
    const { fixture, one } = await mesh(1);
    await fixture.run(ALONE_MS);
    const refused = fixture.finish(
      one.nodes.register({ address: "192.168.1.50", name: "some-app" }, context),
    );
    await expect(refused).rejects.toThrow("The name some-app belongs to an app");
  });

  it("rejects a name that is taken, and writes nothing", async () => {
    const { fixture, one } = await mesh(1);
    await fixture.run(ALONE_MS);
    const refused = fixture.finish(one.nodes.register({ address: "192.168.1.50", name: "pi-0" }, context));
    await expect(refused).rejects.toMatchObject({
      code: "ALREADY_EXISTS",
      details: { fields: [{ field: "name" }] },
    });
    expect(one.names()).toEqual(["pi-0"]);
  });
});

describe("a manually registered machine that starts running a peer", () => {
  const PEER = IDS[1];
  const shown = { kind: "peer", name: "shed", displayName: "Garden shed", labels: { room: "shed" } };

  async function withMachine(address?: string) {
    const { fixture, one } = await mesh(1);
    await fixture.run(ALONE_MS);
    const { displayName, labels, name } = shown;
    const machine = "manual-shed";
    const saved = {
      id: machine,
      address: hostOf(address ?? fixture.hub.addressOf(PEER)),
      displayName,
      labels,
      name,
    };
    await fixture.finish(one.nodes.restoreMachine(saved));
    return { fixture, one, machine };
  }

  it("is merged with the peer when it adds itself, keeping its names and labels", async () => {
    const { fixture, one } = await withMachine();
    await fixture.add(PEER, { name: "raspberrypi" });
    await fixture.connectAll();
    expect(one.names()).toEqual(["pi-0", "shed"]);
    expect(one.nodes.get(PEER).value).toMatchObject(shown);
  });

  it("is merged with the peer on admission, under the name that the admin chose", async () => {
    const { fixture, one } = await withMachine("192.168.1.50");
    fixture.members.admit(PEER);
    const wish = { ownName: "raspberrypi", addresses: ["/ip4/192.168.1.50/tcp/4101"] };
    await fixture.finish(one.nodes.admit(PEER, { ...wish, name: "cellar" }));
    expect(one.names()).toEqual(["cellar", "pi-0"]);
    expect(one.nodes.get(PEER).value).toMatchObject({ ...shown, name: "cellar" });
  });

  it("is not merged with a peer that has its address at another site", async () => {
    const { fixture, one } = await withMachine("192.168.1.50");
    fixture.members.admit(PEER);
    const wish = { ownName: "cabin", addresses: ["/ip4/192.168.1.50/tcp/4101"], labels: { site: "cabin" } };
    await fixture.finish(one.nodes.admit(PEER, wish));
    expect(one.names()).toEqual(["cabin", "pi-0", "shed"]);
  });

  it("can still be merged with a peer that has just started", async () => {
    const { fixture, one, machine } = await withMachine("shed.example");
    await fixture.add(PEER);
    await fixture.connectAll();
    await fixture.finish(one.nodes.merge(machine, PEER, context));
    await fixture.run(60_000);
    expect(one.nodes.get(PEER).value).toMatchObject(shown);
  });

  it("can be merged with the peer explicitly", async () => {
    const { fixture, one, machine } = await withMachine("shed.example");
    fixture.members.admit(PEER);
    expect(await fixture.finish(one.nodes.merge(machine, PEER, context))).toBe(false);
    expect(one.names()).toEqual(["pi-0", "shed"]);
    await fixture.finish(one.nodes.admit(PEER, { ownName: "raspberrypi", addresses: [] }));
    for (let time = 0; time < 2; time++) {
      expect(await fixture.finish(one.nodes.merge(machine, PEER, context))).toBe(true);
      expect(one.names()).toEqual(["pi-0", "shed"]);
      expect(one.nodes.get(PEER).value).toMatchObject(shown);
    }
  });
});

describe("reading a node", () => {
  it("names an unknown node in the error", async () => {
    const { one } = await mesh(1);
    expect(() => one.nodes.get("peer-unknown")).toThrow("Node peer-unknown not found");
    expect(() => one.nodes.metrics("peer-unknown", { limit: 1 })).toThrow("not found");
  });
});

describe("a roster entry for a peer that was not admitted", () => {
  it("is hidden until the peer is admitted", async () => {
    const { fixture, one, two } = await mesh(2);
    const record = { ...one.nodes.get(IDS[1]).value, id: "stranger-1", name: "stranger" };
    const { kind, labels, createdAt, updatedAt } = record;
    const forged = { id: record.id, kind, name: record.name, labels, createdAt, updatedAt };
    await fixture.finish(two.documents.mesh.collection(nodesCollection).put(forged.id, forged));
    await fixture.run(1_000);
    expect(one.names()).toEqual(["pi-0", "pi-1"]);
    expect(one.nodes.mesh().counts).toMatchObject({ alive: 2, unknown: 0 });
    fixture.members.admit(forged.id);
    expect(one.names()).toEqual(["pi-0", "pi-1", "stranger"]);
  });
});

describe("removing a node", () => {
  it("is rejected while the node is a member", async () => {
    const { fixture, one } = await mesh(2);
    for (const id of [IDS[0], IDS[1]]) {
      await expect(fixture.finish(one.nodes.remove(id, undefined, context))).rejects.toMatchObject({
        code: "FAILED_PRECONDITION",
      });
    }
    expect(one.names()).toEqual(["pi-0", "pi-1"]);
  });

  it("removes all data of a revoked node from every peer", async () => {
    const { fixture, one, two } = await mesh(3);
    fixture.hub.kill(IDS[2]);
    await fixture.run(10_000);
    expect(one.nodes.get(IDS[2]).value.membership.state).toBe("dead");
    fixture.members.revoke(IDS[2]);
    expect(one.names()).toEqual(["pi-0", "pi-1"]);
    expect(() => one.nodes.get(IDS[2])).toThrow("not found");
    await fixture.finish(one.nodes.forget(IDS[2], context));
    await fixture.run(15_000);
    for (const peer of [one, two]) {
      expect(peer.names()).toEqual(["pi-0", "pi-1"]);
      expect(peer.nodes.mesh().counts).toMatchObject({ alive: 2, dead: 0 });
      expect(peer.nodes.mesh().document.documents).toBe(3);
    }
  });
});

describe("a suspected partition", () => {
  it("is reported and logged by a peer that loses several nodes at once", async () => {
    const { fixture, one, two } = await mesh(3);
    fixture.hub.partition([[IDS[0]], [IDS[1], IDS[2]]]);
    await fixture.run(60_000);
    expect(one.nodes.mesh().partition?.unreachable.toSorted()).toEqual([IDS[1], IDS[2]]);
    expect(two.nodes.mesh().partition).toBeNull();
    fixture.hub.healAll();
    await fixture.connectAll();
    await fixture.run(10_000);
    expect(one.nodes.mesh()).toMatchObject({ partition: null, counts: { alive: 3 } });
    const types = one.events().map(({ type }) => type);
    expect(types.filter((type) => type.startsWith("mesh."))).toEqual([
      "mesh.partition.suspected",
      "mesh.partition.healed",
    ]);
  });

  it("ends when the lost nodes are removed", async () => {
    const { fixture, one } = await mesh(3);
    for (const id of [IDS[1], IDS[2]]) fixture.hub.kill(id);
    await fixture.run(10_000);
    expect(one.nodes.mesh().partition).not.toBeNull();
    for (const id of [IDS[1], IDS[2]]) {
      fixture.members.revoke(id);
      await fixture.finish(one.nodes.forget(id, context));
    }
    await fixture.run(1_000);
    expect(one.nodes.mesh().partition).toBeNull();
    expect(one.events().map(({ type }) => type)).toContain("mesh.partition.healed");
  });

  it("has the correct duration even if the wall clock jumps", async () => {
    const { fixture, one } = await mesh(3);
    fixture.hub.partition([[IDS[0]], [IDS[1], IDS[2]]]);
    await fixture.run(60_000);
    const setTo = Date.UTC(2030, 0, 1);
    fixture.clock.jumpTo(setTo);
    const { partition } = one.nodes.mesh();
    expect(Date.parse(partition?.since ?? "")).toBeGreaterThan(setTo - 60_000);
    fixture.hub.healAll();
    await fixture.connectAll();
    await fixture.run(10_000);
    const [healed] = one.told("mesh.partition.healed");
    expect(healed?.data["durationMs"]).toBeLessThan(80_000);
  });
});
