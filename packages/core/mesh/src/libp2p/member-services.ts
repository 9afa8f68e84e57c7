// Loaded on demand, because an unclaimed peer neither gossips nor relays.
export { circuitRelayServer, circuitRelayTransport } from "@libp2p/circuit-relay-v2";
export { gossipsub, TopicValidatorResult } from "@libp2p/gossipsub";
export { identify } from "@libp2p/identify";
