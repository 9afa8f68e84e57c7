import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { type NodeId, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { DiscoveredPeer } from "../network.ts";
import { dialableOn } from "./interfaces.ts";
import { valueOf, valuesOf } from "./mdns-records.ts";
import { type MdnsTopic, type Telling, type TopicComponents, topicService } from "./mdns-topic.ts";
import { peerOf, peerTexts } from "./peer-records.ts";

/** A peer on the local network that belongs to no mesh yet. Nothing of it is proven: anybody can announce anything. */
export interface PendingPeer extends DiscoveredPeer {
  /** What it calls itself: a host name. */
  readonly name: string;
  /** The id of the join token that it carries, if any. */
  readonly joinToken?: string;
  /** Of its network adapters: others may know the machine by one of them. Left out by earlier versions. */
  readonly macAddresses?: readonly string[];
}

export interface PendingChange {
  /** `found` also when a peer that was there tells something else of itself. */
  readonly kind: "found" | "lost";
  readonly peer: PendingPeer;
}

/** Port: the unclaimed peers on the local network. */
export interface PendingDiscovery {
  observe(listener: (change: PendingChange) => void): Unsubscribe;
  /** Those that are there now, at most 256. */
  pending(): readonly PendingPeer[];
}

/** Port: makes an unclaimed peer known on the local network, until it is stopped. */
export interface PendingAnnouncer extends Service {
  /** Where it can be dialled from now on; nothing is announced before. */
  announce(addresses: readonly string[]): void;
}

/** Where unclaimed peers announce themselves, whatever mesh they will be of. */
export const PENDING_SERVICE = "_pic-pending._tcp.local";

/** Ethernet and Wi-Fi, and some that people have plugged in. */
const MAX_MAC_ADDRESSES = 4;

const claimSchema = z.object({
  name: nodeNameSchema,
  joinToken: z
    .string()
    .regex(/^[A-Za-z0-9-]{1,64}$/, "must be the id of a join token")
    .optional(),
  macAddresses: z.array(z.string().regex(/^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/)).max(MAX_MAC_ADDRESSES),
});

/** What an unclaimed peer tells of itself. */
export function pendingTexts({ peer, addresses, name, joinToken, macAddresses = [] }: PendingPeer): string[] {
  const token = joinToken === undefined ? [] : [`t=${joinToken}`];
  const adapters = macAddresses.slice(0, MAX_MAC_ADDRESSES).map((macAddress) => `m=${macAddress}`);
  return [...peerTexts(peer, addresses), `n=${name}`, ...token, ...adapters];
}

/** Reads that. @returns undefined for what makes no sense */
export function pendingPeerOf(telling: Telling): PendingPeer | undefined {
  const peer = peerOf(telling);
  const claim = claimSchema.safeParse({
    name: valueOf("n", telling.texts),
    joinToken: valueOf("t", telling.texts),
    macAddresses: valuesOf("m", telling.texts),
  });
  if (peer === undefined || !claim.success) return undefined;
  const { name, joinToken, macAddresses } = claim.data;
  return {
    ...peer,
    name,
    ...(joinToken === undefined ? {} : { joinToken }),
    ...(macAddresses.length === 0 ? {} : { macAddresses }),
  };
}

interface Options {
  readonly self: NodeId;
  /** What this node calls itself: a host name. */
  readonly name: string;
  /** The id of the join token that it carries: never the token itself. */
  readonly joinToken?: string | undefined;
  readonly macAddresses?: () => readonly string[];
}

/** Makes an unclaimed peer known to the members of whatever mesh on the local network. */
export function pendingAnnouncer(
  components: Pick<TopicComponents, "mdns">,
  options: Options,
): PendingAnnouncer {
  const { self: peer, name, joinToken, macAddresses = () => [] } = options;
  let known: readonly string[] = [];
  const topic: MdnsTopic = {
    announced(local) {
      const addresses = dialableOn(local, known);
      if (addresses.length === 0) return undefined;
      const token = joinToken === undefined ? {} : { joinToken };
      const texts = pendingTexts({ peer, addresses, name, ...token, macAddresses: macAddresses() });
      return { service: PENDING_SERVICE, instance: peer, texts };
    },
  };
  const { refresh, ...service } = topicService("pending-announcer", components, topic);
  return {
    ...service,
    announce(addresses) {
      known = addresses;
      refresh();
    },
  };
}
