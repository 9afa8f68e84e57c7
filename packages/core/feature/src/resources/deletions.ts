import { accessOf, type Requester } from "@pi-controller/procedures";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import type { Deletion } from "../conflicts.ts";
import { type Edit, MAIN, winnerFirst } from "./edit.ts";
import type { ResourceStore } from "./store.ts";

type Store = ResourceStore<object, unknown>;

const MAX_LISTED = 50;

/** For `Feature.deletions`. */
export function deletionsOf(store: Store, requester: Requester): Promise<Deletion[]> {
  const { kind } = store;
  return Promise.all(
    store
      .deletions()
      .filter(({ name }) => mayGet(kind, keyIn(kind, name), requester))
      .sort((one, other) => Date.parse(other.changedAt) - Date.parse(one.changedAt))
      .slice(0, MAX_LISTED)
      .filter(({ id, name }) => store.idOf(name) === id)
      .map((edit) => deletionOf(store, edit)),
  );
}

async function deletionOf(store: Store, { changedAt, changedBy, id, name }: Edit): Promise<Deletion> {
  const { behaviour, kind } = store;
  const spec = await lastSpecOf(store, id);
  const ownTitle = (spec && behaviour.titleOf?.(spec)) ?? behaviour.displayNameOf?.(name) ?? name;
  const adapted = spec && (store.secret?.refusalAfterDeletion(id, spec) ?? behaviour.restorable?.(spec));
  return {
    kind: kind.noun,
    title: kind.key.length === 0 ? kind.noun : ownTitle,
    undo: kind.procedures.undo?.name ?? `${kind.kind}.undo`,
    key: keyIn(kind, name),
    ...(typeof adapted === "string" && { remedy: adapted }),
    deletedBy: changedBy,
    deletedAt: changedAt,
  };
}

/** @returns undefined if this node has seen only the deletion. Asking others for each one would hold up the list */
async function lastSpecOf(store: Store, id: string): Promise<object | undefined> {
  const edits = await store.log.history(id);
  const [last] = edits.filter(({ content, part }) => part === MAIN && content !== null).sort(winnerFirst);
  return last && store.specWith(last);
}

/** @param fields include the resource's key */
export function mayGet({ rights: { get } }: ResourceKind, fields: object, requester: Requester): boolean {
  const inNamespace = get.namespace && { namespace: { field: "namespace", ...get.namespace } };
  return requester.refusal(accessOf({ ...get, ...inNamespace }, { ...fields })) === undefined;
}

/** The inverse of `nameOf`. Only the first field may contain slashes, as an image's name does. */
function keyIn({ key }: ResourceKind, name: string): Record<string, string> {
  const segments = name.split("/");
  const first = segments.splice(0, segments.length - key.length + 1).join("/");
  return Object.fromEntries(key.map((field, index) => [field, [first, ...segments][index] ?? ""]));
}
