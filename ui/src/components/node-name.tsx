import { useSession } from "../session/session-context.ts";

/** A node's display name; `name` if it has none, or the user may not list nodes. */
export function NodeName({ id, name }: { readonly id: string; readonly name: string }) {
  return <>{useSession().names.value.get(id) ?? name}</>;
}
