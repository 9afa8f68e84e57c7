export * from "./access.ts";
export * from "./api.ts";
export * from "./api-urls.ts";
export * from "./audit-api.ts";
export * from "./board.ts";
export * from "./certificate-api.ts";
export {
  newPasswordSchema,
  type PiLogin,
  passwordSchema,
  piLoginSchema,
  type SecondFactorRequirement,
  secondFactorRequirementSchema,
} from "./credentials.ts";
export * from "./disk-life.ts";
export * from "./disk-wear.ts";
export * from "./enrolment-api.ts";
export type { ErrorReason } from "./error-reasons.ts";
export * from "./errors.ts";
export * from "./event.ts";
export * from "./home-domains.ts";
export * from "./identity-api.ts";
export * from "./inventory-api.ts";
export { fieldProblems, issueMessage, parseInput } from "./issue-messages.ts";
export * from "./manifest/index.ts";
export * from "./manual.ts";
export * from "./membership.ts";
export * from "./mesh-error.ts";
export * from "./metrics.ts";
export * from "./network-errors.ts";
export * from "./node.ts";
export * from "./node-name.ts";
export * from "./node-texts.ts";
export * from "./primitives.ts";
export * from "./problem.ts";
export * from "./protocol.ts";
export * from "./recovery-step.ts";
export * from "./remote-value.ts";
export * from "./rights.ts";
export * from "./session-api.ts";
export * from "./signatures.ts";
export * from "./terminal-login-api.ts";
export * from "./time-sources.ts";
export * from "./time-units.ts";
export * from "./typed/index.ts";
export * from "./user-api.ts";
export * from "./user-names.ts";
