import {
  type DeviceState,
  type DeviceTrip,
  isHazardousClass,
  type StandingDemand,
} from "@pi-controller/device-model";
import type { Formulas } from "@pi-controller/device-model/formula-input";
import { FIRST_VALUE_WITHIN_MS } from "@pi-controller/device-model/input";
import { Deadline } from "@pi-controller/device-model/snapshot";
import { SingleTimer, Subscriptions } from "@pi-controller/runtime";
import { blocksOf, isCommandWord, isOff, type Keep, outputsOf, type RuleSpec } from "../contract/index.ts";
import { appliesWhileUnknown, fallsBackToValue, outputIn, takesFallback } from "../fallback.ts";
import { Alarm, type AlarmComponents } from "./alarm.ts";
import { Blocker, type BlockerComponents } from "./blocker.ts";
import { ConditionTracker } from "./condition-tracker.ts";
import { CoverDemands } from "./cover-demands.ts";
import { LoopGuard } from "./loop-guard.ts";
import type { Past } from "./past.ts";
import { outputProblem, type RuleComponents, type RunningRule } from "./running-rule.ts";
import type { RuleSnapshot } from "./snapshot.ts";

/** `delayed`: the condition has ended, but its off delay has not. `stale`: the condition is unknown, and `onStale` applies. */
type Phase = "idle" | "holding" | "delayed" | "stale";

/** Keeps outputs at their values or blocked, and an alarm raised, while a condition holds. It only states demands, which the outputs' controllers weigh. */
export class StandingRule implements RunningRule {
  readonly condition: ConditionTracker;
  readonly #components: RuleComponents;
  readonly #spec: RuleSpec;
  readonly #alarm: Alarm | undefined;
  readonly #blocker: Blocker | undefined;
  readonly #guard: LoopGuard;
  readonly #covers: CoverDemands;
  readonly #offDelay: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  /** By output. */
  readonly #demanded = new Map<string, StandingDemand["value"] | undefined>();
  #phase: Phase = "idle";
  #delayEnd: Deadline | undefined;
  /** The outputs that a command or a time limit has set otherwise, and that an off delay must not bring back after a boot. */
  readonly #overridden = new Set<string>();
  /** Set while an off delay from before an outage is to resume, or has. `outputs` are those that it applies to so far. */
  #inherited: { readonly past: Past; outputs: readonly string[]; isDecided: boolean } | undefined;
  #waitingSinceMs: number | undefined;
  /** Whether earlier peers have used up its time for first readings. Otherwise a crash loop would renew that forever. */
  #isOverdue = false;

