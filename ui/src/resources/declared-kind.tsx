import type { ResourceKind } from "@pi-controller/procedures/resource";
import { capitalized } from "./labels.ts";
import type { Resource } from "./resource.ts";
import { ResourceList, SettingSection } from "./sections.tsx";
import { useMayCall } from "./use-revision.tsx";

/** The whole page of a kind, from its declaration alone. It renders nothing for a user who may not read the kind. */
export function DeclaredKind({ kind: { key, noun, procedures } }: { readonly kind: ResourceKind }) {
  const { delete: remove, get, list, set: save } = procedures;
  const mayCall = useMayCall();
  const resource: Resource<object> = {
    noun,
    contract: procedures,
    ...(list && { list }),
    ...(get && { get }),
    ...(save && { save }),
    ...(remove && { remove }),
  };
  if (key.length > 0)
    return mayCall(list) ? <ResourceList resource={resource} title={capitalized(`${noun}s`)} /> : null;
  const words = { add: `Set the ${noun}…`, edit: `Change the ${noun}…`, remove: `Remove the ${noun}…` };
  return mayCall(get) ? <SettingSection resource={{ ...resource, words }} title={capitalized(noun)} /> : null;
}
