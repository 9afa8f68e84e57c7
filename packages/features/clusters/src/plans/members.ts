import type { NodeId } from "@pi-controller/schema";
import type { ClusterRole } from "../contract/index.ts";

export interface ClusterMember {
  readonly node: NodeId;
  readonly name: string;
  readonly kubeName: string;
  readonly role: ClusterRole;
  readonly isAlive: boolean;
  /** The last known K3s version. */
  readonly version: string | null;
}

/** How many servers etcd needs to write anything. */
export function quorumOf(servers: number): number {
  return Math.floor(servers / 2) + 1;
}

export function serversOf(members: readonly ClusterMember[]): readonly ClusterMember[] {
  return members.filter(({ role }) => role === "server");
}

/** Remarks for the user on what this number of servers means for availability. */
export function remarksOnServers(servers: number, nodes: number): readonly string[] {
  if (servers === 1) {
    if (nodes === 1) return [];
    return [
      "A single server stores the cluster's data, in SQLite. While it is down, pods on other nodes keep running, but nothing can be changed or restarted. With three nodes on SSDs or NVMe disks, the cluster would survive the loss of one.",
    ];
  }
  if (servers % 2 === 0) {
    const survives = servers / 2 - 1;
    const loss =
      survives === 0
        ? "no failures"
        : `only ${survives} ${survives === 1 ? "failure" : "failures"}, the same as ${servers - 1} servers`;
    return [`${servers} servers tolerate ${loss}: use ${servers - 1} or ${servers + 1}.`];
  }
  const survives = (servers - 1) / 2;
  return [
    `The cluster survives the loss of ${survives === 1 ? "one server" : `${survives} servers`} out of ${servers}.`,
  ];
}
