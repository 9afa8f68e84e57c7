import { AddressBook, type Network, openGater } from "@pi-controller/mesh";
import { libp2pRequests, temporaryKey } from "@pi-controller/mesh/libp2p";
import type { Component } from "../context.ts";
import { resolveAddress } from "./addresses.ts";

type Components = ReturnType<Component>;

const MAX_CONNECTIONS = 2;
const LOOK_TIMEOUT_MS = 3_000;

/** Opens a dial-only network with a temporary identity, for talking to unclaimed peers. */
export async function openPendingNetwork(components: Components): Promise<Network> {
  const { network } = libp2pRequests(
    {
      ...components,
      privateKey: await temporaryKey(),
      addressBook: new AddressBook(),
      gater: openGater,
    },
    { listen: [], meshName: "pending", maxConnections: MAX_CONNECTIONS },
  );
  await network.start(new AbortController().signal);
  return network;
}

/** Whether an unclaimed peer answers at the address. */
export async function isPendingAt(address: string, components: Components): Promise<boolean> {
  const addresses = await resolveAddress(address);
  if (addresses.length === 0) return false;
  const network = await openPendingNetwork(components);
  try {
    return (await network.dial({ addresses }, LOOK_TIMEOUT_MS)).outcome === "connected";
  } finally {
    await network.stop();
  }
}
