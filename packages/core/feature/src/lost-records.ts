import { isDeepStrictEqual } from "node:util";
import type { CollectionDefinition } from "@pi-controller/document";
import type { CallContext } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, type SignatureProblem } from "@pi-controller/schema";
import type { Conflict, ConflictSide } from "./conflicts.ts";
import { type Edit, hasSeen } from "./lineage.ts";
import { type LostEdit, LostEdits, type LostEditsComponents } from "./lost-edits.ts";
import type { RequiredRights, SignedRecord, UserSignatures } from "./signatures.ts";
import { refusalOf } from "./signing.ts";

export interface ConflictOptions<Stored> {
  /** See `ConflictSide.content`. Not called for a deletion. Two records with equal content are no conflict. */
  readonly contentOf: (record: Stored) => object;
  /** Whether a deletion stands for default settings. `contentOf` then shows them. */
  readonly isDefault?: (deletion: Stored) => boolean;
  readonly pageOf: (record: Stored) => string;
  /** Whether a record of this key is never in conflict, because it is not a setting that users edit. */
  readonly isExempt?: (record: Stored) => boolean;
  /** See `Conflict.note`. */
  readonly note?: string | undefined;
  /** See `Conflict.needsPassword`. */
  readonly needsPassword?: true | undefined;
  /**
   * Repeats a lost edit through the feature's own procedure. By default the same content is signed again, and a lost deletion
   * goes through `removerOf`. @returns a remedy if this edit cannot be repeated; undefined for the default
   */
  readonly restorerOf?: (lost: Stored, current: Stored) => Restorer | string | undefined;
}

type Restorer = (call: CallContext, password: string | undefined) => Promise<unknown>;

interface Components extends LostEditsComponents {
  readonly logger: Logger;
  readonly signatures: Pick<UserSignatures, "wasAccepted">;
}

/** See `VersionedCollectionOptions`. */
interface Kind<Stored extends object> {
  readonly kind: string;
  readonly collection: CollectionDefinition<Stored>;
  readonly conflicts: ConflictOptions<Stored>;
  readonly keyOf: (record: Stored) => string;
  readonly rightsOf: (record: Stored) => RequiredRights;
  readonly describe: (record: Stored) => string;
  readonly isDeletion: (record: Stored) => boolean;
  readonly removerOf: (record: Stored) => SignedRecord["remove"];
}

/** The records that this node has accepted. */
interface OwnRecords<Stored> {
  get(key: string): Stored | undefined;
  digestOf(record: Stored): string;
  isNewer(record: Stored, other: Stored): boolean;
  problemOf(record: Stored): Promise<SignatureProblem | undefined>;
  /** Signs a record's content as the caller's new edit, and publishes it. */
  repeat(record: Stored, call: CallContext): Promise<void>;
}

/** The lost edits of a `VersionedCollection`: finds them, verifies them, and offers them to users as conflicts. */
export class LostRecords<Stored extends Edit> extends LostEdits<Stored> {
  readonly #components: Components;
  readonly #kind: Kind<Stored>;
  readonly #own: OwnRecords<Stored>;
  readonly #isGenuine = new WeakMap<LostEdit<Stored>, boolean>();

  constructor(components: Components, kind: Kind<Stored>, own: OwnRecords<Stored>) {
    super(components, kind.collection);
    this.#components = components;
    this.#kind = kind;
    this.#own = own;
  }

