// Loaded on demand, because an unclaimed peer does not gossip.
export { gossipsub, TopicValidatorResult } from "@libp2p/gossipsub";
export { identify } from "@libp2p/identify";
