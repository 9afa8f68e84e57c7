import { randomBytes } from "node:crypto";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { generateKeyPair } from "@libp2p/crypto/keys";
import type { Connection, StreamMuxer } from "@libp2p/interface";
import { noise } from "@libp2p/noise";
import { preSharedKey } from "@libp2p/pnet";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { createLibp2p } from "libp2p";
import { afterEach, describe, expect, it } from "vitest";
import { createTestPeer, createTestRequests, type TestPeer, until } from "../testing/libp2p-peer.ts";
import { ReturningPeer } from "../testing/returning-peer.ts";
import { createNode, type Node, requestProtocol } from "./create-node.ts";
import { addressOf, expectFriendServed, startHome } from "./strangers.fixture.ts";

const networkKey = new Uint8Array(32).fill(7);

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).toReversed()) await close();
});

/** A libp2p node with all services, and an id that no member knows. */
async function startStranger(strangerKey?: Uint8Array): Promise<Node> {
  const stranger = await createNode(
    {
      privateKey: await generateKeyPair("Ed25519"),
      clock: systemClock(),
      logger: silentLogger,
      gater: {},
      networkKey: strangerKey,
      whenReady: async () => undefined,
    },
    { listen: [], meshName: "test", maxConnections: 10, gossip: true },
  );
  await stranger.start();
  closers.push(() => stranger.stop());
  return stranger;
}

/** The outcome of trying to use a protocol. */
async function speak(stranger: Node, address: string, protocol: string): Promise<"spoken" | "refused"> {
  try {
    const connection = await stranger.dial(multiaddr(address));
    await connection.newStream(protocol, { signal: AbortSignal.timeout(3_000) });
    return "spoken";
  } catch {
    return "refused";
  }
}

/** A stranger's connection to a victim that keeps it on probation, because no timer ends the introduction. */
async function connectOnProbation(): Promise<{ victim: TestPeer; connection: Connection }> {
  const { examined, gater, introduction } = new ReturningPeer();
  const victim = await createTestPeer({ gater, introduction, networkKey, clock: new VirtualClock() });
  await victim.network.start(new AbortController().signal);
  closers.push(() => victim.network.stop());
  const stranger = await startStranger(networkKey);
  await stranger.handle(requestProtocol("test"), () => undefined);
  const connection = await stranger.dial(multiaddr(addressOf(victim)));
  await until(() => examined.length === 1);
  return { victim, connection };
}

interface Caller {
  readonly socket: Socket;
  readonly received: Buffer[];
  readonly closed: Promise<unknown>;
}

/** A connection to the victim's port, from one of the loopback's addresses. */
async function openSocket(victim: TestPeer, localAddress = "127.0.0.1"): Promise<Caller> {
  const socket = connect({ port: Number(addressOf(victim).split("/")[4]), host: "127.0.0.1", localAddress });
  const received: Buffer[] = [];
  socket.on("error", () => undefined);
  socket.on("data", (bytes: Buffer) => received.push(bytes));
  await new Promise((resolve) => socket.once("connect", resolve));
  const closed = new Promise((resolve) => socket.once("close", resolve));
  closers.push(() => socket.destroy());
  return { socket, received, closed };
}

