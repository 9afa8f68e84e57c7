import type { GossipsubOpts } from "@libp2p/gossipsub";
import { MAX_GOSSIP_BYTES } from "../network.ts";

/** Maximum gossip frame size. One frame may carry several messages that a peer missed. */
const MAX_FRAME_BYTES = 4 * MAX_GOSSIP_BYTES + 64 * 1024;

/** Overrides of gossipsub's defaults, each with its reason. */
export const gossipOptions: Partial<GossipsubOpts> = {
  globalSignaturePolicy: "StrictSign",
  // There are no floodsub peers here.
  fallbackToFloodsub: false,
  allowPublishToZeroTopicPeers: true,
  // Publish to all connected peers at once. In a mesh of up to 32, that reaches every peer in one hop.
  floodPublish: true,
  // Recognises further copies of a message without verifying their signatures. gossipsub records this id only once
  // a signature has been verified, so a forgery cannot displace the real message.
  fastMsgIdFn: ({ from, seqno }) => `${textOf(seqno)} ${textOf(from)}`,
  // Messages are forwarded by `libp2pGossip`, which leaves out the peers that have sent a copy.
  asyncValidation: true,
  // Telling every neighbour not to forward a small message costs as much as the copies that it saves.
  idontwantMinDataSize: 16 * 1024,
  // Missed messages are advertised at each heartbeat, so this bounds their delay.
  heartbeatInterval: 700,
  // The author sends to all its connections, so fewer peers need to forward. Each copy costs a small machine
  // a decryption and a write. Heartbeats advertise whatever is missed.
  D: 4,
  Dlo: 3,
  Dhi: 6,
  Dscore: 2,
  Dout: 1,
  // Advertise to a few peers twice instead of to many three times. Advertisements were most of the packets.
  Dlazy: 2,
  gossipFactor: 0.1,
  mcacheGossip: 2,
  // A returning peer rejoins the mesh within seconds instead of a minute.
  pruneBackoff: 5_000,
  tagMeshPeers: false,
  maxInboundDataLength: MAX_FRAME_BYTES,
  // A peer that falls this far behind loses its stream, which is then reopened. This bounds our memory use.
  maxOutboundBufferSize: 4 * MAX_FRAME_BYTES,
  maxInboundStreams: 4,
  maxOutboundStreams: 4,
  scoreParams: {
    // Many peers on one host are legitimate. With the default weight, all their messages are silently
    // dropped.
    IPColocationFactorWeight: 0,
    // A busy Pi that does not keep a promise to send in time is not an attacker.
    behaviourPenaltyWeight: 0,
    // No score is left to decay, so this timer only frees old records.
    decayInterval: 60_000,
  },
};

function textOf(bytes: Uint8Array | undefined): string {
  return bytes === undefined ? "" : Buffer.from(bytes).toString("base64");
}
