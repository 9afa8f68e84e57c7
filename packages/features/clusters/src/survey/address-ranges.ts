import type { HostFacts } from "@pi-controller/hosts";
import { networksOverlap } from "@pi-controller/runtime";
import type { NodeFinding } from "../contract/index.ts";

/** The address ranges inside a cluster, in CIDR notation. */
export interface AddressRanges {
  readonly podCidr: string;
  readonly serviceCidr: string;
}

type WantedRanges = { readonly [Key in keyof AddressRanges]?: string | undefined };

const K3S_DEFAULTS: AddressRanges = { podCidr: "10.42.0.0/16", serviceCidr: "10.43.0.0/16" };
/** "This network", loopback, link-local and multicast (RFC 6890, RFC 5771). */
const RESERVED = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4"];
/** Kubernetes gives each node a subnet of this size from the pod range. */
const NODE_PREFIX_LENGTH = 24;
const RANGE_NAMES = [
  ["podCidr", "pod"],
  ["serviceCidr", "service"],
] as const;

/** Private ranges to try when a default is taken. Docker allocates from 172.17 upwards, so those come in reverse. */
function spareRanges(): readonly string[] {
  return [
    ...Array.from({ length: 212 }, (_, index) => `10.${44 + index}.0.0/16`),
    ...Array.from({ length: 14 }, (_, index) => `172.${31 - index}.0.0/16`),
  ];
}

/**
 * Fills in the ranges that the user has left out: K3s' defaults, or the next free private range where a machine's network
 * overlaps a default. Any remaining overlap, such as between a user's range and the other default, is left for the plan to
 * report.
 */
export function chooseRanges(wanted: WantedRanges, machines: readonly HostFacts[]): AddressRanges {
  const subnets = machines.flatMap(subnetsOf).map(({ cidr }) => cidr);
  const firstFree = (preferred: string, otherRange: string | undefined): string => {
    if (isFreeOf(preferred, subnets)) return preferred;
    const taken = otherRange === undefined ? subnets : [...subnets, otherRange];
    return spareRanges().find((range) => isFreeOf(range, taken)) ?? preferred;
  };
  const podCidr = wanted.podCidr ?? firstFree(K3S_DEFAULTS.podCidr, wanted.serviceCidr);
  return { podCidr, serviceCidr: wanted.serviceCidr ?? firstFree(K3S_DEFAULTS.serviceCidr, podCidr) };
}

/** Tells the user about ranges that `chooseRanges` had to move. */
export function remarksOnRanges(wanted: WantedRanges, chosen: AddressRanges): readonly string[] {
  return RANGE_NAMES.filter(([key]) => wanted[key] === undefined && chosen[key] !== K3S_DEFAULTS[key]).map(
    ([key, name]) =>
      `The ${name} range is ${chosen[key]}, because the default ${K3S_DEFAULTS[key]} overlaps a node's network.`,
  );
}

/** How a plan uses the ranges. Only `create` can still choose them. */
export type RangeUse = "create" | "join" | "restore";

/**
 * Finds the networks of a machine that a cluster's ranges would hide from it.
 *
 * A restore cannot change the ranges, and a backup must stay usable. So there an overlap is only a warning, unless a range
 * holds `nodeAddress`, by which the other nodes reach the machine.
 */
export function rangeFindings(
  facts: HostFacts,
  ranges: AddressRanges,
  { use, nodeAddress }: { readonly use: RangeUse; readonly nodeAddress: string | undefined },
): readonly NodeFinding[] {
  return RANGE_NAMES.flatMap(([key, name]): NodeFinding[] => {
    const subnet = subnetsOf(facts).find(({ cidr }) => networksOverlap(ranges[key], cidr));
    if (subnet === undefined) return [];
    const holdsNode = nodeAddress !== undefined && networksOverlap(ranges[key], nodeAddress);
    return [
      {
        kind: use === "restore" && !holdsNode ? "warning" : "problem",
        message: `The ${name} range ${ranges[key]} overlaps its network ${subnet.cidr} on ${subnet.interface}`,
        advice:
          use === "create"
            ? `Choose another network.${key}, or leave it out to get a free range.`
            : "A cluster's ranges cannot be changed: move this node to another network, or leave it out.",
      },
    ];
  });
}

/** Reports ranges that cannot work on any machine: they overlap each other, are reserved, or are too small. */
export function unusableRangeFindings(ranges: AddressRanges): readonly NodeFinding[] {
  const { podCidr, serviceCidr } = ranges;
  const messages = RANGE_NAMES.filter(([key]) => !isFreeOf(ranges[key], RESERVED)).map(
    ([key, name]) => `The ${name} range ${ranges[key]} contains reserved addresses`,
  );
  if (Number(podCidr.split("/")[1]) > NODE_PREFIX_LENGTH)
    messages.push(`The pod range ${podCidr} is smaller than the /${NODE_PREFIX_LENGTH} that each node needs`);
  if (networksOverlap(podCidr, serviceCidr))
    messages.push(`The pod range ${podCidr} overlaps the service range ${serviceCidr}`);
  const advice =
    "Set network.podCidr and network.serviceCidr to separate private /16 ranges, or leave both out.";
  return messages.map((message) => ({ kind: "problem", message, advice }));
}

/** The machine's IPv4 networks. */
function subnetsOf({
  addresses,
}: HostFacts): readonly { readonly interface: string; readonly cidr: string }[] {
  return addresses
    .filter(({ address }) => !address.includes(":"))
    .map((it) => ({ interface: it.interface, cidr: `${it.address}/${it.prefixLength}` }));
}

function isFreeOf(range: string, taken: readonly string[]): boolean {
  return !taken.some((cidr) => networksOverlap(range, cidr));
}