/** An address that leads to the victim, which sees its callers as another host. */
async function addressVia(victim: TestPeer, localAddress: string): Promise<string> {
  const proxy = createServer((near) => {
    const far = connect({ port: Number(addressOf(victim).split("/")[4]), host: "127.0.0.1", localAddress });
    pipeline(near, far, near, () => undefined);
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  closers.push(() => proxy.close());
  return `/ip4/127.0.0.1/tcp/${(proxy.address() as AddressInfo).port}`;
}

async function startPeer(options: Parameters<typeof createTestPeer>[0]): Promise<TestPeer> {
  const peer = await createTestPeer({ networkKey, ...options });
  await peer.network.start(new AbortController().signal);
  closers.push(() => peer.network.stop());
  return peer;
}

describe("libp2pNetwork with unknown peers", () => {
  it("completes a handshake with stock libp2p that has the network key", async () => {
    const member = await startPeer({});
    const psk = Buffer.from(`/key/swarm/psk/1.0.0/\n/base16/\n${"07".repeat(32)}`);
    const stock = await createLibp2p({
      transports: [tcp()],
      connectionProtector: preSharedKey({ psk }),
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
    });
    closers.push(() => stock.stop());
    const connection = await stock.dial(multiaddr(addressOf(member)));
    expect(connection.remotePeer.toString()).toBe(member.network.self);
  });

  it("admits a new member while another host with the network key stalls under made-up identities", async () => {
    const returning = new ReturningPeer();
    returning.decide("member");
    const victim = await startPeer(returning);
    const stalling = { introduce: async () => {}, answer: () => new Promise<never>(() => undefined) };
    const thieves = await Promise.all([1, 2, 3].map(() => startPeer({ introduction: stalling })));
    const newcomer = await startPeer({ introduction: { ...stalling, answer: async () => new Uint8Array() } });
    const addresses = [await addressVia(victim, "127.0.0.2")];
    for (const { network } of thieves) await network.dial({ addresses }, 15_000);
    await newcomer.network.dial({ addresses: [addressOf(victim)] }, 15_000);
    await until(() => victim.network.status().connections.length > 0);
    expect(victim.network.status().connections.map(({ peer }) => peer)).toEqual([newcomer.network.self]);
    expect(returning.examined).toEqual([thieves[0]?.network.self, newcomer.network.self]);
  });

  it("serves a member while several hosts hold as many handshakes open as they can", async () => {
    const home = await startHome({ networkKey });
    const callers: Caller[] = [];
    for (const host of ["127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.5", "127.0.0.6"]) {
      callers.push(...(await Promise.all(Array.from({ length: 128 }, () => openSocket(home.victim, host)))));
    }
    const { outcome } = await home.friend.network.dial({ peer: home.victim.network.self }, 15_000);
    expect(outcome).toBe("connected");
    await until(() => callers.filter(({ socket }) => !socket.destroyed).length <= 256);
    // The others were evicted, and have not merely timed out.
    expect(callers.some(({ socket }) => !socket.destroyed)).toBe(true);
  });

  it("refuses all protocols to an unknown id, even with the network key", async () => {
    const home = await startHome({ networkKey });
    await expectFriendServed(home);
    const stranger = await startStranger(networkKey);
    const { protocols } = home.victim.inventory();
    expect(protocols.length).toBeGreaterThanOrEqual(3);
    for (const protocol of [...protocols, "/ipfs/ping/1.0.0", "/ipfs/id/1.0.0"]) {
      expect(await speak(stranger, addressOf(home.victim), protocol), protocol).toBe("refused");
    }
    await until(() => stranger.getConnections().length === 0);
    // Logged only once, however often the stranger dialled. None of its connections ever became ready.
    expect(home.lines).toEqual(["Rejected a peer that is not allowed in this mesh"]);
    expect(home.victim.network.status().connections.map(({ peer }) => peer)).toEqual([
      home.friend.network.self,
    ]);
    await expectFriendServed(home);
  });

  it("refuses a peer on probation every stream that is not for requests", async () => {
    const { victim, connection } = await connectOnProbation();
    const protocols = victim.inventory().protocols.filter((name) => name !== requestProtocol("test"));
    expect(protocols).not.toEqual([]);
    for (const protocol of protocols) {
      // The reset may arrive before the stream is returned.
      const stream = await connection.newStream(protocol).catch(() => undefined);
      await until(() => stream?.status !== "open", 10_000);
    }
    expect(connection.status).toBe("open");
  });

  it("disconnects a peer on probation that opens many streams without naming a protocol", async () => {
    const { connection } = await connectOnProbation();
    const { muxer } = connection as Connection & { muxer: StreamMuxer };
    await Promise.all(Array.from({ length: 9 }, async () => muxer.createStream()));
    await expect.poll(() => connection.status, { timeout: 10_000 }).not.toBe("open");
  });

  it("serves a member while its own host holds as many handshakes open as it can", async () => {
    const home = await startHome({ networkKey });
    await Promise.all(Array.from({ length: 128 }, () => openSocket(home.victim)));
    await expectFriendServed(home);
  });

  it("buffers little for a peer on probation", async () => {
    const returning = new ReturningPeer();
    returning.decide("member");
    const victim = await createTestPeer(returning);
    const stranger = await createTestPeer({
      introduction: {
        introduce: async (_, ask) => {
          await ask(new Uint8Array());
        },
        answer: async () => new Uint8Array(100_000),
      },
    });
    for (const { network } of [victim, stranger]) {
      await network.start(new AbortController().signal);
      closers.push(() => network.stop());
    }
    const { outcome } = await stranger.network.dial({ addresses: [addressOf(victim)] }, 15_000);
    expect([outcome, returning.examined.length, returning.members.size]).toEqual(["unreachable", 1, 0]);
  });

  it("refuses all protocols to an unknown id when there is no network cipher", async () => {
    const home = await startHome();
    const stranger = await startStranger();
    for (const protocol of home.victim.inventory().protocols) {
      expect(await speak(stranger, addressOf(home.victim), protocol), protocol).toBe("refused");
    }
    await expectFriendServed(home);
  });

  it("closes the idle connection of a member that is removed", async () => {
    const home = await startHome({ networkKey });
    await expectFriendServed(home);
    home.roster.remove(home.friend.network.self);
    await until(() => home.friend.network.status().connections.length === 0);
    const { outcome } = await home.friend.network.dial({ peer: home.victim.network.self }, 3_000);
    expect(outcome).toBe("unreachable");
  });

  it("disconnects a dialler without the network key, having sent it only a nonce", async () => {
    const home = await startHome({ networkKey });
    const plain = await openSocket(home.victim);
    plain.socket.write("\x13/multistream/1.0.0\n\x07/noise\n");
    const half = await openSocket(home.victim);
    half.socket.write(randomBytes(43));
    const wrong = await openSocket(home.victim);
    wrong.socket.write(randomBytes(100));
    // A wrong message is refused at once, whereas the earlier, incomplete ones must time out.
    await wrong.closed;
    expect([plain, half].map(({ socket }) => socket.destroyed)).toEqual([false, false]);
    await Promise.all([plain.closed, half.closed]);
    for (const { received } of [plain, half]) expect(Buffer.concat(received)).toHaveLength(24);
    expect(Buffer.concat(wrong.received).length).toBeLessThanOrEqual(24);
    await expectFriendServed(home);
  });

  it("times out slow first messages on schedule, and serves others meanwhile", async () => {
    const home = await startHome({ networkKey });
    const callers = await Promise.all(Array.from({ length: 25 }, () => openSocket(home.victim)));
    const drip = setInterval(() => {
      for (const { socket } of callers) if (socket.writable) socket.write(randomBytes(1));
    }, 200);
    closers.push(() => clearInterval(drip));
    await expectFriendServed(home);
    await Promise.all(callers.map(({ closed }) => closed));
    // One byte is written per timer tick, and a busy machine only has fewer ticks. The timeout is 25 ticks.
    for (const { socket } of callers) expect(socket.bytesWritten).toBeLessThan(33);
    await expectFriendServed(home);
  });

  it("limits the unfinished handshakes of one host", async () => {
    const home = await startHome({ networkKey });
    const callers = await Promise.all(Array.from({ length: 146 }, () => openSocket(home.victim)));
    const openCount = () => callers.filter(({ socket }) => !socket.destroyed).length;
    await until(() => openCount() <= 128);
    expect(openCount()).toBe(128);
    await Promise.all(callers.map(({ closed }) => closed));
    await expectFriendServed(home);
  });

  it("leaves no protocol names readable on the wire", async () => {
    const home = await startHome({ networkKey });
    const seen: Buffer[] = [];
    const tap = createServer((socket) => {
      const inner = connect(Number(addressOf(home.victim).split("/")[4]), "127.0.0.1");
      for (const [from, to] of [
        [socket, inner],
        [inner, socket],
      ] as const) {
        from.on("data", (bytes: Buffer) => {
          seen.push(bytes);
          to.write(bytes);
        });
        from.on("error", () => undefined);
        from.on("close", () => to.destroy());
      }
    });
    await new Promise<void>((resolve) => tap.listen(0, "127.0.0.1", resolve));
    closers.push(() => tap.close());
    const port = (tap.address() as { port: number }).port;
    home.friend.addressBook.replace(home.victim.network.self, [`/ip4/127.0.0.1/tcp/${port}`]);
    const payload = new Uint8Array(300_000);
    const answer = await home.friend.network.request(home.victim.network.self, "test.echo", payload, {
      timeoutMs: 60_000,
    });
    expect(answer).toEqual(payload);
    const bytes = Buffer.concat(seen);
    for (const word of ["multistream", "noise", "yamux", "pi-controller"]) {
      expect(bytes.includes(word), word).toBe(false);
    }
  });
});

describe("libp2pRequests", () => {
  async function startPending() {
    const pending = await createTestRequests("pending");
    pending.network.handle("enrolment.hello", async ({ from }) => new TextEncoder().encode(from));
    await pending.network.start(new AbortController().signal);
    closers.push(() => pending.network.stop());
    return pending;
  }

  it("serves requests, and exposes only the request protocol", async () => {
    const pending = await startPending();
    const member = await createTestRequests("pending", []);
    await member.network.start(new AbortController().signal);
    closers.push(() => member.network.stop());
    member.addressBook.add(pending.network.self, pending.network.status().addresses);
    const answer = await member.network.request(pending.network.self, "enrolment.hello", new Uint8Array(), {
      timeoutMs: 60_000,
    });
    expect(new TextDecoder().decode(answer)).toBe(member.network.self);
    expect(pending.inventory()).toEqual({
      methods: ["enrolment.hello"],
      topics: [],
      protocols: ["/pi-controller/pending/request/1"],
    });
  });

  it("limits the connections per host, regardless of their peer ids", async () => {
    const listen = ["/ip4/127.0.0.1/tcp/0"];
    const pending = await createTestRequests("pending", listen, { maxConnectionsOfHost: 3 });
    await pending.network.start(new AbortController().signal);
    closers.push(() => pending.network.stop());
    const outcomes: string[] = [];
    for (let count = 0; count < 6; count++) {
      const { network } = await createTestRequests("pending", []);
      await network.start(new AbortController().signal);
      closers.push(() => network.stop());
      const { outcome } = await network.dial({ addresses: [addressOf(pending)] }, 60_000);
      outcomes.push(outcome);
    }
    expect(outcomes.filter((outcome) => outcome === "connected")).toHaveLength(3);
    expect(pending.network.status().connections).toHaveLength(3);
  });

  it("refuses gossip and libp2p's identify and ping protocols", async () => {
    const pending = await startPending();
    const stranger = await startStranger();
    const requests = "/pi-controller/pending/request/1";
    // Otherwise the peer would close the connection, at some point during the attempts below.
    await stranger.handle(requests, () => undefined);
    const others = [
      "/meshsub/1.2.0",
      "/meshsub/1.1.0",
      "/floodsub/1.0.0",
      "/pi-controller/pending/id/1.0.0",
      "/ipfs/id/1.0.0",
      "/ipfs/id/push/1.0.0",
      "/ipfs/ping/1.0.0",
      "/pi-controller/test/request/1",
    ];
    for (const protocol of others) {
      expect(await speak(stranger, addressOf(pending), protocol), protocol).toBe("refused");
    }
    expect(await speak(stranger, addressOf(pending), requests)).toBe("spoken");
  });
});
