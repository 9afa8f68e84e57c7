// The bound on rules at run time. Saving refuses the cycles that it can see, but not those that pass through a wire, a job's
// program or the receiver of an alert, or that were closed on both sides of a split mesh.
import { RateLimiter } from "@pi-controller/runtime";
import type { RuleSpec } from "../contract/index.ts";

/** More than any person or machine that is worth switching a relay for. */
const SWITCHING = { burst: 1_000, perSecond: 5, maxSenders: 1 };
/** For whatever leaves the node: loops through events, jobs and alerts are much slower. */
const MESSAGING = { burst: 100, perSecond: 1 / 60, maxSenders: 1 };
const LOOK_FOR_CYCLE_EVERY = 10;

/** `outside`: the physical world or the clock. `user`: a command, which may come from a program. `rule`: possibly another rule. */
export type Cause = "outside" | "user" | "rule";

export type Verdict =
  | { readonly kind: "fire" }
  /** Set the devices, but skip jobs and alerts. */
  | { readonly kind: "throttle" }
  | { readonly kind: "suspend"; readonly reason: string };

const TOO_OFTEN: Verdict = { kind: "suspend", reason: "it fired too often, and may be part of a loop" };

export class LoopGuard {
  readonly #switching = new RateLimiter(SWITCHING);
  readonly #messaging: RateLimiter | undefined;
  readonly #findCycle: () => readonly string[] | undefined;
  #chainedFirings = 0;

  constructor({ actions = [], when }: RuleSpec, findCycle: () => readonly string[] | undefined) {
    const isMessaging = when?.type === "event" || actions.some(({ type }) => type !== "set");
    this.#messaging = isMessaging ? new RateLimiter(MESSAGING) : undefined;
    this.#findCycle = findCycle;
  }

  /** Counts one firing. @param nowMs monotonic */
  judge(cause: Cause, nowMs: number): Verdict {
    if (cause === "rule" && ++this.#chainedFirings % LOOK_FOR_CYCLE_EVERY === 0) {
      const cycle = this.#findCycle();
      if (cycle !== undefined) return { kind: "suspend", reason: `it triggers itself: ${cycle.join(" → ")}` };
    }
    if (this.#switching.take("", nowMs) > 0) return TOO_OFTEN;
    if ((this.#messaging?.take("", nowMs) ?? 0) === 0) return { kind: "fire" };
    // A busy doorbell or motion sensor is no reason to stop a rule for good.
    return cause === "outside" ? { kind: "throttle" } : TOO_OFTEN;
  }
}
