import {
  displayNameSchema,
  moveTicketSchema,
  nodeIdSchema,
  nodeNameSchema,
  roleNameSchema,
  ruleSchema,
  secondFactorRequirementSchema,
  sha256Schema,
  timestampSchema,
  typedLabelsSchema,
  userNameSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { MESH_ID, TOKEN_ID } from "../crypto/tokens.ts";
import { carriedSignaturesSchema, keptSignaturesFields } from "./kept-signatures-fields.ts";
import { statementLineageSchema } from "./lineage.ts";
import { theftFields } from "./theft-fields.ts";

/** Bytes as base64url without padding (RFC 4648 section 5). */
const bytes = (length: number) =>
  z.base64url().length(Math.ceil((length * 4) / 3), `must be ${length} bytes in base64url`);
const blob = z.base64url().max(8_192);
const pem = z.string().max(8_192);

export const userIdSchema = z.string().regex(/^user-[a-z0-9]{16}$/, "must be a user id");
export type UserId = z.infer<typeof userIdSchema>;
export const tokenIdSchema = z.string().regex(TOKEN_ID, "must be a token id of 16 letters and digits");
export const meshIdSchema = z.string().regex(MESH_ID, "must be a mesh id of 32 hexadecimal digits");

/** An HPKE box (RFC 9180): the encapsulated key and what it seals. */
export const boxSchema = z.object({ encapsulated: bytes(32), sealed: blob });
export type Box = z.infer<typeof boxSchema>;

/** The fields of every statement except the genesis. For each key, the highest version wins. Times are by the signer's clock. */
const statement = <const Kind extends string, Shape extends z.ZodRawShape>(kind: Kind, shape: Shape) =>
  z.object({
    kind: z.literal(kind),
    version: z
      .int()
      .min(1)
      .max(2 ** 48),
    issuedAt: timestampSchema,
    ...shape,
  });

/** Missing from a mesh's founding statements, and from those that were signed before lineages existed. See the README. */
const lineage = statementLineageSchema.optional();

export const genesisSchema = z.object({
  kind: z.literal("genesis"),
  version: z.literal(1),
  /** Absent if 0.4.0 or earlier has founded the mesh. Only such a mesh can have the unsigned records of those releases. */
  format: z.int().min(1).optional(),
  issuedAt: timestampSchema,
  meshName: nodeNameSchema,
  /** A free-form name. */
  displayName: displayNameSchema.optional(),
  /** The mesh's time zone, until an admin sets another. */
  timeZone: z.string().max(64).optional(),
  authority: bytes(32),
  /** In PEM format. */
  rootCertificate: pem,
});

export const authoritySchema = statement("authority", {
  /** For each admin, the private keys sealed to their box key. */
  boxes: z.record(userIdSchema, boxSchema),
  /**
   * The key that each box is sealed to, which a concurrent password reset may have replaced. A box does not reveal its key, so all
   * boxes of a stored statement without this field count.
   */
  boxKeys: z.record(userIdSchema, bytes(32)).optional(),
});

export const memberSchema = statement("member", {
  node: nodeIdSchema,
  /** X25519, to seal to this node. */
  boxKey: bytes(32),
  admittedBy: z.discriminatedUnion("kind", [
    z.object({
      kind: z.literal("authority"),
      user: userIdSchema,
      /** The token that the node joined with before the authority re-signed its entry. It still counts as a use. */
      token: tokenIdSchema.optional(),
    }),
    z.object({ kind: z.literal("join-token"), token: tokenIdSchema, sponsor: nodeIdSchema }),
  ]),
});

/** Keeps a revocation within the size limit of a statement. */
export const MAX_KEPT_TOKENS = 2_000;

export const revocationSchema = statement("revocation", {
  node: nodeIdSchema,
  /** A revocation voids the node's entries up to this version; a departure voids only this version. */
  memberVersion: z.int().min(1),
  reason: z.string().max(200),
  /** The admin who revoked it; the node itself when it left. */
  by: z.union([userIdSchema, nodeIdSchema]),
  /**
   * Set if the card was not stolen, with the API tokens from that node that stay valid. Listing them keeps those that an earlier
   * theft has ended from coming back.
   */
  retired: z.object({ keptTokens: z.array(tokenIdSchema).max(MAX_KEPT_TOKENS) }).optional(),
  /** Set if what users have signed on the node stays valid. Without it, jobs that were suspended stay so. */
  keepsSignatures: z.literal(true).optional(),
});

export const certificateRequestSchema = statement("certificate-request", {
  node: nodeIdSchema,
  /** PKCS #10, PEM, for the key of the node's own certificate authority. */
  request: pem,
  dnsNames: z.array(z.string().max(253)).max(16),
  ipAddresses: z.array(z.union([z.ipv4(), z.ipv6()])).max(32),
});

export const certificateSchema = statement("certificate", {
  node: nodeIdSchema,
  /** Version of the request that it answers. */
  requestVersion: z.int().min(1),
  certificate: pem,
  /** While the root is being replaced, the same CA under the new root. */
  nextCertificate: pem.optional(),
});

/** Counts a mesh's roots. The one in the genesis is the first. */
const generation = z.int().min(2);

/** Replaces the root certificate. Its key is derived from the authority's seed; see `derivedRootKey`. */
export const rootSchema = statement("root", {
  generation,
  certificate: pem,
  /** The root that it replaces. */
  previous: pem,
  /** The previous root's name and key, signed by the new root. */
  crossCertificate: pem,
  /** The previous root's signature of `rootEndorsementText`. */
  endorsement: blob,
  startedAt: timestampSchema,
  /** When the cross-certificate expires, which ends the overlap at the latest. */
  endsAt: timestampSchema,
  isFinished: z.boolean(),
  /** The mesh has returned to `previous`. */
  isCancelled: z.boolean().optional(),
});

/** How far a node is with the replacement of the root. */
export const rootReportSchema = statement("root-report", {
  node: nodeIdSchema,
  generation,
  /** The roots with which clients can verify the certificate that it serves. */
  verifiesWith: z.enum(["none", "old", "both", "new"]),
});

/**
 * The node whose clock dated a token while the members did not agree on the time. That node may correct the date later;
 * see `datingSchema`. `unknown` means that its clock was behind a time known to have passed.
 */
const datedBySchema = z.object({ node: nodeIdSchema, time: z.enum(["unconfirmed", "unknown"]) });
export type DatedBy = z.infer<typeof datedBySchema>;

export const joinTokenSchema = statement("join-token", {
  id: tokenIdSchema,
  publicKey: bytes(32),
  label: z.string().max(100),
  /** For the nodes that it admits. */
  labels: typedLabelsSchema.optional(),
  createdAt: timestampSchema,
  createdBy: userIdSchema,
  expiresAt: timestampSchema,
  uses: z.int().min(1).max(10_000),
  revoked: z.boolean(),
  datedBy: datedBySchema.optional(),
  /** The token itself, sealed to the node of the former mesh that it is for. */
  ticket: moveTicketSchema.optional(),
  /** The CA that gives joining nodes their first certificate. */
  authority: z
    .object({
      /** In PEM format. */
      certificate: z.string(),
      /** PKCS #8, sealed with a key that is derived from the token. */
      sealedKey: blob,
      /** The names and addresses that the certificate excludes. */
      excluded: z.array(z.string()),
      sharedAddresses: z.array(z.string()),
    })
    .optional(),
});

export const userSchema = statement("user", {
  id: userIdSchema,
  name: userNameSchema,
  /** A free-form name. */
  displayName: displayNameSchema.optional(),
  signingKey: bytes(32),
  boxKey: bytes(32),
  roles: z.array(roleNameSchema).max(32),
  createdAt: timestampSchema,
  disabled: z.boolean(),
  deleted: z.boolean(),
  /** The user's subject at the OpenID provider, if nodes are configured with one. */
  oidcSubject: z.string().max(255).nullable(),
  /**
   * The version in which the user was last disabled or reset. Sessions from earlier versions are invalid on every node.
   * Defaults to 1.
   */
  sessionsSince: z.int().min(1).optional(),
  /** Set on a former admin until a majority of the members has the demotion. */
  unconfirmedDemotion: z.literal(true).optional(),
  ...theftFields,
  /** Whose password has signed this version. */
  changedBy: userNameSchema.optional(),
  lineage,
});

export const credentialSchema = statement("credential", {
  user: userIdSchema,
  salt: bytes(16),
  /** Has upper bounds too, because a login can make any node compute the hash. */
  argon2: z.object({
    memoryKib: z.int().min(8_192).max(131_072),
    passes: z.int().min(1).max(8),
    parallelism: z.int().min(1).max(4),
  }),
  /** SHA-256 of the first half of the password's argon2id hash. */
  verifier: bytes(32),
  /** The seed of the user's keys: nonce, ciphertext and tag of AES-256-GCM under the second half. */
  sealedSeed: blob,
  carriedSignatures: carriedSignaturesSchema.optional(),
  /** Set while an invitation's token opens the seed. No password matches then. */
  invitedUntil: timestampSchema.optional(),
  lineage,
});

export const RECOVERY_CODES = 10;
/** Keyed hashes, which only the user's key can compute. */
const recoveryCodeHashes = z.array(bytes(16)).max(RECOVERY_CODES);

/** A user's TOTP factor. */
export const secondFactorSchema = statement("second-factor", {
  user: userIdSchema,
  /** Null once it is turned off or reset. */
  factor: z
    .object({
      /** Random, and new with each secret. */
      id: tokenIdSchema,
      enabledAt: timestampSchema,
      /** Sealed with a key that is derived from the user's seed. */
      sealedSecret: z.base64url().max(256),
      recoveryCodes: recoveryCodeHashes,
    })
    .nullable(),
  /** The version in which a factor was last turned on or reset. Password logins from earlier versions are invalid. */
  sessionsSince: z.int().min(1),
  lineage,
});

export const MAX_WRONG_CODES = 20;

/** The codes that a user has entered on one node. Each node has its own key, so that a partition loses none of them. */
export const codeUseSchema = statement("code-use", {
  user: userIdSchema,
  node: nodeIdSchema,
  /** The id of the factor. */
  factor: tokenIdSchema,
  /** The latest TOTP time step that was used, or 0. */
  step: z.int().min(0),
  recoveryCodes: recoveryCodeHashes,
  /** When the latest wrong codes were entered. They count only while the credential has this version. */
  wrong: z.object({ credentialVersion: z.int(), at: z.array(timestampSchema).max(MAX_WRONG_CODES) }),
});

const sessionId = z.string().max(40);

/** Ends a user's sessions on all nodes. Each session records the version at its login, and ends with any higher one. */
export const logoutSchema = statement("logout", { user: userIdSchema, exceptSession: sessionId.optional() });

export const MAX_ENDED_SESSIONS = 200;

/** The sessions that users have ended through one node, oldest first. They may belong to any node. */
export const endedSessionsSchema = statement("ended-sessions", {
  node: nodeIdSchema,
  /** With `onlyOwn`, an entry counts only if the session belongs to the user who ended it. */
  sessions: z
    .array(z.object({ id: sessionId, by: userIdSchema.nullable(), onlyOwn: z.boolean() }))
    .max(MAX_ENDED_SESSIONS),
});

export const loginPolicySchema = statement("login-policy", { secondFactor: secondFactorRequirementSchema });

/** Twice what a user may enter, because a statement with extra rules has up to two for each. See `mergeExtraRules`. */
const rules = z.array(ruleSchema).max(128);

export const roleSchema = statement("role", {
  name: roleNameSchema,
  description: z.string().max(200),
  rules,
  deleted: z.boolean(),
  changedBy: userNameSchema.optional(),
  lineage,
});

export const apiTokenSchema = statement("api-token", {
  id: tokenIdSchema,
  user: userIdSchema,
  name: z.string().min(1).max(100),
  publicKey: bytes(32),
  /** Restricts the user's rights; null grants all of them. */
  scope: rules.nullable(),
  createdAt: timestampSchema,
  expiresAt: timestampSchema,
  /** The node on which the token was created and shown. Revoking that node also revokes the token. */
  node: nodeIdSchema,
  revoked: z.boolean(),
  stolen: z.literal(true).optional(),
  changedBy: userNameSchema.optional(),
  datedBy: datedBySchema.optional(),
});

/** The grants that ended when this node deleted the objects that they name. It only takes rights away, so the node signs it. */
export const endedGrantsSchema = statement("ended-grants", {
  node: nodeIdSchema,
  /** Entries such as `devices/lamp`, by `grantKeyOf`. */
  grants: z.record(z.string().max(128), z.array(z.string().max(320))),
});

/** Extends an API token's scope to the new name of an object. */
export const renamedGrantSchema = statement("renamed-grant", {
  /** Random, so that a name whose grant has ended can be granted again. */
  id: tokenIdSchema,
  token: tokenIdSchema,
  /** The token's user and expiry. */
  user: userIdSchema,
  expiresAt: timestampSchema,
  name: z.string().min(1).max(63),
  /** What the token may do with the object of that name. */
  rules: z.array(ruleSchema.omit({ names: true })).max(64),
});

/** Lets an API token expire early. It is signed with the token's own key, because logging out asks for no password. */
export const tokenLogoutSchema = statement("token-logout", {
  token: tokenIdSchema,
  /** The token's user and former expiry, until which the statement has to be kept. */
  user: userIdSchema,
  expiresAt: timestampSchema,
  endedAt: timestampSchema,
});

/** Corrects the dates of a token that a node created while its clock was wrong. The lifetime stays the same. */
export const datingSchema = statement("dating", {
  node: nodeIdSchema,
  /** A join token or an API token. */
  token: tokenIdSchema,
  createdAt: timestampSchema,
  expiresAt: timestampSchema,
});

export const clientCertificateSchema = statement("client-certificate", {
  /** SHA-256 of the certificate, DER. */
  fingerprint: sha256Schema,
  user: userIdSchema,
  name: z.string().min(1).max(100),
  createdAt: timestampSchema,
  expiresAt: timestampSchema,
  /**
   * Ed25519, derived from the certificate, which only its holder has. So it cannot be added to a certificate that was issued without
   * one, which logs in but cannot sign or reach other nodes.
   */
  loginKey: bytes(32).optional(),
  revoked: z.boolean(),
  stolen: z.literal(true).optional(),
});

/** Keeps a `credential-use` within the size limit of a statement. */
export const MAX_CREDENTIALS_IN_USE = 2_000;

/** A token's whole id, or as much of a certificate's fingerprint. */
export function shortCredentialId(id: string): string {
  return id.slice(0, 16);
}

/**
 * The API tokens, client certificates and lists of kept signatures that one node's records need. All nodes keep those after their
 * expiry, also while that node is off. It grants nothing.
 */
export const credentialUseSchema = statement("credential-use", {
  node: nodeIdSchema,
  /** See `shortCredentialId`. */
  credentials: z.array(tokenIdSchema).max(MAX_CREDENTIALS_IN_USE),
});

const jwkField = z.string().max(255).exactOptional();
/** The public parts of a JSON Web Key (RFC 7517). */
export const providerKeySchema = z.object({
  kty: z.enum(["RSA", "EC", "OKP"]),
  kid: jwkField,
  alg: jwkField,
  /** Up to 8,192 bits. */
  n: z.base64url().max(1_366).exactOptional(),
  e: jwkField,
  crv: jwkField,
  x: jwkField,
  y: jwkField,
});
export const MAX_PROVIDER_KEYS = 24;

/** An OpenID provider whose ID tokens all nodes accept. */
export const oidcProviderSchema = statement("oidc-provider", {
  /** Random. A provider that is trusted again after a revocation gets a new id, so that its earlier logins stay invalid. */
  id: tokenIdSchema,
  issuer: z.url().max(1_024),
  clientId: z.string().min(1).max(255),
  /** The ID token's claim that limits a user's roles. */
  roleClaim: z.string().min(1).max(255).nullable(),
  jwksUri: z.url().max(1_024),
  /** Current ones first. Retired keys stay, because they are needed to verify earlier signatures. */
  keys: z.array(providerKeySchema).max(MAX_PROVIDER_KEYS),
  /** How long a login lasts after its ID token was issued. */
  loginSeconds: z.int().min(1),
  revoked: z.boolean(),
  stolen: z.literal(true).optional(),
});

export const statementSchema = z.discriminatedUnion("kind", [
  genesisSchema,
  authoritySchema,
  memberSchema,
  revocationSchema,
  certificateRequestSchema,
  certificateSchema,
  rootSchema,
  rootReportSchema,
  joinTokenSchema,
  userSchema,
  credentialSchema,
  secondFactorSchema,
  codeUseSchema,
  logoutSchema,
  endedSessionsSchema,
  loginPolicySchema,
  roleSchema,
  apiTokenSchema,
  endedGrantsSchema,
  renamedGrantSchema,
  tokenLogoutSchema,
  datingSchema,
  clientCertificateSchema,
  credentialUseSchema,
  statement("kept-signatures", keptSignaturesFields),
  oidcProviderSchema,
]);
export type Statement = z.infer<typeof statementSchema>;
export type StatementKind = Statement["kind"];
export type StatementOf<Kind extends StatementKind> = Extract<Statement, { kind: Kind }>;

/** The signer: the authority, or the holder of a key that a verified statement names. */
export const signerSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("authority") }),
  z.object({ kind: z.literal("node"), node: nodeIdSchema }),
  z.object({ kind: z.literal("user"), user: userIdSchema }),
  z.object({ kind: z.literal("join-token"), token: tokenIdSchema }),
]);
export type Signer = z.infer<typeof signerSchema>;

/** The wire and storage format of a statement: the exact text that was signed, and its signatures. */
export const envelopeSchema = z.object({
  /** JSON of a `Statement`. */
  statement: z.string().max(60_000),
  signatures: z
    .array(z.object({ by: signerSchema, value: bytes(64) }))
    .min(1)
    .max(3),
});
export type Envelope = z.infer<typeof envelopeSchema>;

type Draft<S> = S extends Statement
  ? Omit<S, "version" | "issuedAt"> & Partial<Pick<S, "version" | "issuedAt">>
  : never;
/** A statement of any kind before it is signed: version and time may be left to the signer. */
export type StatementDraft = Draft<Statement>;

/** A key that signs statements. It belongs to the unsealed authority, a node, a user, or a join token. */
export interface SigningKey {
  readonly signer: Signer;
  /** The user whose password has unsealed it. */
  readonly unsealedBy?: string | undefined;
  sign(bytes: Uint8Array): Uint8Array;
}

/** Signs statements. `Trust` implements this; a simpler signer is used while a mesh is being founded. */
export interface StatementSigner {
  sign(draft: StatementDraft, keys: readonly SigningKey[]): Envelope;
}
