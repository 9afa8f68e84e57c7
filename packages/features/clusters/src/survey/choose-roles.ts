import type { HostFacts } from "@pi-controller/hosts";
import { diskNames, type NodeId } from "@pi-controller/schema";
import type { ClusterRole } from "../contract/index.ts";

export interface Candidate {
  readonly node: NodeId;
  readonly name: string;
  readonly facts: HostFacts;
  /** What the user wants it to be; undefined lets the plan choose. */
  readonly role: ClusterRole | undefined;
}

const GIBIBYTE = 1024 ** 3;

/** Bytes as people say them of machines: `8 GB`, `512 MB`. The kernel keeps some of what is built in. */
export function formatMemory(bytes: number): string {
  const gibibytes = bytes / GIBIBYTE;
  if (gibibytes > 0.8) return `${Math.ceil(gibibytes - 0.1)} GB`;
  return `${Math.ceil((bytes / 1024 ** 2 - 16) / 128) * 128} MB`;
}

export interface ChosenRole {
  readonly role: ClusterRole;
  /** Why, for people. */
  readonly reason: string;
}

export interface ChosenRoles {
  readonly roles: ReadonlyMap<NodeId, ChosenRole>;
  readonly datastore: "sqlite" | "etcd";
}

const SERVER_MEMORY_BYTES = 1_700 * 1024 ** 2;
/** etcd's documentation wants its log synced in less than this. */
const ETCD_SYNC_MS = 10;
/** From this many nodes on, five servers are worth their price: two of them may fail. */
const NODES_FOR_FIVE_SERVERS = 10;

/** How well a disk bears a database that is written all the time, best first. */
const DISKS: readonly HostFacts["disk"]["type"][] = [
  "nvme",
  "ssd",
  "emmc",
  "hdd",
  "usb",
  "unknown",
  "sd-card",
];
const ETCD_DISKS: readonly HostFacts["disk"]["type"][] = ["nvme", "ssd"];

/**
 * Chooses the servers of a new cluster, where the user has not: three or five that share their data by etcd, if as many
 * have disks that bear it; else the best node alone, with SQLite.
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
  const fit = ordered.filter(({ facts }) => bearsEtcd(facts));
  if (fit.length >= 5 && nodes >= NODES_FOR_FIVE_SERVERS) return fit.slice(0, 5);
  return fit.length >= 3 ? fit.slice(0, 3) : ordered.slice(0, 1);
}

/** Whether a machine can be one of several servers. */
function bearsEtcd({ disk, memoryBytes }: HostFacts): boolean {
  return (
    ETCD_DISKS.includes(disk.type) &&
    (disk.syncMs === null || disk.syncMs < ETCD_SYNC_MS) &&
    memoryBytes >= SERVER_MEMORY_BYTES
  );
}

/** The best server first: enough memory counts most, then the disk, then what is free of the memory. */
function byFitness(a: Candidate, b: Candidate): number {
  const score = ({ facts }: Candidate) => [
    facts.memoryBytes >= SERVER_MEMORY_BYTES ? 0 : 1,
    DISKS.indexOf(facts.disk.type),
    // In steps, so that a few megabytes more or less do not give another plan each time.
    -Math.round(facts.memoryAvailableBytes / (512 * 1024 ** 2)),
  ];
  const [left, right] = [score(a), score(b)];
  const index = left.findIndex((part, i) => part !== right[i]);
  if (index !== -1) return (left[index] ?? 0) - (right[index] ?? 0);
  return a.name < b.name ? -1 : 1;
}

function reasonFor({ facts }: Candidate, role: ClusterRole, servers: number): string {
  const machine = `${formatMemory(facts.memoryBytes)} of memory and ${article(diskNames[facts.disk.type])}`;
  if (role === "server") {
    return servers > 1
      ? `${machine}: suitable for the cluster's data`
      : `${machine}: the best place for the data`;
  }
  if (facts.memoryBytes < SERVER_MEMORY_BYTES) {
    return `Runs pods: a server needs 2 GB of memory, and this node has ${formatMemory(facts.memoryBytes)}`;
  }
  if (!bearsEtcd(facts))
    return `Runs pods: the writes of a server would wear out its ${diskNames[facts.disk.type]}`;
  return "Runs pods: there are enough servers";
}

function article(noun: string): string {
  return `${/^([aeio]|SSD|SD|NVMe)/.test(noun) ? "an" : "a"} ${noun}`;
}
