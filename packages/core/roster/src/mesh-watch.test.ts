import type { MembershipChange, MemberView } from "@pi-controller/mesh";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { createMeshWatch, detectPartition, type MemberState } from "./mesh-watch.ts";
import { Fixture, type FixturePeer } from "./testing/nodes.fixture.ts";

const IDS = ["peer-aaaa1", "peer-bbbb2", "peer-cccc3", "peer-dddd4"] as const;

describe("a restarted peer", () => {
  it("reports neither a partition nor failures for nodes that were already down", async () => {
    const fixture = new Fixture();
    for (const id of IDS) await fixture.add(id);
    await fixture.connectAll();
    await fixture.run(10_000);
    for (const id of IDS.slice(2)) fixture.hub.kill(id);
    await fixture.run(60_000);
    const [one] = fixture.peers as [FixturePeer];
    expect(one.nodes.mesh().partition?.unreachable).toHaveLength(2);
    fixture.hub.kill(IDS[0]);
    one.disk.kill();
    const again = await fixture.add(IDS[0], { disk: one.disk });
    void again.network.dial({ addresses: [fixture.hub.addressOf(IDS[1])] }, 1_000);
    await fixture.run(60_000);
    expect(again.nodes.mesh()).toMatchObject({ counts: { alive: 2, dead: 2 }, partition: null });
    expect(again.told("mesh.partition.suspected")).toEqual([]);
    expect(again.told("cluster.node.failed").filter(({ source }) => source === again.id)).toEqual([]);
    // It does report a failure that it observes itself.
    fixture.hub.kill(IDS[1]);
    await fixture.run(10_000);
    const told = again.told("cluster.node.failed").filter(({ source }) => source === again.id);
    expect(told.map(({ node }) => node)).toEqual([IDS[1]]);
  });
});

describe("a peer in a large mesh", () => {
  it("examines only the lost members when a member's state changes", async () => {
    const clock = new VirtualClock();
    const members = new Map<string, MemberView>();
    const looked = { atAll: 0, atOne: 0 };
    const told: string[] = [];
    let change: (change: MembershipChange) => void = () => {};
    const watch = createMeshWatch(
      {
        clock,
        logger: silentLogger,
        membership: {
          member: (id) => {
            looked.atOne++;
            return members.get(id);
          },
          members: () => {
            looked.atAll++;
            return members;
          },
          observe: (listener) => {
            change = listener;
            return () => {};
          },
        },
        documents: { mesh: { collection: () => ({ observe: () => () => {} }) } as never },
        events: { emit: (type: string) => void told.push(type) } as never,
      },
      { self: "peer-self" },
    );
    await watch.start(new AbortController().signal);
    const become = (id: string, state: MemberView["state"]) => {
      const previous = members.get(id)?.state ?? "unknown";
      const member = { ...NEVER_HEARD, id, state, sinceMs: clock.now() };
      members.set(id, member);
      change({ id, previous, member, reason: "it was said" });
    };
    const all = Array.from({ length: 1_000 }, (_, index) => `peer-${index}`);
    for (const id of all) become(id, "alive");
    expect(looked).toEqual({ atAll: 0, atOne: 0 });
    for (const id of all.slice(0, 2)) become(id, "dead");
    expect(watch.partition()?.unreachable).toEqual(all.slice(0, 2));
    members.delete("peer-0");
    become("peer-5", "suspect");
    expect(watch.partition()?.unreachable).toEqual(["peer-1"]);
    become("peer-1", "alive");
    expect(watch.partition()).toBeUndefined();
    expect(told.filter((type) => type.startsWith("mesh."))).toEqual([
      "mesh.partition.suspected",
      "mesh.partition.healed",
    ]);
    // Once, to report the partition.
    expect(looked.atAll).toBe(1);
  });
});

const NEVER_HEARD = { incarnation: 0, bootEpoch: 1, lastHeardMs: null, lastHeardMonotonicMs: null };

const dead = (id: string, sinceMs: number): MemberState => ({ id, state: "dead", sinceMs });
const alive = (id: string): MemberState => ({ id, state: "alive", sinceMs: 0 });

describe("detectPartition", () => {
  it("reports no partition when members fail one by one", () => {
    expect(detectPartition([alive("a"), dead("b", 1_000), dead("c", 60_000)], undefined)).toBeUndefined();
  });

  it("reports a partition when several members fail together", () => {
    const members = [dead("c", 3_000), alive("a"), dead("b", 1_000), dead("old", -100_000)];
    expect(detectPartition(members, undefined)).toEqual({ sinceMs: 1_000, unreachable: ["b", "c"] });
  });

  it("keeps a partition until the last lost member returns", () => {
    const partition = detectPartition([dead("b", 1_000), dead("c", 1_000)], undefined);
    const half = detectPartition([alive("b"), dead("c", 1_000)], partition);
    expect(half).toEqual({ sinceMs: 1_000, unreachable: ["c"] });
    expect(detectPartition([alive("b"), alive("c")], half)).toBeUndefined();
  });

  it("ends a partition when the lost members are removed", () => {
    const partition = detectPartition([dead("b", 1_000), dead("c", 1_000)], undefined);
    expect(detectPartition([alive("a")], partition)).toBeUndefined();
  });

  it("does not count members that were shut down", () => {
    const left: MemberState = { id: "b", state: "left", sinceMs: 1_000 };
    expect(detectPartition([left, dead("c", 1_000)], undefined)).toBeUndefined();
  });
});
