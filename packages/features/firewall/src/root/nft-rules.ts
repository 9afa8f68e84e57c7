import {
  type ClusterFilter,
  EARLIER_NODE_PORTS,
  type FirewallRules,
  type Opening,
} from "../contract/rules.ts";

/** Our own table. K3s, Docker and admins use others. */
export const TABLE = "inet pi_controller";
/** Deletes the table within the same transaction, whether or not it exists. */
export const WITHOUT_TABLE = `table ${TABLE}\ndelete table ${TABLE}\n`;
/** A table of its own, so that trials and turning the firewall off leave it alone. */
const CLUSTER_TABLE = "inet pi_controller_cluster";
/** Kubernetes' default range. */
const NODE_PORTS = "30000-32767";
/** Docker's default bridge, and those of other networks: `br-` and a hexadecimal id. That spares the owner's `br-lan`. */
const DOCKER_BRIDGES = ["docker*", ..."0123456789abcdef".split("").map((digit) => `br-${digit}*`)];
/** Docker's first choice for its networks. A bridge outside it may be the owner's own, such as `br-eth0`. */
const DOCKER_ADDRESSES = "172.16.0.0/12";
/**
 * The interfaces on which neighbours arrive. Listing the others instead would cut off the pods of an unknown network plug-in,
 * containers on the node, and a VPN that the owner runs on it.
 */
const LAN_INTERFACES = ["eth*", "en*", "wl*", "usb*", "bond*", "vlan*", "br0", "br-lan"];
export const DOCKER_CHAIN = "chain docker_ports";

/**
 * Renders the rules as one nft(8) transaction. A packet must pass all tables, so what other tables block stays blocked.
 *
 * NodePort traffic is forwarded to pods and never reaches `input`, so it is filtered before Kubernetes sees it.
 */
export function firewallText(rules: FirewallRules, { filtersDocker = true } = {}): string {
  const { openings, pods, settings } = rules;
  const hasOpenNodePorts = settings.nodePorts || openings.some(({ what }) => what === EARLIER_NODE_PORTS);
  return `${WITHOUT_TABLE}
table ${TABLE} {
  chain allowed {
${lines(allowedBy(rules, "dport"))}  }

  chain input {
    type filter hook input priority filter; policy drop;
    ct state established,related accept comment "what this machine has begun, or let in"
    iifname "lo" accept
    ip protocol igmp accept
    icmp type { destination-unreachable, echo-request, time-exceeded, parameter-problem } accept
    icmpv6 type { destination-unreachable, packet-too-big, time-exceeded, parameter-problem, echo-request } accept
    icmpv6 type { nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert } accept
    icmpv6 type { mld-listener-query, mld-listener-report, mld2-listener-report } accept
    udp dport 68 accept comment "DHCP"
    ip6 saddr fe80::/10 udp dport 546 accept comment "DHCPv6"
    jump allowed
  }
${hasOpenNodePorts || pods.length === 0 ? "" : NODE_PORT_CHAIN}${filtersDocker ? dockerChains(rules) : ""}}
`;
}

/**
 * Docker rewrites the destination of a published port and forwards the packet, so only the connection's original port can be
 * matched. A drop here is final with both of Docker's backends, and unlike `DOCKER-USER` this chain exists before Docker starts.
 * See https://docs.docker.com/engine/network/firewall-nftables/.
 *
 * Before version 28, Docker also accepts a packet that a neighbour has routed straight to a container's address.
 */
function dockerChains(rules: FirewallRules): string {
  return `
  ${DOCKER_CHAIN} {
    type filter hook forward priority filter; policy accept;
    ct state established,related accept
    iifname "docker*" accept
    iifname "br-*" accept
${lines(DOCKER_BRIDGES.map((name) => `oifname "${name}" jump to_containers`))}  }

  chain to_containers {
    ct status dnat jump published
    ip daddr ${DOCKER_ADDRESSES} drop
  }

  chain published {
${lines(allowedBy(rules, "original"))}    drop
  }
`;
}

/**
 * Renders the cluster filter as one transaction. It judges every packet of a caller, and not only the first, so that
 * a connection does not outlast its caller's admission. It comes before Kubernetes rewrites destinations, so a packet for a
 * NodePort, hostPort or LoadBalancer is not yet addressed to a pod.
 *
 * @param filter null removes it
 */
export function clusterFilterText(filter: ClusterFilter | null): string {
  const removal = `table ${CLUSTER_TABLE}\ndelete table ${CLUSTER_TABLE}\n`;
  if (filter === null) return removal;
  const rules = filter.ports.flatMap(({ from, port, protocol }) => [
    ...rulesOf({ what: "The other cluster", protocol, ports: [port, port], from: [...from] }, "dport"),
    `${protocol} dport ${port} jump own_cluster`,
  ]);
  const routed = filter.ranges.flatMap((range) =>
    LAN_INTERFACES.map(
      (name) => `${range.includes(":") ? "ip6" : "ip"} daddr ${range} iifname "${name}" jump routed`,
    ),
  );
  return `${removal}
table ${CLUSTER_TABLE} {
  chain own_cluster {
${lines(sourcesOf([...new Set([...filter.cluster, ...filter.gateways])]).map((source) => `${source} accept`))}    drop
  }

  chain routed {
    fib daddr . iif type { local, broadcast } return comment "the LAN's own range may overlap"
    jump own_cluster
  }

  chain filtered_ports {
    type filter hook prerouting priority mangle; policy accept;
    iifname "lo" accept
    ct direction reply accept
${lines(routed)}    fib daddr type != local accept
${lines(rules)}  }
}
`;
}

function lines(rules: readonly string[]): string {
  return rules.map((rule) => `    ${rule}\n`).join("");
}

/** Which port to match: the packet's, or the one that its connection was opened to. */
type PortMatch = "dport" | "original";

function allowedBy({ openings, pods }: FirewallRules, port: PortMatch): string[] {
  return [
    ...pods.map((network) => `ip saddr ${network} accept comment "pods"`),
    ...openings
      .filter(({ what }) => what !== EARLIER_NODE_PORTS)
      .flatMap((opening) => rulesOf(opening, port)),
  ];
}

const NODE_PORT_CHAIN = `
  chain node_ports {
    type filter hook prerouting priority mangle; policy accept;
    iifname "lo" accept
    ct state established,related accept
    fib daddr type local meta l4proto { tcp, udp } th dport ${NODE_PORTS} jump closed_node_ports
  }

  chain closed_node_ports {
    jump allowed
    drop
  }
`;

/** One rule for each address family in the opening. */
function rulesOf({ from, ports, protocol, what }: Opening, port: PortMatch): readonly string[] {
  const range = ports?.[0] === ports?.[1] ? `${ports?.[0]}` : ports?.join("-");
  const selector = port === "dport" ? `${protocol} dport` : `meta l4proto ${protocol} ct original proto-dst`;
  const match = protocol === "vrrp" ? "meta l4proto 112" : `${selector} ${range}`;
  const end = `${match} accept comment "${what}"`;
  return from === null ? [end] : sourcesOf(from).map((source) => `${source} ${end}`);
}

/** One match for each address family. */
function sourcesOf(from: readonly string[]): string[] {
  const families = [
    ["ip", from.filter((network) => !network.includes(":"))],
    ["ip6", from.filter((network) => network.includes(":"))],
  ] as const;
  return families.flatMap(([family, networks]) =>
    networks.length === 0 ? [] : [`${family} saddr { ${networks.join(", ")} }`],
  );
}
