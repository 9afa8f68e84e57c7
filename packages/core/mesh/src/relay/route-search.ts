import { shuffle } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { askPeer } from "../peer-method.ts";
import type { RelayComponents } from "./ports.ts";
import { RELAY_DIAL_TIMEOUT_MS, relayMethods } from "./relay-methods.ts";
import { Route } from "./route.ts";

/** How many members are asked at once. */
const GROUP_SIZE = 4;
const MAX_ASKED = 32;
const MAX_ATTEMPTS = 3;
const ANSWER_TIMEOUT_MS = 1_500;

export interface Preferences {
  /** Asked first, and alone. Where one Pi joins two networks, it is the relay for every route. */
  readonly likely: NodeId | undefined;
  /** Asked last. */
  readonly failed: NodeId | undefined;
}

interface Group {
  readonly relays: readonly NodeId[];
  readonly mayDial: boolean;
}

/**
 * Finds a connected member that reaches the target, and opens a route through it. Members that are connected to the
 * target come first. If there is none, as is common in a large mesh, a few are asked to dial it. Never rejects.
 *
 * @returns undefined if there is no such member, or the target is no longer alive or needs no relay
 */
export async function searchRoute(
  components: RelayComponents,
  target: NodeId,
  preferences: Preferences,
): Promise<Route | undefined> {
  const { isLinked, logger, members } = components;
  const tried = new Set<NodeId>();
  for (const { mayDial, relays } of groupsToAsk(components, target, preferences)) {
    if (members.stateOf(target) !== "alive" || isLinked(target)) break;
    const untried = relays.filter((relay) => !tried.has(relay));
    for await (const relay of thoseWhoReach(components, target, { relays: untried, mayDial })) {
      if (isLinked(target)) return undefined;
      try {
        return await Route.open(components, relay, target);
      } catch (error) {
        logger.debug({ peer: target, relay, error }, "Could not reach a peer through a relay");
        if (tried.add(relay).size >= MAX_ATTEMPTS) return undefined;
      }
    }
  }
  return undefined;
}

function groupsToAsk(
  { direct, isLinked, members, random }: RelayComponents,
  target: NodeId,
  { failed, likely }: Preferences,
): Group[] {
  const connected = new Set(direct.status().connections.map(({ peer }) => peer));
  const usable = [...connected].filter(
    (peer) => peer !== target && isLinked(peer) && members.stateOf(peer) === "alive",
  );
  const first = usable.filter((peer) => peer === likely && peer !== failed);
  const last = usable.filter((peer) => peer === failed);
  const others = shuffle(
    random,
    usable.filter((peer) => peer !== likely && peer !== failed),
  ).slice(0, MAX_ASKED);
  const middle = Map.groupBy(others, (_, index) => Math.floor(index / GROUP_SIZE)).values();
  // One at a time, because each dial costs the target a handshake.
  const diallers = [...first, ...others, ...last].slice(0, MAX_ATTEMPTS);
  return [
    ...[first, ...middle, last].map((relays) => ({ relays, mayDial: false })),
    ...diallers.map((relay) => ({ relays: [relay], mayDial: true })),
  ];
}

/** Yields the members that reach the target, as they answer. One that fails is left out. */
async function* thoseWhoReach(
  { direct }: RelayComponents,
  peer: NodeId,
  { mayDial, relays }: Group,
): AsyncGenerator<NodeId> {
  const timeoutMs = ANSWER_TIMEOUT_MS + (mayDial ? RELAY_DIAL_TIMEOUT_MS : 0);
  const reach = relayMethods["relay.reach"];
  const ask = async (relay: NodeId) => ({
    relay,
    reaches: await askPeer(direct, relay, reach, { peer, mayDial }, { timeoutMs }).catch(() => false),
  });
  const asking = new Map(relays.map((relay) => [relay, ask(relay)]));
  while (asking.size > 0) {
    const { reaches, relay } = await Promise.race(asking.values());
    asking.delete(relay);
    if (reaches) yield relay;
  }
}
