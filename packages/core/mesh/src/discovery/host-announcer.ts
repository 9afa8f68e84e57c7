import { RecentMap, repeat, type Service, type Unsubscribe } from "@pi-controller/runtime";
import { MESH_HOST_NAME, type NodeId } from "@pi-controller/schema";
import { type LocalInterface, originsOn, portOfUrl } from "./interfaces.ts";
import {
  type Announcement,
  type MdnsTopic,
  type ReceivedAnnouncement,
  type TopicComponents,
  TTL_SECONDS,
  topicService,
} from "./mdns-topic.ts";

export interface HostMesh {
  /** The live members, excluding this peer. */
  readonly alive: () => readonly PageServer[];
  /** Whether the mesh knows this peer's state, in which case its own announcements are ignored. */
  readonly knows: (peer: NodeId) => boolean;
  readonly observe: (listener: () => void) => Unsubscribe;
}

interface Options {
  readonly self: NodeId;
  /** The URLs of this peer's web page. */
  readonly urls: () => readonly string[];
  /** Undefined if this peer belongs to no mesh. */
  readonly mesh?: HostMesh;
}

/** The service type under which peers announce that they answer for the host name. */
const HOST_TYPE = "pic-host";
/** Long enough to hear a peer that already answers: two queries and their responses. */
const LISTEN_MS = 2_500;
/** Polling is needed because addresses change and peers go silent without notice. */
const LOOK_INTERVAL_MS = 10_000;
/**
 * Grace period after a goodbye, so that a member of the same mesh, or the restarted peer, gets the name
 * first.
 */
const SUCCESSION_MS = 5_000;
/** The elected member announces itself within seconds. If it is silent this long, it is assumed not to run mDNS. */
const PATIENCE_MS = 15_000;
/** Per network. Bounded, because claims can be forged. */
const MAX_CLAIMS = 64;

interface Heard extends Claim {
  readonly untilMs: number;
}

/** The state of one network. */
interface Place {
  readonly sinceMs: number;
  readonly claims: RecentMap<NodeId, Heard>;
  isAnswering: boolean;
  /** The member that should answer, and since when. */
  turn?: { readonly of: NodeId; readonly sinceMs: number };
  /** Members that were elected but did not answer. */
  readonly silent: Set<NodeId>;
}

/** A live member. */
interface PageServer {
  readonly id: NodeId;
  /** The URLs of its web page. */
  readonly urls: readonly string[];
}

/** A peer that answers for the name, or could. */
export interface Claim {
  readonly id: NodeId;
  /** Whether it belongs to any mesh. */
  readonly isMember: boolean;
}

/**
 * Elects the member that answers for the shared host name on a network. Pure, so members with the same
 * membership view agree.
 *
 * @param isThere whether the URLs point to a machine on that network
 * @returns undefined if no member serves a page there
 */
export function answeringMember(
  alive: readonly PageServer[],
  isThere: (urls: readonly string[]) => boolean,
): NodeId | undefined {
  return alive.toSorted((one, other) => (one.id < other.id ? -1 : 1)).find(({ urls }) => isThere(urls))?.id;
}

/**
 * Whether a peer yields the name to one outside its election, such as a peer of another mesh. Members beat
 * unclaimed peers, and a peer that already answers beats a candidate. If both answer, the lower id wins.
 * Pure.
 */
export function yieldsTo(self: Claim & { readonly isAnswering: boolean }, other: Claim): boolean {
  if (self.isMember !== other.isMember) return other.isMember;
  return !self.isAnswering || other.id < self.id;
}

/**
 * Makes `MESH_HOST_NAME` resolve to one peer that serves the web page, by answering for it on the networks
 * where this peer is elected. The page must already be served.
 */
