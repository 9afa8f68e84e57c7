import type { AddressBook, Membership } from "@pi-controller/mesh";
import type { NodeUseCases, Roster } from "@pi-controller/roster";
import {
  createEnrolment,
  type Enrolment,
  type EnrolmentComponents,
  type TrustNews,
} from "@pi-controller/trust";

/** Enrolment's components, with the member's parts in place of the callbacks that are derived from them. */
export interface MemberEnrolmentComponents
  extends Omit<EnrolmentComponents, "aliveMembers" | "enterNode" | "nameOf" | "spread" | "tellBeforeCut"> {
  readonly addressBook: AddressBook;
  readonly membership: Pick<Membership, "isOverloaded" | "members">;
  readonly roster: Pick<Roster, "nameOf">;
  readonly nodes: Pick<NodeUseCases, "admit">;
  readonly news: TrustNews;
}

/** Creates the service that admits and revokes nodes, wired to the member's roster and membership. */
export function createMemberEnrolment(components: MemberEnrolmentComponents): Enrolment {
  const { addressBook, membership, news, nodeKey, nodes, roster } = components;
  return createEnrolment({
    ...components,
    aliveMembers: () => [
      nodeKey.node,
      ...[...membership.members().values()].filter(({ state }) => state === "alive").map(({ id }) => id),
    ],
    isOverloaded: () => membership.isOverloaded(),
    nameOf: (id) => roster.nameOf(id) ?? id,
    async enterNode(id, wish) {
      // Without multicast, this is the only way to learn the new member's addresses.
      const addresses = wish.addresses.map((address) => address.replace(/\/p2p\/[^/]+$/, ""));
      addressBook.add(id, addresses);
      await nodes.admit(id, wish);
    },
    tellBeforeCut: (id, envelopes) => news.tell(id, envelopes),
    spread: (envelopes) => news.spread(envelopes),
  });
}
