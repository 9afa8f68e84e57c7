import type { HostFacts } from "@pi-controller/hosts";
import { networksOverlap } from "@pi-controller/runtime";
import type { NodeFinding, PlannedNode } from "../contract/index.ts";
import { type AddressChoice, type NodeAddress, nodeAddress } from "./node-address.ts";

export interface NetworkIntention extends Pick<AddressChoice, "interface"> {
  /** The address of one of the cluster's servers, if it is known. */
  readonly serverAddress?: string | undefined;
}

type Network = NonNullable<PlannedNode["networks"]>[number];

/** Keeps advice within its length limit. */
const MAX_SUGGESTIONS = 4;

/** The interfaces that a cluster could use on a machine. */
export function networksOf(facts: HostFacts, choice: AddressChoice): Network[] {
  const used = nodeAddress(facts, choice);
  return [...new Set(facts.addresses.map((it) => it.interface))]
    .flatMap((name) => nodeAddress(facts, { interface: name }) ?? [])
    .map((it) => ({
      interface: it.interface,
      address: it.address,
      isWireless: it.isWireless,
      isUsed: it === used,
    }));
}

/** Checks the network over which a machine would reach the cluster's other nodes. */
export function networkFindings(facts: HostFacts, intention: NetworkIntention): readonly NodeFinding[] {
  return [...routeFindings(facts, intention), ...addressFindings(facts, intention)];
}

function routeFindings(facts: HostFacts, choice: AddressChoice): NodeFinding[] {
  if (facts.defaultRoute !== null) return [];
  const name = choice.interface ?? networksOf(facts, choice)[0]?.interface ?? "eth0";
  const advice =
    "Set a gateway. Without a router, save a route that survives a restart: " +
    `sudo nmcli connection modify "$(nmcli -g GENERAL.CONNECTION device show ${name})" ` +
    `+ipv4.routes "0.0.0.0/0 0.0.0.0 5000" && sudo nmcli device reapply ${name}`;
  return [problem("It has no default route, which K3s needs to start", advice)];
}

function addressFindings(facts: HostFacts, intention: NetworkIntention): NodeFinding[] {
  const name = intention.interface ?? facts.defaultRoute;
  if (name === null) return [];
  const used = nodeAddress(facts, intention);
  const others = networksOf(facts, intention).filter(({ isUsed }) => !isUsed);
  if (used === undefined) {
    const advice =
      "Check the cable, and assign it an address in your router or save a static one with sudo nmtui.";
    return [problem(`It has no IPv4 address on ${name}`, `${advice}${alternatives(others)}`)];
  }
  // K3s' manual suggests such a route for networks without a router.
  if (intention.interface === undefined && name.startsWith("dummy") && others.length > 0) {
    const message = `Its default route is on ${name}, where other nodes cannot reach it`;
    return [problem(message, `Choose the interface ${listed(others)}.`)];
  }
  return [...wifiFindings(used, others), ...subnetFindings(used, others, intention)];
}

function wifiFindings(used: NodeAddress, others: readonly Network[]): NodeFinding[] {
  if (!used.isWireless) return [];
  const wired = others.filter((it) => !it.isWireless);
  const message = `The cluster would use Wi-Fi (${used.interface}): dropouts interrupt pods' traffic, and can cost etcd its majority`;
  const advice =
    wired.length === 0 ? "Connect it by cable if you can." : `Choose the interface ${listed(wired)}.`;
  return [{ kind: "warning", message, advice }];
}

/** Only a warning, because a router may connect the two networks. */
function subnetFindings(
  { address, prefixLength }: NodeAddress,
  others: readonly Network[],
  { serverAddress }: NetworkIntention,
): NodeFinding[] {
  const subnet = `${address}/${prefixLength}`;
  // A VPN's /32 says nothing about what it reaches.
  if (serverAddress === undefined || prefixLength === 32 || networksOverlap(subnet, serverAddress)) return [];
  const message = `Its network ${subnet} does not contain the server's address ${serverAddress}`;
  return [
    { kind: "warning", message, advice: `Make sure that they can reach each other.${alternatives(others)}` },
  ];
}

function alternatives(others: readonly Network[]): string {
  return others.length === 0 ? "" : ` Or choose the interface ${listed(others)} for this node.`;
}

function listed(networks: readonly Network[]): string {
  return networks
    .slice(0, MAX_SUGGESTIONS)
    .map((it) => `${it.interface} (${it.address})`)
    .join(" or ");
}

function problem(message: string, advice: string): NodeFinding {
  return { kind: "problem", message, advice };
}
