import * as z from "zod";
import { passwordSchema } from "./credentials.ts";
import { nodeIdSchema, timestampSchema } from "./primitives.ts";

export const certificateViewSchema = z.object({
  kind: z.enum(["root", "node-authority", "leaf", "self-signed"]),
  /** Null for the root. */
  node: nodeIdSchema.nullable(),
  subject: z.string(),
  names: z.array(z.string()),
  /** SHA-256 of the certificate, in pairs of hexadecimal digits. */
  fingerprint: z.string(),
  /** The fingerprint of a leaf's copy without addresses, which clients get when they ask for the node by name. */
  fingerprintByName: z.string().optional(),
  notBefore: timestampSchema,
  notAfter: timestampSchema,
  /** When the certificate will be renewed automatically. Null if it will not be. */
  renewsAt: timestampSchema.nullable(),
});
export type CertificateView = z.infer<typeof certificateViewSchema>;

const addressConflictSchema = z.object({
  address: z.string(),
  nodes: z.array(nodeIdSchema),
  isAcrossSites: z
    .boolean()
    .describe("Whether each node is at a different site, so that an admin may let them share it"),
});
export type AddressConflict = z.infer<typeof addressConflictSchema>;

/** Why a node's certificate from the mesh needs an admin, and what to do. */
export interface CertificateNeed {
  readonly kind: "self-signed" | "provisional" | "root" | "address";
  readonly detail: string;
  readonly fix: string;
}

export const certificateListSchema = z.object({
  items: z.array(certificateViewSchema),
  /** Members whose request for a CA certificate is waiting for an admin's password. */
  waiting: z.array(nodeIdSchema),
  conflicts: z
    .array(addressConflictSchema)
    .optional()
    .describe("Addresses that a node is refused because another has them"),
  hsts: z.boolean(),
});
export type CertificateList = z.infer<typeof certificateListSchema>;

const rootSummarySchema = z.object({
  subject: z.string(),
  fingerprint: z.string().describe("SHA-256 of the certificate, in pairs of hexadecimal digits"),
  notAfter: timestampSchema,
  isConstrained: z.boolean().describe("Whether it is limited to local names and private addresses"),
});

/** The mesh's newest root certificate, and how far it has replaced the previous one. */
export const rootStatusSchema = rootSummarySchema.extend({
  advice: z.enum(["unconstrained", "expires-soon"]).nullable().describe("Why it should be replaced"),
  namesToLose: z.array(z.string()).describe("Certified names and addresses that a new root would not cover"),
  nodesToCertify: z
    .array(z.string())
    .optional()
    .describe("Names of the nodes that need an admin's password for a certificate"),
  replacement: z
    .object({
      previous: rootSummarySchema,
      startedAt: timestampSchema,
      endsAt: timestampSchema.describe("When it finishes by itself"),
      isFinished: z.boolean(),
      nodes: z.array(
        z.object({
          node: nodeIdSchema,
          name: z.string(),
          verifiesWith: z
            .enum(["unknown", "none", "old", "both", "new"])
            .describe("The roots that its certificate works with; unknown if it has not reported that"),
          isReady: z.boolean().describe("Whether it works with the new root"),
        }),
      ),
    })
    .nullable()
    .describe("The latest replacement; null if there was none, or it was cancelled"),
});
export type RootStatus = z.infer<typeof rootStatusSchema>;
export type RootReplacementView = NonNullable<RootStatus["replacement"]>;

/** What each value of `verifiesWith` means, for people. */
export const rootProgressTexts: Readonly<
  Record<RootReplacementView["nodes"][number]["verifiesWith"], string>
> = {
  unknown: "not confirmed yet: if this lasts, it is offline or needs an upgrade",
  none: "neither root: waiting for an admin's login",
  old: "old root only: waiting for an admin's login",
  both: "both roots",
  new: "new root",
};

/** The text that a root signs to vouch for the root that replaces it. @param certificate the new root, in PEM */
export function rootEndorsementText(certificate: string): string {
  return `pi-controller next root v1\0${certificate}`;
}

/**
 * Body of `POST /api/v2/client-certificates`, which issues a certificate that a program can log in with as the user.
 */
export const clientCertificateRequestSchema = z.strictObject({
  userId: z.string(),
  name: z
    .string("must not be empty")
    .min(1, "must not be empty")
    .max(100)
    .describe("Name of the certificate"),
  request: z
    .string("must be a certificate request in PEM format")
    .max(8_192)
    .describe("Certificate signing request in PEM"),
  expiresInDays: z.int().min(1).max(825).describe("How long it stays valid"),
  password: passwordSchema,
});
export type ClientCertificateRequest = z.infer<typeof clientCertificateRequestSchema>;
export const clientCertificateViewSchema = z.object({
  fingerprint: z.string(),
  name: z.string(),
  userId: z.string(),
  userName: z.string(),
  createdAt: timestampSchema,
  expiresAt: timestampSchema,
  state: z.enum(["valid", "expired", "revoked"]),
});
export type ClientCertificateView = z.infer<typeof clientCertificateViewSchema>;
export const clientCertificateListSchema = z.object({ items: z.array(clientCertificateViewSchema) });
export const newClientCertificateSchema = clientCertificateViewSchema.extend({
  /** The certificate, PEM, followed by the root. */
  certificate: z.string(),
});
export type NewClientCertificate = z.infer<typeof newClientCertificateSchema>;

/** A certificate that an admin provides through the setting `tls-cert`. */
export const ownCertificateViewSchema = z.object({
  certFile: z.string(),
  /** The same as `certFile` if that contains the key. */
  keyFile: z.string(),
  /** The state of `served`. `expiring`: less than a sixth of its lifetime is left, and less than 30 days. */
  state: z.enum(["valid", "expiring", "expired", "not-yet-valid", "not-loaded"]),
  /** The last usable certificate in the files. Null if there has been none since the peer started. */
  served: z
    .object({
      /** The host names and wildcards for which it is served. */
      names: z.array(z.string()),
      issuer: z.string(),
      /** SHA-256 of the certificate, in pairs of hexadecimal digits. */
      fingerprint: z.string(),
      notBefore: timestampSchema,
      notAfter: timestampSchema,
    })
    .nullable(),
  /** Why the files cannot be used as they are now, and what to do. */
  problem: z.object({ message: z.string(), fix: z.string() }).nullable(),
});
export type OwnCertificateView = z.infer<typeof ownCertificateViewSchema>;
