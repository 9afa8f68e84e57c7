import { createHash } from "node:crypto";
import { join, resolve } from "node:path";

/** The folders and address of a simulated machine. */
export interface SimulatedPlace {
  /** The peer's data directory, which is not below `root`. */
  readonly peerDirectory: string;
  /** The folder that the machine uses as `/`. */
  readonly root: string;
  /** A loopback address of its own, so that machines do not compete for ports. It is stable for a data directory. */
  readonly address: string;
  /** Environment variables for all of the machine's programs, one `NAME=value` per line. */
  readonly environmentFile: string;
  /** Lists the faults to simulate; see `hostFaults`. It may change while the machine runs. */
  readonly faultFile: string;
}

/** @param dataDirectory the peer's data directory */
export function simulatedPlace(dataDirectory: string): SimulatedPlace {
  const root = join(resolve(dataDirectory), "simulated-machine");
  const [a = 0, b = 0, c = 0] = createHash("sha256").update(root).digest();
  return {
    peerDirectory: resolve(dataDirectory),
    root,
    // 127.64.0.1 to 127.127.255.254, away from the loopback addresses in common use.
    address: `127.${64 + (a % 64)}.${b}.${1 + (c % 254)}`,
    environmentFile: join(root, "etc", "environment"),
    faultFile: join(resolve(dataDirectory), "host-faults"),
  };
}

/** The faults that a fault file can list, one per line or separated by commas. */
export const hostFaults = [
  "memory cgroup off",
  "memory cgroup missing",
  "disk full",
  "disk slow",
  "files damaged",
  "clock 1970",
  "no default route",
  "port N taken",
] as const;

export interface HostFaults {
  /** Entries of `hostFaults`, except those about ports. */
  readonly faults: ReadonlySet<string>;
  readonly takenPorts: ReadonlySet<number>;
  /** Entries that name no known fault. */
  readonly unknown: readonly string[];
}

/** Parses a fault file, ignoring case and extra spaces. */
export function parseHostFaults(text: string): HostFaults {
  const faults = new Set<string>();
  const takenPorts = new Set<number>();
  const unknown: string[] = [];
  for (const item of text.toLowerCase().split(/[\n,;]/)) {
    const fault = item.trim().replaceAll(/\s+/g, " ");
    const port = /^port (\d{1,5}) taken$/.exec(fault)?.[1];
    if (port !== undefined) takenPorts.add(Number(port));
    else if ((hostFaults as readonly string[]).includes(fault)) faults.add(fault);
    else if (fault !== "") unknown.push(fault.slice(0, 60));
  }
  return { faults, takenPorts, unknown };
}
