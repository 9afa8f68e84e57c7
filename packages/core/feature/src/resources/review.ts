// The edits on which a user has to decide: those that have lost a conflict, and those whose signature is in doubt.

import { isDeepStrictEqual } from "node:util";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { Conflict, ConflictSide } from "../conflicts.ts";
import { capitalized } from "../sentence.ts";
import type { RequiredRights, SignedRecord } from "../signatures.ts";
import { type Edit, MAIN } from "./edit.ts";
import { restored } from "./history.ts";
import { demandAll, type ResourceStore } from "./store.ts";

type Store<Spec extends object> = ResourceStore<Spec, unknown>;

/** For `Feature.conflicts`. */
export function conflictsOf<Spec extends object>(store: Store<Spec>): Conflict[] {
  const conflicts = partsIn(store).flatMap(([winner, ...losers]) =>
    losers
      .filter((lost, index) =>
        [winner, ...losers.slice(0, index)].every((other) => !hasSameOutcome(store, lost, other)),
      )
      .map((lost) => conflictOf(store, lost, winner)),
  );
  return conflicts.sort((one, other) => (one.key < other.key ? -1 : 1));
}

/** For `Feature.signedRecords`. Lost edits and deletions are listed too, since new nodes have to verify them. */
export async function signedRecordsOf<Spec extends object>(store: Store<Spec>): Promise<SignedRecord[]> {
  const { log } = store;
  const { inReview } = store.behaviour;
  const listed = async (edit: Edit, suffix = "") => ({
    key: `${edit.part === MAIN ? "" : `${edit.part}/`}${nameOf(store, edit)}${suffix}`,
    signature: edit.signature,
    digest: edit.digest,
    rights: edit.rights ?? store.rightsOf(edit),
    description: describe(store, edit),
    problem: await log.problemOf(edit),
  });
  const records: SignedRecord[] = [];
  for (const [winner, ...losers] of partsIn(store)) {
    const [name, isDeletion] = [store.nameOfId(winner.id), deletes(store, winner)];
    records.push({
      ...(await listed(winner)),
      isInEffect: inReview !== "stops" || isDeletion || !(await store.isUnderReview(name)),
      isObsolete: isDeletion || store.find(name) === undefined,
      keep: (call) => signAgain(store, winner, [], call),
      remove: isDeletion ? undefined : (call) => apply(store, { ...winner, content: null }, call),
    });
    for (const lost of losers) {
      const suffix = ` (lost ${lost.digest})`;
      records.push({
        ...(await listed(lost, suffix)),
        isInEffect: false,
        isObsolete: true,
        keep: async () => {},
      });
    }
  }
  for (const edit of log.unverified()) {
    records.push({
      ...(await listed(edit, " (unverified)")),
      isInEffect: inReview === "restricts" && edit.content !== null,
      ...(edit.content !== null &&
        deletes(store, edit) && { isObsolete: store.revisionOf(edit.name) === "none" }),
      keep: (call) => apply(store, edit, call),
      async remove({ requester }) {
        demandAll(requester, store.rightsOf(edit));
        await log.dismiss(edit);
      },
    });
  }
  return records;
}

function deletes<Spec extends object>(store: Store<Spec>, edit: Edit): boolean {
  const { isDeletion } = store.behaviour;
  const spec = isDeletion && store.specWith(edit);
  return spec ? isDeletion(spec) : edit.content === null;
}

/** The heads of every part of every resource. */
function partsIn<Spec extends object>({ log }: Store<Spec>): (readonly [Edit, ...Edit[]])[] {
  return log
    .ids()
    .sort()
    .flatMap((id) => [...log.partsOf(id).values()] as [Edit, ...Edit[]][]);
}

function conflictOf<Spec extends object>(store: Store<Spec>, lost: Edit, winner: Edit): Conflict {
  const spec = store.specWith(lost);
  const adapted = spec && store.behaviour.restorable?.(spec);
  const alike = () =>
    store.log.headsOf(lost).filter((head) => head !== winner && hasSameOutcome(store, head, lost));
  return {
    ...(store.kind.needsPassword === true && spec !== undefined && { needsPassword: true }),
    kind: store.recordKind,
    key: `${lost.digest} ${winner.digest}`,
    lost: sideOf(store, lost),
    current: sideOf(store, winner),
    page: store.pageOf(store.nameOfId(winner.id)),
    // Only those who may edit a resource need to know, and a right to delete it does not show its content.
    right: firstOf(store.rightsOf(deletes(store, lost) ? winner : lost)),
    ...store.behaviour.conflicts,
    ...(typeof adapted === "string"
      ? { remedy: adapted, restore: undefined }
      : {
          restore: (call) =>
            store.restore(store.nameOfId(winner.id), () => spec && restored(store, spec), call, lost),
        }),
    async discard(call) {
      await store.behaviour.checkAuthor?.(winner, call);
      await signAgain(store, winner, alike(), call);
    },
  };
}

/** The new signature would outrank a newer edit that this node cannot verify, which may be a genuine move or deletion. */
async function signAgain<Spec extends object>(
  store: Store<Spec>,
  winner: Edit,
  replaces: readonly Edit[],
  call: CallContext,
): Promise<void> {
  if (store.log.unverified().some(({ id, part }) => id === winner.id && part === winner.part))
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${capitalized(store.subjectOf(nameOf(store, winner)))} has a newer change that this node cannot verify. Review that record first, or save it again`,
    );
  await store.confirm(winner, replaces, call);
}

/** Makes an edit's change as the caller. @throws MeshError FAILED_PRECONDITION if its content is not what its description says */
function apply<Spec extends object>(store: Store<Spec>, edit: Edit, call: CallContext): Promise<void> {
  const update = () => {
    const spec = store.specWith(edit);
    if (edit.content === null || (spec !== undefined && store.kind.nameOf(spec) === edit.name)) return spec;
    throw new MeshError("FAILED_PRECONDITION", "This change is malformed, so it can only be deleted");
  };
  return store.restore(nameOf(store, edit), update, call);
}

/** Two resources can have one name in their edits. */
function nameOf<Spec extends object>(store: Store<Spec>, edit: Edit): string {
  const [main] = store.log.headsOf({ id: edit.id, part: MAIN });
  return main?.name === edit.name ? store.nameOfId(edit.id) : edit.name;
}

function hasSameOutcome<Spec extends object>(store: Store<Spec>, one: Edit, other: Edit): boolean {
  return isDeepStrictEqual(store.present(store.specWith(one)), store.present(store.specWith(other)));
}

function sideOf<Spec extends object>(store: Store<Spec>, edit: Edit): ConflictSide {
  const { changedAt, changedBy } = edit;
  return {
    description: describe(store, edit),
    content: store.present(store.specWith(edit)),
    changedAt,
    changedBy,
  };
}

function describe<Spec extends object>(store: Store<Spec>, edit: Edit): string {
  const { content, part } = edit;
  const { behaviour } = store;
  const spec = behaviour.describe && part === MAIN ? store.specWith(edit) : undefined;
  if (spec && behaviour.describe) return behaviour.describe(spec);
  const subject = store.subjectOf(nameOf(store, edit));
  if (part !== MAIN) return `${content === null ? "Removal" : "Change"} of ${part} of ${subject}`;
  return content === null ? `Deletion of ${subject}` : capitalized(subject.replace(/^the /, ""));
}

function firstOf(rights: RequiredRights): Conflict["right"] {
  const [first] = "anyOf" in rights ? rights.anyOf : rights;
  const { name, resource = "mesh", verb = "update" } = first ?? {};
  return { verb, resource, ...(name !== undefined && { name }) };
}
