import { hash } from "node:crypto";

/**
 * Sorts members into an order that every peer computes alike. It differs for each key, and the remaining members keep
 * their order when one leaves (rendezvous hashing, Thaler and Ravishankar 1998).
 *
 * @param key selects the order; must end in a character that no member id contains
 */
export function rendezvousOrder(key: string, members: Iterable<string>): readonly string[] {
  return Array.from(members, (member) => ({ member, weight: hash("sha256", key + member) }))
    .sort((one, other) => (one.weight > other.weight ? -1 : 1))
    .map(({ member }) => member);
}
