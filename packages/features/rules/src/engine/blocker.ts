import { type RuleBlock, regulatedBy } from "@pi-controller/device-model";
import { RateLimiter, SingleTimer } from "@pi-controller/runtime";
import { type BlockEntry, blocksOf, conditionDevicesOf, type RuleSpec } from "../contract/index.ts";
import { describeCondition } from "../describe-condition.ts";
import type { ConditionTracker } from "./condition-tracker.ts";
import type { RuleComponents } from "./running-rule.ts";

/** Bounds a loop through a block. Unlike the loop guard, it never takes the protection away. */
const RELEASES = { burst: 50, perSecond: 1, maxSenders: 1 };
const POSITIONS = { open: 100, close: 0, stop: undefined, off: undefined } as const;

export interface BlockerComponents extends RuleComponents {
  /** The rule's display name, which can change while it runs. */
  readonly label: () => string;
  /** Whether the block held when the rule last ran. */
  readonly wasBlocking: boolean;
  readonly onBlocking: (isBlocking: boolean) => void;
}

interface Unchecked extends Pick<RuleBlock, "text"> {
  readonly state: "starting" | "unknown";
  readonly wasBlocking: boolean;
}

/** The block of a rule that cannot check its condition. Undefined if the rule blocks nothing. */
export function uncheckedBlock(
  spec: RuleSpec,
  { state, text, wasBlocking }: Unchecked,
): RuleBlock | undefined {
  const targets = blocksOf(spec).map(targetOf);
  if (!spec.enabled || targets.length === 0) return undefined;
  // `allow` is meant for a sensor that is lost, so a restart or an edit does not release a block that held.
  const isAllowed = spec.whileUnknown === "allow" && !(state === "starting" && wasBlocking);
  return { targets, state: isAllowed ? "clear" : state, text, latches: false };
}

function targetOf({ device, value = "off" }: BlockEntry): RuleBlock["targets"][number] {
  return { device, position: typeof value === "number" ? Math.round(value) : POSITIONS[value] };
}

/** Decides when a standing rule's block applies. Stopping it leaves the block as it is, so that there is never a gap. */
export class Blocker {
  readonly #components: BlockerComponents;
  readonly #spec: RuleSpec;
  readonly #condition: ConditionTracker;
  readonly #releases = new RateLimiter(RELEASES);
  readonly #ending: SingleTimer;
  #state: RuleBlock["state"] = "starting";
  /** Whether the condition has held, and is not known to have ended. */
  #isBlocking: boolean;
  /** Whether the condition was false when it was last checked, so that its next beginning is seen as it happens. */
  #sawFalse = false;
  #onsetMs: number | undefined;
  #isBridging = false;
  #declared: RuleBlock | undefined;

