import { CHILD_KINDS, type ChildKind } from "../runtime/children.ts";
import type { RuntimeName } from "../runtime/leader-term.ts";
import { API_VERSION } from "../runtime/names.ts";

export function runtimeKey({ name, namespace }: RuntimeName): string {
  return `${namespace}/${name}`;
}

/** The API path of the ClassRuntimes in one namespace, or in all. */
export function runtimesPath(namespace?: string): string {
  return collectionPath({ apiVersion: API_VERSION, plural: "classruntimes" }, namespace);
}

export function runtimePath({ name, namespace }: RuntimeName): string {
  return `${runtimesPath(namespace)}/${name}`;
}

/** The API path of the objects of a kind in one namespace, or in all. */
export function childrenPath(kind: ChildKind, namespace?: string): string {
  return collectionPath(CHILD_KINDS[kind], namespace);
}

function collectionPath(
  { apiVersion, plural }: { readonly apiVersion: string; readonly plural: string },
  namespace: string | undefined,
): string {
  const scope = namespace === undefined ? "" : `/namespaces/${namespace}`;
  return `${apiVersion === "v1" ? "/api" : "/apis"}/${apiVersion}${scope}/${plural}`;
}
