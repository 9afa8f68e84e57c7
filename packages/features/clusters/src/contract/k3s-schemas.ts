// Arguments and results of the root actions for K3s.
import { type K3sDatastore, k3sVersionSchema, sourceFileSchema } from "@pi-controller/hosts/contract";
import { DAY_MS, labelsSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";

export const k3sVolumeSchema = z.object({
  /** K3s names the folder `VOLUME_NAMESPACE_CLAIM`. */
  path: z.string(),
  /** Disk usage; null if measuring it took too long. */
  bytes: z.int().nullable(),
});
export type K3sVolume = z.infer<typeof k3sVolumeSchema>;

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
  .regex(/^[a-z0-9][a-z0-9-]{0,62}$/, "must be at most 63 lower-case letters, digits and hyphens");

export const snapshotQuerySchema = z.strictObject({ name: snapshotNameSchema, offset: z.int().min(0) });
export type K3sSnapshotQuery = z.infer<typeof snapshotQuerySchema>;

export interface K3sSnapshotPart {
  readonly datastore: K3sDatastore;
  /** The size of the whole snapshot. */
  readonly bytes: number;
  /** In base64; empty past the end. */
  readonly content: string;
}

export const flannelBackends = ["vxlan", "host-gw", "wireguard-native", "none"] as const;
/** K3s' bundled components, which `--disable` can leave out. */
export const k3sComponents = ["coredns", "servicelb", "traefik", "local-storage", "metrics-server"] as const;

/** Linux allows 15 bytes. The first letter keeps an address from passing as a name. */
export const interfaceNameSchema = z
  .string()
  .regex(/^[A-Za-z][\w.-]{0,14}$/, "must be the name of a network interface, such as eth0");

/** The name of a Kubernetes node. Ours are host names, but those of an adopted cluster may have dots. */
export const kubeNameSchema = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{0,252}$/, "must be the name of a Kubernetes node");

/** A K3s that somebody else has installed. The settings of the cluster mean nothing on an agent. */
export const foreignK3sSchema = z.object({
  unit: z.string().max(255),
  role: z.enum(["server", "agent"]),
  isRunning: z.boolean(),
  /** Identifies its cluster; null until it has joined one. */
  authority: sha256Schema.nullable(),
  /** Null if it runs no kubelet. */
  kubeName: kubeNameSchema.nullable(),
  /** `external` is a database outside K3s, or etcd on other machines. */
  datastore: z.enum(["sqlite", "etcd", "external"]),
  apiPort: z.int().min(1).max(65_535),
  /** The extra names and addresses in the certificate of its API. */
  tlsNames: z.array(z.string().max(253)).max(60),
  podCidr: z.cidrv4().nullable(),
  serviceCidr: z.cidrv4().nullable(),
  /** The IPv6 ranges of pods and Services in a dual-stack cluster. */
  ipv6Ranges: z.array(z.cidrv6()).max(2),
  flannelBackend: z.enum(flannelBackends),
  disable: z.array(z.enum(k3sComponents)),
  /** The names of the settings that its data needs, and that a cluster of ours would lack. */
  specialSettings: z.array(z.string().max(64)).max(16),
  /** Whether volumes are at K3s' default path, where backups of apps expect them. Only a server's answer counts, because the servers set that path for all nodes. */
  hasDefaultVolumes: z.boolean(),
});
export type ForeignK3sFacts = z.infer<typeof foreignK3sSchema>;

/** The settings for K3s' `config.yaml`. */
export const k3sConfigurationSchema = z
  .strictObject({
    role: z.enum(["server", "agent"]),
    nodeName: z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, "must be a host name"),
    nodeIp: z.union([z.ipv4(), z.ipv6()]),
    /** Flannel ignores `nodeIp`: without this, it uses the interface of the default route. */
    flannelInterface: interfaceNameSchema.optional(),
    nodeLabels: labelsSchema,
    /** The server to join, such as `https://192.168.1.20:6443`; null for the first server. */
    joinUrl: z.url().nullable(),
    /** The secret to join with. */
    token: z.string().max(512).nullable(),
    /** Uses `token` only if none is configured yet. */
    keepToken: z.boolean().optional(),
    /** Makes the first server keep its data in etcd, so that other servers can join. */
    clusterInit: z.boolean(),
    /** Names and addresses for the API's certificate. */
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
    error: "must be the URL of a server: an agent cannot be the first node of a cluster",
  })
  .refine(({ clusterInit, joinUrl }) => !clusterInit || joinUrl === null, {
    path: ["clusterInit"],
    error: "must be false for a machine that joins an existing cluster",
  });
export type K3sConfiguration = z.infer<typeof k3sConfigurationSchema>;

export const k3sAddressesSchema = z.strictObject({
  nodeIp: z.ipv4(),
  /** Absent to keep the present one. */
  joinUrl: z.url().optional(),
  tlsNames: k3sConfigurationSchema.shape.tlsNames,
});
export type K3sAddresses = z.infer<typeof k3sAddressesSchema>;

export const etcdFilesSchema = z.object({
  hasData: z.boolean(),
  /** Whether this member has learnt that the others removed it. */
  isRemoved: z.boolean(),
  /** The last entry of etcd's log that is in this member's database; null if that is unreadable. */
  appliedIndex: z.number().nullable(),
});
export type EtcdFiles = z.infer<typeof etcdFilesSchema>;

/** Keys and values of K3s' `config.yaml`. */
export const k3sSettingsSchema = z.record(
  z.string().regex(/^[a-z][a-z0-9-]{0,62}$/, "must be the name of a K3s flag"),
  z.union([z.string(), z.boolean(), z.array(z.string())]),
);
export type K3sSettings = z.infer<typeof k3sSettingsSchema>;

export const MAX_MANIFESTS = 32;
/** It becomes part of a file name, which K3s cuts off at the first dot. */
export const manifestNameSchema = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/, "must be 1 to 40 lower-case letters, digits and hyphens");

export const k3sManifestSchema = z.strictObject({ name: manifestNameSchema, file: sourceFileSchema });

/** What a node gets of a template. */
export const k3sTemplateFilesSchema = z.strictObject({
  settings: k3sSettingsSchema,
  /** The text of a `registries.yaml`, which may have passwords; null to use the machine's own. */
  registries: z.string().nullable(),
  /** The manifests to keep. */
  manifests: z.array(manifestNameSchema).max(MAX_MANIFESTS),
});
export type K3sTemplateFiles = z.infer<typeof k3sTemplateFilesSchema>;

/** A device that containers can get: a pin, or a bus. */
export const deviceNameSchema = z
  .string()
  .regex(
    /^(gpio\d{1,2}|i2c-\d{1,2}(-share\d{1,2})?|spi-\d{1,2}-\d)$/,
    "must be the name of a device, such as gpio17, i2c-1 or spi-0-0",
  );
export const deviceNamesSchema = z.array(deviceNameSchema).max(200).readonly();

/** The peer's sockets for Kubernetes. */
export interface PodDevices {
  /** Where the kubelet discovers the driver. */
  readonly registration: string;
  /** Where the kubelet asks the driver to prepare devices. */
  readonly driver: string;
  /** The directory that a container with this device sees as `/run/pins/NAME`. */
  readonly ofDevice: (name: string) => string;
}

/** In ms. */
export const tokenLifetimeSchema = z
  .number()
  .min(1_000, "must be at least a second")
  .max(7 * DAY_MS, "must be at most a week");
