import type { Listener } from "@pi-controller/hosts";
import {
  type ClusterFilter,
  EARLIER_NODE_PORTS,
  type FirewallRules,
  type FirewallSettings,
  MAX_FILTERED_PORTS,
  type OfferedPort,
  type Opening,
  portsOf,
} from "./contract/rules.ts";

/** The ports and protocols that a node uses. */
export interface UsedNetwork {
  /** Null if the page is served only to the machine itself. */
  readonly page: { readonly port: number; readonly from: readonly string[] | null } | null;
  readonly meshPort: number;
  readonly mdns: boolean;
  /** Null unless the node is in a Kubernetes cluster. */
  readonly cluster: ClusterPlace | null;
  /** Addresses of the nodes with which it shares a virtual address (VRRP). */
  readonly addressPeers: readonly string[];
  readonly apps?: AppPorts | undefined;
}

/** The ports of Compose apps. */
export interface AppPorts {
  /** Those that their files publish to other machines, such as `8080/tcp`. */
  readonly published?: readonly string[];
  /** The TCP ports of the reverse proxy that serves their names. */
  readonly proxy: readonly number[];
  /** For backups and moves; null in a mesh without apps. */
  readonly transfer: number | null;
}

export interface ClusterPlace {
  readonly isServer: boolean;
  /** Whether somebody else has installed it. */
  readonly isAdopted?: boolean;
  /** Whether a template configures its K3s, which may move pod traffic to addresses that `others` lacks. */
  readonly hasTemplate?: boolean;
  /** 6443 by default. */
  readonly apiPort?: number;
  readonly podCidr: string;
  readonly serviceCidr: string;
  /** Those of its pods and Services. Only an adopted cluster can have any. */
  readonly ipv6Ranges?: readonly string[] | undefined;
  readonly flannelBackend: string;
  /** The other nodes, with all of their addresses. */
  readonly others: readonly { readonly isServer: boolean; readonly addresses: readonly string[] }[];
  /** The node ports of Services that it offers to other clusters, with the addresses of those clusters' nodes. */
  readonly offered?: readonly OfferedPort[];
}

const SSH = 22;
const KUBELET = 10_250;
const VXLAN = 8_472;
/** Whoever reaches it can send packets to any pod. */
const VXLAN_PORT: OfferedPort = { protocol: "udp", port: VXLAN, from: [] };
/** Ends the labels of an adopted cluster's openings. The stored rules have no other mark of them. */
const ADOPTED = " (adopted cluster)";
const NODE_PORTS = "Kubernetes NodePorts";

/**
 * Derives a node's rules from its settings and its network use.
 *
 * @param sshPorts the ports on which sshd listens
 * @param kept the rules in force. An adopted cluster keeps running once it is detached, so its openings are carried over
 */
export function rulesFor(
  settings: FirewallSettings,
  network: UsedNetwork,
  sshPorts: readonly number[],
  kept: FirewallRules | null = null,
): FirewallRules {
  const { addressPeers, apps, cluster, mdns, meshPort, page } = network;
  const kubernetes = cluster === null ? detachedRules(kept) : clusterRules(cluster, settings, kept);
  return {
    settings,
    openings: [
      ...(page === null ? [] : [open("Web UI and API", "tcp", page.port, page.from)]),
      open("Other nodes of the mesh", "tcp", meshPort),
      ...(mdns ? [open("Node discovery (mDNS)", "udp", 5_353)] : []),
      ...[...new Set([SSH, ...sshPorts])].map((port) => open("SSH", "tcp", port)),
      ...(addressPeers.length === 0
        ? []
        : [
            {
              what: "Virtual address (VRRP)",
              protocol: "vrrp",
              ports: null,
              from: sorted(addressPeers),
            } as const,
          ]),
      ...kubernetes.openings,
      ...(apps === undefined ? [] : appOpenings(apps)),
      ...settings.ports.map((added): Opening => {
        const protocol = added.endsWith("udp") ? "udp" : "tcp";
        return { what: "Added by an admin", protocol, ports: portsOf(added), from: null };
      }),
    ],
    pods: kubernetes.pods,
  };
}

