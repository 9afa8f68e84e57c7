import type { HostFacts } from "@pi-controller/hosts";
import { diskLife, diskNames, formatDiskBytes, formatDuration, isSsd } from "@pi-controller/schema";
import type { ClusterRole, NodeFinding } from "../contract/index.ts";
import { formatMemory, SLOW_SYNC_MS } from "./choose-roles.ts";
import { INGRESS_PORTS } from "./ingress-ports.ts";
import { needsCgroup2 } from "./k3s-version.ts";
import { type NetworkIntention, networkFindings } from "./network-findings.ts";

const MEBIBYTE = 1024 ** 2;
const GIBIBYTE = 1024 ** 3;

/** Below `least` K3s does not start or is killed soon; below `enough` it has no room for pods. From K3s' requirements. */
const MEMORY: Readonly<Record<ClusterRole, { readonly least: number; readonly enough: number }>> = {
  server: { least: 700 * MEBIBYTE, enough: 1_700 * MEBIBYTE },
  agent: { least: 350 * MEBIBYTE, enough: 450 * MEBIBYTE },
};
/** Room for the program, its images, and what K3s unpacks from them. */
const LEAST_DISK_BYTES = 2 * GIBIBYTE;
const ENOUGH_DISK_BYTES = 5 * GIBIBYTE;
/** Certificates are backdated by an hour, and etcd warns from one second. Clocks that were set by hand differ by less than this. */
export const CLOCK_TOLERANCE_MS = 30_000;
const RESTART_FOR_CGROUP = "Turns on the memory cgroup and restarts the node";
/** 80 kB/s, as etcd users measured in a new Kubernetes cluster without workloads. */
const ETCD_DAILY_BYTES = 7e9;

const PORTS: Readonly<Record<ClusterRole, readonly number[]>> = {
  // API; etcd; kubelet.
  server: [6_443, 2_379, 2_380, 10_250],
  agent: [10_250],
};
/** The ports that `findObstacles` needs in `HostFacts.busyPorts`. */
export const K3S_PORTS = [...PORTS.server, ...INGRESS_PORTS];

export interface Intention extends NetworkIntention {
  readonly role: ClusterRole;
  /** The K3s version. */
  readonly version: string;
  /** The mesh's agreed time, in ms since 1970. */
  readonly nowMs: number;
  /** The cluster's datastore; omitted if it no longer matters. */
  readonly datastore?: "sqlite" | "etcd";
}

/** Finds what keeps a machine from running K3s as intended, and what will be repaired. Changes nothing. */
export function findObstacles(facts: HostFacts, intention: Intention): readonly NodeFinding[] {
  return [
    ...k3sFindings(facts),
    ...kernelFindings(facts, intention),
    ...clockFindings(facts, intention),
    ...networkFindings(facts, intention),
    ...portFindings(facts, intention),
    ...memoryFindings(facts, intention),
    ...diskFindings(facts, intention),
    // Turning on the memory cgroup restarts the node.
    ...mountFindings(facts.disk, facts.memoryCgroup === "off" ? "problem" : "warning"),
  ];
}

/** Whether the repairs among a node's findings restart its machine. */
export function needsRestart(findings: readonly NodeFinding[]): boolean {
  return findings.some(({ message }) => message === RESTART_FOR_CGROUP);
}

export function finding(
  kind: NodeFinding["kind"],
  message: string,
  advice: string | null = null,
): NodeFinding {
  return { kind, message, advice };
}

function k3sFindings({ k3s }: HostFacts): NodeFinding[] {
  if (k3s.state === "foreign") {
    const advice =
      "To use its cluster as it is, run pictl clusters adopt NAME. Otherwise leave this node out, or run k3s-uninstall.sh or k3s-agent-uninstall.sh, which deletes the cluster's data and local volumes on this machine.";
    return [finding("problem", "K3s is already installed, but not by Pi-Controller", advice)];
  }
  if (k3s.state === "removed") return [];
  return [finding("repair", "Removes leftovers of K3s from an earlier cluster, except for its volumes")];
}

function kernelFindings(facts: HostFacts, { version }: Intention): NodeFinding[] {
  const found: NodeFinding[] = [];
  if (facts.memoryCgroup === "off") {
    found.push(finding("repair", RESTART_FOR_CGROUP));
  }
  if (facts.memoryCgroup === "missing") {
    const advice = "Install the kernel of Raspberry Pi OS or Debian.";
    found.push(finding("problem", "The kernel does not support memory limits (no memory cgroup)", advice));
  }
  if (facts.cgroupVersion === 1) {
    const kind = needsCgroup2(version) ? "problem" : "warning";
    const advice =
      "Install Raspberry Pi OS 12 or later, or remove systemd.unified_cgroup_hierarchy=0 from cmdline.txt and restart.";
    found.push(
      finding(kind, "The system uses cgroups v1, which Kubernetes 1.35 and later do not support", advice),
    );
  }
  if (facts.pageSizeBytes > 4_096) {
    const message = `The kernel uses ${facts.pageSizeBytes / 1024} KiB pages: some container images do not work`;
    found.push(finding("warning", message, "If you need them, add kernel=kernel8.img to config.txt."));
  }
  if (facts.iptables === "legacy") {
    const advice = "Run update-alternatives --set iptables /usr/sbin/iptables-nft and restart the node.";
    found.push(finding("warning", "iptables uses legacy tables, which newer kernels no longer have", advice));
  }
  return found;
}

