import { labelsSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";

export const k3sVersionSchema = z
  .string()
  .regex(/^v\d+\.\d+\.\d+(-rc\d+)?\+k3s\d+$/, "must be a K3s version such as v1.37.2+k3s1");

export const k3sStateSchema = z.object({
  /** `removed`: nothing of K3s is on the machine. `foreign`: there, but not put there by this product. */
  state: z.enum(["removed", "foreign", "stopped", "starting", "running", "failed"]),
  role: z.enum(["server", "agent"]).nullable(),
  /** Null while an installation is not complete, as is the hash. */
  version: z.string().nullable(),
  /** Of the installed program. */
  sha256: sha256Schema.nullable(),
  /** The last lines of its log while it is `starting` or `failed`, without secrets. systemd keeps restarting it. */
  reason: z.string().nullable(),
  /** How often systemd has restarted it since `startK3s` or the last boot. Absent until it is configured, and from older peers. */
  restarts: z.int().optional(),
});
export type K3sState = z.infer<typeof k3sStateSchema>;

/** Where K3s' default storage class, `local-path`, keeps one folder for each volume. */
export const K3S_VOLUMES_FOLDER = "/var/lib/rancher/k3s/storage";

export const k3sVolumeSchema = z.object({
  /** K3s names the folder `VOLUME_NAMESPACE_CLAIM`. */
  path: z.string(),
  /** Disk usage; null if measuring it took too long. */
  bytes: z.int().nullable(),
});
export type K3sVolume = z.infer<typeof k3sVolumeSchema>;

/** What decides whether a machine can run K3s, and as what. */
export const hostFactsSchema = z.object({
  /** True when nothing of this is real. */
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
      /** Length of the subnet's prefix in bits. Absent from older peers. */
      prefixLength: z.int().optional(),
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
  }),
  /** Of the ports that were asked for, those that somebody listens on. */
  busyPorts: z.array(z.object({ port: z.int(), program: z.string().nullable() })),
  k3s: k3sStateSchema,
});
export type HostFacts = z.infer<typeof hostFactsSchema>;

export const sourceFileSchema = z.strictObject({ path: z.string(), sha256: sha256Schema });

/** Files on the caller's machine. */
export const k3sFilesSchema = z.strictObject({
  version: k3sVersionSchema,
  program: sourceFileSchema,
  /** The images that K3s starts with; without them it needs the internet. */
  images: sourceFileSchema
    .extend({
      fileName: z
        .string()
        .regex(
          /^[A-Za-z0-9][A-Za-z0-9._-]{0,99}\.tar(\.(gz|zst))?$/,
          "must be a name such as k3s-airgap-images-arm64.tar.zst",
        ),
    })
    .nullable(),
});
export type K3sFiles = z.infer<typeof k3sFilesSchema>;

export const snapshotNameSchema = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,62}$/, "must be a name of at most 63 of a-z, 0-9 and -");

export const snapshotQuerySchema = z.strictObject({ name: snapshotNameSchema, offset: z.int().min(0) });
export type K3sSnapshotQuery = z.infer<typeof snapshotQuerySchema>;

export const k3sDatastoreSchema = z.enum(["sqlite", "etcd"]);
export type K3sDatastore = z.infer<typeof k3sDatastoreSchema>;

export interface K3sSnapshotPart {
  readonly datastore: K3sDatastore;
  /** Of all of it. */
  readonly bytes: number;
  /** In base64; empty behind the end. */
  readonly content: string;
}

export const k3sRestoreSchema = z.strictObject({
  datastore: k3sDatastoreSchema,
  /** On the caller's machine: the database of SQLite, or a snapshot of etcd. */
  file: sourceFileSchema,
});
export type K3sRestore = z.infer<typeof k3sRestoreSchema>;

export const flannelBackends = ["vxlan", "host-gw", "wireguard-native", "none"] as const;
/** What K3s brings along and can leave out (`--disable`). */
export const k3sComponents = ["coredns", "servicelb", "traefik", "local-storage", "metrics-server"] as const;