/** New settings decide anew who reaches the NodePorts of an adopted cluster, and close the ports of a detached one that is gone. */
export function keptWithNewSettings(
  kept: FirewallRules | null,
  listeners: readonly Listener[],
): FirewallRules | null {
  const hasKubelet = listeners.some(({ port, protocol }) => protocol === "tcp" && port === KUBELET);
  return (
    kept && {
      ...kept,
      openings: kept.openings.filter(({ what }) => hasKubelet && what !== EARLIER_NODE_PORTS),
    }
  );
}

/**
 * Derives the filter for a cluster's pod network and offers. A port that an admin has added to the firewall stays open to all, for callers behind NAT.
 *
 * @param lingering ports that were offered, and may still be open
 */
export function clusterFilterFor(
  {
    flannelBackend,
    ipv6Ranges = [],
    isAdopted = false,
    offered = [],
    others,
    podCidr,
    serviceCidr,
  }: ClusterPlace,
  settings: FirewallSettings | undefined,
  {
    gateways,
    lingering,
  }: { readonly gateways: readonly string[]; readonly lingering: readonly OfferedPort[] },
): ClusterFilter {
  const isAdded = ({ port, protocol }: OfferedPort): boolean =>
    settings?.ports.some((added) => {
      const [first, last] = portsOf(added);
      return added.endsWith(protocol) && first <= port && port <= last;
    }) === true;
  const current = flannelBackend === "vxlan" ? [VXLAN_PORT, ...offered] : offered;
  const ports = [...current, ...lingering.filter((old) => !current.some((each) => isSame(each, old)))]
    .filter((each) => !isAdded(each))
    .slice(0, MAX_FILTERED_PORTS)
    .map((each) => ({ ...each, from: sorted(each.from) }));
  const cluster = sorted([podCidr, ...ipv6Ranges, ...others.flatMap(({ addresses }) => addresses)]);
  return {
    ports,
    ranges: [podCidr, serviceCidr, ...ipv6Ranges],
    cluster,
    gateways: sorted(gateways),
    isAdopted,
  };
}

/**
 * The filter of a node that is in no cluster any more. A detached cluster keeps running: nobody can tell which of its offered
 * ports are still open, and its pod network has to admit nodes that this one will never hear of.
 */
export function leftoverFilter(stored: ClusterFilter): ClusterFilter | null {
  const ports = stored.ports.filter((each) => !isSame(each, VXLAN_PORT));
  return stored.isAdopted && ports.length > 0 ? { ...stored, ports, ranges: [] } : null;
}

function isSame(one: OfferedPort, other: OfferedPort): boolean {
  return one.port === other.port && one.protocol === other.protocol;
}

type ClusterRules = Pick<FirewallRules, "openings" | "pods">;

function clusterRules(
  cluster: ClusterPlace,
  settings: FirewallSettings,
  kept: FirewallRules | null,
): ClusterRules {
  const suffix = cluster.isAdopted ? ADOPTED : "";
  // NodePorts are filtered only in a cluster, so an adoption would cut off their clients.
  const wereOpen = kept?.pods.length === 0 || kept?.openings.some(({ what }) => what === EARLIER_NODE_PORTS);
  return {
    openings: [
      ...k3sOpenings(cluster, settings).map((opening) => ({ ...opening, what: opening.what + suffix })),
      ...(cluster.isAdopted && wereOpen ? nodePortOpenings(EARLIER_NODE_PORTS, null) : []),
      ...serviceOpenings(cluster, settings),
    ],
    pods: [cluster.podCidr],
  };
}

function detachedRules(kept: FirewallRules | null): ClusterRules {
  const openings =
    kept?.openings.filter(({ what }) => what.endsWith(ADOPTED) || what === EARLIER_NODE_PORTS) ?? [];
  return { openings, pods: kept === null || openings.length === 0 ? [] : kept.pods };
}

