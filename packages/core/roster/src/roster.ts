import type { Documents } from "@pi-controller/document";
import type { AddressBook, Membership } from "@pi-controller/mesh";
import { backgroundService, type Logger, type Service } from "@pi-controller/runtime";
import type { Announcement, NodeId } from "@pi-controller/schema";
import type { MetricsExchange } from "@pi-controller/telemetry";
import { announcementsCollection, nodesCollection } from "./collections.ts";
import type { NodeDirectory } from "./directory.ts";
import { isListed, type MembersPort } from "./ports.ts";

export interface RosterComponents {
  readonly documents: Pick<Documents, "mesh" | "forgetNode">;
  readonly directory: NodeDirectory;
  readonly members: MembersPort;
  readonly membership: Pick<Membership, "setRoster" | "forget">;
  readonly addressBook: Pick<AddressBook, "replace" | "remove">;
  readonly metrics: Pick<MetricsExchange, "forget">;
  readonly logger: Logger;
}

export interface Roster extends Service {
  /** Ids of all nodes that run a peer, reachable or not. */
  peers(): readonly NodeId[];
  /** A node's name; undefined if it is not in the roster. */
  nameOf(id: NodeId): string | undefined;
  /** The listed nodes with that name. */
  idsOf(name: string): readonly NodeId[];
}

/**
 * Propagates the roster: membership learns which nodes to watch, and the address book where they are. All consumers
 * forget a node that was removed or revoked, or has left.
 */
export function createRoster(components: RosterComponents, { self }: { readonly self: NodeId }): Roster {
  const { directory, documents, membership, addressBook, members, metrics, logger } = components;
  const nodes = () => documents.mesh.collection(nodesCollection);
  const announcements = () => documents.mesh.collection(announcementsCollection);
  let known: ReadonlySet<NodeId> = new Set();

  function learnAddresses(announcement: Announcement | undefined): void {
    if (announcement !== undefined && members.has(announcement.id)) {
      addressBook.replace(announcement.id, announcement.addresses);
    }
  }

  function update(): void {
    const records = nodes().all();
    const present = new Set(records.filter((record) => isListed(record, members)).map(({ id }) => id));
    for (const id of known) {
      if (present.has(id)) continue;
      // A member whose entry was deleted adds itself again, and this node never forgets itself.
      if (id === self || members.has(id)) continue;
      logger.info({ node: id }, "Removed a node from the list of nodes");
      addressBook.remove(id);
      metrics.forget(id);
      membership.forget(id);
      documents.forgetNode(id).catch((error: unknown) => {
        logger.error({ node: id, error }, "Could not delete the data of a removed node");
      });
    }
    // A node that was admitted just now may have announced its addresses before.
    for (const id of present) {
      if (!known.has(id)) learnAddresses(announcements().get(id));
    }
    known = present;
    membership.setRoster(members.all());
  }

  const service = backgroundService("roster", (subscriptions) => {
    subscriptions.add(
      nodes().observe(update),
      members.observe(update),
      announcements().observe((changes) => {
        for (const { value } of changes) learnAddresses(value);
      }),
    );
    for (const announcement of announcements().all()) learnAddresses(announcement);
    update();
  });
  return {
    ...service,
    async start(signal) {
      await directory.loadOwn(self);
      await service.start(signal);
    },
    peers: () => members.all(),
    nameOf: (id) => directory.get(id)?.name,
    idsOf: (name) =>
      directory
        .all()
        .flatMap((record) => (record.name === name && isListed(record, members) ? record.id : [])),
  };
}
