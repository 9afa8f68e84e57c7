import * as z from "zod";
import { k3sStateSchema } from "./k3s/k3s-types.ts";

/** The facts that determine whether a machine can run K3s, and in which role. */
export const hostFactsSchema = z.object({
  simulated: z.boolean(),
  hostname: z.string(),
  architecture: z.enum(["arm64", "x64"]),
  operatingSystem: z.string(),
  kernel: z.string(),
  pageSizeBytes: z.int(),
  /** Wall clock, ms since 1970. */
  nowMs: z.number(),
  memoryBytes: z.int(),
  memoryAvailableBytes: z.int(),
  /** `off`: can be turned on with a reboot. `missing`: this kernel has none. */
  memoryCgroup: z.enum(["on", "off", "missing"]),
  cgroupVersion: z.union([z.literal(1), z.literal(2)]),
  addresses: z.array(
    z.object({
      interface: z.string(),
      address: z.string(),
      /** Length of the subnet's prefix in bits. */
      prefixLength: z.int(),
      isWireless: z.boolean(),
    }),
  ),
  /** Interface of the default route. K3s does not start without one. */
  defaultRoute: z.string().nullable(),
  iptables: z.enum(["nft", "legacy", "missing"]),
  /** The disk that holds K3s' data, or would hold it. */
  disk: z.object({
    type: z.enum(["sd-card", "emmc", "nvme", "ssd", "hdd", "usb", "unknown"]),
    totalBytes: z.int(),
    freeBytes: z.int(),
    /** How long a small synced write takes; etcd wants less than 10 ms. Null when it was not measured. */
    syncMs: z.number().nullable(),
    /** Such as `ext4`. */
    fileSystem: z.string(),
    /** Its mount point, if nothing will mount it there at the next boot. Checked only along with the speed. */
    temporaryMount: z.string().optional(),
  }),
  /** The firewalls that are on: `ufw`, `firewalld` or `pi-controller`. Checked only along with ports. */
  firewalls: z.array(z.string().max(32)).max(8).optional(),
  /** The requested ports that are in use. */
  busyPorts: z.array(z.object({ port: z.int(), program: z.string().nullable() })),
  k3s: k3sStateSchema,
});
export type HostFacts = z.infer<typeof hostFactsSchema>;

export const serviceLogQuerySchema = z.strictObject({
  service: z.enum(["peer", "k3s"]),
  /** How many of the newest lines to return. */
  lines: z.int().min(1).max(1_000),
  /** The `cursor` of an earlier answer, to get only later lines. */
  after: z
    .string()
    .regex(/^[\w;=]{1,300}$/, "must be a cursor from an earlier response")
    .nullable(),
});
export type ServiceLogQuery = z.infer<typeof serviceLogQuerySchema>;

export interface ServiceLogLine {
  /** Since 1970. */
  readonly atMs: number;
  readonly text: string;
}

export interface ServiceLog {
  /** Oldest first. */
  readonly lines: readonly ServiceLogLine[];
  /** Null while the log is empty. */
  readonly cursor: string | null;
}

export const portListSchema = z.array(z.int().min(1).max(65_535)).max(64).readonly();

/** In ms since 1970, between the year of the first release and 2050, when certificates stop using two-digit years. */
export const clockTimeSchema = z
  .number()
  .min(Date.UTC(2026, 0, 1), "must be a time after 2025")
  .max(Date.UTC(2050, 0, 1), "must be a time before 2050");

/** A program that other machines can reach, unless a firewall blocks it. */
export interface Listener {
  readonly protocol: "tcp" | "udp";
  readonly port: number;
  /** Null if the kernel does not report it. */
  readonly program: string | null;
}

/** The Docker label that names a Compose app on its containers, networks and volumes. */
export const APP_LABEL = "io.pi-controller.app";