/** As K3s documents it for `config.yaml`. */
export const k3sConfigurationSchema = z
  .strictObject({
    role: z.enum(["server", "agent"]),
    nodeName: z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, "must be a host name"),
    nodeIp: z.union([z.ipv4(), z.ipv6()]),
    nodeLabels: labelsSchema,
    /** Where to join, as `https://192.168.1.20:6443`; null for the first server. */
    joinUrl: z.url().nullable(),
    /** What to join with. A secret. */
    token: z.string().max(512).nullable(),
    /** Of the first server: keep the data in etcd, so that others can join. */
    clusterInit: z.boolean(),
    /** Names and addresses by which people reach the API. */
    tlsNames: z.array(z.string().max(253)).max(64),
    clusterCidr: z.cidrv4(),
    serviceCidr: z.cidrv4(),
    flannelBackend: z.enum(flannelBackends),
    disable: z.array(z.enum(k3sComponents)),
  })
  .refine(({ joinUrl, token }) => joinUrl === null || token !== null, {
    path: ["token"],
    error: "must be the token of the cluster to join",
  })
  .refine(({ role, joinUrl }) => role === "server" || joinUrl !== null, {
    path: ["joinUrl"],
    error: "must be the URL of a server: an agent cannot be the first of a cluster",
  })
  .refine(({ clusterInit, joinUrl }) => !clusterInit || joinUrl === null, {
    path: ["clusterInit"],
    error: "must be false for a machine that joins others",
  });
export type K3sConfiguration = z.infer<typeof k3sConfigurationSchema>;

export const serviceLogQuerySchema = z.strictObject({
  service: z.enum(["peer", "k3s"]),
  /** The newest so many. */
  lines: z.int().min(1).max(1_000),
  /** `cursor` of an earlier answer: only what came after it. */
  after: z
    .string()
    .regex(/^[\w;=]{1,300}$/, "must be the cursor of an earlier answer")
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
  /** Null while there is nothing. */
  readonly cursor: string | null;
}

/** A device that containers can get: a pin, or a bus. */
export const deviceNameSchema = z
  .string()
  .regex(
    /^(gpio\d{1,2}|i2c-\d{1,2}(-share\d{1,2})?|spi-\d{1,2}-\d)$/,
    "must be the name of a device, such as gpio17, i2c-1 or spi-0-0",
  );
export const deviceNamesSchema = z.array(deviceNameSchema).max(200).readonly();

/** Where the peer has the sockets that Kubernetes comes to. */
export interface PodDevices {
  /** Asked by the kubelet what the peer has to offer. */
  readonly registration: string;
  /** Asked to prepare devices. */
  readonly driver: string;
  /** The directory that a container with this device sees as `/run/pins/NAME`. */
  readonly ofDevice: (name: string) => string;
}

/** Whether power cuts can damage the system partition: it is only read then. */
export const systemProtectionSchema = z.object({
  /** Whether this machine can have that at all. */
  available: z.boolean(),
  protected: z.boolean(),
  /** What somebody has chosen, which counts from the next start on. */
  afterRestart: z.boolean(),
  /** Why it is not protected though it should be; null when all is well. */
  problem: z.string().nullable(),
});
export type SystemProtection = z.infer<typeof systemProtectionSchema>;

export const portListSchema = z.array(z.int().min(1).max(65_535)).max(64).readonly();

const DAY_MS = 24 * 3_600_000;
/** In ms. */
export const tokenLifetimeSchema = z
  .number()
  .min(1_000, "must be at least a second")
  .max(7 * DAY_MS, "must be at most a week");

/** In ms since 1970: from the day of this product's first version to when certificates stop counting years in two digits. */
export const clockTimeSchema = z
  .number()
  .min(Date.UTC(2026, 0, 1), "must be a time after 2025")
  .max(Date.UTC(2050, 0, 1), "must be a time before 2050");

/** Chosen by the caller to identify a change that the machine rolls back unless it is confirmed. */
export const trialIdSchema = z
  .string()
  .regex(/^[0-9A-Za-z-]{1,64}$/, "must be 1 to 64 letters, digits and hyphens");

/** A program that other machines can reach, unless a firewall blocks it. */
export interface Listener {
  readonly protocol: "tcp" | "udp";
  readonly port: number;
  /** Null if the kernel does not report it. */
  readonly program: string | null;
}
