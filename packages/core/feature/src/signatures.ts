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
  /** Set if the record names its author, who must then be the signer. */
  readonly authorName?: string | undefined;
}

/** Verifies users' signatures on records that last for years. Most features use it through a `SignedCollection`. */
export interface UserSignatures {
  /**
   * Verifies a signature. One that was valid when its author's access was withdrawn stays valid, so a problem means a forgery, a
   * theft, or an edit that the withdrawing node did not have. If it is valid, this node remembers the digest as accepted.
   *
   * @returns undefined if it is valid
   */
  problemOf(signed: Signed): Promise<SignatureProblem | undefined>;
  /** Whether this node has ever found a valid signature for this digest. */
  wasAccepted(digest: string): Promise<boolean>;
}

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
  /** Whether this node has ever verified all that `keep` would sign. By default, whether it has accepted `digest`. */
  readonly wasVerified?: boolean;
  /**
   * True for history, such as a replaced revision or a deletion that has been carried out. Its signature is kept
   * like any other, but nobody is asked to review it.
   */
  readonly isObsolete?: boolean;
  /** Set if only these nodes store the record, so that it ends with the last of them. */
  readonly holders?: readonly NodeId[];
  /**
   * Keeps a record that is under review, by signing it as the caller. Does nothing if the record has changed meanwhile.
   *
   * @throws MeshError PERMISSION_DENIED if the caller lacks a right, or their login cannot sign
   */
  keep(call: CallContext): Promise<void>;
  /**
   * Deletes what the record stands for, through the feature's own procedure and with the caller's rights. A record that has
   * not taken effect may be discarded instead. Omitted for an earlier revision, and for a deletion that is in effect.
   */
  readonly remove?: ((call: CallContext) => Promise<unknown>) | undefined;
}

/**
 * One kind of signed records. A feature declares it in `Feature.signedRecords`. Its signatures then outlive their authors'
 * access, and after a theft users can review its records.
 */
export interface SignedRecordSource {
  /** Identifies it in the API and in `pictl security signatures`, such as `power-protection`, so it must never change. */
  readonly kind: string;
  list(): Promise<readonly SignedRecord[]>;
  /** Whether a record has arrived that this node cannot verify. It costs nothing, unlike `list`. */
  hasUnverified?(): boolean;
}
