import { Emitter, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { NodeId } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { TopicNetwork } from "../testing/topic-network.ts";
import { answeringMember, hostAnnouncer, yieldsTo } from "./host-announcer.ts";

const HOST = "pi-controller.local";

describe("answeringMember", () => {
  it("picks the same member on that network regardless of order", () => {
    const servers = ["c", "a", "b"].map((id) => ({ id, urls: [`https://${id}`] }));
    const isThere = ([url = ""]: readonly string[]) => url !== "https://a";
    expect(answeringMember(servers, isThere)).toBe("b");
    expect(answeringMember(servers.toReversed(), isThere)).toBe("b");
    expect(answeringMember([], isThere)).toBeUndefined();
  });
});

describe("yieldsTo", () => {
  const member = { id: "m", isMember: true, isAnswering: true };
  it("prefers members, then the current holder of the name, then the lower id", () => {
    expect(yieldsTo({ ...member, isMember: false }, { id: "z", isMember: true })).toBe(true);
    expect(yieldsTo({ ...member, isAnswering: false }, { id: "a", isMember: false })).toBe(false);
    expect(yieldsTo({ ...member, isAnswering: false }, { id: "z", isMember: true })).toBe(true);
    expect(yieldsTo(member, { id: "z", isMember: true })).toBe(false);
    expect(yieldsTo(member, { id: "a", isMember: true })).toBe(true);
  });
});

/** A local network with peers. */
function network() {
  const clock = new VirtualClock();
  const lan = new TopicNetwork(clock);
  /** Members of one mesh, which learn of each other's presence immediately. */
  const mesh = () => {
    const alive = new Map<NodeId, string>();
    const changes = new Emitter<void>(() => {});
    return { alive, changes };
  };
  const add = async (id: NodeId, address: string, of?: ReturnType<typeof mesh>) => {
    const urls = [`https://${address}:8080`];
    const mdns = lan.machine(address);
    const announcer = hostAnnouncer(
      { clock, logger: silentLogger, mdns },
      {
        self: id,
        urls: () => urls,
        ...(of === undefined
          ? {}
          : {
              mesh: {
                alive: () => [...of.alive].map(([other, url]) => ({ id: other, urls: [url] })),
                knows: (peer) => peer.startsWith(id.slice(0, 1)),
                observe: (listener) => of.changes.on(listener),
              },
            }),
      },
    );
    of?.alive.set(id, urls[0] ?? "");
    of?.changes.emit();
    await announcer.start(new AbortController().signal);
    return {
      /** As with `mdns: false`: the peer stays known to the mesh. */
      mute: () => mdns.cut(),
      /** The mesh notices the failure, but no mDNS goodbye is sent. */
      pullPlug: () => {
        mdns.cut();
        of?.alive.delete(id);
        of?.changes.emit();
      },
      stop: async () => {
        of?.alive.delete(id);
        await announcer.stop();
        of?.changes.emit();
      },
    };
  };
  const found = async (afterMs = 5_000) => {
    await clock.advance(afterMs);
    return lan.resolve(HOST);
  };
  return { add, found, mesh };
}

describe("hostAnnouncer", () => {
  it("answers from one member, and fails over immediately when it goes down", async () => {
    const { add, found, mesh } = network();
    const home = mesh();
    const first = await add("a1", "10.0.0.1", home);
    const second = await add("a2", "10.0.0.2", home);
    await add("a3", "10.0.0.3", home);
    expect(await found()).toEqual(["10.0.0.1"]);
    first.pullPlug();
    expect(await found(100)).toEqual(["10.0.0.2"]);
    await second.stop();
    expect(await found(100)).toEqual(["10.0.0.3"]);
    expect(await found(600_000)).toEqual(["10.0.0.3"]);
  });

  it("skips members while they do not use mDNS", async () => {
    const { add, found, mesh } = network();
    const home = mesh();
    home.alive.set("a1", "https://10.0.0.1:8080");
    home.alive.set("a2", "https://10.0.0.2:8080");
    await add("a3", "10.0.0.3", home);
    await add("a4", "10.0.0.4", home);
    expect(await found(60_000)).toEqual(["10.0.0.3"]);
    expect(await found(600_000)).toEqual(["10.0.0.3"]);
    const back = await add("a1", "10.0.0.1", home);
    expect(await found(5_000)).toEqual(["10.0.0.1"]);
    back.mute();
    expect(await found(200_000)).toEqual(["10.0.0.3"]);
  });

  it("leaves the name to another mesh until none of its members answers", async () => {
    const { add, found, mesh } = network();
    const earlier = mesh();
    const first = await add("b1", "10.0.0.2", earlier);
    const second = await add("b2", "10.0.0.3", earlier);
    expect(await found()).toEqual(["10.0.0.2"]);
    await add("a1", "10.0.0.1", mesh());
    expect(await found(600_000)).toEqual(["10.0.0.2"]);
    await first.stop();
    expect(await found(100)).toEqual(["10.0.0.3"]);
    expect(await found(600_000)).toEqual(["10.0.0.3"]);
    await second.stop();
    expect(await found(20_000)).toEqual(["10.0.0.1"]);
  });

  it("answers from one unclaimed peer only while no member answers", async () => {
    const { add, found, mesh } = network();
    await add("b1", "10.0.0.1");
    await add("c1", "10.0.0.2");
    expect(await found()).toEqual(["10.0.0.1"]);
    const member = await add("z1", "10.0.0.3", mesh());
    expect(await found()).toEqual(["10.0.0.3"]);
    member.pullPlug();
    await found(140_000);
    expect(await found()).toEqual(["10.0.0.1"]);
  });
});
