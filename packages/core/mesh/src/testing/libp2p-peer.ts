import { generateKeyPair } from "@libp2p/crypto/keys";
import { type Clock, type Logger, silentLogger, systemClock } from "@pi-controller/runtime";
import { AddressBook } from "../address-book.ts";
import { type ConnectionGater, type Introduction, openGater } from "../gating/ports.ts";
import { libp2pNetwork, libp2pRequests } from "../libp2p/libp2p-network.ts";
import type { Gossip, Network, NetworkInventory } from "../network.ts";
import type { Circuits } from "../relay/ports.ts";

export interface TestPeer {
  readonly network: Network;
  readonly gossip: Gossip;
  readonly circuits: Circuits;
  readonly addressBook: AddressBook;
  inventory(): NetworkInventory;
}

/** A peer on loopback, for tests; not started. */
export async function createTestPeer(
  options: {
    meshName?: string;
    listen?: readonly string[];
    logger?: Logger;
    gater?: ConnectionGater;
    introduction?: Introduction | undefined;
    networkKey?: Uint8Array;
    clock?: Clock;
    maxConnections?: number;
  } = {},
): Promise<TestPeer> {
  const addressBook = new AddressBook();
  const ports = libp2pNetwork(
    {
      privateKey: await generateKeyPair("Ed25519"),
      addressBook,
      clock: options.clock ?? systemClock(),
      gater: options.gater ?? openGater,
      introduction: options.introduction,
      networkKey: options.networkKey,
      logger: options.logger ?? silentLogger,
    },
    {
      listen: options.listen ?? ["/ip4/127.0.0.1/tcp/0"],
      meshName: options.meshName ?? "test",
      maxConnections: options.maxConnections ?? 50,
    },
  );
  return { ...ports, addressBook };
}

/** A requests-only peer on loopback, for tests; not started. */
export async function createTestRequests(
  meshName: string,
  listen: readonly string[] = ["/ip4/127.0.0.1/tcp/0"],
  limits: { readonly maxConnectionsOfHost?: number } = {},
): Promise<Omit<TestPeer, "circuits" | "gossip">> {
  const addressBook = new AddressBook();
  const ports = libp2pRequests(
    {
      privateKey: await generateKeyPair("Ed25519"),
      addressBook,
      clock: systemClock(),
      gater: openGater,
      logger: silentLogger,
    },
    { listen, meshName, maxConnections: 50, ...limits },
  );
  return { ...ports, addressBook };
}

/** Waits until the condition holds. */
export async function until(condition: () => boolean, timeoutMs = 60_000): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  while (!condition()) {
    if (performance.now() > endMs) throw new Error("Timed out waiting for a condition");
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}
