// libp2p nodes for testing which requests peers must refuse.
import { noise } from "@libp2p/noise";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { AddressBook, type Gossip, type Introduction, type Network, openGater } from "@pi-controller/mesh";
import { libp2pNetwork, temporaryKey } from "@pi-controller/mesh/libp2p";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { createLibp2p, type Libp2p } from "libp2p";
import type { Cleanup } from "./peer-process.ts";

/** For dials and requests. It is long enough that a busy machine is not mistaken for a refusal. */
export const STRANGER_TIMEOUT_MS = 30_000;

type PrivateKey = Awaited<ReturnType<typeof temporaryKey>>;

export interface StrangerOptions {
  /** The stream protocols that it speaks are named after it: `mesh` of members, `pending` of unclaimed peers. */
  readonly meshName?: "mesh" | "pending";
  /** The key of the network cipher; none when left out. */
  readonly networkKey?: Uint8Array;
  /** Its identity; an unknown one by default. */
  readonly privateKey?: PrivateKey;
  readonly introduction?: Introduction;
}

export interface Stranger {
  readonly network: Network;
  readonly gossip: Gossip;
  readonly addressBook: AddressBook;
  /** Names of all stream protocols that a node of this mesh name speaks. */
  readonly protocols: readonly string[];
}

/** Starts a node that supports all peer protocols and accepts every connection. */
export async function startStranger(cleanup: Cleanup, options: StrangerOptions = {}): Promise<Stranger> {
  const addressBook = new AddressBook();
  const { introduction, networkKey } = options;
  const ports = libp2pNetwork(
    {
      privateKey: options.privateKey ?? (await temporaryKey()),
      addressBook,
      clock: systemClock(),
      gater: openGater,
      logger: silentLogger,
      ...(introduction === undefined ? {} : { introduction: withEmptySignOfLife(introduction) }),
      networkKey,
    },
    { listen: ["/ip4/127.0.0.1/tcp/0"], meshName: options.meshName ?? "mesh", maxConnections: 20 },
  );
  const { network, gossip } = ports;
  await network.start(new AbortController().signal);
  cleanup.add(() => network.stop());
  return { network, gossip, addressBook, protocols: ports.inventory().protocols };
}

/** A member closes a connection whose peer refuses to give a sign of life, but only ignores an invalid one. */
function withEmptySignOfLife(introduction: Introduction): Introduction {
  return {
    introduce: (peer, ask) => introduction.introduce(peer, ask),
    answer: async (peer, payload) =>
      Buffer.from(payload).includes('"kind":"sign-of-life"')
        ? Buffer.from("{}")
        : introduction.answer(peer, payload),
  };
}

/** A plain libp2p node with none of our protocols. */
export async function startBareNode(cleanup: Cleanup): Promise<Libp2p> {
  const node = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false },
  });
  cleanup.add(() => node.stop());
  return node;
}

/** Like `speak`, but retries when it cannot connect. */
export async function speakPatiently(
  node: Libp2p,
  address: Parameters<Libp2p["dial"]>[0],
  protocol: string,
): Promise<Spoken> {
  let heard: Spoken = "no connection";
  // A peer takes few connections a second from one address, and resets the rest.
  for (let attempt = 0; heard === "no connection" && attempt < ATTEMPTS; attempt++) {
    if (attempt > 0) await new Promise((wake) => setTimeout(wake, PAUSE_MS));
    heard = await speak(node, address, protocol);
  }
  return heard;
}

export type Spoken = "spoken" | "unknown protocol" | "no connection";
const ATTEMPTS = 4;
const PAUSE_MS = 1_000;

/** The result of opening a protocol's stream on a new connection. */
export async function speak(
  node: Libp2p,
  address: Parameters<Libp2p["dial"]>[0],
  protocol: string,
): Promise<Spoken> {
  // A peer may close the connection after a request for an unsupported protocol.
  await Promise.all(node.getConnections().map((connection) => connection.close().catch(() => undefined)));
  const signal = AbortSignal.timeout(STRANGER_TIMEOUT_MS);
  const connection = await node.dial(address, { signal, force: true }).catch(() => undefined);
  if (connection === undefined) return "no connection";
  try {
    await connection.newStream(protocol, { signal });
    return "spoken";
  } catch (error) {
    const isUnknown = error instanceof Error && error.name === "UnsupportedProtocolError";
    return isUnknown ? "unknown protocol" : "no connection";
  } finally {
    connection.abort(new Error("heard enough"));
  }
}
