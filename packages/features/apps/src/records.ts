// What apps store in the documents. Every member can read it, so it has no file's content and no secret.
import { defineCollection } from "@pi-controller/document";
import { decodeAny, type EditRecord } from "@pi-controller/feature/resources";
import { type NodeId, nodeIdSchema, sha256Schema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  appBackupSchema,
  appNameSchema,
  appStateSchema,
  backupPolicySchema,
  backupRiskSchema,
  hostNameSchema,
  portSchema,
  serviceStatusSchema,
  volumeClaimSchema,
  webSchema,
} from "./contract/index.ts";
import { formerApps } from "./migrations/records.ts";

const problemSchema = z.string().max(1_024).nullable();

export const revisionSchema = z.object({
  number: z.int().positive(),
  /** See `bundleDigest`. */
  digest: sha256Schema,
  at: timestampSchema,
  web: webSchema.nullable(),
  domain: hostNameSchema.nullable(),
  isCertified: z.boolean(),
});

export const appSpecSchema = z.object({
  name: appNameSchema,
  /** A deleted app keeps its record, so that a node that returns stops its copy. */
  state: z.enum(["running", "stopped", "deleted"]),
  revision: revisionSchema,
  /** What an undo returns to. */
  previous: revisionSchema.nullable(),
  /** The selector from which the instances were chosen. It grants nothing: see `invitationSchema`. */
  labels: z.string().max(1_024).nullable(),
  /** A move or restore makes a new copy, so older data on the same node never counts as current. */
  instances: z.array(z.object({ node: nodeIdSchema, copy: ulidSchema })).max(500),
  /** Whether the user has asked for no name. Otherwise new files are searched for a web port again. */
  isNameless: z.boolean(),
  backup: backupPolicySchema.nullable(),
  waitSeconds: z.int().positive(),
});
export type AppSpec = z.infer<typeof appSpecSchema>;

/**
 * One signed edit of an app, as steps, journals and backups carry it. Parsing reads all fields from the edit, so none can differ
 * from what its signature covers. The edit alone is valid input too.
 */
export const appRecordSchema = z.preprocess(
  (value) => {
    const edit = decodeAny(Reflect.get(Object(value) as object, "edit") ?? value, "apps", formerApps.sources);
    const isOfOneApp = edit !== undefined && edit.id === edit.name && edit.content?.["name"] === edit.name;
    if (!isOfOneApp) return undefined;
    return { ...edit.content, version: edit.version, signature: edit.signature, edit: edit.record };
  },
  appSpecSchema.extend({
    version: z.int(),
    /** Going back from an upgrade leaves the journal as it is, and 0.4.0 cannot read a record without this field. */
    signature: z.string(),
    edit: z.custom<EditRecord>(),
  }),
);
export type AppRecord = z.infer<typeof appRecordSchema>;

/** The id of the copy that a record lets a node run; undefined if it has none there, or is deleted. */
export function copyOn(record: AppRecord | undefined, node: NodeId): string | undefined {
  return record?.state === "deleted" ? undefined : record?.instances.find((each) => each.node === node)?.copy;
}

/** The terms of a selector such as `room=garden,pump`. A term without a value matches any. */
export function termsOf(labels: string): { readonly key: string; readonly value: string | undefined }[] {
  return labels.split(",").map((term) => {
    const [key = "", value] = term.split("=");
    return { key, value };
  });
}

/**
 * Lets the nodes with an app's labels deploy one revision by themselves. It is separate from the app's record, which anybody who
 * may stop the app can sign.
 */
export const invitationSchema = z.object({
  name: appNameSchema,
  /** The digest of the record's labels and instances. Any other placement, as after a restore, ends the invitation. */
  placement: sha256Schema,
  /** The digest of the record's `revision`. */
  revision: sha256Schema,
  /** The id of the copy on each node that the record does not name. */
  copy: ulidSchema,
  /** The nodes that were listed with the labels during the deployment, but were down. */
  nodes: z.array(nodeIdSchema).max(500),
  /** The nodes that were not listed with the labels, although their tokens or older signatures gave them. */
  excluded: z.array(nodeIdSchema).max(500),
  /** The version of the last record that took newer images; 0 if there is none. */
  imagesVersion: z.int().nonnegative(),
  saveData: z.boolean(),
  /** Set if the revision comes from an undo. If the user has made no choice, the age of each node's saved data decides. */
  undo: z.object({ keepData: z.boolean().optional() }).nullable(),
  /** Set when the app is deleted. */
  isWithdrawn: z.boolean(),
});
export type InvitationSpec = z.infer<typeof invitationSchema>;
export type Invitation = InvitationSpec & { readonly version: number };

const instanceReportSchema = z.object({
  copy: ulidSchema,
  revision: z.int(),
  state: appStateSchema,
  problem: problemSchema,
  services: z.array(serviceStatusSchema).max(100),
  /** Caddy's HTTPS port; null while it does not serve the app. */
  proxyPort: portSchema.nullable(),
  /** The port from which Caddy redirects plain HTTP; null if there is none. */
  redirectPort: portSchema.nullable(),
  backupProblem: problemSchema,
  /** Set from 14 days before the certificate of the user's own domain expires, or the old root stops working. Absent while that is not known. */
  certificateProblem: problemSchema.optional(),
});
export type InstanceReport = z.infer<typeof instanceReportSchema>;

/** In the document of the app's node, by name. CPU and memory are asked for instead, to spare the card. */
export const instanceReportsCollection = defineCollection({
  name: "app-instances",
  backup: { omitted: "derived" },
  schema: instanceReportSchema,
});

/** In the document of the app's node, by name: the risks that only that node can see. */
export const backupRisksCollection = defineCollection({
  name: "app-backup-risks",
  backup: { omitted: "derived" },
  schema: z.object({
    copy: ulidSchema,
    /** The version of the app's record when they were found. */
    version: z.int(),
    risks: z.array(backupRiskSchema).max(16),
  }),
});

/** More would not fit into one record. Older backups stay in the repository. */
export const MAX_LISTED_BACKUPS = 300;

export const repositoryReportSchema = z.object({
  id: ulidSchema,
  app: appNameSchema,
  target: backupPolicySchema.shape.target,
  /** For data in a cluster: the only node that may add backups. A repository that was found with the emergency kit has none. */
  writer: nodeIdSchema.optional(),
  /** Set for a `local-path` volume that belongs to no app. `app` is then the volume's name. */
  volume: volumeClaimSchema.optional(),
  /** The public key for which `password.age` is encrypted; null while the mesh has no emergency kit. */
  kitRecipient: z.string().max(128).nullable(),
  /** Identifies the password's sealed copy. Set for an app's repository in a target, which outlasts its keeper. */
  passwordDigest: sha256Schema.optional(),
  /** Newest first. The newest of each node has `formerName` even while that node is a member; more would not fit. */
  backups: z.array(appBackupSchema.omit({ repository: true })).max(MAX_LISTED_BACKUPS),
});
export type RepositoryReport = z.infer<typeof repositoryReportSchema>;

/** In the keeper's document, by the repository's id, so that it is known when the app's node is down. */
export const repositoriesCollection = defineCollection({
  name: "app-repositories",
  backup: { part: "apps" },
  schema: repositoryReportSchema,
});
