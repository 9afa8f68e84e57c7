import type { Demand } from "@pi-controller/device-model";
import type { Formulas } from "@pi-controller/device-model/formula-input";
import { Subscriptions } from "@pi-controller/runtime";
import {
  type ActionOf,
  conditionOf,
  formulasOf,
  isOff,
  outputsOf,
  type RuleSpec,
  type TriggerOf,
  triggersOf,
} from "../contract/index.ts";
import { fallbackOf, fallbackValueOf, outlastsInput, outputIn, takesFallback } from "../fallback.ts";
import type { StoredRule } from "../node/rule-file.ts";
import { type ActionComponents, ActionRunner, THROTTLED } from "./action-runner.ts";
import { ConditionTracker } from "./condition-tracker.ts";
import { DeviceWatch } from "./device-watch.ts";
import { DurableSequence, type SequenceComponents } from "./durable-sequence.ts";
import { HeldOutputs } from "./held-outputs.ts";
import { LoopGuard } from "./loop-guard.ts";
import { type Firing, isByRule, matches } from "./occasion.ts";
import type { Past } from "./past.ts";
import { finishesWithoutInput } from "./pauses.ts";
import { outputProblem, type RunningRule } from "./running-rule.ts";
import { type Step, stateActionsOf } from "./sequence.ts";
import { listOrNone, type RuleSnapshot } from "./snapshot.ts";
import { TimeWatch, type TimeWatchComponents } from "./time-watch.ts";

interface Components extends ActionComponents, SequenceComponents, Pick<TimeWatchComponents, "onSkipped"> {}

/** `holding`: its trigger and condition are still met. `lost`: its fallback applies. */
type Phase = "idle" | "holding" | "lost";

const RESTORING: Firing = { isChained: false, isRestoring: true, onset: "resumed" };
const HOLDING: Demand = { type: "holding" };

/** A rule with triggers and actions. From an input's value to its outputs, nothing waits and nothing does I/O. */
export class TriggeredRule implements RunningRule {
  /** Undefined for a rule that needs neither an `if` nor a number device. */
  readonly condition: ConditionTracker | undefined;
  readonly #sequence: DurableSequence;
  readonly #runner: ActionRunner;
  readonly #held: HeldOutputs;
  readonly #share: RuleSpec;
  readonly #components: Components;
  readonly #record: StoredRule;
  readonly #guard: LoopGuard;
  readonly #subscriptions = new Subscriptions();
  readonly #stateActions: readonly ActionOf<"set">[];
  readonly #outputs: readonly string[];
  /** The phase that the outputs were last told about. */
  #phase: Phase = "idle";
  readonly #watches: readonly DeviceWatch[];
  readonly #times: TimeWatch;
  /** A firing that waits for the first readings of its `if`. */
  #deferred: Firing | undefined;
  #wasSkipped = false;
  #run: Partial<Firing> = { isFromRestart: true, onset: "resumed" };
  #isStopped = false;

  /** @param spec this node's share of the rule */
  constructor(components: Components, record: StoredRule, spec: RuleSpec) {
    this.#components = components;
    this.#record = record;
    this.#guard = new LoopGuard(spec, components.findCycle);
    this.#outputs = outputsOf(spec);
    const { actions = [] } = spec;
    this.#stateActions = stateActionsOf(actions);
    this.#share = spec;
    this.#held = new HeldOutputs(components.devices, actions);
    const readsMore =
      conditionOf(spec) !== undefined || formulasOf(spec).some(({ role }) => role !== "trigger");
    this.condition = readsMore
      ? new ConditionTracker(components, spec, () => this.#onConditionUpdate())
      : undefined;
    this.#runner = new ActionRunner(
      {
        ...components,
        formulas: this.condition,
        guard: this.#guard,
        onCommand: (device, command) => this.#sequence.noteCommand(device, command),
      },
      record,
    );
    this.#sequence = new DurableSequence(
      {
        ...components,
        run: (steps) => this.#runSteps(steps),
        rule: spec.name,
        secondsOf: (duration) => this.#runner.secondsOf(duration),
        set: (action) => this.#runner.set(action),
      },
      actions,
    );
    this.#watches = triggersOf(record.spec)
      .filter((when) => "device" in when)
      .map((when) => this.#watchOf(when));
    const fire = (firing: Firing): void => this.#onTrigger(firing);
    this.#times = new TimeWatch({ ...components, actor: this.#runner.actor, fire }, record, spec);
  }

