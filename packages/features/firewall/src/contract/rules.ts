import { trialIdSchema } from "@pi-controller/hosts/contract";
import * as z from "zod";

const networkSchema = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]);

/** Something of this machine that others may reach. */
export const openingSchema = z.strictObject({
  /** For people, in the rules as well. */
  what: z.string().regex(/^[A-Za-z0-9 .,()-]{1,80}$/, "must be a few plain words"),
  protocol: z.enum(["tcp", "udp", "vrrp"]),
  /** First and last; null where the protocol has none. */
  ports: z.tuple([z.int().min(1).max(65_535), z.int().min(1).max(65_535)]).nullable(),
  /** Addresses and networks; null for everybody. */
  from: z.array(networkSchema).max(1_024).nullable(),
});
export type Opening = z.infer<typeof openingSchema>;

export const addedPortSchema = z
  .string()
  .regex(/^\d{1,5}(-\d{1,5})?\/(tcp|udp)$/, "must be a port such as 443/tcp or 6000-6010/udp")
  .refine((text) => {
    const [first, last] = portsOf(text);
    return first >= 1 && first <= last && last <= 65_535;
  }, "must be ports from 1 to 65535, the lower one first");

/** What people choose. */
export const firewallSettingsSchema = z.strictObject({
  /** Further ports that stay open. */
  ports: z.array(addedPortSchema).max(64).default([]),
  /** Whether everybody reaches the NodePorts of Kubernetes; otherwise only nodes of the same cluster do. */
  nodePorts: z.boolean().default(false),
});
export type FirewallSettings = z.infer<typeof firewallSettingsSchema>;

/** All that a machine lets in. What it has begun itself, its loopback, DHCP and ICMP are always let in. */
export const firewallRulesSchema = z.strictObject({
  /** What the openings were made of. */
  settings: firewallSettingsSchema,
  openings: z.array(openingSchema).max(200),
  /** Networks of pods, which may reach everything. */
  pods: z.array(z.cidrv4()).max(8),
});
export type FirewallRules = z.infer<typeof firewallRulesSchema>;

export const firewallTrialSchema = z.strictObject({
  id: trialIdSchema,
  rules: firewallRulesSchema,
  /** Unless they are kept by then, the machine takes them back by itself. */
  withinMs: z.number().min(5_000, "must be at least 5 seconds").max(600_000, "must be at most 10 minutes"),
});
export type FirewallTrial = z.infer<typeof firewallTrialSchema>;

export interface FirewallState {
  /** That stand after each boot as well; null while the firewall is off. */
  readonly kept: FirewallRules | null;
  /** Id of the rules that are being tried. */
  readonly trying: string | null;
}

/** Reads a port as people add it. @returns the first and the last one */
export function portsOf(added: string): [first: number, last: number] {
  const [first = "", last = first] = (added.split("/")[0] ?? "").split("-");
  return [Number(first), Number(last)];
}
