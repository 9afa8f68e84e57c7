// How a feature offers the edits that have lost to a concurrent one, and its deletions. The problems feature lists them. Types only.
import type { CallContext, Requester } from "@pi-controller/procedures";
import type { Problem } from "./problems.ts";

/** One side of a conflict, for users. It must not contain a secret. */
export interface ConflictSide {
  /** A short phrase, such as "View kitchen" or "Deletion of the view kitchen". */
  readonly description: string;
  /** The settings, with the field names of the API. Null for a deletion. */
  readonly content: object | null;
  readonly changedBy?: string;
  readonly changedAt?: string;
}

/** An edit that was acknowledged, and then replaced by one whose author had not seen it. */
export interface Conflict {
  /** Such as `view`. */
  readonly kind: string;
  /** Identifies it within its kind, on every node. It must change with either side, so that users act only on what they have compared. */
  readonly key: string;
  readonly lost: ConflictSide;
  readonly current: ConflictSide;
  /** The resource's page in the web UI. */
  readonly page: string;
  /** The right that a user needs to see both sides. */
  readonly right: Problem["right"];
  /** A sentence about what else holds while the conflict is open. */
  readonly note?: string | undefined;
  /** Set if restoring it changes who has access. The caller's password is then required, and is checked before `restore`. */
  readonly needsPassword?: boolean | undefined;
  /**
   * Makes the lost edit again as the caller, and ends the conflict. Undefined if it cannot be repeated; `remedy` then says what to do.
   *
   * @throws MeshError PERMISSION_DENIED if the caller may not make that edit
   */
  readonly restore: ((call: CallContext, password: string | undefined) => Promise<unknown>) | undefined;
  readonly remedy?: string | undefined;
  /** Keeps the current version, and ends the conflict. @throws MeshError as `restore` */
  readonly discard: (call: CallContext) => Promise<void>;
}

/** A feature's open conflicts. All nodes that have the same documents return the same ones. */
export type ConflictSource = () => Promise<readonly Conflict[]>;

/** A resource that has been deleted, and whose history is still there. */
export interface Deletion {
  /** Such as `view`. */
  readonly kind: string;
  /** What users call it. */
  readonly title: string;
  /** The name of the procedure that brings it back, such as `views.undo`. */
  readonly undo: string;
  /** The input of that procedure. */
  readonly key: Readonly<Record<string, string>>;
  /** Set if that procedure cannot bring it back: why, or what to do instead. */
  readonly remedy?: string;
  readonly deletedBy: string;
  readonly deletedAt: string;
}

/** A feature's latest deletions, as far as a user may read their histories. */
export type DeletionSource = (requester: Requester) => Promise<readonly Deletion[]>;
