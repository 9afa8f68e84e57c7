export * from "./call-context.ts";
export { Dispatcher, type DispatcherComponents, type Procedures } from "./dispatcher.ts";
export { type Feed, pollFeed } from "./feed.ts";
export { Follower, type StreamMessage, type StreamReader } from "./following.ts";
export { Idempotency, KEY_LIFETIME_MS, keyReused, nestedKey, requestKeyOf } from "./idempotency.ts";
export type { AuditedCall, CallAudit } from "./mesh/call-answerer.ts";
export {
  expectMember,
  forwardedError,
  isAway,
  isGone,
  type MeshNodes,
  whileAlive,
} from "./mesh/mesh-nodes.ts";
export * from "./procedure.ts";
export { accessOf, demand, demandRight, requireRevision } from "./right.ts";
export { pollState, type StateFeed } from "./state-feed.ts";
export { within } from "./within.ts";
