// The lost edits of a `VersionedCollection`, as users see, restore and discard them.
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { Conflict, ConflictSide } from "./conflicts.ts";
import type { LostEdit } from "./lost-edits.ts";
import type { RequiredRights } from "./signatures.ts";
import { refusalOf } from "./signing.ts";
import type { Versioned, VersionedCollection, VersionedCollectionOptions } from "./versioned-collection.ts";

export interface ConflictOptions<Stored> {
  /** See `ConflictSide.content`. Not called for a deletion. Two records with equal content are no conflict. */
  readonly contentOf: (record: Stored) => object;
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

/** @param current the record that this node has in place of the lost one */
export function conflictOf<Stored extends Versioned>(
  records: VersionedCollection<Stored>,
  options: VersionedCollectionOptions<Stored>,
  { current, edit }: { readonly current: Stored; readonly edit: LostEdit<Stored> },
): Conflict {
  const { conflicts, describe, isDeletion, kind, rightsOf } = options;
  const lost = edit.record;
  const sideOf = (record: Stored): ConflictSide => ({
    description: describe(record),
    content: isDeletion(record) ? null : conflicts.contentOf(record),
  });
  const restorer = conflicts.restorerOf?.(lost, current) ?? defaultRestorer(records, options, lost, current);
  // Only those who may edit a resource need to know, and a right to delete it does not show its content.
  const rights = rightsOf(isDeletion(lost) ? current : lost);
  return {
    kind,
    key: `${edit.id} ${current.version}`,
    lost: sideOf(lost),
    current: sideOf(current),
    page: conflicts.pageOf(current),
    right: firstOf(rights),
    note: conflicts.note,
    needsPassword: conflicts.needsPassword,
    remedy: typeof restorer === "string" ? restorer : undefined,
    restore:
      typeof restorer === "string"
        ? undefined
        : (call, password) => restorer(call, password).then(() => records.lost.settle(edit)),
    async discard({ requester }) {
      // Discarding can give back what the lost edit had withdrawn, so it takes the rights to make the winning edit too.
      const refusal = refusalOf(requester, rightsOf(lost)) ?? refusalOf(requester, rightsOf(current));
      if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
      await records.lost.settle(edit);
    },
  };
}

function firstOf(rights: RequiredRights): Conflict["right"] {
  const [first] = "anyOf" in rights ? rights.anyOf : rights;
  const { name, resource = "mesh", verb = "update" } = first ?? {};
  return { verb, resource, ...(name !== undefined && { name }) };
}

function defaultRestorer<Stored extends Versioned>(
  records: VersionedCollection<Stored>,
  { isDeletion, keyOf, removerOf }: VersionedCollectionOptions<Stored>,
  lost: Stored,
  current: Stored,
): Restorer {
  const remove = isDeletion(lost) ? removerOf(current) : undefined;
  if (remove !== undefined) return remove;
  return async (call) => {
    const key = keyOf(lost);
    const record = await records.sign({ ...lost, version: records.newVersion(key) }, call);
    call.beginChange?.();
    await records.keep(record);
    await records.publish(key);
  };
}
