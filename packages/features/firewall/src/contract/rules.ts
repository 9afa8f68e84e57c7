import { trialIdSchema } from "@pi-controller/hosts/contract";
import * as z from "zod";

const networkSchema = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]);

/** Ports or a protocol that the firewall lets in. */
export const openingSchema = z.strictObject({
  /** A label, which also becomes the rule's comment. */
  what: z.string().regex(/^[A-Za-z0-9 .,()-]{1,80}$/, "must be a few plain words"),
  protocol: z.enum(["tcp", "udp", "vrrp"]),
  /** The first and last port; null if the protocol has none. */
  ports: z.tuple([z.int().min(1).max(65_535), z.int().min(1).max(65_535)]).nullable(),
  /** Addresses and networks; null for everybody. */
  from: z.array(networkSchema).max(1_024).nullable(),
});
export type Opening = z.infer<typeof openingSchema>;

/** The label of openings that only leave NodePorts unfiltered. The machine's own programs on those ports stay closed. */
export const EARLIER_NODE_PORTS = "Kubernetes NodePorts, as before the adoption";

export const addedPortSchema = z
  .string()
  .regex(/^\d{1,5}(-\d{1,5})?\/(tcp|udp)$/, "must be a port such as 443/tcp or 6000-6010/udp")
  .refine((text) => {
    const [first, last] = portsOf(text);
    return first >= 1 && first <= last && last <= 65_535;
  }, "must be ports from 1 to 65535, the lower one first");

/** The settings that an admin chooses. */
export const firewallSettingsSchema = z.strictObject({
  /** Additional ports to keep open. */
  ports: z.array(addedPortSchema).max(64).default([]),
  /** Whether everybody reaches the NodePorts of Kubernetes; otherwise only nodes of the same cluster do. */
  nodePorts: z.boolean().default(false),
});
export type FirewallSettings = z.infer<typeof firewallSettingsSchema>;

/** Everything that a machine lets in, besides replies, loopback traffic, DHCP and ICMP, which are always allowed. */
export const firewallRulesSchema = z.strictObject({
  /** The settings from which the openings were derived. */
  settings: firewallSettingsSchema,
  openings: z.array(openingSchema).max(200),
  /** Pod networks, which may reach every port. */
  pods: z.array(z.cidrv4()).max(8),
});
export type FirewallRules = z.infer<typeof firewallRulesSchema>;

/** A node port of a Service that this node's cluster offers, with the addresses of the other cluster's nodes. */
const offeredPortSchema = z.strictObject({
  protocol: z.enum(["tcp", "udp"]),
  port: z.int().min(1).max(65_535),
  from: z.array(networkSchema).max(1_024).readonly(),
});
export type OfferedPort = z.infer<typeof offeredPortSchema>;

export const MAX_FILTERED_PORTS = 200;

/** Which networks may reach the cluster's unauthenticated ports. Applies even with the firewall off. */
export const clusterFilterSchema = z.strictObject({
  ports: z.array(offeredPortSchema).max(MAX_FILTERED_PORTS),
  /** The ranges of pods and Services, to which a neighbour could otherwise route packets through this node. */
  ranges: z.array(z.union([z.cidrv4(), z.cidrv6()])).max(4),
  /** The nodes and pods of this node's own cluster, which reach all of the ports and ranges. */
  cluster: z.array(networkSchema).max(1_024),
  /** Likewise, the addresses to which this machine last sent the traffic for other nodes' pods. */
  gateways: z.array(networkSchema).max(1_024),
  isAdopted: z.boolean(),
});
export type ClusterFilter = z.infer<typeof clusterFilterSchema>;

export const firewallTrialSchema = z.strictObject({
  id: trialIdSchema,
  rules: firewallRulesSchema,
  /** The machine rolls the rules back unless they are confirmed within this time. */
  withinMs: z.number().min(5_000, "must be at least 5 seconds").max(600_000, "must be at most 10 minutes"),
});
export type FirewallTrial = z.infer<typeof firewallTrialSchema>;

export interface FirewallState {
  /** The confirmed rules, which survive reboots; null while the firewall is off. */
  readonly kept: FirewallRules | null;
  /** The id of the running trial. */
  readonly trying: string | null;
  /** Set if Docker runs, and the confirmed rules are those of an earlier release, which do not filter its ports. */
  readonly leavesDockerOpen?: true;
}

/** Parses a port or range such as `6000-6010/udp`. */
export function portsOf(added: string): [first: number, last: number] {
  const [first = "", last = first] = (added.split("/")[0] ?? "").split("-");
  return [Number(first), Number(last)];
}
