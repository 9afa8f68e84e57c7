import { askPeer, type Network } from "@pi-controller/mesh";
import type { AppBackupsComponents } from "./app-backups.ts";
import type { Keeper } from "./keeper.ts";
import { closeMethod, openMethod } from "./methods.ts";

/** The keeper may first have to log in to a slow server, or finish another node's request. */
export const KEEPER_REQUEST = { timeoutMs: 180_000 };

/** Sends the requests to a keeper, which may be this node. */
export function keeperClient(
  network: Pick<Network, "request" | "self">,
  ownKeeper: () => Promise<Pick<Keeper, "close" | "open">>,
): AppBackupsComponents["keepers"] {
  return {
    open: async (node, input) =>
      node === network.self
        ? (await ownKeeper()).open(input, node)
        : askPeer(network, node, openMethod, input, KEEPER_REQUEST),
    close: async (node, input) =>
      node === network.self
        ? (await ownKeeper()).close(input)
        : askPeer(network, node, closeMethod, input, KEEPER_REQUEST),
  };
}
