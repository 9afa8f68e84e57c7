import type { CircuitRelayServerInit, CircuitRelayTransportInit } from "@libp2p/circuit-relay-v2";
import { RESERVATION_MS } from "../relay/ports.ts";

/** In each direction. Where one Pi joins two networks, a peer's connection to it carries a circuit to each node beyond. */
export const MAX_CIRCUITS_PER_CONNECTION = 128;

/** @param maxConnections every connected member may reserve */
export function relayServerOptions(maxConnections: number): CircuitRelayServerInit {
  return {
    // The default limit ends a circuit after 128 KiB or two minutes.
    reservations: {
      applyDefaultLimit: false,
      maxReservations: maxConnections,
      reservationTtl: RESERVATION_MS,
    },
    maxInboundHopStreams: MAX_CIRCUITS_PER_CONNECTION,
    maxOutboundHopStreams: MAX_CIRCUITS_PER_CONNECTION,
    maxOutboundStopStreams: MAX_CIRCUITS_PER_CONNECTION,
  };
}

export const relayTransportOptions: CircuitRelayTransportInit = {
  // Turns libp2p's search for relays off, by telling it that each peer has been tried.
  discoveryFilter: { has: () => true, add() {}, remove() {} },
  // libp2p drops the reservations that are still queued whenever one succeeds.
  reservationConcurrency: Number.POSITIVE_INFINITY,
  maxInboundStopStreams: MAX_CIRCUITS_PER_CONNECTION,
  maxOutboundStopStreams: MAX_CIRCUITS_PER_CONNECTION,
};
