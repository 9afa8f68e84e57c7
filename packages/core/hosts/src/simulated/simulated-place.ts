import { createHash } from "node:crypto";
import { join, resolve } from "node:path";

/** What plays the machine of a peer with a simulated board. */
export interface SimulatedPlace {
  /** The peer's own, which is not below the root. */
  readonly peerDirectory: string;
  /** Folder that the machine takes for `/`. */
  readonly root: string;
  /**
   * An address of its own in 127.0.0.0/8, so that each machine has all its ports. It stays the same for a data
   * directory.
   */
  readonly address: string;
  /**
   * Variables of all programs that the machine runs, as `NAME=value` on lines of their own: units and commands alike.
   */
  readonly environmentFile: string;
  /** What is wrong with the machine; see `hostFaults`. May change while it runs. */
  readonly faultFile: string;
}

/** @param dataDirectory of the peer */
export function simulatedPlace(dataDirectory: string): SimulatedPlace {
  const root = join(resolve(dataDirectory), "simulated-machine");
  const [a = 0, b = 0, c = 0] = createHash("sha256").update(root).digest();
  return {
    peerDirectory: resolve(dataDirectory),
    root,
    // 127.64.0.1 to 127.127.255.254: away from where people and programs put things by hand.
    address: `127.${64 + (a % 64)}.${b}.${1 + (c % 254)}`,
    environmentFile: join(root, "etc", "environment"),
    faultFile: join(resolve(dataDirectory), "host-faults"),
  };
}

/** What a simulated machine can lack, as it is written into its fault file: one a line, or with commas. */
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
  /** Texts as in `hostFaults`, but for ports. */
  readonly faults: ReadonlySet<string>;
  readonly takenPorts: ReadonlySet<number>;
  /** What was asked for and is no fault that there is. */
  readonly unknown: readonly string[];
}

/** Reads a fault file. Upper case and the number of spaces do not matter. */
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