  start(past: Past): void {
    const { spec } = this.#record;
    const triggers = triggersOf(spec);
    const {
      carriesOn,
      state: { firing, held },
    } = past;
    const isKept = past.hasKept(this.#outputs);
    this.#sequence.resume(past, { isKept, mayResume: spec.placement === undefined });
    // A battery that is still low after a boot needs another shutdown.
    const firesAgain = this.#share.actions?.some(({ type }) => type === "shutdown") === true;
    for (const [index, watch] of this.#watches.entries()) watch.resume(past, { firesAgain, index, isKept });
    this.#wasSkipped = carriesOn ? firing !== undefined : held?.wasSkipped === true;
    for (const device of held?.overridden ?? []) this.#held.overridden.add(device);
    this.#subscriptions.add(
      this.#guard.watch(this.#components.devices, (state, output) => {
        if (state.status === "stopped") this.#sequence.noteStop();
        this.#sequence.noteState(output, state);
        this.#held.observe(output);
        this.#components.onProgress();
      }),
    );
    // Before the trigger, so that a device that is in both reaches the condition first.
    this.condition?.start(false, past);
    this.#sequence.catchUp();
    if (carriesOn && firing === "deferred") {
      const mustRecord = triggers.some(({ type }) => type === "time");
      const watches = this.#watches.length === triggers.length ? this.#watches : [];
      this.#deferred = { isChained: false, isFromRestart: true, onset: "resumed", mustRecord, watches };
    }
    this.#times.start();
    this.#watchEvents(triggers.filter((when) => when.type === "event"));
    for (const watch of this.#watches) if (!this.#isStopped) watch.start();
    if (carriesOn) this.#onConditionUpdate();
  }

