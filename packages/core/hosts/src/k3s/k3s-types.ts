// The K3s types that `facts` reports or that several features share.
import { sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { sourceFileSchema } from "../argument-types.ts";

export const k3sVersionSchema = z
  .string()
  .regex(/^v\d+\.\d+\.\d+(-rc\d+)?\+k3s\d+$/, "must be a K3s version such as v1.37.2+k3s1");

export const k3sStateSchema = z.object({
  /** `removed`: not installed. `foreign`: installed, but not by Pi-Controller. */
  state: z.enum(["removed", "foreign", "stopped", "starting", "running", "failed"]),
  role: z.enum(["server", "agent"]).nullable(),
  /** Null while the installation is incomplete, like the hash. */
  version: z.string().nullable(),
  /** The installed program's hash. */
  sha256: sha256Schema.nullable(),
  /** The last lines of its log while it is `starting` or `failed`, without secrets. systemd keeps restarting it. */
  reason: z.string().nullable(),
  /** How often systemd has restarted it since `startK3s` or the last boot. Absent until it is configured. */
  restarts: z.int().optional(),
  /** Set if this is the state of a K3s that somebody else installed, and that the mesh has adopted. `facts` calls it `foreign`. */
  isAdopted: z.literal(true).optional(),
});
export type K3sState = z.infer<typeof k3sStateSchema>;

export const K3S_PROGRAM = "/usr/local/bin/k3s";
export const K3S_DATA_FOLDER = "/var/lib/rancher/k3s";
export const KUBELET_FOLDER = "/var/lib/kubelet";
/** Where K3s' default storage class, `local-path`, keeps one folder for each volume. */
export const K3S_VOLUMES_FOLDER = "/var/lib/rancher/k3s/storage";

export const k3sDatastoreSchema = z.enum(["sqlite", "etcd"]);
export type K3sDatastore = z.infer<typeof k3sDatastoreSchema>;

export const k3sRestoreSchema = z.strictObject({
  datastore: k3sDatastoreSchema,
  /** An SQLite database or an etcd snapshot on the caller's machine. */
  file: sourceFileSchema,
});
export type K3sRestore = z.infer<typeof k3sRestoreSchema>;
