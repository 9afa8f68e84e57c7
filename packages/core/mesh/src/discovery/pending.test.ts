import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { TopicNetwork } from "../testing/topic-network.ts";
import {
  type PendingChange,
  type PendingPeer,
  pendingAnnouncer,
  pendingPeerOf,
  pendingTexts,
} from "./pending.ts";
import { pendingDiscovery } from "./pending-discovery.ts";
import type { Texts } from "./texts.ts";

const PEER: PendingPeer = {
  peer: "12D3KooWRVwGW9e5JY42xFAUWrD5iUqCzmwMjtq5HrDYJEC2w2mz",
  addresses: ["/ip4/192.168.1.7/tcp/4101"],
  name: "greenhouse",
};

describe("an unclaimed peer's announcement", () => {
  it("round-trips its id, addresses, name and optional fields", () => {
    expect(pendingPeerOf(pendingTexts(PEER))).toEqual(PEER);
    const withToken = { ...PEER, joinToken: "a1b2c3d4e5f6a7b8" };
    expect(pendingPeerOf(pendingTexts(withToken))).toEqual(withToken);
    const withAdapters = { ...PEER, macAddresses: ["dc:a6:32:00:00:20", "dc:a6:32:00:00:21"] };
    expect(pendingPeerOf(pendingTexts(withAdapters))).toEqual(withAdapters);
    const withLogin = { ...PEER, acceptsLogin: true };
    expect(pendingPeerOf(pendingTexts(withLogin))).toEqual(withLogin);
  });

  it.each<[string, Texts]>([
    ["no name", { ...pendingTexts(PEER), n: undefined }],
    ["an invalid id", pendingTexts({ ...PEER, peer: "../../etc" })],
    ["an invalid address", pendingTexts({ ...PEER, addresses: ["nowhere"] })],
    ["an invalid name", pendingTexts({ ...PEER, name: "<b>Green</b>" })],
    ["a name that is too long", pendingTexts({ ...PEER, name: "x".repeat(64) })],
    ["an invalid join token id", pendingTexts({ ...PEER, joinToken: "picjoin_secret value" })],
    ["a join token id that is too long", pendingTexts({ ...PEER, joinToken: "x".repeat(65) })],
    ["no address", pendingTexts({ ...PEER, addresses: [] })],
  ])("is ignored if it has %s", (_what, texts) => {
    expect(pendingPeerOf(texts)).toBeUndefined();
  });
});

const { signal } = new AbortController();

async function startMember() {
  const clock = new VirtualClock();
  const network = new TopicNetwork(clock);
  const lines: string[] = [];
  const keep = (_fields: object, message: string) => void lines.push(message);
  const logger = { ...silentLogger, info: keep, warn: keep };
  const discovery = pendingDiscovery(
    { clock, logger, mdns: network.machine("192.168.1.1") },
    { self: "peer-mem" },
  );
  const changes: PendingChange[] = [];
  discovery.observe((change) => changes.push(change));
  await discovery.start(signal);
  async function startUnclaimed(self: string, addresses = PEER.addresses) {
    const announcer = pendingAnnouncer({ mdns: network.machine("192.168.1.7") }, { self, name: PEER.name });
    await announcer.start(signal);
    announcer.announce(addresses);
    return announcer;
  }
  return { changes, clock, discovery, lines, startUnclaimed };
}

describe("pendingDiscovery", () => {
  it("reports an unclaimed peer when it appears and when it stops", async () => {
    const { changes, clock, startUnclaimed } = await startMember();
    const announcer = await startUnclaimed(PEER.peer);
    await clock.advance(600_000);
    await announcer.stop();
    await clock.advance(2_000);
    expect(changes).toEqual([
      { kind: "found", peer: PEER },
      { kind: "lost", peer: PEER },
    ]);
  });

  it("hears only the addresses that are dialable on its network", async () => {
    const { clock, discovery, startUnclaimed } = await startMember();
    await startUnclaimed(PEER.peer, ["/ip4/10.0.0.7/tcp/4101", ...PEER.addresses]);
    await clock.advance(100);
    expect(discovery.pending()).toEqual([PEER]);
  });

  it("ignores an announcement with its own id", async () => {
    const { clock, discovery, startUnclaimed } = await startMember();
    await startUnclaimed("peer-mem");
    await clock.advance(100);
    expect(discovery.pending()).toEqual([]);
  });

  it("logs only a few lines about a flood of peers", async () => {
    const { clock, discovery, lines, startUnclaimed } = await startMember();
    await Promise.all(Array.from({ length: 300 }, (_, count) => startUnclaimed(`peer-new-${count}`)));
    await clock.advance(100);
    expect(discovery.pending()).toHaveLength(256);
    expect(lines.filter((line) => line.startsWith("Ignored an unclaimed peer"))).toHaveLength(1);
    expect(lines.length).toBeLessThan(60);
  });
});
