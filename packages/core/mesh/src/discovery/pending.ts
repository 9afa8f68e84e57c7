import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { multiaddrTextSchema, type NodeId, nodeIdSchema, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { withoutPeerId } from "../libp2p/dial-plan.ts";
import type { DiscoveredPeer } from "../network.ts";
import { dialableOn, MAX_ADDRESSES } from "./interfaces.ts";
import { type MdnsTopic, type TopicComponents, topicService } from "./mdns-topic.ts";
import { listOf, listText, type Texts } from "./texts.ts";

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

/** The service type under which unclaimed peers announce themselves, whichever mesh they will join. */
export const PENDING_TYPE = "pic-pending";

/** Enough for Ethernet, Wi-Fi and a few plug-in adapters. */
const MAX_MAC_ADDRESSES = 4;

const claimSchema = z.object({
  peer: nodeIdSchema,
  addresses: z.array(multiaddrTextSchema).min(1).max(MAX_ADDRESSES),
  name: nodeNameSchema,
  joinToken: z
    .string()
    .regex(/^[A-Za-z0-9-]{1,64}$/, "must be the id of a join token")
    .optional(),
  macAddresses: z.array(z.string().regex(/^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/)).max(MAX_MAC_ADDRESSES),
});

/** The TXT record of an unclaimed peer. */
export function pendingTexts(pending: PendingPeer): Texts {
  const { peer, addresses, name, joinToken, macAddresses = [], acceptsLogin = false } = pending;
  return {
    id: peer,
    a: listText(addresses.map(withoutPeerId)),
    n: name,
    t: joinToken,
    m: listText(macAddresses.slice(0, MAX_MAC_ADDRESSES)),
    l: acceptsLogin ? "1" : undefined,
  };
}

/** Parses the output of `pendingTexts`. @returns undefined if it is invalid */
export function pendingPeerOf(texts: Texts): PendingPeer | undefined {
  const claim = claimSchema.safeParse({
    peer: texts["id"],
    addresses: listOf(texts["a"]),
    name: texts["n"],
    joinToken: texts["t"],
    macAddresses: listOf(texts["m"]),
  });
  if (!claim.success) return undefined;
  const { joinToken, macAddresses, ...peer } = claim.data;
  return {
    ...peer,
    ...(joinToken === undefined ? {} : { joinToken }),
    ...(macAddresses.length === 0 ? {} : { macAddresses }),
    ...(texts["l"] === "1" ? { acceptsLogin: true } : {}),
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
      const port = /\/tcp\/(\d+)/.exec(addresses[0] ?? "")?.[1];
      if (port === undefined) return undefined;
      const token = joinToken === undefined ? {} : { joinToken };
      const texts = pendingTexts({
        peer,
        addresses,
        name,
        ...token,
        macAddresses: macAddresses(),
        acceptsLogin,
      });
      return { type: PENDING_TYPE, instance: peer, port: Number(port), texts };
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
