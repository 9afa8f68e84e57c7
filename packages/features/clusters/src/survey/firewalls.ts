// Looks for firewalls on and between the nodes of a plan. Their findings are only warnings, since a busy node also answers late.
import { once } from "node:events";
import { connect } from "node:net";
import type { HostFacts } from "@pi-controller/hosts";
import type { CallContext } from "@pi-controller/procedures";
import { isLoopback } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ClusterRole, NodeFinding, PlannedNode } from "../contract/index.ts";
import { findBlockedPorts, type K3sPort } from "../node-procedures.ts";
import type { ClustersComponents } from "../ports.ts";
import type { ClusterRecord } from "../records.ts";
import type { ViewedNode } from "../views/cluster-view.ts";
import type { Candidate } from "./choose-roles.ts";

/** Long enough for TCP to repeat a lost packet. */
const CONNECT_WITHIN_MS = 2_500;
/** A firewall drops packets, or rejects them as "administratively prohibited". A port without a program refuses them. */
const BLOCKED = ["ABORT_ERR", "EHOSTUNREACH", "ENETUNREACH", "EACCES", "EPERM"];
const POD_TRAFFIC: Readonly<Record<string, string>> = {
  vxlan: " and 8472/udp",
  "wireguard-native": " and 51820-51821/udp",
};
const MAX_NAMES = 2;

/** Warns of a firewall whose rules do not follow the cluster, as Pi-Controller's do. */
export function firewallFindings(
  { firewalls = [] }: HostFacts,
  network: ClusterRecord["network"],
): NodeFinding[] {
  const advice = `${portAdvice(network)} Also allow all traffic from ${network.podCidr} and ${network.serviceCidr}.`;
  return firewalls
    .filter((name) => name !== "pi-controller")
    .map((name) => ({
      kind: "warning",
      message: `${name} is on, and may block the cluster's traffic`,
      advice,
    }));
}

function portAdvice({ flannelBackend }: ClusterRecord["network"]): string {
  return `Between the nodes, allow 6443/tcp, 2379-2380/tcp, 10250/tcp${POD_TRAFFIC[flannelBackend] ?? ""}.`;
}

/** Tries to connect to each port from this machine, and sends nothing. @returns those that a firewall seems to block */
export async function blockedPorts(
  { isSimulated }: Pick<ClustersComponents, "isSimulated">,
  targets: readonly K3sPort[],
): Promise<K3sPort[]> {
  // A member reports its own address, and must not get to this machine's loopback interface that way.
  const allowed = targets.filter(
    ({ address }) => address !== "0.0.0.0" && isLoopback(address) === isSimulated,
  );
  const verdicts = await Promise.all(allowed.map(isBlocked));
  return allowed.filter((_, index) => verdicts[index]);
}

async function isBlocked({ address, port }: K3sPort): Promise<boolean> {
  const socket = connect(port, address);
  try {
    await once(socket, "connect", { signal: AbortSignal.timeout(CONNECT_WITHIN_MS) });
    return false;
  } catch (error) {
    return BLOCKED.includes((error as NodeJS.ErrnoException).code ?? "");
  } finally {
    socket.destroy();
  }
}

interface Machine extends Pick<PlannedNode, "name" | "node" | "role"> {
  readonly address: string | undefined;
  readonly isJoining: boolean;
  /** Whether its ports are open before the nodes join. Pi-Controller's firewall opens them only then. */
  readonly isTestable: boolean;
}

export interface Joining {
  readonly planned: readonly PlannedNode[];
  readonly candidates: readonly Candidate[];
  /** The nodes that the cluster already has. */
  readonly members: readonly ViewedNode[];
  readonly network: ClusterRecord["network"];
}

/** Has the nodes try each other's ports, and adds a warning to each joining node that is cut off. UDP cannot be tried. */
export async function withBlockedPorts(
  { calls }: Pick<ClustersComponents, "calls">,
  joining: Joining,
  context: CallContext,
): Promise<readonly PlannedNode[]> {
  const machines = machinesOf(joining);
  const tries = machines.map(async (from) => {
    const targets = machines.flatMap((to) => portsBetween(from, to).map((target) => ({ ...target, to })));
    if (targets.length === 0) return [];
    const input = { node: from.node, targets: targets.map(({ address, port }) => ({ address, port })) };
    // A node that is too busy for the check must not hold up the plan.
    const blocked = await calls
      .call(findBlockedPorts, input, context)
      .catch((error: unknown) => (error instanceof MeshError ? [] : Promise.reject(error)));
    return targets
      .filter(({ address, port }) => blocked.some((it) => it.address === address && it.port === port))
      .map(({ port, to }) => ({ from, to, port }));
  });
  const blocks = (await Promise.all(tries)).flat();
  const advice = `Check the firewalls on both sides and in your router. ${portAdvice(joining.network)}`;
  return joining.planned.map((node) => {
    const inbound = blocks.filter(({ to }) => to.node === node.node);
    const outbound = blocks.filter(({ from, to }) => from.node === node.node && !to.isJoining);
    const messages = [
      inbound.length > 0 &&
        `${namesOf(inbound.map(({ from }) => from))} cannot reach its ${portsOf(inbound)}`,
      outbound.length > 0 &&
        `It cannot reach ${portsOf(outbound)} of ${namesOf(outbound.map(({ to }) => to))}`,
    ];
    const found = messages.flatMap((message): NodeFinding[] =>
      message ? [{ kind: "warning", message, advice }] : [],
    );
    return { ...node, findings: [...node.findings, ...found] };
  });
}

function machinesOf({ candidates, members, planned }: Joining): Machine[] {
  const servers = members.filter(({ isAlive, record }) => isAlive && record.role === "server");
  return [
    ...planned.map(({ name, networks, node, role }) => {
      const firewalls = candidates.find((it) => it.node === node)?.facts.firewalls;
      const address = networks?.find(({ isUsed }) => isUsed)?.address;
      return {
        name,
        node,
        role,
        address,
        isJoining: true,
        isTestable: firewalls?.includes("pi-controller") === false,
      };
    }),
    ...servers.map(({ name, record: { address, node, role } }) => ({
      name,
      node,
      role,
      address: address ?? undefined,
      isJoining: false,
      isTestable: false,
    })),
  ];
}

/** The ports to try. Agents do not try each other, which keeps the number of connections linear. */
function portsBetween(from: Machine, to: Machine): K3sPort[] {
  const { address } = to;
  if (from === to || address === undefined || !(from.isJoining || to.isJoining)) return [];
  // Pi-Controller's firewall lets everybody reach the API of a running server.
  if (!to.isJoining) return [{ address, port: 6_443 }];
  return to.isTestable ? PORTS[from.role][to.role].map((port) => ({ address, port })) : [];
}

/** By the role of the node that connects, and then of the one that listens. */
const PORTS: Readonly<Record<ClusterRole, Readonly<Record<ClusterRole, readonly K3sPort["port"][]>>>> = {
  server: { server: [6_443, 2_379, 2_380, 10_250], agent: [10_250] },
  agent: { server: [6_443, 10_250], agent: [] },
};

function namesOf(machines: readonly Machine[]): string {
  const names = [...new Set(machines.map(({ name }) => name))];
  const rest = names.length - MAX_NAMES;
  return rest > 0 ? `${names.slice(0, MAX_NAMES).join(", ")} and ${rest} more` : names.join(" and ");
}

function portsOf(blocks: readonly Pick<K3sPort, "port">[]): string {
  const ports = [...new Set(blocks.map(({ port }) => port))];
  return `TCP ${ports.length === 1 ? "port" : "ports"} ${ports.join(", ")}`;
}
