import { seededRandom } from "@pi-controller/runtime";
import { decode, encode, type Packet } from "dns-packet";
import { afterEach, describe, expect, it } from "vitest";
import {
  eavesdrop,
  freePort,
  LOOPBACK,
  multicast,
  start,
  startMachine,
  stopAllStarted,
  until,
} from "../testing/mdns-fixture.ts";
import { mdnsDiscovery } from "./mdns-discovery.ts";
import { question, records } from "./mdns-records.ts";
import { discoveryTag, serviceOf } from "./peer-records.ts";
import {
  PENDING_SERVICE,
  type PendingChange,
  type PendingPeer,
  pendingAnnouncer,
  pendingPeerOf,
  pendingTexts,
} from "./pending.ts";
import { pendingDiscovery } from "./pending-discovery.ts";

const PEER: PendingPeer = {
  peer: "12D3KooWRVwGW9e5JY42xFAUWrD5iUqCzmwMjtq5HrDYJEC2w2mz",
  addresses: ["/ip4/192.168.1.7/tcp/4101"],
  name: "greenhouse",
};
const read = (texts: readonly string[]) => pendingPeerOf({ instance: "peer", texts, ttlSeconds: 120 });

describe("an unclaimed peer's announcement", () => {
  it("round-trips its id, addresses, name and optional fields", () => {
    expect(read(pendingTexts(PEER))).toEqual(PEER);
    const withToken = { ...PEER, joinToken: "a1b2c3d4e5f6a7b8" };
    expect(read(pendingTexts(withToken))).toEqual(withToken);
    const withAdapters = { ...PEER, macAddresses: ["dc:a6:32:00:00:20", "dc:a6:32:00:00:21"] };
    expect(read(pendingTexts(withAdapters))).toEqual(withAdapters);
    const withLogin = { ...PEER, acceptsLogin: true };
    expect(read(pendingTexts(withLogin))).toEqual(withLogin);
  });

  it("ignores a repeated key", () => {
    expect(read([...pendingTexts(PEER), "n=cellar", "id=12D3KooWother"])).toEqual(PEER);
  });

  it.each<[string, string[]]>([
    ["no name", pendingTexts(PEER).filter((text) => !text.startsWith("n="))],
    ["an invalid name", pendingTexts({ ...PEER, name: "<b>Green</b>" })],
    ["a name that is too long", pendingTexts({ ...PEER, name: "x".repeat(64) })],
    ["an invalid join token id", pendingTexts({ ...PEER, joinToken: "picjoin_secret value" })],
    ["a join token id that is too long", pendingTexts({ ...PEER, joinToken: "x".repeat(65) })],
    ["no address", pendingTexts({ ...PEER, addresses: [] })],
  ])("is ignored if it has %s", (_what, texts) => {
    expect(read(texts)).toBeUndefined();
  });
});

const TAG = discoveryTag(new Uint8Array(32));
const ADDRESS = "/ip4/127.0.0.1/tcp/4101";

afterEach(stopAllStarted);

async function startUnclaimed(self: string, port: number, joinToken?: string) {
  const machine = await startMachine(port);
  const announcer = await start(pendingAnnouncer(machine, { self, name: "greenhouse", joinToken }));
  announcer.announce([ADDRESS]);
  return announcer;
}

/** A member: it looks for its mesh and for unclaimed peers over one socket. */
async function startMember(self: string, port: number) {
  const lines: string[] = [];
  const machine = await startMachine(port, { lines });
  const discovery = await start(mdnsDiscovery(machine, { self, tags: () => [TAG] }));
  const pending = pendingDiscovery(machine, { self });
  const changes: PendingChange[] = [];
  pending.observe((change) => changes.push(change));
  await start(pending);
  return { discovery, pending, changes, lines, mdns: machine.mdns };
}

