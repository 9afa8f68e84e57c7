import { BlockList, isIPv4, isIPv6 } from "node:net";
import { plainAddress } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/**
 * Creates an address filter.
 *
 * @param cidrs networks such as `192.168.1.0/24` or `fd00::/8`, or single addresses. An empty list allows every
 *   address
 * @throws MeshError INVALID_ARGUMENT naming the invalid entry
 */
export function addressFilter(cidrs: readonly string[]): (address: string) => boolean {
  if (cidrs.length === 0) return () => true;
  const allowed = new BlockList();
  for (const cidr of cidrs) add(allowed, cidr);
  return (address) => {
    const plain = plainAddress(address);
    if (isIPv4(plain)) return allowed.check(plain, "ipv4");
    return isIPv6(plain) && allowed.check(plain, "ipv6");
  };
}

function add(list: BlockList, cidr: string): void {
  const [address = "", prefix, ...rest] = cidr.split("/");
  const family = isIPv4(address) ? "ipv4" : isIPv6(address) ? "ipv6" : undefined;
  const bits = family === "ipv4" ? 32 : 128;
  const length = prefix === undefined ? bits : /^\d{1,3}$/.test(prefix) ? Number(prefix) : Number.NaN;
  if (family === undefined || rest.length > 0 || !(length <= bits)) {
    throw new MeshError(
      "INVALID_ARGUMENT",
      `"${cidr}" is not a valid network, such as 192.168.1.0/24 or fd00::/8`,
    );
  }
  list.addSubnet(address, length, family);
}
