export {
  type ComposeConfig,
  type ComposeOutput,
  type Resolution,
  readComposeOutput,
} from "./compose-config.ts";
export { findMistakes } from "./error-lines.ts";
export type { ImageFacts, Images, NodeFacts, UsedPort } from "./facts.ts";
export { createMask, type Mask } from "./masking.ts";
export { needsOf, type PlanInput, planOnNode, type Revision, refusedPlan } from "./node-plan.ts";
export { type Candidates, collectOffers, findCandidates } from "./placement.ts";
