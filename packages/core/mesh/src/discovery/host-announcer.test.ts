import { createSocket } from "node:dgram";
import { Emitter, seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { NodeId } from "@pi-controller/schema";
import { decode, encode, type Packet } from "dns-packet";
import { afterEach, describe, expect, it } from "vitest";
import { freePort, start, startMachine, stopAllStarted } from "../testing/mdns-fixture.ts";
import { SimulatedMulticast } from "../testing/simulated-multicast.ts";
import { answeringMember, hostAnnouncer, yieldsTo } from "./host-announcer.ts";
import type { MdnsTopic } from "./mdns-topic.ts";

afterEach(stopAllStarted);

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

/** A local network with peers, and a resolver that caches responses as specified in RFC 6762. */
function network() {
  const clock = new VirtualClock();
  const random = seededRandom(7);
  const multicast = new SimulatedMulticast({ clock, random });
  const answers = new Map<string, number>();
  multicast.listen((packet) => {
    for (const answer of packet.answers ?? []) {
      if (answer.type !== "A" || answer.name !== HOST) continue;
      if (answer.flush) answers.clear();
      if (answer.ttl === 0) answers.delete(answer.data);
      else answers.set(answer.data, clock.monotonic() + (answer.ttl ?? 0) * 1_000);
    }
  });
  /** Members of one mesh, which learn of each other's presence immediately. */
  const mesh = () => {
    const alive = new Map<NodeId, string>();
    const changes = new Emitter<void>(() => {});
    return { alive, changes };
  };
  const add = async (id: NodeId, address: string, of?: ReturnType<typeof mesh>) => {
    const urls = [`https://${address}:8080`];
    let talk: ReturnType<typeof multicast.speak> | undefined;
    const speak = (topic: MdnsTopic) => {
      talk = multicast.speak(topic, address);
      return talk;
    };
    const announcer = hostAnnouncer(
      { clock, logger: silentLogger, mdns: { speak } },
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
      mute: () => talk?.cut(),
      /** The mesh notices the failure, but no mDNS goodbye is sent. */
      pullPlug: () => {
        talk?.cut();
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
    return [...answers].filter(([, untilMs]) => untilMs > clock.monotonic()).map(([address]) => address);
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

describe("a query from a port other than mDNS's", () => {
  it("gets a unicast response, as phones expect", async () => {
    const port = await freePort();
    const machine = await startMachine(port);
    const addresses = ["127.0.0.1"];
    const topic: MdnsTopic = {
      longestQuestionIntervalMs: 60_000,
      browsed: () => [],
      announced: () => ({
        service: "_x._tcp.local",
        instance: "x",
        texts: [],
        host: { name: HOST, addresses },
      }),
      heard: () => {},
      knownCount: () => 0,
    };
    await start({
      name: "topic",
      start: async () => void machine.mdns.speak(topic),
      stop: async () => {},
    });
    const socket = createSocket("udp4");
    const answer = new Promise<Packet>((resolve) => socket.once("message", (data) => resolve(decode(data))));
    await new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
    const questions = [{ name: "Pi-Controller.local", type: "A" }] as const;
    socket.send(encode({ type: "query", id: 77, questions: [...questions] }), port, "127.0.0.1");
    const { id, answers, questions: repeated } = await answer;
    socket.close();
    expect({ id, repeated, answers }).toMatchObject({
      id: 77,
      repeated: questions,
      answers: [{ name: HOST, type: "A", ttl: 10, flush: false, data: "127.0.0.1" }],
    });
  });
});