  snapshot(): RuleSnapshot {
    // The next peer would run all actions of a deferred firing.
    const isPartial = this.#deferred === RESTORING || this.#deferred?.only !== undefined;
    const firing = this.#deferred !== undefined ? "deferred" : this.#wasSkipped ? "skipped" : undefined;
    const isRestoringRun = this.#run.isRestoring === true && this.#sequence.wait !== undefined;
    // The triggers stay unsettled during a deferred firing, so that another restart does not lose it.
    if (this.#deferred === undefined) for (const watch of this.#watches) watch.settle();
    const { pendingOff, progress } = this.#sequence.snapshot();
    return {
      triggers: this.#watches.map((watch) => watch.snapshot(isRestoringRun || this.#deferred === RESTORING)),
      firing: isPartial ? undefined : firing,
      held: this.#heldSnapshot(),
      parts: this.condition?.snapshot(),
      pendingOff,
      progress: this.#run.isRestoring === true ? undefined : progress,
    };
  }

  formulas(): Formulas[] {
    return [...(this.condition?.formulas ?? []), ...this.#watches.map(({ formulas }) => formulas)];
  }

  beforeRestart(): void {
    this.#sequence.leave();
  }

  clearFailure(): void {
    this.#runner.failure = undefined;
  }

  stop(): void {
    this.#isStopped = true;
    this.#subscriptions.end();
    this.#times.stop();
    this.#runner.stop();
    this.#sequence.abort("It was changed or stopped before the last action");
    this.condition?.stop();
    for (const watch of this.#watches) watch.stop();
    this.#demand();
  }

  lostInput(): string | undefined {
    return this.#inputProblem ?? this.condition?.lostInput;
  }

  problem(): string | undefined {
    const ofOutput = this.#outputs
      .map((output) => outputProblem(this.#components, output))
      .find((problem) => problem !== undefined);
    const ofTime = this.#times.problem;
    return ofOutput ?? this.#inputProblem ?? ofTime ?? this.condition?.problem ?? this.#runner.failure;
  }

  delay(): string | undefined {
    return this.#runner.delay;
  }

  get #inputProblem(): string | undefined {
    return this.#watches.find(({ problem }) => problem !== undefined)?.problem;
  }

  activity(): string | undefined {
    if (this.#sequence.isWaiting) return "Waiting before its next action";
    if (this.#deferred !== undefined) return "Waiting for the first reading";
    if (this.#watches.some(({ trigger }) => trigger.isWaiting))
      return "The condition is met, but not for long enough yet";
    if (this.#phaseNow() !== "holding") return undefined;
    for (const { device, value } of this.#stateActions) {
      const { reason, values } = this.#components.devices.stateOf(device);
      if (!isOff(value) && reason !== undefined && Object.values(values)[0] === 0 && !this.#isCover(device))
        return `The condition is met, but ${this.#components.devices.nameOf(device)} is off: ${reason.text}`.slice(
          0,
          300,
        );
    }
    return undefined;
  }

  #heldSnapshot(): RuleSnapshot["held"] {
    if (!this.#watches.some(({ wouldRestore }) => wouldRestore)) return undefined;
    const overridden = listOrNone(this.#held.overridden);
    if (this.#wasSkipped && this.#deferred !== RESTORING) return { wasSkipped: true, overridden };
    return overridden && { overridden };
  }

  #watchOf(when: TriggerOf<"change" | "reading">): DeviceWatch {
    const watch: DeviceWatch = new DeviceWatch(
      {
        ...this.#components,
        restore: () => {
          if (!this.#wasSkipped) this.#onDeviceTrigger(watch, RESTORING);
        },
        fire: (changedBy, onset, isFromRestart) => {
          this.#onDeviceTrigger(watch, {
            isChained: isByRule(changedBy),
            isFromRestart,
            onset,
            detail: () => watch.detail(),
            watches: [watch],
            isPressed: watch.isButton && onset === "live",
            isStillMet: watch.isMeasurement
              ? () => watch.trigger.isHolding && this.condition?.evaluate() !== false
              : undefined,
          });
        },
        // A pump must not run on because its float switch turned out to be open all along.
        onCorrected: () => {
          if (this.condition?.evaluate() === false) return;
          for (const action of this.#stateActions)
            if (isOff(action.value) && !this.#isCover(action.device)) void this.#runner.set(action);
        },
        onValue: () => this.#demand(),
        onLost: () => {
          this.#dropDeferred();
          this.#cutRunShort();
          this.#moveToFallback();
          this.#demand();
        },
      },
      when,
      this.#record.spec.staleAfterSeconds,
    );
    return watch;
  }

  #watchEvents(triggers: readonly TriggerOf<"event">[]): void {
    if (triggers.length === 0) return;
    const { eventLog, nodes } = this.#components;
    this.#subscriptions.add(
      eventLog.observe((event) => {
        if (triggers.some((when) => matches(when, event)))
          this.#onTrigger({
            isChained: true,
            detail: () => `The event was about ${nodes.nameOf(event.node)}.`,
          });
      }),
    );
  }

  /** A reading reaches the triggers one by one. It may yet bring back another's input, which has to end the fallback first. */
  #onDeviceTrigger(watch: DeviceWatch, firing: Firing): void {
    const act = (): void => {
      this.#onTrigger(firing);
      this.#demand();
    };
    if (this.#watches.every((other) => other === watch || other.problem === undefined)) act();
    else queueMicrotask(() => watch.problem === undefined && act());
  }

  #onTrigger(firing: Firing): void {
    if (this.#isStopped) return;
    this.#deferred = undefined;
    const truth = this.condition === undefined ? true : this.condition.evaluate();
    this.#wasSkipped = truth !== true;
    if (truth === true) {
      // This value may have brought the input back. A toggle or a target must not be judged against the fallback then.
      if (this.#phase === "lost" && this.#inputProblem === undefined) this.#demand("idle");
      if (firing === RESTORING) this.#restore();
      else if (firing.only !== undefined) this.#moveLate(firing.only);
      else this.#fire(firing);
    } else if (truth === undefined && this.#awaitsFirstReading) {
      this.#deferred = firing;
    } else {
      if (firing.mustRecord === true) this.#components.onSkipped(this.#components.now());
      this.#components.onOutcome("skipped", this.condition?.reason());
    }
    this.#components.onProgress();
  }

  get #awaitsFirstReading(): boolean {
    return this.condition?.isStarting === true;
  }

  #onConditionUpdate(): void {
    if (this.#deferred !== undefined && this.#hasTriggerEnded(this.#deferred)) this.#dropDeferred();
    if (this.#deferred !== undefined) this.#onTrigger(this.#deferred);
    this.#demand();
  }

  #hasTriggerEnded(firing: Firing): boolean {
    if (firing === RESTORING) return !this.#watches.some(({ trigger }) => trigger.isHolding);
    const { watches = [] } = firing;
    return watches.length > 0 && watches.every((watch) => watch.hasEnded(this.#outputs.length > 0));
  }

  #dropDeferred(): void {
    if (this.#deferred === undefined) return;
    this.#deferred = undefined;
    this.#components.onOutcome("skipped", "Its trigger ended before its condition was known");
  }

  #moveLate(actions: readonly ActionOf<"set">[]): void {
    for (const action of actions) void this.#runner.set(action);
    this.#components.onOutcome("fired", "It had missed its time, and only moved its shutters");
  }

  #restore(): void {
    const { actions: only, isWhole } = this.#held;
    if (only.length === 0) return;
    if (isWhole) {
      this.#run = { ...RESTORING, only };
      this.#sequence.start();
    } else {
      this.#runner.run(only, RESTORING);
    }
  }

  #fire(firing: Firing): void {
    const { clock, onFired, onOutcome, onRunaway } = this.#components;
    const verdict = this.#guard.judge(firing.isChained, clock.monotonic());
    if (verdict.kind === "suspend") {
      // A loop could otherwise end with a pump left on.
      this.#goSafe();
      onRunaway(verdict.reason);
      return;
    }
    const isThrottled = verdict.kind === "throttle";
    const wasWaiting = this.#sequence.isWaiting;
    this.#runner.failure = isThrottled ? THROTTLED : undefined;
    this.#run = { ...firing, isThrottled };
    this.#held.overridden.clear();
    this.#sequence.start();
    onFired(firing.mustRecord);
    onOutcome(
      "fired",
      this.#runner.failure ?? (wasWaiting ? "It was still waiting, and started again" : undefined),
    );
  }

  #runSteps(all: readonly Step[]): void {
    const steps = all.filter((step) => this.#run.only?.some((each) => each === step) ?? true);
    this.#runner.run(steps, this.#run);
  }

  #isCover(device: string): boolean {
    return this.#components.devices.get(device)?.kind === "cover";
  }

  /** Without the input, a later action would override the fallback, and switch on an output that nothing watches. */
  #cutRunShort(): void {
    const { devices } = this.#components;
    const { onStale } = this.#share;
    const cause = "It lost its input before the last action";
    if (onStale === "off") this.#sequence.abort(cause);
    if (onStale !== undefined || finishesWithoutInput(devices, this.#share, this.#sequence.wait?.next))
      return;
    // The fallback deals with the other outputs, and spares those that someone else has switched on.
    const lacksFallback = (output: string) => !takesFallback(devices.get(output)) || this.#outlasts(output);
    this.#sequence.abort(cause, this.#sequence.pendingOff().filter(lacksFallback));
  }

  #moveToFallback(): void {
    for (const device of this.#outputs) {
      const value = this.#fallbackValueOf(device);
      if (value !== undefined && this.#isCover(device)) void this.#runner.set({ device, value });
    }
  }

  #fallbackValueOf(output: string): ReturnType<typeof fallbackValueOf> {
    return fallbackValueOf(this.#record.spec, output, (name) => this.#components.devices.get(name));
  }

  #goSafe(): void {
    for (const device of this.#outputs) {
      const fallback = fallbackOf(this.#share, device, outputIn(this.#components.devices, device));
      if (fallback !== "keep") void this.#runner.set({ device, value: fallback === "on" ? "on" : "off" });
    }
  }

  #outlasts(output: string): boolean {
    return outlastsInput(this.#share, output, (name) => outputIn(this.#components.devices, name));
  }

  /** Sends the current demands to the outputs' controllers. */
  #demand(phase = this.#phaseNow()): void {
    this.#components.onProgress();
    // A fallback that is sent again would begin anew, and override the commands since.
    if (phase === this.#phase) return;
    this.#phase = phase;
    for (const output of this.#outputs)
      this.#components.devices.demand(output, this.#share.name, this.#demandOn(output));
  }

  #demandOn(output: string): Demand | undefined {
    if (this.#phase === "idle") return undefined;
    const problem = this.#inputProblem;
    if (problem === undefined)
      return this.#stateActions.some(({ device }) => device === output) ? HOLDING : undefined;
    const target = this.#isCover(output) ? undefined : this.#fallbackValueOf(output);
    if (target !== undefined) return { type: "standing", value: target };
    const value = fallbackOf(this.#share, output, outputIn(this.#components.devices, output));
    return value === "keep" || this.#outlasts(output) ? undefined : { type: "fallback", value, problem };
  }

  #phaseNow(): Phase {
    if (this.#isStopped) return "idle";
    if (this.#inputProblem !== undefined) return this.#share.onStale === "keep" ? "idle" : "lost";
    const isMet = !this.#wasSkipped && (this.condition === undefined || this.condition.truth === true);
    return isMet && this.#watches.some(({ trigger }) => trigger.isHolding) ? "holding" : "idle";
  }
}
