import type { GpioMode } from "@pi-controller/hardware/schemas";
import { fieldError, MeshError } from "@pi-controller/schema";
import {
  type Claim,
  conflictOf,
  type Entry,
  holdersInTheWay,
  type Ledger,
  type Limits,
  type ResourceRules,
} from "./ledger.ts";
import { heldUpBy } from "./limits.ts";
import { settleMode } from "./settle-mode.ts";
import { validateModeChange } from "./validation.ts";

/** A mode whose PWM method is resolved, and what the pin occupies in it. */
export interface ClaimedMode {
  readonly mode: GpioMode;
  readonly claims: readonly Claim[];
}

/**
 * Decides whether a granted pin may take another mode. Nobody is preempted for it, and it never waits.
 *
 * @throws MeshError as `ResourceRules.claims`; INVALID_ARGUMENT if the mode contradicts the reservation's terms;
 *   ALREADY_EXISTS if another pin has the PWM channel; RESOURCE_EXHAUSTED for a quota
 */
export function decideMode(
  { ledger, rules, limits }: { ledger: Ledger; rules: ResourceRules; limits: Limits },
  { record }: Entry,
  asked: GpioMode,
): ClaimedMode {
  const { id, resource, mode: current } = record;
  if (current.kind === "i2c" || current.kind === "spi") {
    throw fieldError("Invalid id", "id", `must be the reservation of a pin: ${resource} has no other modes`);
  }
  validateModeChange(record, asked);
  const mode = settleMode(ledger, rules, resource, withSameMethod(rules, record, asked));
  const claims = rules.claims(resource, mode);
  const rival = holdersInTheWay(ledger, claims).find((holder) => holder.record.id !== id);
  if (rival !== undefined) {
    const channel = conflictOf(claims, rival.claims)?.key;
    throw new MeshError(
      "ALREADY_EXISTS",
      `${resource} needs ${channel}, which ${rival.record.resource} uses`,
      { reason: "PIN_RESERVED" },
    );
  }
  // Only PWM counts against more quotas than the other modes.
  if (mode.kind === "pwm" && current.kind !== "pwm") {
    const refusal = heldUpBy(ledger, { record: { ...record, mode }, claims }, limits);
    if (refusal !== undefined) throw refusal;
  }
  return { mode, claims };
}

/** `auto` keeps the method of a running signal if it can, because another method would interrupt it. */
function withSameMethod(
  rules: ResourceRules,
  { mode, resource }: Entry["record"],
  asked: GpioMode,
): GpioMode {
  if (mode.kind !== "pwm" || asked.kind !== "pwm" || asked.method !== "auto") return asked;
  const method = rules.pwmMethods(resource, asked).find((each) => each === mode.method);
  return method === undefined ? asked : { ...asked, method };
}
