import { RecentMap, repeat, type Service, type Unsubscribe } from "@pi-controller/runtime";
import { MESH_HOST_NAME, type NodeId } from "@pi-controller/schema";
import { type LocalInterface, originsOn } from "./interfaces.ts";
import { TTL_SECONDS, valueOf } from "./mdns-records.ts";
import {
  type Announcement,
  type MdnsTopic,
  type Telling,
  type TopicComponents,
  topicService,
} from "./mdns-topic.ts";

export interface HostMesh {
  /** Members that are alive, but this one. */
  readonly alive: () => readonly PageServer[];
  /** Whether the mesh knows if that one is there: what it announces itself says no more then. */
  readonly knows: (peer: NodeId) => boolean;
  readonly observe: (listener: () => void) => Unsubscribe;
}

interface Options {
  readonly self: NodeId;
  /** Where this peer's page answers. */
  readonly urls: () => readonly string[];
  /** None for a peer that belongs to no mesh. */
  readonly mesh?: HostMesh;
}

/** Where those that answer for the name tell each other so. */
const HOST_SERVICE = "_pic-host._tcp.local";
/** A peer that answers already is heard within this time: two questions, and an answer to each. */
const LISTEN_MS = 2_500;
/** Addresses change without a word, and others fall silent. */
const LOOK_INTERVAL_MS = 10_000;
/** Half as long as records live, so that a peer that answers is never forgotten while it does. */
const LONGEST_QUESTION_INTERVAL_MS = (TTL_SECONDS * 1_000) / 2;
/** After a goodbye: the name goes to another one of the same mesh first, or back to a peer that was only restarted. */
const SUCCESSION_MS = 5_000;
/** A member whose turn it is says so at once. One that does not, speaks no multicast DNS. */
const PATIENCE_MS = 15_000;
/** On one network. Anybody can make them up. */
const MAX_CLAIMS = 64;

interface Heard extends Claim {
  readonly untilMs: number;
}

/** What is known of one network. */
interface Place {
  readonly sinceMs: number;
  readonly claims: RecentMap<NodeId, Heard>;
  isAnswering: boolean;
  /** The member that should answer, and since when. */
  turn?: { readonly of: NodeId; readonly sinceMs: number };
  /** Members whose turn it was, and that did not answer. */
  readonly silent: Set<NodeId>;
}

/** A member that is alive. */
interface PageServer {
  readonly id: NodeId;
  /** Where its page answers. */
  readonly urls: readonly string[];
}

/** A peer that answers for the name, or could. */
export interface Claim {
  readonly id: NodeId;
  /** Of any mesh. */
  readonly isMember: boolean;
}

/**
 * Pure: which member of a mesh answers on a network for the name that all share. The same at all members that believe the
 * same of each other.
 *
 * @param isThere whether such URLs lead to a machine on that network
 * @returns undefined when none serves a page there
 */
export function answeringMember(
  alive: readonly PageServer[],
  isThere: (urls: readonly string[]) => boolean,
): NodeId | undefined {
  return alive.toSorted((one, other) => (one.id < other.id ? -1 : 1)).find(({ urls }) => isThere(urls))?.id;
}

/**
 * Pure: whether a peer leaves the name to one that it has not agreed with, as of another mesh: members go before those
 * of no mesh, and one that answers before one that would like to. Of two that began at the same time one gives way.
 */
export function givesWay(self: Claim & { readonly isAnswering: boolean }, other: Claim): boolean {
  if (self.isMember !== other.isMember) return other.isMember;
  return !self.isAnswering || other.id < self.id;
}

/**
 * Has the local network find one of those who serve a page under `MESH_HOST_NAME`: answers for it on those networks where
 * it is this peer's turn. This peer's page has to be served already.
 */
export function hostAnnouncer(components: TopicComponents, { mesh, self, urls }: Options): Service {
  const { clock, logger } = components;
  /** By the name of the interface. */
  const places = new Map<string, Place>();
  const topic: MdnsTopic = {
    longestQuestionIntervalMs: LONGEST_QUESTION_INTERVAL_MS,
    browsed: () => [HOST_SERVICE],
    announced,
    heard,
  };
  const { refresh, ...service } = topicService("host-announcer", components, topic, (subscriptions) => {
    if (mesh !== undefined) subscriptions.add(mesh.observe(refresh));
    const onError = (error: unknown) =>
      logger.error({ error }, "Looking who answers for the mesh's host name failed");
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
        ? "Answers for the mesh's host name"
        : "Leaves the mesh's host name to others";
      logger.info({ interface: local.name, hostName: MESH_HOST_NAME }, message);
    }
    place.isAnswering = isAnswering;
    if (!isAnswering) return undefined;
    return {
      service: HOST_SERVICE,
      instance: self,
      texts: [`id=${self}`, ...(mesh === undefined ? [] : ["m=1"])],
      host: { name: MESH_HOST_NAME, addresses },
    };
  }

  function heard({ texts, ttlSeconds }: Telling, local: LocalInterface): void {
    const id = valueOf("id", texts);
    if (id === undefined || id === self) return;
    const { claims, silent } = placeOf(local);
    silent.delete(id);
    const nowMs = clock.monotonic();
    const isNew = (claims.get(id)?.untilMs ?? 0) <= nowMs;
    if (isNew && ttlSeconds === 0) return;
    const lifeMs = ttlSeconds === 0 ? SUCCESSION_MS : Math.min(ttlSeconds, TTL_SECONDS) * 1_000;
    claims.set(id, { id, isMember: valueOf("m", texts) !== undefined, untilMs: nowMs + lifeMs });
    if (isNew) refresh();
  }

  function isOwnTurn(place: Place, local: LocalInterface): boolean {
    const { claims, isAnswering, sinceMs } = place;
    const nowMs = clock.monotonic();
    if (nowMs - sinceMs < LISTEN_MS) return false;
    if (mesh !== undefined && memberInTurn(mesh, place, local) !== self) return false;
    const own = { id: self, isMember: mesh !== undefined, isAnswering };
    const others = [...claims.values()];
    return !others.some((other) => other.untilMs > nowMs && !mesh?.knows(other.id) && givesWay(own, other));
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
    const place = places.get(local.name) ?? {
      sinceMs: clock.monotonic(),
      claims: new RecentMap<NodeId, Heard>(MAX_CLAIMS),
      isAnswering: false,
      silent: new Set<NodeId>(),
    };
    places.set(local.name, place);
    return place;
  }
}