export function hostAnnouncer(components: TopicComponents, { mesh, self, urls }: Options): Service {
  const { clock, logger } = components;
  /** Keyed by interface name and IP family. */
  const places = new Map<string, Place>();
  const topic: MdnsTopic = { browsed: { type: HOST_TYPE }, announced, heard };
  const { refresh, ...service } = topicService("host-announcer", components, topic, (subscriptions) => {
    if (mesh !== undefined) subscriptions.add(mesh.observe(refresh));
    const onError = (error: unknown) =>
      logger.error({ error }, "Could not determine which node answers for the mesh's host name");
    subscriptions.add(clock.setTimer(refresh, LISTEN_MS), repeat(clock, LOOK_INTERVAL_MS, refresh, onError));
  });
  return service;

  function announced(local: LocalInterface): Announcement | undefined {
    const hosts = urls().map((url) => new URL(url).hostname.replace(/^\[|\]$/g, ""));
    const addresses = local.addresses.filter((address) => hosts.includes(address));
    const place = placeOf(local);
    const isAnswering = !local.loopback && addresses.length > 0 && isOwnTurn(place, local);
    if (isAnswering !== place.isAnswering) {
      const message = isAnswering
        ? "Started answering for the mesh's host name"
        : "Stopped answering for the mesh's host name";
      logger.info({ interface: local.name, family: local.family, hostName: MESH_HOST_NAME }, message);
    }
    place.isAnswering = isAnswering;
    if (!isAnswering) return undefined;
    return {
      type: HOST_TYPE,
      instance: self,
      port: portOfUrl(urls()[0] as string),
      texts: { id: self, m: mesh === undefined ? undefined : "1" },
      host: { name: MESH_HOST_NAME, addresses },
    };
  }

  function heard({ texts, ttlSeconds }: ReceivedAnnouncement, local: LocalInterface): void {
    const id = texts["id"];
    if (id === undefined || id === self) return;
    const { claims, silent } = placeOf(local);
    silent.delete(id);
    const nowMs = clock.monotonic();
    const isNew = (claims.get(id)?.untilMs ?? 0) <= nowMs;
    if (isNew && ttlSeconds === 0) return;
    const lifeMs = ttlSeconds === 0 ? SUCCESSION_MS : Math.min(ttlSeconds, TTL_SECONDS) * 1_000;
    claims.set(id, { id, isMember: texts["m"] !== undefined, untilMs: nowMs + lifeMs });
    if (isNew) refresh();
  }

  function isOwnTurn(place: Place, local: LocalInterface): boolean {
    const { claims, isAnswering, sinceMs } = place;
    const nowMs = clock.monotonic();
    if (nowMs - sinceMs < LISTEN_MS) return false;
    if (mesh !== undefined && memberInTurn(mesh, place, local) !== self) return false;
    const own = { id: self, isMember: mesh !== undefined, isAnswering };
    const others = [...claims.values()];
    return !others.some((other) => other.untilMs > nowMs && !mesh?.knows(other.id) && yieldsTo(own, other));
  }

  function memberInTurn(mesh: HostMesh, place: Place, local: LocalInterface): NodeId | undefined {
    const nowMs = clock.monotonic();
    const servers = [...mesh.alive(), { id: self, urls: urls() }];
    for (;;) {
      const speaking = servers.filter(({ id }) => !place.silent.has(id));
      const next = answeringMember(speaking, (there) => originsOn(local, there).length > 0);
      if (next === undefined || next === self) return next;
      if (next !== place.turn?.of) place.turn = { of: next, sinceMs: nowMs };
      const isAnswering = (place.claims.get(next)?.untilMs ?? 0) > nowMs;
      if (isAnswering || nowMs - place.turn.sinceMs < PATIENCE_MS) return next;
      place.silent.add(next);
    }
  }

  function placeOf(local: LocalInterface): Place {
    const key = `${local.name} ${local.family}`;
    const place = places.get(key) ?? {
      sinceMs: clock.monotonic(),
      claims: new RecentMap<NodeId, Heard>(MAX_CLAIMS),
      isAnswering: false,
      silent: new Set<NodeId>(),
    };
    places.set(key, place);
    return place;
  }
}
