import type { ConnectionGater as Libp2pGater, PeerId } from "@libp2p/interface";
import { type Clock, type Logger, limitedLogger } from "@pi-controller/runtime";
import type { ConnectionGater } from "../gating/ports.ts";
import type { Probation } from "../gating/probation.ts";

const LOG_PERIOD_MS = 60_000;
/**
 * Limit on one peer's connections, including dead ones not yet detected, so that one member cannot use up all
 * slots.
 */
const MAX_CONNECTIONS_OF_PEER = 8;

interface Components {
  readonly gater: ConnectionGater;
  readonly probation: Pick<Probation, "admits">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly connectionsOf: (peer: PeerId) => number;
  /** Whether the host at this address has reached its connection limit. */
  readonly isCrowded: (address: string) => boolean;
}

/**
 * Consults the gater at every libp2p hook: before a dial, right after the handshake authenticates the peer
 * and before any negotiation, and again when the connection is ready. Keeps no state about rejected peers.
 */
export function libp2pGater({
  gater,
  probation,
  clock,
  logger,
  connectionsOf,
  isCrowded,
}: Components): Libp2pGater {
  const limited = limitedLogger({ clock, logger }, LOG_PERIOD_MS);
  const denies = (peerId: PeerId) => !probation.admits(peerId.toString(), "outbound");
  const turnsAway = (peerId: PeerId) => {
    const peer = peerId.toString();
    if (probation.admits(peer, "inbound")) return false;
    limited.info({ peer }, "Rejected a peer that is not allowed in this mesh");
    return true;
  };
  const hasEnough = (peerId: PeerId) => connectionsOf(peerId) >= MAX_CONNECTIONS_OF_PEER;
  // A peer on probation has no part in a circuit.
  const deniesAny = (...peers: PeerId[]) => !peers.every((peer) => gater.allows(peer.toString()));
  return {
    denyInboundRelayReservation: deniesAny,
    denyOutboundRelayedConnection: deniesAny,
    denyInboundRelayedConnection: deniesAny,
    denyDialPeer: denies,
    denyOutboundEncryptedConnection: denies,
    denyOutboundUpgradedConnection: denies,
    denyInboundConnection: ({ remoteAddr }) => isCrowded(remoteAddr.toString()),
    denyInboundEncryptedConnection: (peerId) => turnsAway(peerId) || hasEnough(peerId),
    denyInboundUpgradedConnection: (peerId) =>
      !probation.admits(peerId.toString(), "inbound") || hasEnough(peerId),
    // libp2p's default denies private addresses only in browsers, but runs for every address.
    denyDialMultiaddr: () => false,
  };
}
