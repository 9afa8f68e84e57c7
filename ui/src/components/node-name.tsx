import { useSession } from "../session/session-context.ts";

interface Named {
  readonly id: string;
  readonly name: string;
}

/** A node's display name; `name` if it has none, or the user may not list nodes. */
export function useNodeName({ id, name }: Named): string {
  return useSession().names.value.get(id) ?? name;
}

export function NodeName(node: Named) {
  return <>{useNodeName(node)}</>;
}
