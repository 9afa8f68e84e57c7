import { createSocket } from "node:dgram";
import { readFile } from "node:fs/promises";
import { type Clock, sleep } from "@pi-controller/runtime";

/** The kernel's IPv4 neighbour table: see arp(7) and proc_net(5). */
const NEIGHBOURS = "/proc/net/arp";
/** The discard service, to which a packet is harmless (RFC 863). */
const DISCARD_PORT = 9;
/** The kernel sends three ARP requests, a second apart. */
const ANSWERS_WITHIN_MS = 2_000;
const LOOK_EVERY_MS = 100;

/**
 * Checks whether a machine on the local network uses an address. Sending a packet there makes the kernel ask by ARP, which machines
 * answer even behind a firewall.
 *
 * @returns the machine's MAC address; undefined if none answered
 */
export async function findAddressOwner(address: string, clock: Clock): Promise<string | undefined> {
  const socket = createSocket("udp4");
  socket.on("error", () => undefined);
  try {
    socket.send("", DISCARD_PORT, address);
    for (let waitedMs = 0; waitedMs < ANSWERS_WITHIN_MS; waitedMs += LOOK_EVERY_MS) {
      await sleep(clock, LOOK_EVERY_MS);
      const found = neighbourIn(await readFile(NEIGHBOURS, "latin1").catch(() => ""), address);
      if (found !== undefined) return found;
    }
    return undefined;
  } finally {
    socket.close();
  }
}

/** Parses the columns `IP address, HW type, Flags, HW address, Mask, Device`. Flags of 0 mark an unanswered request. */
export function neighbourIn(table: string, address: string): string | undefined {
  for (const line of table.split("\n")) {
    const [found, , flags, macAddress] = line.trim().split(/\s+/);
    if (found === address && Number(flags) !== 0) return macAddress;
  }
  return undefined;
}
