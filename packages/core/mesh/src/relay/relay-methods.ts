// The requests that come before a circuit; see docs/internals/protocol/requests.md.
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { ConcurrencyLimiter } from "../concurrency-limiter.ts";
import { isPresent } from "../membership/member-table.ts";
import { askPeer, NO_INPUT, peerMethods, serveMethod } from "../peer-method.ts";
import type { RelayComponents } from "./ports.ts";

export const RELAY_DIAL_TIMEOUT_MS = 1_500;
export const RESERVE_TIMEOUT_MS = 3_000;
const DIAL_LIMITS = { perSender: 8, inAll: 8 } as const;

export const relayMethods = peerMethods(
  {
    "relay.reach": { input: z.object({ peer: nodeIdSchema, mayDial: z.boolean() }), output: z.boolean() },
    "relay.prepare": { input: z.object({ peer: nodeIdSchema }), output: z.null() },
    "relay.reserve": { input: NO_INPUT, output: z.null() },
  },
  { maxRequestBytes: 512, maxResponseBytes: 16 },
);

/** Answers as a relay whether it reaches a member, and has that member reserve. As a target, it reserves when a relay asks. */
export function serveRelayMethods({ circuits, direct, gater, isLinked, members }: RelayComponents): void {
  const dials = new ConcurrencyLimiter(DIAL_LIMITS);
  const mayRelayTo = (peer: NodeId) =>
    peer !== direct.self && gater.allows(peer) && isPresent(members.stateOf(peer)) && !direct.isSilent(peer);

  serveMethod(direct, relayMethods["relay.reach"], async ({ mayDial, peer }, { from }) => {
    if (!mayRelayTo(peer)) return false;
    if (mayDial) await dials.run(from, () => direct.dial({ peer }, RELAY_DIAL_TIMEOUT_MS));
    return isLinked(peer);
  });
  serveMethod(direct, relayMethods["relay.prepare"], async ({ peer }) => {
    if (!mayRelayTo(peer) || !isLinked(peer)) {
      throw new MeshError("UNAVAILABLE", `The relay does not reach ${peer}`);
    }
    return askPeer(direct, peer, relayMethods["relay.reserve"], undefined, { timeoutMs: RESERVE_TIMEOUT_MS });
  });
  serveMethod(direct, relayMethods["relay.reserve"], async (_, { from }) => {
    await circuits.reserve(from);
    return null;
  });
}
