// Chooses subnets for apps' networks. Docker's own choice takes a /16 each, and knows nothing of a cluster's ranges.
import { hash } from "node:crypto";
import { isIPv4 } from "node:net";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { networksOverlap } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/** The first two bytes of each /16. Many apps trust 172.16.0.0/12 as the range of their proxy, so that comes first. */
const POOLS = ["172.27", "172.26", "10.203"];
const SUBNETS_IN_POOL = 256;
/** Shorter prefixes are a VPN's way to take all traffic, and no network. */
const MIN_PREFIX_LENGTH = 8;

/** The IPv4 networks that the node reaches without Docker, in CIDR notation. */
export async function listRoutes(access: RootAccess): Promise<readonly string[]> {
  const output = await runChecked(access, "ip", ["-4", "-json", "route", "show", "table", "all"]);
  const routes = JSON.parse(output || "[]") as readonly {
    readonly dst: string;
    readonly dev?: string;
    readonly table?: string;
  }[];
  return routes
    .filter(
      ({ dev = "", dst, table }) =>
        table !== "local" && !/^(?:docker0|br-[0-9a-f]{12})$/.test(dev) && isIpv4Network(dst),
    )
    .map(({ dst }) => (dst.includes("/") ? dst : `${dst}/32`));
}

export function isIpv4Network(text: string): boolean {
  const [address = "", prefixLength = "32"] = text.split("/");
  return isIPv4(address) && Number(prefixLength) >= MIN_PREFIX_LENGTH;
}

/**
 * Chooses a /24 for a network. The search starts at a place that depends on the name, so that apps that are installed
 * at the same time are unlikely to get the same one.
 *
 * @param taken IPv4 addresses or subnets in CIDR notation
 * @throws MeshError RESOURCE_EXHAUSTED
 */
export function chooseSubnet(network: string, taken: readonly string[]): string {
  const start = hash("sha256", network, "buffer").readUInt8(0);
  const subnet = POOLS.flatMap((pool) =>
    Array.from(
      { length: SUBNETS_IN_POOL },
      (_, index) => `${pool}.${(start + index) % SUBNETS_IN_POOL}.0/24`,
    ),
  ).find((candidate) => !taken.some((other) => networksOverlap(candidate, other)));
  if (subnet !== undefined) return subnet;
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `No subnet is free for network ${network}. Set one in the Compose file`,
  );
}
