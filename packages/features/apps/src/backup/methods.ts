// Requests from an app's node to its keeper. See docs/internals/protocol/app-data.md.
import { hash } from "node:crypto";
import { peerMethod } from "@pi-controller/mesh";
import { ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { appNameSchema } from "../contract/index.ts";
import { repositoryReportSchema } from "../records.ts";
import { offerSchema, tokenSchema } from "../transfer/transfers.ts";

/** Opens a repository for a backup, and creates it if necessary. */
export const openMethod = peerMethod({
  name: "apps.repository.open",
  input: z.object({ app: appNameSchema, id: ulidSchema, password: tokenSchema }),
  output: z.object({ offer: offerSchema, isNew: z.boolean() }),
});

/** The same for data in a cluster. Several nodes may back that up in turn, so the keeper chooses the password. */
export const openSharedMethod = peerMethod({
  name: "apps.repository.open-shared",
  input: z.object({ app: appNameSchema, volume: repositoryReportSchema.shape.volume }),
  output: openMethod.output.extend({ id: ulidSchema, password: tokenSchema }),
});

/** Ends a backup or a restore. */
export const closeMethod = peerMethod({
  name: "apps.repository.close",
  input: z.object({
    id: ulidSchema,
    token: tokenSchema,
    /** What the repository contains now; null if that is unknown. */
    backups: repositoryReportSchema.shape.backups.nullable(),
  }),
  /** The last error of the keeper's storage. */
  output: z.object({ problem: z.string().max(1_024).nullable() }),
});

/** Read access to a repository, for a restore. It is a secret. */
export const loanSchema = z.object({
  id: ulidSchema,
  target: repositoryReportSchema.shape.target,
  password: tokenSchema,
  offer: offerSchema,
});
export type Loan = z.infer<typeof loanSchema>;

/**
 * The id of a repository at a target's standby, in the form of a ULID. A standby cannot check the passwords of the keeper's
 * repositories on the same target, so an instance must not be free to choose the id.
 */
export function standbyRepositoryId(password: string): string {
  return `0${hash("sha256", password).slice(0, 25).toUpperCase()}`;
}

/**
 * A password is 32 random bytes, so it needs no salt. The digest covers the repository's place, or a member could list the
 * digest under a target of its own, and be sent the password in a replacement.
 */
export function passwordDigestOf(
  { id, target }: { readonly id: string; readonly target: string },
  password: string,
): string {
  // Stored reports and backups have digests of this text.
  return hash("sha256", JSON.stringify(["escrowed repository password", id, target, password]));
}