function clockFindings(facts: HostFacts, { nowMs }: Intention): NodeFinding[] {
  const aheadMs = facts.nowMs - nowMs;
  if (aheadMs < -CLOCK_TOLERANCE_MS) return [finding("repair", "Sets the clock, which is behind")];
  if (aheadMs <= CLOCK_TOLERANCE_MS) return [];
  // At boot, systemd and fake-hwclock advance the clock to the time that they last saved.
  const advice =
    "Use a time server: sudo timedatectl set-ntp true. If you set the date by hand, also delete " +
    "/var/lib/systemd/timesync/clock and /etc/fake-hwclock.data, or a restart brings the wrong time back.";
  return [finding("problem", `Its clock is ${formatDuration(aheadMs)} ahead of the other nodes`, advice)];
}

function portFindings(facts: HostFacts, { role }: Intention): NodeFinding[] {
  const found: NodeFinding[] = [];
  // A leftover K3s may still hold these ports, but it is removed first.
  if (facts.k3s.state !== "removed") return found;
  for (const { port, program } of facts.busyPorts) {
    if (!PORTS[role].includes(port)) continue;
    const taker = program === null ? "another program" : program;
    const advice = `Change the port of ${taker}, or keep it from starting at boot: sudo systemctl disable --now SERVICE.`;
    found.push(finding("problem", `K3s needs port ${port}, which is used by ${taker}`, advice));
  }
  return found;
}

function memoryFindings({ memoryBytes }: HostFacts, { role }: Intention): NodeFinding[] {
  const { least, enough } = MEMORY[role];
  if (memoryBytes >= enough) return [];
  const message = `${formatMemory(memoryBytes)} of memory is low for ${role === "server" ? "a server" : "an agent"}`;
  if (memoryBytes >= least) return [finding("warning", `${message}: only a few pods will fit`)];
  const advice =
    role === "server"
      ? "Make it an agent, or leave it out."
      : "Leave it out: it can still be part of the mesh.";
  return [finding("problem", `${message}: K3s would not work`, advice)];
}

function diskFindings({ disk }: HostFacts, { datastore, role }: Intention): NodeFinding[] {
  const found: NodeFinding[] = [];
  const free = `${(disk.freeBytes / GIBIBYTE).toFixed(1)} GB of its disk is free`;
  if (disk.freeBytes < LEAST_DISK_BYTES) {
    found.push(finding("problem", `Only ${free}: K3s needs 2 GB`, "Free some space, or use a larger disk."));
  } else if (disk.freeBytes < ENOUGH_DISK_BYTES) {
    found.push(finding("warning", `Only ${free}: container images will soon fill it`));
  }
  if (role === "server" && disk.syncMs !== null && disk.syncMs > SLOW_SYNC_MS) {
    const message = `Its disk takes ${Math.round(disk.syncMs)} ms for a small write: Kubernetes will be slow`;
    found.push(finding("warning", message, "Use an SSD or NVMe disk for servers."));
  }
  if (role === "server" && datastore === "etcd") found.push(...wearFindings(disk));
  return found;
}

/** Reports a disk that was mounted by hand. After a restart, its data would go to the system disk. */
export function mountFindings(
  { temporaryMount }: HostFacts["disk"],
  kind: NodeFinding["kind"],
): NodeFinding[] {
  if (temporaryMount === undefined) return [];
  const message = `The disk at ${temporaryMount.slice(0, 200)} will not be mounted after a restart`;
  return [finding(kind, message, "Add it to /etc/fstab.")];
}

/** etcd syncs every change, and even an idle cluster makes several a second. */
function wearFindings(disk: HostFacts["disk"]): NodeFinding[] {
  const { totalBytes, type } = disk;
  const life = diskLife({ type, bytes: totalBytes }, ETCD_DAILY_BYTES);
  if (life === null || isSsd(disk)) return [];
  const months = Math.max(1, Math.round(life.least * 12));
  const message =
    `etcd writes up to ${formatDiskBytes(ETCD_DAILY_BYTES)} a day, even in an idle cluster: its ${diskNames[type]} of ` +
    `${formatDiskBytes(totalBytes)} may wear out within ${months} months`;
  return [finding("warning", message, "Use an SSD or NVMe disk for servers, or use a single server.")];
}