  constructor(components: BlockerComponents, spec: RuleSpec, condition: ConditionTracker) {
    this.#components = components;
    this.#spec = spec;
    this.#condition = condition;
    this.#isBlocking = components.wasBlocking;
    this.#ending = new SingleTimer(components.clock, () => {
      this.#enter("clear");
      this.update();
    });
  }

  get isBlocking(): boolean {
    return this.#isBlocking;
  }

  /** Whether this peer has found the condition false. A verdict from the previous peer is not passed on, or a crash loop would keep it. */
  get isClear(): boolean {
    return this.#state === "clear" && this.#condition.hasEnded;
  }

  /** The previous peer had found the condition false, and the outputs were kept. They stay free until the first readings are due. */
  bridgeRestart(): void {
    this.#isBridging = true;
  }

  stop(): void {
    this.#ending.cancel();
    // The device change that suspends the rule still reaches `reword`, which must not replace the suspended rule's block.
    this.#declared = undefined;
  }

  activity(): string | undefined {
    if (this.#state === "clear") return undefined;
    const { name } = this.#spec;
    for (const { device } of blocksOf(this.#spec)) {
      const { protection } = this.#components.devices.stateOf(device);
      const lifted = protection?.blocks.find(({ rule }) => rule === name)?.lifted;
      if (lifted !== undefined)
        return `The block of ${this.#components.devices.nameOf(device)} is lifted by ${lifted.by}`.slice(
          0,
          300,
        );
    }
    if (this.#ending.isSet) return "The condition has ended; the block ends after a delay";
    if (this.#state === "holds") return undefined;
    return `${this.#block()?.state === "clear" ? "Not blocking" : "Blocking"} while the condition is unknown`;
  }

  /** Called whenever the condition may have changed. */
  update(): void {
    const state = this.#stateOfCondition();
    this.#isBridging &&= state === "starting" && this.#condition.isStarting;
    if (state !== "clear") {
      this.#ending.cancel();
      this.#enter(state);
    } else if (this.#state !== "clear" && !this.#ending.isSet) {
      this.#release();
    }
    this.#sawFalse = this.#state === "clear" && !this.#condition.isCatchingUp;
  }

  #stateOfCondition(): RuleBlock["state"] {
    const { hasBegun, hasEnded, isCatchingUp, isStarting, problem, truth } = this.#condition;
    const wasUnchecked = this.#state === "starting" || this.#state === "unknown";
    // A restart or a gap makes durations count again. That alone neither begins nor ends a block.
    if (truth === true) return hasBegun || this.#isBlocking || !wasUnchecked ? "holds" : this.#state;
    // "The pump is on and there is no flow" turns false as the block takes effect, even if the flow is still unknown.
    const staysUnchecked = wasUnchecked && (isStarting || problem !== undefined) && this.#readsItsOutputs();
    if (truth === undefined || staysUnchecked) return this.#isStarting() ? "starting" : "unknown";
    if (!isCatchingUp || hasEnded) return "clear";
    if (this.#isBlocking) return "holds";
    return this.#state === "unknown" ? "unknown" : "clear";
  }

  /** Whether it still waits for its first readings or, after a boot, for the time. */
  #isStarting(): boolean {
    const { hasLostInput, isStarting } = this.#condition;
    return (
      !hasLostInput && (isStarting || (this.#state === "starting" && !this.#components.trust.clock.isKnown()))
    );
  }

  #readsItsOutputs(): boolean {
    const withOutputs = (name: string) => [name, ...regulatedBy(this.#components.devices.get(name))];
    const inputs = conditionDevicesOf(this.#spec).flatMap(withOutputs);
    return blocksOf(this.#spec).some(({ device }) =>
      withOutputs(device).some((name) => inputs.includes(name)),
    );
  }

  #release(): void {
    const offDelayMs = this.#isBlocking ? this.#condition.offDelaySeconds * 1_000 : 0;
    const waitMs = Math.max(offDelayMs, this.#releases.take("", this.#components.clock.monotonic()));
    if (waitMs === 0) {
      this.#enter("clear");
      return;
    }
    this.#ending.set(Math.ceil(waitMs));
    if (this.#isBlocking) this.#enter("holds");
  }

  #enter(state: RuleBlock["state"]): void {
    const before = this.#state;
    this.#state = state;
    if (state !== before) this.#onsetMs = this.#sawFalse ? this.#components.clock.monotonic() : undefined;
    this.#declare(this.#block());
    if (state === "holds" || state === "clear") this.#noteBlocking(state === "holds");
  }

  #declare(block: RuleBlock | undefined): void {
    this.#declared = block;
    this.#components.devices.blocks.set(this.#spec.name, block);
  }

  /** A device in its condition may have a new name. Nothing but the text changes. */
  reword(): void {
    const text = this.#declared && this.#block()?.text;
    if (this.#declared !== undefined && text !== undefined && text !== this.#declared.text)
      this.#declare({ ...this.#declared, text });
  }

  #noteBlocking(isBlocking: boolean): void {
    if (isBlocking === this.#isBlocking) return;
    const { onBlocking, onFired, onOutcome } = this.#components;
    this.#isBlocking = isBlocking;
    onBlocking(isBlocking);
    // A rule that also keeps outputs records these itself.
    if (this.#spec.keep !== undefined) return;
    if (isBlocking) onFired();
    onOutcome(isBlocking ? "began" : "ended", this.#condition.reason());
  }

  /** Its text has no readings, because whoever sees the output may not be allowed to see them. */
  #block(): RuleBlock | undefined {
    const { devices, label } = this.#components;
    const [spec, state] = [this.#spec, this.#isBridging ? "clear" : this.#state];
    const condition = describeCondition(spec.while ?? {}, { device: (name) => devices.get(name) });
    if (state === "starting" || state === "unknown")
      return uncheckedBlock(spec, {
        state,
        text: `rule ${label()}, which cannot check whether ${condition}`,
        wasBlocking: this.#isBlocking,
      });
    return {
      targets: blocksOf(spec).map(targetOf),
      state,
      text: this.#ending.isSet
        ? `rule ${label()} until its off delay ends`
        : `rule ${label()} while ${condition}`,
      latches: spec.reset === "manual" && this.#condition.hasBegun,
      onsetMs: this.#onsetMs,
    };
  }
}
