// Any member can write to the mesh document, so what users decide there counts only with their signature. Types only.
import type { CallContext } from "@pi-controller/procedures";
import type { Access, NodeId, SignatureProblem } from "@pi-controller/schema";

/** The rights that a record's signer needs: all of a list, or one of `anyOf`. */
export type RequiredRights = readonly Access[] | { readonly anyOf: readonly Access[] };

/** A signature, and what it has to prove. */
export interface Signed {
  readonly signature: string;
  /** The SHA-256 of the record's content, in hexadecimal. */
  readonly digest: string;
  readonly rights: RequiredRights;
}

/** Verifies users' signatures on records that last for years. Most features use it through a `SignedCollection`. */
export interface UserSignatures {
  /**
   * Verifies a signature against the current users, rights and members. Logging out and changing the password make no
   * difference. If it is valid, this node remembers the digest as accepted.
   *
   * @returns undefined if it is valid
   */
  problemOf(signed: Signed): Promise<SignatureProblem | undefined>;
  /** Whether this node has ever found a valid signature for this digest. */
  wasAccepted(digest: string): Promise<boolean>;
}

/** What a signature depends on: its user and their rights, the API token or other credential that made it, and its node. */
export type Author = "user" | "api-token" | "node";

/** A record, as the mesh's list of signed records shows it. */
export interface SignedRecord extends Signed {
  /** Unique within its source. */
  readonly key: string;
  /** A short phrase for users, such as "Protection of boiler". It must not contain a secret. */
  readonly description: string;
  /** Undefined while the signature is valid. */
  readonly problem: SignatureProblem | undefined;
  /** Whether this node acts on the record. */
  readonly isInEffect: boolean;
  /** Whether this node has ever verified all that `renew` would sign. By default, whether it has accepted `digest`. */
  readonly wasVerified?: boolean;
  /**
   * True for history, such as a replaced revision or a deletion that has been carried out. Its signature survives a change
   * of password like any other, but nobody is asked to renew it.
   */
  readonly isObsolete?: boolean;
  /** The authors whose removal stops it. By default, it stays in effect on the nodes that have accepted it. */
  readonly stopsWith?: readonly Author[];
  /** Whether it also stops if its user is disabled or deleted as stolen. */
  readonly stopsWithTheft?: boolean;
  /** True if it lapses with the node that it was signed on, even if an API token signed it. */
  readonly isBoundToNode?: boolean;
  /** The role that it acts with, as far as its signer has those rights. */
  readonly role?: string | undefined;
  /** Set if only these nodes store the record, so that it ends with the last of them. */
  readonly holders?: readonly NodeId[];
  /**
   * Signs the same content again as the caller. Does nothing if the record has changed meanwhile.
   *
   * @throws MeshError PERMISSION_DENIED if the caller lacks a right, or their login cannot sign
   */
  renew(call: CallContext): Promise<void>;
  /**
   * Deletes what the record stands for, through the feature's own procedure and with the caller's rights. A record that has
   * not taken effect may be discarded instead. Omitted for an earlier revision, and for a deletion that is in effect.
   */
  readonly remove?: ((call: CallContext) => Promise<unknown>) | undefined;
}

/**
 * One kind of signed records. A feature declares it in `Feature.signedRecords`. Its signatures then survive a change of
 * password, and users can list, renew and remove its records.
 */
export interface SignedRecordSource {
  /** Identifies it in the API and in `pictl security signatures`, such as `power-protection`, so it must never change. */
  readonly kind: string;
  list(): Promise<readonly SignedRecord[]>;
}

/** An object that has no signature, but belongs to a user. It stops if their access ends as stolen. */
export interface OwnedObject extends Pick<SignedRecord, "description" | "rights"> {
  readonly kind: string;
  /** Set if it also stops with a user of whom nobody has said that. With `rights`, it stops when they lose one, too. */
  readonly needsUser?: "active" | "rights";
  /** The session, API token or client certificate whose theft stops it. */
  readonly credentialId?: string | undefined;
  /** Why it cannot be taken over. */
  readonly obstacle?: string | null;
  /** Makes the caller its owner, and changes nothing else. @throws MeshError PERMISSION_DENIED, UNAVAILABLE */
  takeOver(call: CallContext): Promise<void>;
}
