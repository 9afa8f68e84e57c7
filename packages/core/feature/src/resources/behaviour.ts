// What a feature tells the store about a kind, besides its declaration. Types only.
import type { CallContext, Requester } from "@pi-controller/procedures";
import type * as z from "zod";
import type { BackupPart, PartRestoreRequest } from "../backup.ts";
import type { Conflict } from "../conflicts.ts";
import type { FeatureContext } from "../index.ts";
import type { Candidate, KeptSecret, Placement, SecretsContext } from "../secrets/index.ts";
import type { RequiredRights, SignedRecordSource } from "../signatures.ts";
import type { StateMap } from "../state/index.ts";
import type { Edit, FormerSource } from "./edit.ts";

export type ResourceContext = Pick<
  FeatureContext,
  | "calls"
  | "clock"
  | "confirm"
  | "documents"
  | "logger"
  | "nodes"
  | "now"
  | "ownEdits"
  | "random"
  | "signatures"
  | "trust"
>;

/** A resource as this node knows it. */
export interface Stored<Spec> {
  readonly id: string;
  readonly name: string;
  readonly spec: Spec;
  /** Counts its changes. */
  readonly revision: number;
  /** Its entity tag. */
  readonly revisionId: string;
  readonly changedAt: string;
  readonly changedBy: string;
  /** Those of its main part. */
  readonly version: number;
  readonly signature: string;
}

export interface Change<Spec> {
  readonly name: string;
  readonly revision: number;
  readonly before: Spec | undefined;
  /** Undefined after a deletion. */
  readonly after: Spec | undefined;
}

/** The fields whose concurrent edits both count. Each must be optional, or a map. */
export interface Parts {
  readonly fields?: readonly string[];
  /** Each entry of these is a part. */
  readonly maps?: readonly string[];
}

/** A field that names a resource of another kind. */
export interface Reference {
  readonly field: string;
  readonly to: {
    readonly kind: { readonly noun: string };
    find(name: string): { readonly id: string } | undefined;
    nameOfId(id: string): string;
    /** @param users gives the resources that refer to an id, such as "the tablet hall" */
    addReferrer(users: (id: string) => readonly string[]): void;
  };
}

/** A kind's part of a backup. */
export interface Saved<Spec> {
  readonly resources: readonly Spec[];
  /** The names of the nodes that they mention, by id. */
  readonly nodeNames: Readonly<Record<string, string>>;
}

/** How a restore would change one resource, or why it cannot. Undefined if there is nothing to do. */
export type RestorePlan<Spec> =
  | { readonly change: string; readonly caveat?: string | undefined; readonly spec: Spec }
  | { readonly change: string; readonly problem: string }
  | undefined;

export interface PlanContext<Spec> {
  readonly request: PartRestoreRequest;
  readonly backup: Saved<Spec>;
  /** Compares a spec with the stored one. */
  standard(this: void, spec: Spec): RestorePlan<Spec>;
}

export interface BackupOptions<Spec> extends Partial<BackupPart<Saved<Spec>>> {
  /** What a restore calls it, and users choose it by, if that is not its name. */
  labelOf?(this: void, saved: Spec, nodeNames: Saved<Spec>["nodeNames"]): string;
  /** By default, a backup has every resource that has an edit. */
  isSaved?(this: void, resource: Stored<Spec>): boolean;
  /** Replaces the stored specs, if a backup needs more than those. */
  list?(this: void): readonly Spec[] | Promise<readonly Spec[]>;
  /** Names the differences for a restore's plan, in place of `Behaviour.describe`. */
  describeChange?(this: void, current: Spec, saved: Spec): string | undefined;
  /** For a restore that depends on more than the stored spec. @param saved with the nodes that succeed its own */
  planFor?(
    this: void,
    saved: Spec,
    context: PlanContext<Spec>,
  ): RestorePlan<Spec> | Promise<RestorePlan<Spec>>;
  /**
   * For a kind whose record only names its contents, such as an archive. `list` and `planFor` then give objects of this shape,
   * and `put` checks and stores one like a new upload.
   */
  readonly contents?: {
    readonly shape: z.ZodRawShape;
    put(saved: Spec, call: CallContext): Promise<unknown>;
  };
  /** Runs after one of them has been restored. @param saved as the backup has it */
  afterRestore?(this: void, saved: Spec, request: PartRestoreRequest): unknown;
  /** Whether this restore leaves it out. */
  isSkipped?(this: void, request: PartRestoreRequest, saved: Spec): boolean;
}

