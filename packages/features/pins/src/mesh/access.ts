import type { Requester } from "@pi-controller/procedures";
import { type Access } from "@pi-controller/schema";

/** Answers once for each namespace: a list has many reservations of few tenants. */
export function mayIn(
  requester: Requester,
  access: Pick<Access, "verb" | "resource">,
): (namespace: string) => boolean {
  const known = new Map<string, boolean>();
  return (namespace) => {
    const answer = known.get(namespace) ?? requester.refusal({ ...access, namespace }) === undefined;
    known.set(namespace, answer);
    return answer;
  };
}