  constructor(components: AlarmComponents & BlockerComponents, spec: RuleSpec) {
    this.#components = components;
    this.#spec = spec;
    this.#guard = new LoopGuard(spec, components.findCycle);
    this.#covers = new CoverDemands(components.devices, spec.name, components.firstOnset);
    this.#offDelay = new SingleTimer(components.clock, () => {
      this.#enter("idle");
      components.onProgress();
    });
    this.condition = new ConditionTracker(components, spec, () => this.#update());
    this.#blocker = spec.block?.length ? new Blocker(components, spec, this.condition) : undefined;
    this.#alarm = spec.alert && new Alarm(components, spec, spec.alert, this.condition);
  }

  start(past: Past): void {
    const { offDelay, wasClear, wasFalse } = past.state;
    const standing = past.carriesOn ? past.state.standing : undefined;
    const blocker = this.#blocker;
    if (blocker !== undefined)
      this.#subscriptions.add(this.#components.devices.observe(() => blocker.reword()));
    if (wasFalse === true) this.#covers.catchUp();
    if (wasClear === true && past.hasKept(blocksOf(this.#spec).map(({ device }) => device)))
      this.#blocker?.bridgeRestart();
    if (offDelay !== undefined && !past.carriesOn) {
      this.#inherited = { past, outputs: [], isDecided: false };
      this.#subscriptions.add(past.observe(() => this.#inherited && this.#update()));
    }
    const nowMs = this.#components.clock.monotonic();
    this.#waitingSinceMs = standing?.waitingSinceMs ?? nowMs;
    this.#isOverdue = nowMs - this.#waitingSinceMs >= FIRST_VALUE_WITHIN_MS;
    this.#subscriptions.add(
      this.#offDelay,
      this.#guard.watch(this.#components.devices, (state, output) => this.#noteState(output, state)),
    );
    this.condition.start(this.#blocker?.isBlocking === true || this.#alarm?.isRaised, past);
    if (standing !== undefined) this.#resume(standing);
    this.#update();
  }

  snapshot(): RuleSnapshot {
    const demands = [...this.#demanded].filter(
      (entry): entry is [string, StandingDemand["value"]] => entry[1] !== undefined,
    );
    const { isStarting, truth } = this.condition;
    const waitingSinceMs = isStarting && truth === undefined ? this.#waitingSinceMs : undefined;
    const hasCovers = this.#spec.keep?.some(({ device }) => this.#isCover(device)) === true;
    return {
      parts: this.condition.snapshot(),
      standing: { phase: this.#phase, dueMs: this.#delayEnd, waitingSinceMs, demands },
      offDelay: this.#owedDelay(demands.map(([device]) => device)),
      ...(hasCovers && this.#covers.wasFalse && this.#phase !== "delayed" && { wasFalse: true }),
      ...(this.#blocker?.isClear === true && { wasClear: true }),
    };
  }

  formulas(): Formulas[] {
    return this.condition.formulas;
  }

  stop(): void {
    this.#subscriptions.end();
    this.condition.stop();
    this.#blocker?.stop();
    this.#alarm?.stop();
    this.#covers.observe(undefined);
    this.#phase = "idle";
    this.#demand();
  }

  lostInput(): string | undefined {
    return this.condition.lostInput;
  }

  problem(): string | undefined {
    // A trip keeps an output off, which is all that a block asks of it.
    const asWanted = this.#onlyBlocked().filter((output) => this.#tripOf(output) !== undefined);
    const ofOutputs = outputsOf(this.#spec)
      .filter((output) => !asWanted.includes(output))
      .map((output) => outputProblem(this.#components, output));
    return ofOutputs.find((problem) => problem !== undefined) ?? this.condition.problem;
  }

  activity(): string | undefined {
    const tripped = this.#onlyBlocked().find((output) => this.#tripOf(output)?.rule === this.#spec.name);
    if (tripped !== undefined)
      return `Tripped: ${this.#components.devices.nameOf(tripped)} stays off until it is reset`;
    return this.#blocker?.activity() ?? this.#outputActivity() ?? this.#alarm?.activity();
  }

  /** The outputs that it blocks, and never sets. */
  #onlyBlocked(): string[] {
    const kept = outputsOf({ ...this.#spec, block: undefined });
    return outputsOf(this.#spec).filter((output) => !kept.includes(output));
  }

  #tripOf(output: string): DeviceTrip | undefined {
    return this.#components.devices.stateOf(output).protection?.trip;
  }

  #outputActivity(): string | undefined {
    if (this.#phase === "delayed") return "The condition has ended; waiting for the off delay";
    if (this.condition.truth === undefined)
      return this.condition.isStarting ? "Waiting for the first reading" : undefined;
    if (this.#phase !== "holding" && this.#blocker?.isBlocking !== true) return undefined;
    for (const device of this.#demanded.keys()) {
      const { reason } = this.#components.devices.stateOf(device);
      if (
        reason !== undefined &&
        (["block", "trip", "time-limit"].includes(reason.source) || reason.overruled !== undefined)
      )
        return `The condition holds, but ${this.#components.devices.nameOf(device)} does not follow: ${reason.text}`.slice(
          0,
          300,
        );
    }
    return "The condition holds";
  }

  /** Repeats its demands until its inputs report or time out. An output that has gone safe needs a reading to go on again. */
  #resume({ demands, dueMs, phase }: NonNullable<RuleSnapshot["standing"]>): void {
    const { clock, devices } = this.#components;
    if (dueMs !== undefined && dueMs.atMs <= clock.monotonic() && this.condition.truth !== true) return;
    this.#phase = phase;
    if (dueMs !== undefined) this.#delayUntil(dueMs);
    for (const [device, value] of demands) {
      if (!isOff(value) && !devices.handOver.wasKept(device)) continue;
      this.#demanded.set(device, value);
      devices.demand(device, this.#spec.name, { type: "standing", value });
    }
  }

  #owedDelay(demanded: readonly string[]): RuleSnapshot["offDelay"] {
    if (this.#spec.offDelaySeconds === undefined || this.#phase === "stale") return undefined;
    const outputs = demanded.filter((device) => !this.#overridden.has(device) && !this.#isCover(device));
    return outputs.length > 0 ? { outputs, due: this.#delayEnd } : undefined;
  }

  #noteState(output: string, { reason, status }: DeviceState): void {
    if (this.#spec.offDelaySeconds === undefined || status !== "ok") return;
    if (reason?.source === "time-limit" || reason?.overruled !== undefined) this.#overridden.add(output);
    else this.#overridden.delete(output);
    this.#components.onProgress();
  }

  /** An output kept off stays off after any outage. One kept on comes back only after a short one, and if nobody has set it since. */
  #resumeDelay(): void {
    const { clock, devices } = this.#components;
    const inherited = this.#inherited;
    if (inherited === undefined || (inherited.isDecided && !inherited.past.isFromOldCard)) return;
    const { past } = inherited;
    const { outputs = [] } = past.state.offDelay ?? {};
    const due = this.#delayEndAfter(past);
    const owed = this.#spec.keep?.filter(({ device }) => outputs.includes(device)) ?? [];
    const started = owed.filter(({ value }) => !isOff(value)).map(({ device }) => device);
    const verdict = past.verdictOn(started);
    const goesOn =
      verdict === "continue" && started.every((each) => devices.lastCommandOf(each) === undefined);
    inherited.outputs = outputs.filter((each) => goesOn || !started.includes(each));
    inherited.isDecided = verdict !== "wait" && past.unseenMs !== undefined;
    if (due.leftMs(clock) === 0 || (verdict !== "wait" && inherited.outputs.length === 0)) {
      this.#enter("idle");
      return;
    }
    this.#delayUntil(due);
    this.#demand();
  }

  /** It runs in full if the condition has ended unseen, or while nobody knows how much of it is left. */
  #delayEndAfter(past: Past): Deadline {
    const due = Number.isFinite(past.unseenMs) ? past.reread().offDelay?.due : undefined;
    return (
      due ?? this.#delayEnd ?? Deadline.in(this.#components.clock, this.condition.offDelaySeconds * 1_000)
    );
  }

  #delayUntil(due: Deadline): void {
    this.#phase = "delayed";
    this.#delayEnd = due;
    this.#offDelay.set(due.leftMs(this.#components.clock));
  }

  #isCover(device: string): boolean {
    return this.#components.devices.get(device)?.kind === "cover";
  }

  #update(): void {
    // The block and the alarm come first, because setting the outputs can suspend the rule.
    this.#blocker?.update();
    this.#alarm?.update();
    if (this.#spec.keep !== undefined) this.#updateOutputs();
    this.#components.onProgress();
  }

  #updateOutputs(): void {
    const { isStarting, offDelaySeconds, truth } = this.condition;
    const { onStale } = this.#spec;
    this.#covers.observe(truth === false && this.condition.isCatchingUp ? undefined : truth);
    if (truth === true) {
      this.#enter("holding");
    } else if (truth === undefined) {
      if ((!isStarting || this.#isOverdue) && onStale !== "keep") this.#enter("stale");
    } else if (this.#inherited !== undefined) {
      this.#resumeDelay();
    } else if (this.#phase === "holding" && offDelaySeconds > 0) {
      this.#delayUntil(Deadline.in(this.#components.clock, offDelaySeconds * 1_000));
    } else if (this.#phase !== "delayed") {
      this.#enter("idle");
    }
  }

  #enter(phase: Exclude<Phase, "delayed">): void {
    const { clock, onFired, onOutcome, onRunaway } = this.#components;
    const before = this.#phase;
    this.#offDelay.cancel();
    this.#delayEnd = undefined;
    this.#inherited = undefined;
    this.#phase = phase;
    if (before === "stale" && phase === "holding") this.#withdrawOffDemands();
    if (!this.#demand() && phase === before) return;
    if (phase === "stale") {
      onOutcome("interrupted", this.condition.reason());
    } else if (phase === "idle") {
      onOutcome("ended", this.condition.reason());
    } else if (before === "idle" || before === "stale") {
      onFired();
      onOutcome("began", this.condition.reason());
    }
    const verdict = this.#guard.judge(true, clock.monotonic());
    if (verdict.kind === "suspend") onRunaway(verdict.reason);
  }

  /** Only a new demand ends a command, such as one that started a pump while its tank's level was unknown. */
  #withdrawOffDemands(): void {
    for (const [device, value] of this.#demanded) {
      if (value === undefined || !isOff(value)) continue;
      this.#demanded.delete(device);
      this.#components.devices.demand(device, this.#spec.name, undefined);
    }
  }

  /** @returns whether a demand has changed */
  #demand(): boolean {
    const { keep = [], name } = this.#spec;
    let hasChanged = false;
    for (const entry of keep) {
      const isCover = this.#isCover(entry.device);
      // Neither end is a cover's safe state, so only `onStale: on` can move it.
      if (isCover && this.#phase === "stale" && !this.#fallsBack(entry.device)) continue;
      const value = this.#applies(entry) ? this.#valueOf(entry) : undefined;
      const before = this.#demanded.get(entry.device);
      if (value === before) continue;
      hasChanged = true;
      this.#demanded.set(entry.device, value);
      if (value === undefined && this.#phase === "stale")
        this.#components.devices.demand(entry.device, name, { type: "interrupted" });
      if (isCover) this.#covers.send(entry.device, value, before);
      else
        this.#components.devices.demand(
          entry.device,
          name,
          value === undefined ? undefined : { type: "standing", value },
        );
    }
    return hasChanged;
  }

  #fallsBack(cover: string): boolean {
    const { allSpecs, devices } = this.#components;
    const wholeRule = allSpecs().find(({ name }) => name === this.#spec.name) ?? this.#spec;
    return this.#spec.onStale === "on" && fallsBackToValue(wholeRule, cover, (name) => devices.get(name));
  }

  #applies(entry: Keep): boolean {
    if (this.#inherited?.outputs.includes(entry.device) === false) return false;
    if (this.#phase !== "stale") return this.#phase !== "idle";
    if (this.#isCover(entry.device)) return this.#fallsBack(entry.device);
    return appliesWhileUnknown(this.#spec, entry, outputIn(this.#components.devices, entry.device));
  }

  #valueOf({ device, value }: Keep): StandingDemand["value"] | undefined {
    if (typeof value === "number") return value;
    if (!isCommandWord(value)) return this.condition.valueOf(value, device) ?? this.#withoutFormula(device);
    return value === "on" || value === "off" || value === "open" || value === "close" ? value : undefined;
  }

  /** Stands in for a formula that has no value. `onStale: on` means full power, except for a heater or pump that runs already. */
  #withoutFormula(device: string): StandingDemand["value"] | undefined {
    const last = this.#demanded.get(device);
    const info = this.#components.devices.get(device);
    if (this.#phase !== "stale" || !takesFallback(info)) return last;
    const keepsLevel = isHazardousClass(info?.class) && !isOff(last ?? 0);
    return keepsLevel ? last : (info?.channels[0]?.max ?? "on");
  }
}