/** For a kind whose declaration has a `secret`. */
export interface SecretOptions<Spec> {
  readonly context: SecretsContext;
  /** A sealed state file in `secretsFormat`. */
  readonly file: StateMap<KeptSecret>;
  /** By default, any three nodes hold it. */
  placementOf?(spec: Spec): Placement;
  /** Set if other fields say where the secret is sent. It is then kept only between specs for which this holds. */
  isSameLogin?(one: Spec, other: Spec): boolean;
  /** Places a secret that no edit names, which is erased otherwise. */
  placementOfOthers?(secret: Candidate): Placement | "kept" | undefined;
  /** What a trial restore saves in its place, if a plain word will not do. */
  placeholder?(spec: Spec): unknown;
}

/** What a kind adds to its section of the home file. */
export interface FileOptions<Spec> {
  /** For a kind with `initial`: the names of all resources, edited or not. */
  names?(): readonly string[];
  /** Runs before `Behaviour.check`, with the checks that an undo or a restore must not make. @returns the spec to store */
  check?(spec: Spec, before: Spec | undefined, call: CallContext): Spec | Promise<Spec>;
  /** Makes the secret field of an environment variable's text. By default, the field is that text. */
  secretOf?(text: string, spec: Spec): unknown;
}

/** How earlier releases stored a kind. It belongs in the feature's `migrations` folder. */
export interface Formerly {
  readonly sources: readonly FormerSource[];
  /** Whether that release stopped a record once its author had lost access. It must then stay stopped. */
  readonly endedWithAuthor?: boolean;
  /** Whether deleting a resource only removed its record. An old record then counts only while its collection has it. */
  readonly endedWithRecord?: boolean;
  /** The records that this node had accepted, if they were in no state file. They have the format of the first source. */
  readonly ownCopy?: () => readonly object[];
  /** For old records that build on earlier ones, which signing one again deletes: its content with what it needs of those. */
  readonly standalone?: (edit: Edit, history: readonly Edit[]) => Promise<Edit["content"]>;
  /** Translates the kind's part of an older backup into a `Saved`, which is then validated. */
  readonly backup?: (saved: unknown) => unknown;
  /** Reads the JSON of an old secret: the field's value, and the text whose SHA-256 the record has. */
  readonly secret?: (json: unknown) => { readonly text: string; readonly value: unknown } | undefined;
}

