import { readdir, readFile } from "node:fs/promises";
import { connect } from "node:net";
import { networkInterfaces } from "node:os";
import { type Clock, RateLimiter } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { FoundMachine, FoundMachines } from "./contract/index.ts";
import { type Lease, type LeaseFiles, readLeases } from "./leases.ts";
import type { MachinesPort } from "./ports.ts";
import { addressesIn, privateRanges } from "./ranges.ts";
import type { ProvisioningClient } from "./root/index.ts";

/** The MAC address prefixes of Raspberry Pi Ltd and its predecessors, from IEEE's MA-L registry. */
const RASPBERRY_PI = /^(?:28:cd:c1|2c:cf:67|88:a2:9e|b8:27:eb|d8:3a:dd|dc:a6:32|e4:5f:01):/;
/** The kernel's IPv4 neighbour table: see arp(7) and proc_net(5). */
const NEIGHBOURS = "/proc/net/arp";
const SSH_PORT = 22;
/** Few enough not to disturb a small switch or a Wi-Fi network. */
const ASKED_TOGETHER = 32;
/** A machine on the same network answers within a few ms; one in power-saving mode takes longer. */
const ANSWERS_WITHIN_MS = 400;
const SEARCHES = { perSecond: 0.1, burst: 1, maxSenders: 1 };

type Found = Lease & { readonly foundBy: FoundMachine["foundBy"][number] };

export interface MachineFinderParts {
  readonly machines: Pick<MachinesPort, "isKnown">;
  readonly clock: Clock;
  readonly host: ProvisioningClient;
  /** Only tests override these. */
  readonly interfaces?: typeof networkInterfaces;
  readonly read?: LeaseFiles["read"];
  readonly list?: LeaseFiles["list"];
  /** Makes the kernel resolve an address by ARP. Settles when the machine answers, or after a short timeout. */
  readonly probe?: (address: string) => Promise<void>;
}

/**
 * Finds Raspberry Pis that run no peer yet, and so do not announce themselves. Without a range it sends nothing, and reads only
 * this machine's DHCP leases and neighbour table.
 *
 * @returns a function that takes a range such as `192.168.1.0/24`, and probes each address in it once. It throws MeshError
 *   INVALID_ARGUMENT for a range outside this machine's networks, and RESOURCE_EXHAUSTED shortly after another search
 */
export function machineFinder(parts: MachineFinderParts): (range?: string) => Promise<FoundMachines> {
  const { clock, machines, interfaces = networkInterfaces, read = readText, probe = probeSsh } = parts;
  const files: LeaseFiles = {
    read,
    list: parts.list ?? ((directory) => readdir(directory)),
    readHotspot: (adapter) => parts.host.readHotspotLeases(adapter),
  };
  const limiter = new RateLimiter(SEARCHES);

  return async (range) => {
    const ranges = privateRanges(interfaces());
    const neighbours =
      range === undefined ? await readNeighbours() : await search(addressesIn(range, ranges));
    const { leases, problems } = await readLeases(files, clock.now());
    const leased = leases.map((lease): Found => ({ ...lease, foundBy: "leases" }));
    const byMacAddress = new Map<string, FoundMachine>();
    // The neighbour table has the more recent address, and the lease has the name.
    for (const { address, macAddress, name, foundBy } of [...neighbours, ...leased]) {
      if (!RASPBERRY_PI.test(macAddress)) continue;
      const before = byMacAddress.get(macAddress);
      byMacAddress.set(macAddress, {
        address: before?.address ?? address,
        macAddress,
        name: before?.name ?? name ?? null,
        foundBy: [...new Set([...(before?.foundBy ?? []), foundBy])],
      });
    }
    const isKnown = (machine: FoundMachine) =>
      [machine.macAddress, ...otherAdapterOf(machine.macAddress)].some((macAddress) =>
        machines.isKnown({ ...machine, macAddress }),
      );
    const unknown = [...byMacAddress.values()].filter((machine) => !isKnown(machine));
    return { items: mergeAdapters(unknown), ranges, problems };
  };

  async function search(addresses: readonly string[]): Promise<Found[]> {
    const waitMs = limiter.take("anybody", clock.monotonic());
    if (waitMs > 0) {
      const seconds = Math.ceil(waitMs / 1_000);
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `This node ran a scan a moment ago: try again in ${seconds} s`,
      );
    }
    const found = new Map<string, Found>();
    for (let begin = 0; begin < addresses.length; begin += ASKED_TOGETHER) {
      const asked = addresses.slice(begin, begin + ASKED_TOGETHER);
      await Promise.all(asked.map(probe));
      // Read after each batch, because the kernel evicts entries from a full table.
      for (const neighbour of await readNeighbours()) {
        if (asked.includes(neighbour.address))
          found.set(neighbour.address, { ...neighbour, foundBy: "range" });
      }
    }
    return [...found.values()];
  }

  async function readNeighbours(): Promise<Found[]> {
    const [, ...lines] = (await read(NEIGHBOURS).catch(() => "")).trim().split("\n");
    return lines.flatMap((line) => {
      const [address = "", , flags, macAddress = ""] = line.split(/ +/);
      // ATF_COM: the entry is complete, so the machine has answered.
      const hasAnswered = (Number(flags) & 2) !== 0;
      return hasAnswered ? [{ address, macAddress, name: undefined, foundBy: "neighbours" as const }] : [];
    });
  }
}

