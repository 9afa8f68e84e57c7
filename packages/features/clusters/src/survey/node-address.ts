import type { HostFacts } from "@pi-controller/hosts";

export type NodeAddress = HostFacts["addresses"][number];

export interface AddressChoice {
  /** The interface that the user chose; by default, that of the default route. */
  readonly interface?: string | undefined;
  /** The address that K3s was last configured with. */
  readonly address?: string | null;
}

/**
 * Picks the IPv4 address and the interface at which a cluster's other nodes reach a machine. The choice names an interface
 * instead of a range, so it still holds behind a new router.
 *
 * @returns undefined if that interface has no IPv4 address: an unplugged cable must not move the cluster to Wi-Fi
 */
export function nodeAddress(
  { addresses, defaultRoute }: Pick<HostFacts, "addresses" | "defaultRoute">,
  choice: AddressChoice,
): NodeAddress | undefined {
  const name = choice.interface ?? defaultRoute;
  const usable = addresses.filter((it) => it.interface === name && !it.address.includes(":"));
  return (
    usable.find(({ address }) => address === choice.address) ??
    // Floating addresses, such as kube-vip's, are /32, and are listed first after a new DHCP lease.
    usable.find(({ prefixLength }) => prefixLength !== 32) ??
    usable[0]
  );
}
