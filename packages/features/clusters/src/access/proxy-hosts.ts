import { isIP } from "node:net";
import { homeLabelOf, MESH_HOST_NAME } from "@pi-controller/schema";

/** How a client reaches one server. */
export interface DirectRoute {
  /** The name or address that the client uses, without brackets. */
  readonly host: string;
  /** The address at which the other nodes reach that server. */
  readonly address: string;
}

/** Whether the host may lead through a router or a VPN's gateway, which need not pass on the peer's port. */
export function isOutsideName(host: string): boolean {
  return isIP(host) === 0 && host.includes(".") && homeLabelOf(host) === undefined;
}

/** The hosts that move between nodes and are within reach of a client that can use the direct route. Best first. */
export function sharedHosts({ address, host }: DirectRoute, virtualAddress: string | undefined): string[] {
  // Any other address or name of the server may be on a VPN.
  const isOnSameNetwork = host === address || homeLabelOf(host) !== undefined;
  return [
    ...(virtualAddress !== undefined && isOnSameNetwork ? [virtualAddress] : []),
    // Go's own resolver, which the Linux builds of kubectl use, has no mDNS. So this is never the default.
    ...(host.endsWith(".local") ? [MESH_HOST_NAME] : []),
  ];
}
