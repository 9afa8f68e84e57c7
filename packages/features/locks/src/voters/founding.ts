// Who may form the first set. The sides of a partition can disagree about the members, because each can admit new ones, so a
// majority of all members is not enough. They do agree about the oldest ones.
import type { NodeId } from "@pi-controller/schema";
import { majorityOf } from "../protocol/voter-set.ts";

export interface Admission {
  readonly node: NodeId;
  /** From the signed statement, in ISO 8601. */
  readonly issuedAt: string;
}

/** The three oldest members, oldest first. They are the acceptors that choose the first set. */
export function foundersOf(members: Iterable<Admission>): readonly NodeId[] {
  return [...members]
    .sort(
      (one, other) =>
        Date.parse(one.issuedAt) - Date.parse(other.issuedAt) || (one.node < other.node ? -1 : 1),
    )
    .slice(0, 3)
    .map(({ node }) => node);
}

/**
 * @param replies from the members that know of no set
 * @returns the nodes that are missing to form one; undefined if none are
 */
export function missingToFound(
  members: readonly NodeId[],
  founders: readonly NodeId[],
  replies: ReadonlyMap<NodeId, { readonly hasMetOldest: boolean }>,
): readonly NodeId[] | undefined {
  const absent = (nodes: readonly NodeId[]) => nodes.filter((node) => !replies.has(node));
  for (const group of [members, founders]) {
    if (group.length - absent(group).length < majorityOf(group.length)) return absent(group);
  }
  // If the oldest has never heard of the third, it may have admitted another third, and found a majority with that one.
  const [oldest, , third] = founders;
  if (oldest === undefined || third === undefined || replies.has(oldest)) return undefined;
  return replies.get(third)?.hasMetOldest === true ? undefined : [oldest];
}
