import type { NetworkInterfaceInfo } from "node:os";
import { homeDomains } from "@pi-controller/schema";

/** The names and addresses at which this machine is reachable. Each list is deduplicated and sorted best first. */
export interface MachineNames {
  /** Names known to resolve now, such as `pi-a.local`. */
  readonly answered: readonly string[];
  /** The host name, and the names that routers, resolvers and mDNS may derive from it. */
  readonly likely: readonly string[];
  /** IPv4, unique-local IPv6, then global IPv6, each with wired before Wi-Fi. Excludes loopback and link-local. */
  readonly addresses: readonly string[];
  /** IP addresses on host-internal networks, such as container bridges. */
  readonly innerAddresses: readonly string[];
}

export interface NameSources {
  readonly hostName: string;
  /** The name that Avahi publishes, such as `pi-a-2.local` if `pi-a` is taken; undefined if Avahi is not running. */
  readonly mdnsName: string | undefined;
  /** From /etc/resolv.conf. */
  readonly searchDomains: readonly string[];
  readonly interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;
}

/** Interfaces between this machine and its own containers and virtual machines. */
const INNER = /^(br-|cali|cni|docker|flannel|kube|lxc|lxdbr|podman|veth(?!0$)|virbr)/;
/** Wired, then wireless, then the rest: the order in which users are most likely to reach them. */
const USUAL = [/^(eth|en)/, /^wl/];

/** Derives all names and addresses of a machine, without I/O. */
export function machineNames(sources: NameSources): MachineNames {
  const hostName = plain(sources.hostName);
  const [label = ""] = hostName.split(".");
  const answered = sources.mdnsName === undefined ? [] : [plain(sources.mdnsName)];
  // If mDNS renamed this machine, `<hostname>.local` belongs to another one.
  const domains = [...sources.searchDomains.map(plain), ...homeDomains].filter(
    (domain) => domain !== "local" || answered.length === 0,
  );
  const likely = label === "" ? [] : [...domains.map((domain) => `${label}.${domain}`), hostName, label];
  const addresses = Object.entries(sources.interfaces)
    .sort(([one], [other]) => rank(one) - rank(other))
    .flatMap(([name, infos]) => (infos ?? []).map((info) => ({ ...info, isInner: INNER.test(name) })))
    .filter(({ internal, address }) => !internal && !/^(127\.|::1$|fe80:)/i.test(address))
    .sort((one, other) => reach(one.address) - reach(other.address));
  const where = (isInner: boolean) =>
    unique(addresses.filter((info) => info.isInner === isInner).map(({ address }) => address));
  return {
    answered,
    likely: unique(likely).filter((name) => !answered.includes(name)),
    addresses: where(false),
    innerAddresses: where(true),
  };
}

/** IPv4 first (most widely reachable), then unique-local IPv6 (covered by certificates), then global IPv6. */
function reach(address: string): number {
  if (!address.includes(":")) return 0;
  return /^f[cd]/i.test(address) ? 1 : 2;
}

function rank(interfaceName: string): number {
  const place = USUAL.findIndex((usual) => usual.test(interfaceName));
  return place < 0 ? USUAL.length : place;
}

function plain(name: string): string {
  return name.toLowerCase().replace(/^\.+|\.+$/g, "");
}

function unique(names: readonly string[]): string[] {
  return [...new Set(names)];
}
