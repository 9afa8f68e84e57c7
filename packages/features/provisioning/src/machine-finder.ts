import { readdir, readFile } from "node:fs/promises";
import { connect } from "node:net";
import { networkInterfaces } from "node:os";
import type { Host } from "@pi-controller/hosts";
import { type Clock, RateLimiter } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { FoundMachine, FoundMachines } from "./contract/index.ts";
import { type Lease, type LeaseFiles, readLeases } from "./leases.ts";
import type { MachinesPort } from "./ports.ts";
import { addressesIn, privateRanges } from "./ranges.ts";

/** Of Raspberry Pi Ltd and its forerunners, in IEEE's registry of Ethernet addresses (MA-L). */
const RASPBERRY_PI = /^(?:28:cd:c1|2c:cf:67|88:a2:9e|b8:27:eb|d8:3a:dd|dc:a6:32|e4:5f:01):/;
/** What the kernel knows of its neighbours of IPv4: see arp(7) and proc_net(5). */
const NEIGHBOURS = "/proc/net/arp";
const SSH_PORT = 22;
/** So that a small switch or a Wi-Fi notices nothing of it. */
const ASKED_TOGETHER = 32;
/** A machine in the same network answers within a few ms; one that is asleep takes longer. */
const ANSWERS_WITHIN_MS = 400;
const SEARCHES = { perSecond: 0.1, burst: 1, maxSenders: 1 };

type Found = Lease & { readonly foundBy: FoundMachine["foundBy"][number] };

export interface MachineFinderParts {
  readonly machines: Pick<MachinesPort, "isKnown">;
  readonly clock: Clock;
  readonly host: Pick<Host, "readHotspotLeases">;
  /** These are only given in tests. */
  readonly interfaces?: typeof networkInterfaces;
  readonly read?: LeaseFiles["read"];
  readonly list?: LeaseFiles["list"];
  /** Has the kernel look for a machine; settles when it answers, or after a moment. */
  readonly knock?: (address: string) => Promise<void>;
}

/**
 * Finds Raspberry Pis that run no peer yet, and so say nothing of themselves. Without a range nothing is sent: there are those
 * with a lease of a DHCP server on this machine, and those that this machine has spoken with lately.
 *
 * @returns what takes a range, as `192.168.1.0/24`, and tries each address in it once. It throws MeshError INVALID_ARGUMENT for a
 *   range of others, and RESOURCE_EXHAUSTED soon after another search
 */
export function machineFinder(parts: MachineFinderParts): (range?: string) => Promise<FoundMachines> {
  const { clock, machines, interfaces = networkInterfaces, read = readText, knock = knockAtSsh } = parts;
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
    // Where it is now counts for more than where it was when it got its lease, which in turn has its name.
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
    return { items: onceEach(unknown), ranges, problems };
  };

  async function search(addresses: readonly string[]): Promise<Found[]> {
    const waitMs = limiter.take("anybody", clock.monotonic());
    if (waitMs > 0) {
      const seconds = Math.ceil(waitMs / 1_000);
      throw new MeshError("RESOURCE_EXHAUSTED", `This node has just searched: try again in ${seconds} s`);
    }
    const found = new Map<string, Found>();
    for (let begin = 0; begin < addresses.length; begin += ASKED_TOGETHER) {
      const asked = addresses.slice(begin, begin + ASKED_TOGETHER);
      await Promise.all(asked.map(knock));
      // After each few: the kernel forgets neighbours when there are many.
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
      // ATF_COM: it has answered.
      const hasAnswered = (Number(flags) & 2) !== 0;
      return hasAnswered ? [{ address, macAddress, name: undefined, foundBy: "neighbours" as const }] : [];
    });
  }
}

const readText = (path: string) => readFile(path, "utf8");

/** Up to the Pi 3 both addresses are made of the serial number, that of Wi-Fi with these bits turned over. */
const BY_SERIAL = "b8:27:eb:";
const WIFI_BITS = 0x55_55_55;

/** Pure: the address of a Pi's Wi-Fi by that of its Ethernet, and the other way round; none where that is not certain. */
function otherAdapterOf(macAddress: string): readonly string[] {
  if (!macAddress.startsWith(BY_SERIAL)) return [];
  const digits = (numberOf(macAddress) ^ WIFI_BITS).toString(16).padStart(6, "0");
  return [BY_SERIAL + (digits.match(/../g) ?? []).join(":")];
}

/**
 * Pure: a Pi that is on Ethernet and on Wi-Fi has two MAC addresses, and tells both networks the same name. Those of a Pi 4
 * follow each other, which those of two Pis may do as well: so nothing is left out, and two names are two Pis.
 */
function onceEach(machines: readonly FoundMachine[]): FoundMachine[] {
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

/** Of the part that the maker of the machine gives out. */
function numberOf(macAddress: string): number {
  return Number.parseInt(macAddress.slice(9).replaceAll(":", ""), 16);
}

/** Opens and closes a connection to where SSH would answer. Whether it does is of no interest: the kernel has asked for the machine. */
function knockAtSsh(address: string): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const socket = connect({ host: address, port: SSH_PORT, timeout: ANSWERS_WITHIN_MS });
  for (const event of ["connect", "timeout", "error"]) socket.once(event, () => socket.destroy());
  socket.once("close", () => resolve());
  return promise;
}
