// A peer at another site announces addresses that other machines have here.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import { createTestPeer, type TestPeer, until } from "../testing/libp2p-peer.ts";
import { withoutPeerId } from "./dial-plan.ts";

const KEY = new Uint8Array(32).fill(7);
const closers: (() => unknown)[] = [];
afterEach(() => Promise.all(closers.splice(0).map((close) => close())));

async function startPeer(): Promise<TestPeer> {
  const peer = await createTestPeer({ networkKey: KEY });
  await peer.network.start(new AbortController().signal);
  closers.push(() => peer.network.stop());
  return peer;
}

const addressOf = ({ network }: TestPeer) => withoutPeerId(network.status().addresses[0] ?? "");

async function serve(onSocket: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => {
    closers.push(() => socket.destroy());
    onSocket(socket.on("error", () => {}));
  });
  closers.push(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`;
}

/** An address at which nothing listens, on another host than the peers'. */
async function refusingAddress(): Promise<string> {
  return (await serve(() => {})).replace("127.0.0.1", "127.0.0.2");
}

/** Forwards connections to a peer, with a delay in each direction. */
function slowLinkTo(peer: TestPeer, delayMs: number): Promise<string> {
  return serve((near) => {
    const far = connect(Number(addressOf(peer).split("/")[4]), "127.0.0.1").on("error", () => {});
    closers.push(() => far.destroy());
    near.on("data", (data) => setTimeout(() => far.write(data), delayMs));
    far.on("data", (data) => setTimeout(() => near.write(data), delayMs));
  });
}

describe("a dial", () => {
  it.each<[string, () => Promise<string>]>([
    ["refuses", refusingAddress],
    ["belongs to another member", async () => addressOf(await startPeer())],
    ["belongs to another program", () => serve((socket) => socket.end("HTTP/1.1 400 Bad Request\r\n\r\n"))],
    ["is malformed", async () => "/ip4/127.0.0.1/tcp/none"],
  ])("reaches the peer, and remembers where, if its first address %s", async (_, lookAlike) => {
    const [here, there] = [await startPeer(), await startPeer()];
    const peer = there.network.self;
    here.addressBook.add(peer, [await lookAlike(), addressOf(there)]);
    expect(await here.network.dial({ peer }, 60_000)).toEqual({ outcome: "connected", peer });
    expect(here.addressBook.lastReachedOf(peer)).toBe(addressOf(there));
    expect(here.network.status().connections).toMatchObject([{ peer }]);
  });

  it("does not report a refusal at a look-alike address while the tunnel is down", async () => {
    const [here, there] = [await startPeer(), await startPeer()];
    const peer = there.network.self;
    here.addressBook.add(peer, [await refusingAddress()]);
    here.addressBook.reached(peer, await serve((socket) => socket.destroy()));
    expect(await here.network.dial({ peer }, 60_000)).toMatchObject({
      outcome: "unreachable",
      reason: expect.stringContaining("connection refused"),
    });
  });

  it("completes a handshake that takes longer than its timeout", async () => {
    const [here, there] = [await startPeer(), await startPeer()];
    const peer = there.network.self;
    here.addressBook.add(peer, [await slowLinkTo(there, 300)]);
    await here.network.dial({ peer }, 2_000);
    await until(() => here.network.status().connections.length === 1, 30_000);
  });
});
