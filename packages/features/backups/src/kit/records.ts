// The mesh's authority signs these records. Unlike a user's signature, that outlasts passwords, logins and nodes, as paper must.
import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { timestampSchema } from "@pi-controller/schema";
import {
  fromBase64Url,
  inDomain,
  SIGNATURE_BYTES,
  type SigningKey,
  toBase64Url,
  verifySignature,
} from "@pi-controller/trust";
import * as z from "zod";
import { kitViewSchema } from "../contract/index.ts";

const signature = z.string().max(8_192);
const recipient = z.string().max(200);
/** A short hash of the key's last characters. */
const endingHash = z.string().max(64);

/** The kit that backups are encrypted for. Only `recipient` is signed. */
export const kitRecordSchema = z.object({ ...kitViewSchema.shape, signature });
export type KitRecord = z.infer<typeof kitRecordSchema>;
export const kitCollection = defineCollection({
  name: "backup-kit",
  backup: { part: "backups" },
  schema: kitRecordSchema,
});

/** A kit that its owner has not confirmed yet. */
export const pendingKitSchema = z.object({
  kit: kitViewSchema,
  endingHash,
  /** The kit that was in effect. The record is void once another one is. */
  replaces: recipient.nullable(),
  /** Whether backups are already encrypted for it, beside the confirmed kit. */
  isExtraRecipient: z.boolean(),
  signature,
});
export type PendingKit = z.infer<typeof pendingKitSchema>;
export const pendingKitCollection = defineCollection({
  name: "pending-kit",
  backup: { omitted: "transient" },
  schema: pendingKitSchema,
});

export const MAX_RETIRED_KITS = 100;

/** A kit that its owner has confirmed. It must never get into a backup, which the kit alone opens. */
export const confirmedKitSchema = z.object({
  /** A copy, because a rival kit can overwrite the original. */
  kit: kitRecordSchema,
  endingHash,
  checkedAt: timestampSchema,
  /** The authority's keys, as an age file for the kit. */
  sealedAuthority: z.string().max(8_192),
  /** Earlier kits, newest first, so that a member cannot bring back their records. */
  retired: z.array(recipient).max(MAX_RETIRED_KITS),
  signature,
});
export type ConfirmedKit = z.infer<typeof confirmedKitSchema>;
export const confirmedKitCollection = defineCollection({
  name: "confirmed-kit",
  backup: { part: "backups" },
  schema: confirmedKitSchema,
});

/** The key of a root certificate, as an age file for the kits. Unlike the authority, it goes into backups. */
export const sealedRootSchema = z.object({
  /** In PEM format. */
  certificate: z.string().max(8_192),
  recipients: z.array(recipient).max(8),
  sealedKey: z.string().max(8_192),
  signature,
});
export type SealedRoot = z.infer<typeof sealedRootSchema>;
export const sealedRootCollection = defineCollection({
  name: "sealed-root",
  backup: { part: "backups" },
  schema: sealedRootSchema,
});

export type Kind =
  "restore source" | "lost node" | "backup kit" | "pending kit" | "confirmed kit" | "sealed root";

export function signed<Fields extends object>(
  kind: Kind,
  fields: Fields,
  authority: Pick<SigningKey, "sign">,
): Fields & { signature: string } {
  return { ...fields, signature: toBase64Url(authority.sign(signedBytes(kind, fields))) };
}

/** @param authority the public key */
export function isSigned(kind: Kind, record: { readonly signature: string }, authority: Uint8Array): boolean {
  const { signature: text, ...fields } = record;
  const bytes = fromBase64Url(text, SIGNATURE_BYTES);
  return bytes !== undefined && verifySignature(authority, signedBytes(kind, fields), bytes);
}

function signedBytes(kind: Kind, fields: object): Uint8Array {
  const covered = kind === "backup kit" && "recipient" in fields ? { recipient: fields.recipient } : fields;
  return inDomain("backup kit", hash("sha256", canonicalJson({ ...covered, kind })));
}
