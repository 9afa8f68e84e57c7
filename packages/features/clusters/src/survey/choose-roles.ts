import type { HostFacts } from "@pi-controller/hosts";
import { diskNames, FAST_SYNC_MS, isSsd, type NodeId } from "@pi-controller/schema";
import type { ClusterRole } from "../contract/index.ts";

export interface Candidate {
  readonly node: NodeId;
  readonly name: string;
  readonly facts: HostFacts;
  /** Its label `site`; empty or omitted without one. */
  readonly site?: string;
  /** The role that the user asked for; undefined lets the plan choose. */
  readonly role: ClusterRole | undefined;
  /** The network interface that the user chose for this node instead of the cluster's. */
  readonly interface?: string | undefined;
}

const GIBIBYTE = 1024 ** 3;

/** Formats a machine's nominal memory, such as `8 GB` or `512 MB`. The kernel reports a little less than is fitted. */
export function formatMemory(bytes: number): string {
  const gibibytes = bytes / GIBIBYTE;
  if (gibibytes > 0.8) return `${Math.ceil(gibibytes - 0.1)} GB`;
  return `${Math.ceil((bytes / 1024 ** 2 - 16) / 128) * 128} MB`;
}

export interface ChosenRole {
  readonly role: ClusterRole;
  /** The reason for the role, for users. */
  readonly reason: string;
}

export interface ChosenRoles {
  readonly roles: ReadonlyMap<NodeId, ChosenRole>;
  readonly datastore: "sqlite" | "etcd";
}

const SERVER_MEMORY_BYTES = 1_700 * 1024 ** 2;
/** Above this, even a single server is sluggish. */
export const SLOW_SYNC_MS = 50;
/** From this many nodes on, five servers are worth their cost, since two of them may fail. */
const NODES_FOR_FIVE_SERVERS = 10;

/** Disk types by how well they endure constant database writes, best first. */
const DISKS: readonly HostFacts["disk"]["type"][] = [
  "nvme",
  "ssd",
  "emmc",
  "hdd",
  "usb",
  "unknown",
  "sd-card",
];

/**
 * Chooses the servers of a new cluster, unless the user has: three or five with etcd if that many have suitable disks, or else the
 * best node alone with SQLite.
 */
export function chooseRoles(candidates: readonly Candidate[]): ChosenRoles {
  const wanted = candidates.filter(({ role }) => role === "server");
  const free = candidates.filter(({ role }) => role === undefined).toSorted(byFitness);
  const servers = wanted.length > 0 ? wanted : chooseServers(free, candidates.length);
  const isAmong = new Set(servers);
  const roles = new Map(
    candidates.map((candidate) => {
      const role = isAmong.has(candidate) ? "server" : "agent";
      const reason =
        candidate.role === undefined ? reasonFor(candidate, role, servers.length) : "Chosen by you";
      return [candidate.node, { role, reason } as const];
    }),
  );
  return { roles, datastore: servers.length > 1 ? "etcd" : "sqlite" };
}

function chooseServers(ordered: readonly Candidate[], nodes: number): readonly Candidate[] {
  const fit = ordered.filter(({ facts }) => canRunEtcd(facts));
  if (fit.length >= 5 && nodes >= NODES_FOR_FIVE_SERVERS) return fit.slice(0, 5);
  return fit.length >= 3 ? fit.slice(0, 3) : ordered.slice(0, 1);
}

/** Whether a machine can be one of several servers. */
function canRunEtcd({ disk, memoryBytes }: HostFacts): boolean {
  return isSsd(disk) && !isSlow(disk) && memoryBytes >= SERVER_MEMORY_BYTES;
}

function isSlow({ syncMs }: HostFacts["disk"]): boolean {
  return syncMs !== null && syncMs >= FAST_SYNC_MS;
}

/** The type that a disk counts as, given its speed. */
function judgedType(disk: HostFacts["disk"]): HostFacts["disk"]["type"] {
  return disk.type === "usb" && isSsd(disk) ? "ssd" : disk.type;
}

/** Sorts the best server first: by sufficient memory, then by the disk's speed and type, then by free memory. */
function byFitness(a: Candidate, b: Candidate): number {
  const score = ({ facts }: Candidate) => [
    facts.memoryBytes >= SERVER_MEMORY_BYTES ? 0 : 1,
    canRunEtcd(facts) ? 0 : 1,
    (facts.disk.syncMs ?? 0) > SLOW_SYNC_MS ? 1 : 0,
    DISKS.indexOf(judgedType(facts.disk)),
    // Rounded, so that small fluctuations do not change the plan.
    -Math.round(facts.memoryAvailableBytes / (512 * 1024 ** 2)),
  ];
  const [left, right] = [score(a), score(b)];
  const index = left.findIndex((part, i) => part !== right[i]);
  if (index !== -1) return (left[index] ?? 0) - (right[index] ?? 0);
  return a.name < b.name ? -1 : 1;
}

function reasonFor({ facts }: Candidate, role: ClusterRole, servers: number): string {
  const machine = `${formatMemory(facts.memoryBytes)} of memory and ${article(diskNames[judgedType(facts.disk)])}`;
  if (role === "server") {
    return servers > 1
      ? `${machine}: suitable for the cluster's data`
      : `${machine}: the best available for the cluster's data`;
  }
  if (facts.memoryBytes < SERVER_MEMORY_BYTES) {
    return `Runs pods: a server needs 2 GB of memory, and this node has ${formatMemory(facts.memoryBytes)}`;
  }
  if (facts.disk.type !== "sd-card" && isSlow(facts.disk)) {
    const speed = `takes ${Math.round(facts.disk.syncMs ?? 0)} ms for a small write`;
    return `Runs pods: its ${diskNames[facts.disk.type]} ${speed}, and etcd needs less than ${FAST_SYNC_MS} ms`;
  }
  if (!canRunEtcd(facts))
    return `Runs pods: a server's writes would wear out its ${diskNames[facts.disk.type]}`;
  return "Runs pods: there are enough servers";
}

function article(noun: string): string {
  return `${/^([aeio]|SSD|SD|NVMe)/.test(noun) ? "an" : "a"} ${noun}`;
}
