import type { FirewallRules, Opening } from "../contract/rules.ts";

/** Our own table. K3s, Docker and admins use others. */
export const TABLE = "inet pi_controller";
/** Deletes the table within the same transaction, whether or not it exists. */
export const WITHOUT_TABLE = `table ${TABLE}\ndelete table ${TABLE}\n`;
/** Kubernetes' default range. */
const NODE_PORTS = "30000-32767";

/**
 * Renders the rules as one nft(8) transaction. A packet must pass all tables, so what other tables block stays blocked.
 *
 * NodePort traffic is forwarded to pods and never reaches `input`, so it is filtered before Kubernetes sees it.
 */
export function firewallText({ openings, pods, settings }: FirewallRules): string {
  const allowed = [
    ...pods.map((network) => `ip saddr ${network} accept comment "pods"`),
    ...openings.flatMap(rulesOf),
  ];
  return `${WITHOUT_TABLE}
table ${TABLE} {
  chain allowed {
${allowed.map((rule) => `    ${rule}\n`).join("")}  }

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
${settings.nodePorts || pods.length === 0 ? "" : NODE_PORT_CHAIN}}
`;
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
function rulesOf({ from, ports, protocol, what }: Opening): readonly string[] {
  const range = ports?.[0] === ports?.[1] ? `${ports?.[0]}` : ports?.join("-");
  const match = protocol === "vrrp" ? "meta l4proto 112" : `${protocol} dport ${range}`;
  const end = `${match} accept comment "${what}"`;
  if (from === null) return [end];
  const families = [
    ["ip", from.filter((network) => !network.includes(":"))],
    ["ip6", from.filter((network) => network.includes(":"))],
  ] as const;
  return families.flatMap(([family, networks]) =>
    networks.length === 0 ? [] : [`${family} saddr { ${networks.join(", ")} } ${end}`],
  );
}
