export { AddressBook } from "./address-book.ts";
export { ConcurrencyLimiter } from "./concurrency-limiter.ts";
export { connectionUse } from "./connector/connection-use.ts";
export { Connector, type MissingNeighbour } from "./connector/connector.ts";
export {
  addressesOf,
  type JoinTarget,
  type LookUpHost,
  lookUpHost,
  parseJoinTarget,
} from "./connector/join.ts";
export { FULL_MESH_SIZE, neighbours } from "./connector/neighbours.ts";
export { directGossip } from "./direct-gossip.ts";
export { discoveryTag } from "./discovery/discovery-tag.ts";
export { type HostMesh, hostAnnouncer } from "./discovery/host-announcer.ts";
export { type Mdns, mdns } from "./discovery/mdns.ts";
export { mdnsDiscovery } from "./discovery/mdns-discovery.ts";
export { pageAnnouncer } from "./discovery/pages.ts";
export {
  type PendingAnnouncer,
  type PendingChange,
  type PendingDiscovery,
  type PendingPeer,
  pendingAnnouncer,
} from "./discovery/pending.ts";
export { pendingDiscovery } from "./discovery/pending-discovery.ts";
export { type ConnectionGater, type Introduction, openGater } from "./gating/ports.ts";
export { INTRODUCTION_METHOD } from "./gating/readiness.ts";
export { decodeJson, encodeJson, readPayload } from "./json-payload.ts";
export { type SelfReportSigner, SIGNATURE_BYTES } from "./membership/local-member.ts";
export { Membership, type MembershipChange, type MemberView } from "./membership/membership.ts";
export {
  type ConnectionStatus,
  type Discovery,
  type Gossip,
  type GossipMessage,
  type IncomingRequest,
  MAX_REQUEST_BYTES,
  type Network,
  type NetworkEvent,
  type NetworkInventory,
  type NetworkStatus,
  type RequestHandler,
  type RequestOptions,
} from "./network.ts";
export {
  answerRequest,
  askPeer,
  InvalidResponseError,
  NO_INPUT,
  type PeerInput,
  type PeerMethod,
  type PeerOutput,
  peerMethod,
  peerMethods,
  RAW_BYTES,
  serveMethod,
} from "./peer-method.ts";
export type { Circuits, RelayMembers } from "./relay/ports.ts";
export { RelayingNetwork } from "./relay/relaying-network.ts";
export { isNotConnected, NotConnectedError } from "./request-calls.ts";