  /** Lists a record unless the winner builds on it. Never rejects, because a full disk must not hold up a withdrawal of access. */
  async addIfConcurrent(record: Stored, winner: Stored): Promise<void> {
    if (hasSeen(winner, record) || !this.#differs(winner, record)) return;
    const { lineage, version } = record;
    const key = this.#kind.keyOf(record);
    await this.add({ id: this.#own.digestOf(record), key, version, lineage, record }).catch(
      (error: unknown) => {
        this.#components.logger.error({ error, key, kind: this.#kind.kind }, "Could not list a lost edit");
      },
    );
  }

  /** A key's open lost edits, for a feature that obeys their restrictions. One counts until it is found to be forged. */
  at(key: string): Stored[] {
    const edits = this.open().filter((edit) => edit.key === key && this.#isGenuine.get(edit) !== false);
    return edits.map(({ record }) => record);
  }

  /** The open lost edits that a user has signed. */
  async verified(): Promise<LostEdit<Stored>[]> {
    const edits = this.open();
    for (const edit of edits) this.#isGenuine.set(edit, await this.#verify(edit));
    return edits.filter((edit) => this.#isGenuine.get(edit));
  }

  async conflicts(): Promise<Conflict[]> {
    return (await this.verified()).flatMap((edit) => {
      const current = this.#winnerOver(edit);
      return current !== undefined && this.#differs(edit.record, current)
        ? this.#conflictOf(edit, current)
        : [];
    });
  }

  /** Ends the conflicts whose lost edit somebody has made again by hand. */
  async settleRepeated(): Promise<void> {
    for (const edit of await this.verified()) {
      const current = this.#winnerOver(edit);
      if (current !== undefined && !this.#differs(edit.record, current)) await this.settle(edit);
    }
  }

  async #verify({ id, key, record }: LostEdit<Stored>): Promise<boolean> {
    if (id !== this.#own.digestOf(record) || key !== this.#kind.keyOf(record)) return false;
    return (await this.#own.problemOf(record)) === undefined || this.#components.signatures.wasAccepted(id);
  }

  /** Undefined while this node has not accepted the winner yet. */
  #winnerOver({ key, record }: LostEdit<Stored>): Stored | undefined {
    const current = this.#own.get(key);
    return current !== undefined && this.#own.isNewer(current, record) ? current : undefined;
  }

  /** Whether two records of one key have different outcomes. */
  #differs(one: Stored, other: Stored): boolean {
    if (this.#kind.conflicts.isExempt?.(one) === true) return false;
    return !isDeepStrictEqual(this.#contentOf(one), this.#contentOf(other));
  }

  #contentOf(record: Stored): ConflictSide["content"] {
    const { conflicts, isDeletion } = this.#kind;
    return isDeletion(record) && conflicts.isDefault?.(record) !== true ? null : conflicts.contentOf(record);
  }

  #conflictOf(edit: LostEdit<Stored>, current: Stored): Conflict {
    const { conflicts, describe, isDeletion, kind, rightsOf } = this.#kind;
    const lost = edit.record;
    const restorer = conflicts.restorerOf?.(lost, current) ?? this.#defaultRestorer(lost, current);
    return {
      kind,
      key: `${edit.id} ${this.#own.digestOf(current)}`,
      lost: { description: describe(lost), content: this.#contentOf(lost) },
      current: { description: describe(current), content: this.#contentOf(current) },
      page: conflicts.pageOf(current),
      // Only those who may edit a resource need to know, and a right to delete it does not show its content.
      right: firstOf(rightsOf(isDeletion(lost) ? current : lost)),
      note: conflicts.note,
      needsPassword: conflicts.needsPassword,
      ...(typeof restorer === "string"
        ? { remedy: restorer, restore: undefined }
        : { restore: (call, password) => restorer(call, password).then(() => this.settle(edit)) }),
      discard: async ({ requester }) => {
        // Discarding can give back what the lost edit had withdrawn, so it takes the rights to make the winning edit too.
        const refusal = refusalOf(requester, rightsOf(lost)) ?? refusalOf(requester, rightsOf(current));
        if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
        await this.settle(edit);
      },
    };
  }

  #defaultRestorer(lost: Stored, current: Stored): Restorer {
    const remove = this.#kind.isDeletion(lost) ? this.#kind.removerOf(current) : undefined;
    return remove ?? ((call) => this.#own.repeat(lost, call));
  }
}

function firstOf(rights: RequiredRights): Conflict["right"] {
  const [first] = "anyOf" in rights ? rights.anyOf : rights;
  const { name, resource = "mesh", verb = "update" } = first ?? {};
  return { verb, resource, ...(name !== undefined && { name }) };
}
