export { simulatedSigner } from "../simulated-signer.ts";
export { TopicNetwork } from "../topic-network.ts";
export type { LinkConditions } from "./link-direction.ts";
export { SimulatedNetwork } from "./simulated-network.ts";
