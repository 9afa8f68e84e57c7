import { accessOf, type Requester } from "@pi-controller/procedures";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import type { Deletion } from "../conflicts.ts";
import type { ResourceStore } from "./store.ts";

const MAX_LISTED = 50;

/** For `Feature.deletions`. A setting is left out, since its history needs no name. */
export function deletionsOf(store: ResourceStore<object, unknown>, requester: Requester): Deletion[] {
  const { behaviour, kind } = store;
  if (kind.key.length === 0) return [];
  const undo = kind.procedures.undo?.name ?? `${kind.kind}.undo`;
  return store
    .deletions()
    .filter(({ name }) => mayGet(kind, keyIn(kind, name), requester))
    .sort((one, other) => Date.parse(other.changedAt) - Date.parse(one.changedAt))
    .slice(0, MAX_LISTED)
    .filter(({ id, name }) => store.idOf(name) === id)
    .map(({ changedAt, changedBy, name }) => ({
      kind: kind.noun,
      title: behaviour.displayNameOf?.(name) ?? name,
      undo,
      key: keyIn(kind, name),
      deletedBy: changedBy,
      deletedAt: changedAt,
    }));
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
