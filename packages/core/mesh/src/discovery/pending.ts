import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { type NodeId, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { DiscoveredPeer } from "../network.ts";
import { dialableOn } from "./interfaces.ts";
import { valueOf, valuesOf } from "./mdns-records.ts";
import {
  type MdnsTopic,
  type ReceivedAnnouncement,
  type TopicComponents,
  topicService,
} from "./mdns-topic.ts";
import { peerOf, peerTexts } from "./peer-records.ts";

/** A peer on the local network that belongs to no mesh yet. All fields are unauthenticated. */
export interface PendingPeer extends DiscoveredPeer {
  /** Its self-reported host name. */
  readonly name: string;
  /** The id of the join token that it carries, if any. */
  readonly joinToken?: string;
  /** The MAC addresses of its adapters, by which others may know the machine. */
  readonly macAddresses?: readonly string[];
  /** True if the Pi's own user and password can approve it. */
  readonly acceptsLogin?: boolean;
}

export interface PendingChange {
  /** `found` is also emitted when a known peer's announcement changes. */
  readonly kind: "found" | "lost";
  readonly peer: PendingPeer;
}

/** Port: the unclaimed peers on the local network. */
export interface PendingDiscovery {
  observe(listener: (change: PendingChange) => void): Unsubscribe;
  /** The currently known peers, at most 256. */
  pending(): readonly PendingPeer[];
}

/** Port: announces an unclaimed peer on the local network until stopped. */
export interface PendingAnnouncer extends Service {
  /** Sets the dialable addresses. Nothing is announced before the first call. */
  announce(addresses: readonly string[]): void;
}

/** The service under which unclaimed peers announce themselves, whichever mesh they will join. */
export const PENDING_SERVICE = "_pic-pending._tcp.local";

/** Enough for Ethernet, Wi-Fi and a few plug-in adapters. */
const MAX_MAC_ADDRESSES = 4;

const claimSchema = z.object({
  name: nodeNameSchema,
  joinToken: z
    .string()
    .regex(/^[A-Za-z0-9-]{1,64}$/, "must be the id of a join token")
    .optional(),
  macAddresses: z.array(z.string().regex(/^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/)).max(MAX_MAC_ADDRESSES),
});

/** The TXT strings of an unclaimed peer. */
export function pendingTexts(pending: PendingPeer): string[] {
  const { peer, addresses, name, joinToken, macAddresses = [], acceptsLogin = false } = pending;
  const token = joinToken === undefined ? [] : [`t=${joinToken}`];
  const adapters = macAddresses.slice(0, MAX_MAC_ADDRESSES).map((macAddress) => `m=${macAddress}`);
  return [
    ...peerTexts(peer, addresses),
    `n=${name}`,
    ...token,
    ...adapters,
    ...(acceptsLogin ? ["l=1"] : []),
  ];
}

/** Parses the output of `pendingTexts`. @returns undefined if it is invalid */
export function pendingPeerOf(received: ReceivedAnnouncement): PendingPeer | undefined {
  const peer = peerOf(received);
  const claim = claimSchema.safeParse({
    name: valueOf("n", received.texts),
    joinToken: valueOf("t", received.texts),
    macAddresses: valuesOf("m", received.texts),
  });
  if (peer === undefined || !claim.success) return undefined;
  const { name, joinToken, macAddresses } = claim.data;
  return {
    ...peer,
    name,
    ...(joinToken === undefined ? {} : { joinToken }),
    ...(macAddresses.length === 0 ? {} : { macAddresses }),
    ...(valueOf("l", received.texts) === "1" ? { acceptsLogin: true } : {}),
  };
}

interface Options {
  readonly self: NodeId;
  /** This node's host name. */
  readonly name: string;
  /** The id of the join token that it carries: never the token itself. */
  readonly joinToken?: string | undefined;
  readonly macAddresses?: () => readonly string[];
  readonly acceptsLogin?: boolean;
}

/** Announces an unclaimed peer to the members of any mesh on the local network. */
export function pendingAnnouncer(
  components: Pick<TopicComponents, "mdns">,
  options: Options,
): PendingAnnouncer {
  const { self: peer, name, joinToken, macAddresses = () => [], acceptsLogin = false } = options;
  let known: readonly string[] = [];
  const topic: MdnsTopic = {
    announced(local) {
      const addresses = dialableOn(local, known);
      if (addresses.length === 0) return undefined;
      const token = joinToken === undefined ? {} : { joinToken };
      const texts = pendingTexts({
        peer,
        addresses,
        name,
        ...token,
        macAddresses: macAddresses(),
        acceptsLogin,
      });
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