function appOpenings({ proxy, published = [], transfer }: AppPorts): readonly Opening[] {
  return [
    ...proxy.map((port) => open("Apps by name", "tcp", port)),
    ...(transfer === null ? [] : [open("Backups and moves of apps", "tcp", transfer)]),
    ...(["tcp", "udp"] as const).flatMap((protocol) => {
      const ports = published.filter((port) => port.endsWith(protocol)).map((port) => portsOf(port)[0]);
      return rangesOf(ports).map((range) => open("Published by an app", protocol, range));
    }),
  ];
}

/** Joins consecutive ports, because Docker lists each port of a range. */
function rangesOf(ports: readonly number[]): [number, number][] {
  const ranges: [number, number][] = [];
  for (const port of ports.toSorted((one, other) => one - other)) {
    const last = ranges.at(-1);
    if (last !== undefined && port <= last[1] + 1) last[1] = port;
    else ranges.push([port, port]);
  }
  return ranges;
}

/** From K3s' documentation, "Inbound Rules for K3s Nodes". */
function k3sOpenings(
  { apiPort = 6_443, flannelBackend, isServer, others }: ClusterPlace,
  { nodePorts }: FirewallSettings,
): readonly Opening[] {
  const addresses = sorted(others.flatMap((other) => other.addresses));
  const servers = sorted(others.filter((other) => other.isServer).flatMap((other) => other.addresses));
  return [
    ...(isServer ? [open("Kubernetes API", "tcp", apiPort)] : []),
    ...(isServer
      ? among(servers, (from) => [open("Kubernetes datastore (etcd)", "tcp", [2_379, 2_380], from)])
      : []),
    ...among(addresses, (from) => [
      open("Kubelet", "tcp", KUBELET, from),
      ...(flannelBackend === "vxlan" ? [open("Pod network (VXLAN)", "udp", VXLAN, from)] : []),
      ...(flannelBackend === "wireguard-native"
        ? [open("Pod network (WireGuard)", "udp", [51_820, 51_821], from)]
        : []),
      ...(nodePorts ? [] : nodePortOpenings(NODE_PORTS, from)),
    ]),
  ];
}

function serviceOpenings(
  { offered = [] }: ClusterPlace,
  { nodePorts }: FirewallSettings,
): readonly Opening[] {
  if (nodePorts) return nodePortOpenings(NODE_PORTS, null);
  return offered.flatMap(({ from: callers, port, protocol }) =>
    among(sorted(callers), (from) => [open("Service offered to another cluster", protocol, port, from)]),
  );
}

function nodePortOpenings(what: string, from: readonly string[] | null): readonly Opening[] {
  return (["tcp", "udp"] as const).map((protocol) => open(what, protocol, [30_000, 32_767], from));
}

function among(
  from: readonly string[],
  openings: (from: readonly string[]) => readonly Opening[],
): readonly Opening[] {
  return from.length === 0 ? [] : openings(from);
}

function open(
  what: string,
  protocol: "tcp" | "udp",
  port: number | readonly [number, number],
  from: readonly string[] | null = null,
): Opening {
  const ports: [number, number] = typeof port === "number" ? [port, port] : [...port];
  return { what, protocol, ports, from: from === null ? null : [...from] };
}

/** Sorted, so that equal rules give equal text. */
function sorted(addresses: readonly string[]): string[] {
  return [...new Set(addresses)].sort();
}

/** The listeners that the rules would block. DHCP is always allowed. */
export function closedBy({ openings }: FirewallRules, listeners: readonly Listener[]): readonly Listener[] {
  return listeners.filter(
    ({ port, protocol }) =>
      !(protocol === "udp" && (port === 68 || port === 546)) &&
      !openings.some(
        ({ ports, protocol: opened, what }) =>
          what !== EARLIER_NODE_PORTS &&
          opened === protocol &&
          ports !== null &&
          ports[0] <= port &&
          port <= ports[1],
      ),
  );
}
