import { hash } from "node:crypto";

/**
 * Members in an order that every peer finds by itself: another one for each key, and the same for those that are left
 * when a member goes (rendezvous hashing, Thaler and Ravishankar 1998).
 *
 * @param key what the order is for, ending in a character that no member's id has
 */
export function rendezvousOrder(key: string, members: Iterable<string>): readonly string[] {
  return Array.from(members, (member) => ({ member, weight: hash("sha256", key + member) }))
    .sort((one, other) => (one.weight > other.weight ? -1 : 1))
    .map(({ member }) => member);
}
