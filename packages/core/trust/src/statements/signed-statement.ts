import { createHash, type KeyObject } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { MeshError, parseInput, parseJson } from "@pi-controller/schema";
import {
  fromBase64Url,
  inDomain,
  publicKeyOfNode,
  toBase64Url,
  verifyEncodedSignature,
} from "../crypto/index.ts";
import { mergeExtraRules } from "../migrations/extra-rules.ts";
import {
  type Envelope,
  envelopeSchema,
  type Signer,
  type SigningKey,
  type Statement,
  statementSchema,
} from "./statements.ts";

/** The signature domain of statements. See `inDomain`. */
const DOMAIN = "statement";
/** 96 bits of the text's hash, enough to distinguish statements with the same key. */
const DIGEST_LENGTH = 16;
const MESH_ID_LENGTH = 32;

/** A parsed envelope that caches its signature checks. */
export class SignedStatement<S extends Statement = Statement> {
  readonly envelope: Envelope;
  readonly statement: S;
  /** The key that all versions of the statement share; see `keyOf`. A rival is kept under its `rivalKey` instead. */
  readonly key: string;
  /** Distinguishes statements with the same key, regardless of their signatures. */
  readonly digest: string;
  readonly #checked = new Map<string, boolean>();
  #bytes: number | undefined;

  constructor(envelope: Envelope, statement: S, key = keyOf(statement)) {
    this.envelope = envelope;
    this.statement = statement;
    this.key = key;
    this.digest = createHash("sha256").update(envelope.statement).digest("base64url").slice(0, DIGEST_LENGTH);
  }

  /** Where the statement is kept while a concurrent one with precedence has its key. */
  get rivalKey(): string {
    return `rival/${keyOf(this.statement)}/${this.digest}`;
  }

  /** The same statement, to be kept under another key. */
  under(key: string): SignedStatement<S> {
    return key === this.key ? this : new SignedStatement(this.envelope, this.statement, key);
  }

  /** Stored size in UTF-8. */
  get bytes(): number {
    this.#bytes ??= Buffer.byteLength(JSON.stringify(this.envelope));
    return this.#bytes;
  }

  /** Milliseconds since 1970. */
  get issuedAtMs(): number {
    return Date.parse(this.statement.issuedAt);
  }

  /** @param publicKey 32 bytes in base64url */
  isSignedByKey(signer: Exclude<Signer, { kind: "node" }>, publicKey: string): boolean {
    return this.#check(nameOf(signer), publicKey, () => fromBase64Url(publicKey, 32));
  }

  /** A node's id contains its public key. */
  isSignedByNode(node: string): boolean {
    return this.#check(nameOf({ kind: "node", node }), "", () => publicKeyOfNode(node));
  }

  #check(signer: string, publicKey: string, key: () => Uint8Array | KeyObject | undefined): boolean {
    const name = `${signer} ${publicKey}`;
    const known = this.#checked.get(name);
    if (known !== undefined) return known;
    const { signatures, statement } = this.envelope;
    const result = signatures.some(
      ({ by, value }) =>
        nameOf(by) === signer && verifyEncodedSignature(key(), inDomain(DOMAIN, statement), value),
    );
    this.#checked.set(name, result);
    return result;
  }
}

/**
 * Parses an untrusted envelope without checking its signatures.
 *
 * @throws MeshError INVALID_ARGUMENT if it is malformed
 */
export function readEnvelope(input: unknown): SignedStatement {
  const envelope = parseInput(envelopeSchema, input, "envelope");
  // A lone surrogate has no UTF-8 encoding, so two different texts could share a signature.
  if (!envelope.statement.isWellFormed()) {
    throw new MeshError("INVALID_ARGUMENT", "Invalid statement: it is not well-formed Unicode");
  }
  let json: unknown;
  try {
    json = JSON.parse(envelope.statement);
  } catch (error) {
    throw new MeshError("INVALID_ARGUMENT", "Invalid statement: it is not valid JSON", { cause: error });
  }
  return new SignedStatement(envelope, parseInput(statementSchema, mergeExtraRules(json), "statement"));
}

/** Whether two envelopes are identical, including their signatures. */
export function sameEnvelope(one: Envelope, other: Envelope): boolean {
  if (one === other) return true;
  return one.statement === other.statement && isDeepStrictEqual(one.signatures, other.signatures);
}

/**
 * Signs a statement.
 *
 * @throws MeshError INVALID_ARGUMENT when the statement is invalid
 */
export function signStatement(statement: Statement, keys: readonly SigningKey[]): Envelope {
  const text = JSON.stringify(parseInput(statementSchema, statement, "statement"));
  return signed({ statement: text, signatures: [] }, keys);
}

/** Adds a signature to an envelope, as a sponsor does for a member that joins with a token. */
export function coSign(envelope: Envelope, key: SigningKey): Envelope {
  return signed(envelope, [key]);
}

function signed({ statement, signatures }: Envelope, keys: readonly SigningKey[]): Envelope {
  const bytes = inDomain(DOMAIN, statement);
  const added = keys.map((key) => ({ by: key.signer, value: toBase64Url(key.sign(bytes)) }));
  return parseInput(envelopeSchema, { statement, signatures: [...signatures, ...added] }, "envelope");
}

/** The key that an envelope's statement claims, unverified; undefined when it holds no statement. */
export function claimedKey({ statement }: Envelope): string | undefined {
  const parsed = statementSchema.safeParse(parseJson(statement));
  return parsed.success ? keyOf(parsed.data) : undefined;
}

/** The id of the mesh that a genesis founds: 128 bits of SHA-256 of its text. */
export function meshIdOf(genesis: Envelope): string {
  return createHash("sha256").update(genesis.statement).digest("hex").slice(0, MESH_ID_LENGTH);
}

function nameOf(signer: Signer): string {
  switch (signer.kind) {
    case "authority":
      return "authority";
    case "node":
      return `node ${signer.node}`;
    case "user":
      return `user ${signer.user}`;
    case "join-token":
      return `join-token ${signer.token}`;
  }
}

/**
 * The key that all versions of a statement share. A node's own departure has a different key from the authority's
 * revocation, so that neither can hide the other.
 */
export function keyOf(statement: Statement): string {
  switch (statement.kind) {
    case "genesis":
    case "login-policy":
    case "authority":
    case "root":
      return statement.kind;
    case "revocation":
      return `${statement.by === statement.node ? "departure" : "revocation"}/${statement.node}`;
    case "member":
    case "certificate-request":
    case "certificate":
    case "ended-grants":
    case "ended-sessions":
    case "root-report":
    case "credential-use":
      return `${statement.kind}/${statement.node}`;
    case "join-token":
    case "user":
    case "api-token":
    case "oidc-provider":
      return `${statement.kind}/${statement.id}`;
    case "credential":
    case "logout":
    case "second-factor":
      return `${statement.kind}/${statement.user}`;
    case "code-use":
      return `${statement.kind}/${statement.user}/${statement.node}`;
    case "role":
      return `${statement.kind}/${statement.name}`;
    case "renamed-grant":
      return `${statement.kind}/${statement.user}/${statement.token}/${statement.name}`;
    case "kept-signatures":
      // Users sign their own lists, and must not be able to replace those of the authority.
      return `${statement.kind}/${statement.rules === null ? statement.author : "authority"}/${statement.id}`;
    case "token-logout":
      return `${statement.kind}/${statement.token}`;
    case "dating":
      return `${statement.kind}/${statement.node}/${statement.token}`;
    case "client-certificate":
      return `${statement.kind}/${statement.fingerprint}`;
  }
}