const readText = (path: string) => readFile(path, "utf8");

/** Up to the Pi 3, both MAC addresses derive from the serial number, and the Wi-Fi one has these bits inverted. */
const BY_SERIAL = "b8:27:eb:";
const WIFI_BITS = 0x55_55_55;

/** Derives a Pi's Wi-Fi MAC address from its Ethernet one, or the reverse. Returns none if the model does not allow that. */
function otherAdapterOf(macAddress: string): readonly string[] {
  if (!macAddress.startsWith(BY_SERIAL)) return [];
  const digits = (numberOf(macAddress) ^ WIFI_BITS).toString(16).padStart(6, "0");
  return [BY_SERIAL + (digits.match(/../g) ?? []).join(":")];
}

/**
 * Merges the entries of a Pi that is on both Ethernet and Wi-Fi, where it sends the same name. A Pi 4 has consecutive MAC
 * addresses, but so may two different Pis. Therefore no address is dropped, and different names count as different Pis.
 */
function mergeAdapters(machines: readonly FoundMachine[]): FoundMachine[] {
  const items: FoundMachine[] = [];
  for (const machine of machines) {
    const index = items.findIndex((item) => mayBeOne(item, machine));
    const before = items[index];
    if (before === undefined) items.push(machine);
    else {
      items[index] = {
        ...before,
        otherAddresses: [machine.address],
        name: before.name ?? machine.name,
        foundBy: [...new Set([...before.foundBy, ...machine.foundBy])],
      };
    }
  }
  return items;
}

function mayBeOne(item: FoundMachine, machine: FoundMachine): boolean {
  if (item.otherAddresses !== undefined || !areOfOneBoard(item.macAddress, machine.macAddress)) return false;
  return item.name === null || machine.name === null || item.name === machine.name;
}

function areOfOneBoard(one: string, other: string): boolean {
  if (one.startsWith(BY_SERIAL)) return otherAdapterOf(one).includes(other);
  return one.slice(0, 8) === other.slice(0, 8) && Math.abs(numberOf(one) - numberOf(other)) === 1;
}

/** The part of a MAC address that the manufacturer assigns, as a number. */
function numberOf(macAddress: string): number {
  return Number.parseInt(macAddress.slice(9).replaceAll(":", ""), 16);
}

/** Opens and closes a connection to the SSH port. The outcome is irrelevant: the attempt fills the kernel's neighbour table. */
function probeSsh(address: string): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const socket = connect({ host: address, port: SSH_PORT, timeout: ANSWERS_WITHIN_MS });
  for (const event of ["connect", "timeout", "error"]) socket.once(event, () => socket.destroy());
  socket.once("close", () => resolve());
  return promise;
}
