import { isLoopback } from "@pi-controller/runtime";
import type { UsedNetwork } from "./rules.ts";

/** The peer's settings that decide who must be able to reach it. */
interface ListenSettings {
  readonly listen: readonly string[];
  /** The networks that may use the API; empty for all. */
  readonly allowFrom: readonly string[];
  readonly mdns: boolean;
}

/** The ports that the firewall must open for the peer itself, and for whom. */
export function peerPorts(
  { allowFrom, listen, mdns }: ListenSettings,
  { meshPort, port }: { readonly meshPort: number; readonly port: number },
): Pick<UsedNetwork, "mdns" | "meshPort" | "page"> {
  const from = allowFrom.length === 0 ? null : allowFrom;
  return { page: listen.every(isLoopback) ? null : { port, from }, meshPort, mdns };
}