/** A kind needs none of these. */
export interface Behaviour<Spec, Shown = Spec> {
  /** Runs before each save, while no other edit of this kind does. @returns the spec to store @throws MeshError to refuse it */
  check?(spec: Spec, before: Spec | undefined, call: CallContext): Spec | Promise<Spec>;
  /** @throws MeshError to refuse the deletion */
  checkDeletion?(spec: Spec, call: CallContext): void | Promise<void>;
  /** Replaces the declared rights for the main part. All nodes must compute the same. @param spec undefined for a deletion */
  rightsOf?(name: string, spec: Spec | undefined): RequiredRights;
  /** Whether an edit withdraws access or keeps a protection, and so beats concurrent ones that do not. `protects` also beats those. */
  isCautious?(spec: Spec | undefined, before: Spec | undefined, id: string): boolean | "protects";
  /** Runs on the node that made the edit, once it is stored. */
  afterEdit?(change: Change<Spec>, call: CallContext): unknown;
  /** Called when the edit that was in force here has lost to a concurrent one. */
  onOverruled?(this: void, lost: Pick<Stored<Spec>, "changedBy" | "name" | "revision">): void;
  /** The spec that is in force, if something outside the store can take from it. Saving the stored spec again then is a change. */
  current?(stored: Stored<Spec>): Spec;
  /** Whether it counts as deleted, because what it belongs to has gone. */
  isGone?(stored: Stored<Spec>): boolean;
  /** For a kind whose deletions are specs, because nodes need their details. `find` has them, but users see deletions. */
  isDeletion?(this: void, spec: Spec): boolean;
  /** By default, the spec. @returns undefined to leave it out of this user's list */
  show?(resource: Stored<Spec>, requester: Requester): Shown | undefined | Promise<Shown | undefined>;
  /** Instead of `show`, for a kind without a key: what users read, whether or not it is set. */
  showSetting?(): Shown | Promise<Shown>;
  /** For a kind without a key: what holds while it is not set, if backups and home files have to save that too. */
  fallback?(): Spec | undefined;
  /** A phrase for lists of conflicts, signatures and saved objects, such as "Time zone UTC". By default, the noun and name. */
  describe?(this: void, spec: Spec): string;
  /**
   * Adapts an earlier spec to the present mesh, for an undo, a conflict or a backup.
   *
   * @returns a sentence that says what to do instead, if it cannot come back
   */
  restorable?(spec: Spec, backup?: PartRestoreRequest): Spec | string;
  /** For an undo that would delete the resource. @returns a sentence that says what to do instead, if it must not */
  whyUndoMayNotDelete?(spec: Spec): string | undefined;
  /**
   * For a kind that acts with its signer's rights: runs before an undo or a discarded conflict signs this edit's content as the caller.
   * The signature of a replaced edit may be unverified.
   *
   * @throws MeshError to refuse that
   */
  checkAuthor?(edit: Edit, call: CallContext): void | Promise<void>;
  /** Makes the edit for an undo, a restored conflict or a review, if that takes more than storing it. It checks rights and `If-Match`. */
  saveAgain?(name: string, spec: Spec | undefined, call: CallContext): Promise<unknown>;
  /** What history and conflicts show and compare, if the spec has more than users have entered. */
  present?(this: void, spec: Spec): object;
  /** Its page in the web UI, if that is not the kind's. */
  pageOf?(this: void, name: string): string;
  /** Adapts the kind's entries in the list of signed records. What it leaves out stays standard. */
  signedRecords?(standard: SignedRecordSource): Partial<SignedRecordSource>;
  /** What users call the resource, if that is not its name. */
  displayNameOf?(name: string): string;
  /** The same for the list of deletions, if only the spec tells it. */
  titleOf?(this: void, spec: Spec): string;
  /** For the list of signed records: whether the feature asks `isUnderReview`, or obeys the limits of `unverified` edits. */
  readonly inReview?: "restricts" | "stops";
  /** Set if the feature acts on the time of the last change. Signing the same content again then keeps that time. */
  readonly keepsChangedAt?: true;
  readonly file?: FileOptions<Spec>;
  readonly secret?: SecretOptions<Spec>;
  readonly parts?: Parts;
  /**
   * For a kind whose resources exist without an edit, as nodes do: the spec that their parts have until they are edited.
   * Deleting a resource sets it back to that. `ResourceStore.all` lists only the edited ones.
   *
   * @returns undefined if there is no such resource. Its edits then leave the document
   */
  initial?(this: void, id: string): Spec | undefined;
  readonly references?: readonly Reference[];
  /** Identifies the kind among conflicts and signed records. By default the noun, with hyphens. */
  readonly recordKind?: string;
  /** By default, the right to save a resource also shows its conflicts. */
  readonly conflicts?: Partial<Pick<Conflict, "needsPassword" | "note" | "right">>;
  /** Changes to the standard backup part, or false if backups leave the kind out. */
  readonly backup?: BackupOptions<Spec> | false;
  readonly formerly?: Formerly;
}
