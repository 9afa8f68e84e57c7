import type { HostFacts } from "@pi-controller/hosts";
import type { Candidate } from "../survey/choose-roles.ts";

/** The current time in these tests. */
export const NOW_MS = Date.parse("2026-12-19T12:00:00Z");

const GIBIBYTE = 1024 ** 3;

type Changes = Partial<Omit<HostFacts, "disk">> & { readonly disk?: Partial<HostFacts["disk"]> };

/** A healthy Pi 5 with 8 GB and an SD card. */
export function pi(changes: Changes = {}): HostFacts {
  return {
    simulated: false,
    hostname: "raspberrypi",
    architecture: "arm64",
    operatingSystem: "Debian GNU/Linux 13 (trixie)",
    kernel: "6.12.47+rpt-rpi-2712",
    pageSizeBytes: 4096,
    nowMs: NOW_MS,
    memoryBytes: 7.9 * GIBIBYTE,
    memoryAvailableBytes: 7 * GIBIBYTE,
    memoryCgroup: "on",
    cgroupVersion: 2,
    addresses: [{ interface: "eth0", address: "192.168.1.20", prefixLength: 24, isWireless: false }],
    defaultRoute: "eth0",
    iptables: "nft",
    busyPorts: [],
    k3s: { state: "removed", role: null, version: null, sha256: null, reason: null },
    ...changes,
    disk: {
      fileSystem: "ext4",
      type: "sd-card",
      totalBytes: 64 * GIBIBYTE,
      freeBytes: 50 * GIBIBYTE,
      syncMs: 18,
      ...changes.disk,
    },
  };
}

export const nvme = { type: "nvme", syncMs: 1.5 } as const;

/** @param names one character each, such as `abc` */
export function candidates(
  names: string,
  facts: (name: string) => HostFacts,
  role?: Candidate["role"],
): Candidate[] {
  return names.split("").map((name) => ({
    node: `node-${name}-0000`,
    name: `pi-${name}`,
    facts: facts(name),
    role,
  }));
}
