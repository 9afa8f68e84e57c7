import type { ConnectionGater as Libp2pGater, MultiaddrConnection, PeerId } from "@libp2p/interface";
import { type Clock, type Logger, limitedLogger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { HostSlots } from "../gating/host-slots.ts";
import type { ConnectionGater } from "../gating/ports.ts";
import type { Probation } from "../gating/probation.ts";
import { machineOf } from "./dial-plan.ts";

const LOG_PERIOD_MS = 60_000;
/**
 * Limit on one peer's connections, including dead ones not yet detected, so that one member cannot use up all
 * slots.
 */
const MAX_CONNECTIONS_OF_PEER = 8;
/** Limits on unfinished inbound handshakes. Many peers may share a host, and after a power cut all dial at once. */
export const PENDING_HANDSHAKES = { perHost: 128, inAll: 256 } as const;

interface Components {
  readonly gater: ConnectionGater;
  readonly probation: Pick<Probation, "admits">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly connectionsOf: (peer: PeerId) => number;
  /** Whether a connection from this address would exceed a limit on connections. */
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
  const denies = (peerId: PeerId) => !probation.admits(peerId.toString(), "self");
  const turnsAway = (peerId: PeerId, connection: MultiaddrConnection) => {
    const peer = peerId.toString();
    if (probation.admits(peer, { host: hostOf(connection) })) return false;
    limited.info({ peer }, "Rejected a peer that is not allowed in this mesh");
    return true;
  };
  const hasEnough = (peerId: PeerId) => connectionsOf(peerId) >= MAX_CONNECTIONS_OF_PEER;
  // A peer on probation has no part in a circuit.
  const deniesAny = (...peers: PeerId[]) => !peers.every((peer) => gater.allows(peer.toString()));
  const handshakes = new HostSlots(PENDING_HANDSHAKES);
  const freeSlotOf = new WeakMap<MultiaddrConnection, () => void>();
  const takeSlot = (connection: MultiaddrConnection) => {
    const evict = () =>
      connection.abort(new MeshError("RESOURCE_EXHAUSTED", "Too many handshakes are unfinished"));
    const free = handshakes.take(hostOf(connection), evict);
    freeSlotOf.set(connection, free);
    connection.addEventListener("close", free, { once: true });
  };
  return {
    denyInboundRelayReservation: deniesAny,
    denyOutboundRelayedConnection: deniesAny,
    denyInboundRelayedConnection: deniesAny,
    denyDialPeer: denies,
    denyOutboundEncryptedConnection: denies,
    denyOutboundUpgradedConnection: denies,
    denyInboundConnection(connection) {
      if (isCrowded(connection.remoteAddr.toString())) return true;
      takeSlot(connection);
      return false;
    },
    denyInboundEncryptedConnection: (peerId, connection) =>
      turnsAway(peerId, connection) || hasEnough(peerId),
    denyInboundUpgradedConnection(peerId, connection) {
      freeSlotOf.get(connection)?.();
      return !probation.admits(peerId.toString(), { host: hostOf(connection) }) || hasEnough(peerId);
    },
    // libp2p's default denies private addresses only in browsers, but runs for every address.
    denyDialMultiaddr: () => false,
  };
}

function hostOf({ remoteAddr }: MultiaddrConnection): string {
  return machineOf(remoteAddr.toString());
}