describe("pendingDiscovery", () => {
  it("reports an unclaimed peer when it appears and when it stops", async () => {
    const port = await freePort();
    const member = await startMember("peer-mem", port);
    const announcer = await startUnclaimed("peer-new", port, "a1b2c3d4e5f6a7b8");
    await until(() => member.changes.length > 0);
    const peer = {
      peer: "peer-new",
      addresses: [ADDRESS],
      name: "greenhouse",
      joinToken: "a1b2c3d4e5f6a7b8",
    };
    expect(member.pending.pending()).toEqual([peer]);
    await announcer.stop();
    await until(() => member.changes.length > 1);
    expect(member.changes).toEqual([
      { kind: "found", peer },
      { kind: "lost", peer },
    ]);
    expect(member.pending.pending()).toEqual([]);
  });

  it("finds an unclaimed peer that started earlier", async () => {
    const port = await freePort();
    const early = await startMember("peer-one", port);
    await startUnclaimed("peer-new", port);
    await until(() => early.changes.length > 0);
    const late = await startMember("peer-two", port);
    await until(() => late.changes.length > 0);
    expect(late.pending.pending()).toEqual([{ peer: "peer-new", addresses: [ADDRESS], name: "greenhouse" }]);
  });

  it("shares sockets with mesh discovery without mixing their results", async () => {
    const port = await freePort();
    const [one, other] = [await startMember("peer-one", port), await startMember("peer-two", port)];
    const found: string[] = [];
    one.discovery.observe(({ peer }) => found.push(peer));
    await startUnclaimed("peer-new", port);
    other.discovery.announce(["/ip4/127.0.0.1/tcp/4102"]);
    await until(() => found.length > 0 && one.changes.length > 0);
    expect(new Set(found)).toEqual(new Set(["peer-two"]));
    expect(one.pending.pending().map(({ peer }) => peer)).toEqual(["peer-new"]);
    expect(one.mdns.status()).toHaveLength(1);
  });

  it("ignores malformed announcements and those with its own id", async () => {
    const port = await freePort();
    const member = await startMember("peer-mem", port);
    const random = seededRandom(7);
    const peer = { peer: "peer-bad", addresses: [ADDRESS], name: "pi" };
    const bad = [
      { ...peer, name: "no host name" },
      { ...peer, addresses: ["no address"] },
      { ...peer, peer: "../../etc" },
      { ...peer, joinToken: "x y" },
      { ...peer, peer: "peer-mem" },
    ];
    const whole = encode(responseOf(peer));
    const broken = Array.from({ length: 300 }, () => {
      const packet = Buffer.from(whole);
      for (let count = 0; count < 4; count++) {
        packet[Math.floor(random.next() * packet.length)] = Math.floor(random.next() * 256);
      }
      return packet.subarray(0, Math.floor(random.next() * packet.length));
    });
    await multicast(port, [...bad.map((one) => encode(responseOf(one))), ...broken]);
    await startUnclaimed("peer-new", port);
    await until(() => member.pending.pending().some((one) => one.peer === "peer-new"));
    expect(member.pending.pending().map((one) => one.peer)).not.toContain("peer-mem");
    for (const { name, addresses } of member.pending.pending()) {
      expect(name).toMatch(/^[a-z0-9-]{1,63}$/);
      expect(addresses.every((address) => address.startsWith("/"))).toBe(true);
    }
    expect(member.lines.filter((line) => line.includes("failed"))).toEqual([]);
  });

  it("keeps at most 256 peers in a flood, and still answers for its mesh", async () => {
    const port = await freePort();
    const member = await startMember("peer-mem", port);
    const flood = Array.from({ length: 600 }, (_, count) =>
      encode(responseOf({ peer: `peer-f${count}`, addresses: [ADDRESS], name: "pi" })),
    );
    const isFull = () => member.lines.some((line) => line.startsWith("Ignored an unclaimed peer"));
    await multicast(port, flood);
    await until(isFull);
    expect(member.pending.pending()).toHaveLength(256);
    expect(member.lines.filter((line) => line.startsWith("Ignored an unclaimed peer"))).toHaveLength(1);
    expect(
      member.lines.filter((line) => line.startsWith("Found a node on the local network")).length,
    ).toBeLessThan(60);
    const other = await startMember("peer-two", port);
    const found: string[] = [];
    other.discovery.observe(({ peer }) => found.push(peer));
    member.discovery.announce([ADDRESS]);
    await until(() => found.includes("peer-mem"));
  });
});

describe("pendingAnnouncer", () => {
  it("answers only queries for unclaimed peers, and sends no queries", async () => {
    const port = await freePort();
    const packets: Packet[] = [];
    const stopListening = await eavesdrop(port, (packet) => packets.push(decode(packet)));
    const told = () => packets.filter(({ type }) => type === "response").length;
    await startUnclaimed("peer-new", port);
    // Wait for all unsolicited announcements.
    await until(() => told() === 3);
    const asked = (service: string) => encode({ type: "query", ...question([service]) });
    await multicast(port, [asked(serviceOf(TAG)), asked("_services._dns-sd._udp.local")]);
    await multicast(port, [asked(PENDING_SERVICE)]);
    await until(() => told() === 4);
    const answered = packets.flatMap(({ answers = [] }) => answers.map(({ name }) => name));
    expect(new Set(answered)).toEqual(new Set([PENDING_SERVICE, `peer-new.${PENDING_SERVICE}`]));
    // The three queries of this test.
    expect(packets.filter(({ type }) => type === "query")).toHaveLength(3);
    await stopListening();
  });

  it("announces on each interface the addresses that are dialable there", async () => {
    const port = await freePort();
    const far = { ...LOOPBACK, address: "192.0.2.7", cidr: "192.0.2.7/24", internal: false };
    const machine = await startMachine(port, { interfaces: () => ({ lo: [LOOPBACK], eth9: [far] }) });
    const announcer = await start(pendingAnnouncer(machine, { self: "peer-new", name: "pi" }));
    announcer.announce([ADDRESS]);
    const member = await startMember("peer-mem", port);
    await until(() => member.pending.pending().length > 0);
    expect(member.pending.pending()[0]?.addresses).toEqual([ADDRESS]);
  });
});

function responseOf(peer: { peer: string; addresses: string[]; name: string }): Packet {
  const announcement = { service: PENDING_SERVICE, instance: peer.peer, texts: pendingTexts(peer) };
  return { type: "response", ...records(announcement) };
}
