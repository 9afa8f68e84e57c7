import type { Actor, DeviceState, Onset, SequenceStatus } from "@pi-controller/device-model";
import type { Formulas } from "@pi-controller/device-model/formula-input";
import { FIRST_VALUE_WITHIN_MS } from "@pi-controller/device-model/input";
import { Deadline } from "@pi-controller/device-model/snapshot";
import { errorMessage, SingleTimer, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import {
  type Action,
  type ActionOf,
  lengthOf,
  type OutcomeType,
  outputsOf,
  type RuleSpec,
} from "../contract/index.ts";
import type { StoredRule } from "../node/rule-file.ts";
import { leadOf } from "../shares.ts";
import { type ActionComponents, ActionRunner, THROTTLED } from "./action-runner.ts";
import { ConditionTracker } from "./condition-tracker.ts";
import { DurableSequence, type SequenceComponents } from "./durable-sequence.ts";
import { RESTARTED, STOPPED } from "./interruption.ts";
import { LoopGuard } from "./loop-guard.ts";
import type { Past } from "./past.ts";
import { outputProblem, type RunningRule } from "./running-rule.ts";
import { type Step, switchedOffBy } from "./sequence.ts";
import { followSequence } from "./sequence-follower.ts";
import {
  describeStage,
  innerOutputsOf,
  runningOverrides,
  stagesOf,
  startedOutputs,
  startsEquipment,
  temporaryOutputs,
} from "./sequence-stages.ts";
import { listOrNone, type RuleSnapshot, type Run } from "./snapshot.ts";

type Components = ActionComponents & SequenceComponents;

/** A pause or a timed target is ended by replacing it with one this short. */
const MOMENT_SECONDS = 0.05;
/** Time for its other nodes to reconnect, and for a rule to stop it because of a change during the outage. */
const RERUN_AFTER_MS = FIRST_VALUE_WITHIN_MS;

/** The status of a sequence that is disabled or suspended. */
export function unavailableSequence(why: string): SequenceStatus {
  return { state: { status: "ok", values: { on: 0 }, warning: why.slice(0, 500) } };
}

/**
 * A list of actions that commands start and stop. Its lead has the device, and its other nodes follow that device's state.
 * A run lasts until its waits, timed actions and fades are all over.
 */
export class SequenceRule implements RunningRule {
  /** Follows the formulas of all its nodes, because they decide how long a run lasts. */
  readonly condition: ConditionTracker;
  readonly #components: Components;
  readonly #spec: StoredRule["spec"];
  readonly #stages: readonly Action[][];
  /** This node's outputs. */
  readonly #outputs: readonly string[];
  readonly #guard: LoopGuard;
  readonly #runner: ActionRunner;
  readonly #sequence: DurableSequence;
  readonly #lastEnd: SingleTimer;
  readonly #untilRerun = new Subscriptions();
  readonly #subscriptions = new Subscriptions();
  /** The current or last run. */
  #run: Run | undefined;
  /** The problem that occurred in that run. */
  #warning: string | undefined;
  /** The run that a restart or a stop has interrupted, while it may still go on or be repeated. */
  #interrupted: Run | undefined;
  #awaitsRerun = false;
  #past: Past | undefined;
  #unwatchInner: Unsubscribe | undefined;
  #isThrottled = false;
  #isStopped = false;

  /** @param share this node's share of the sequence */
  constructor(components: Components, record: StoredRule, share: RuleSpec) {
    const { spec } = record;
    this.#components = components;
    this.#spec = spec;
    this.#stages = stagesOf(spec.actions ?? []);
    this.#outputs = outputsOf(share);
    this.#guard = new LoopGuard(spec, components.findCycle);
    this.#lastEnd = new SingleTimer(components.clock, () => this.#finishIfOver());
    this.condition = new ConditionTracker(components, spec, () => {});
    this.#runner = new ActionRunner(
      {
        ...components,
        formulas: this.condition,
        guard: this.#guard,
        onCommand: (device, command) => this.#sequence.noteCommand(device, command),
        onOutcome: (type, reason) => this.#warn(type, reason),
      },
      record,
    );
    this.#sequence = new DurableSequence(
      {
        ...components,
        rule: spec.name,
        run: (steps) => this.#runStage(steps),
        secondsOf: (duration) => this.#runner.secondsOf(duration),
        set: (action) => this.#runner.set(action),
        onDecided: (goesOn) => this.#onDecided(goesOn),
        // The lead's device shows a warning instead.
        onDropped: (cause) => {
          if (!this.#isLead) components.onDropped(cause);
        },
        onStuck: (cause) => this.#end("interrupted", cause),
      },
      share.actions ?? [],
    );
  }

  start(past: Past): void {
    const { afterRestart, placement } = this.#spec;
    const { progress, run } = past.state;
    const isKept = run?.phase === "running" && past.hasKept(this.#outputs);
    // Its other nodes have ended their shares, or gone on without this one.
    const standsAlone = run !== undefined && placement === undefined && !this.#needsStarter(run);
    const mayResume = standsAlone && afterRestart === undefined;
    this.#past = past;
    this.condition.start();
    // A kept run that only waits for its timed actions has nothing to clean up.
    const carriesOn =
      (isKept && progress === undefined) || this.#sequence.resume(past, { isKept, mayResume });
    if (carriesOn) this.#run = run && { ...run, onset: "resumed" };
    else this.#interrupted = run;
    if (this.#interrupted !== undefined) this.#warning = RESTARTED;
    this.#subscriptions.add(this.#lastEnd, this.#watchOutputs(), () => this.#unwatchInner?.());
    if (!this.#isLead) this.#follow();
    this.#sequence.catchUp();
    if (this.#interrupted !== undefined && afterRestart === "rerun" && this.#isLead) this.#planRerun(past);
    this.#report();
    this.#finishIfOver();
    this.#watchInnerOutputs();
  }

  snapshot(): RuleSnapshot {
    const snapshot = this.#sequence.snapshot();
    if (this.#active === undefined) {
      const run = this.#awaitsRerun || this.#sequence.outlook !== undefined ? this.#interrupted : undefined;
      return { ...snapshot, run: run && { ...run, phase: "interrupted" } };
    }
    // All of its timed outputs, so that the list is still right if a step is not saved.
    const timed = this.#ownActions(Infinity).filter(({ forSeconds }) => forSeconds !== undefined);
    const pendingOff = [...switchedOffBy(this.#components.devices, timed), ...(snapshot.pendingOff ?? [])];
    return { ...snapshot, run: { ...this.#active }, pendingOff: listOrNone(pendingOff) };
  }

  formulas(): Formulas[] {
    return this.condition.formulas;
  }

  beforeRestart(): void {
    this.#isStopped = true;
    this.#run = undefined;
    this.#sequence.leave();
  }

  clearFailure(): void {
    this.#runner.failure = undefined;
  }

  stop(): void {
    const cause = "It was changed or stopped before the last action";
    this.#subscriptions.end();
    this.#dropRerun();
    this.#end("interrupted", cause);
    this.#isStopped = true;
    // Gives up a pause from before a restart.
    this.#sequence.abort(cause);
    this.condition.stop();
  }

  lostInput(): string | undefined {
    return this.condition.lostInput;
  }

  problem(): string | undefined {
    const [ofOutput] = this.#outputs.flatMap((output) => outputProblem(this.#components, output) ?? []);
    return ofOutput ?? this.condition.problem ?? this.#runner.failure;
  }

  activity(): string | undefined {
    return (
      this.#active && `Running ${describeStage(this.#components.devices, this.#stages, this.#active.stage)}`
    );
  }

  get #active(): Run | undefined {
    return this.#run?.phase === "running" ? this.#run : undefined;
  }

  get #isLead(): boolean {
    const { self } = this.#components.nodes;
    return leadOf(this.#spec, self) === self;
  }

  /** Whether the rule that started a run may have opened a valve for it, or started a fan. That rule does not resume. */
  #needsStarter({ changedBy }: Run): boolean {
    const { allSpecs, devices } = this.#components;
    const starter = allSpecs().find(({ name }) => changedBy?.type === "rule" && name === changedBy.name);
    if (starter === undefined || devices.handOver.classOf(this.#outputs) !== "hazardous") return false;
    return startsEquipment(devices, starter);
  }

  #onDecided(goesOn: boolean): void {
    const run = goesOn ? this.#past?.reread().run : undefined;
    if (run !== undefined) {
      this.#run = { ...run, phase: "running", onset: "resumed" };
      this.#warning = undefined;
    }
    this.#report();
    this.#finishIfOver();
    this.#watchInnerOutputs();
  }

  #planRerun(past: Past): void {
    const { allSpecs, clock, devices } = this.#components;
    const outputs = [...outputsOf(this.#spec), ...innerOutputsOf(this.#spec, allSpecs())];
    const timer = new SingleTimer(clock, () => void this.#rerun());
    timer.set(RERUN_AFTER_MS);
    this.#awaitsRerun = true;
    this.#warning = `${RESTARTED}. It is about to start again`;
    this.#untilRerun.add(
      timer,
      past.observe(() => past.isFromOldCard && this.#dropRerun()),
      devices.watch(outputs, (_output, { status }) => {
        if (status === "stopped") this.#dropRerun();
      }),
    );
  }

  /** From the first step, because a later one may need what the earlier ones had switched on. */
  async #rerun(): Promise<void> {
    // Without pins there is no output to stop.
    const lastStopMs = await this.#components.devices.handOver.lastStopMs().catch(() => 0);
    const run = this.#awaitsRerun ? this.#interrupted : undefined;
    this.#dropRerun();
    if (run === undefined || lastStopMs >= Date.parse(run.changedAt)) return;
    try {
      this.#switchTo(true, { type: "restart" }, "resumed");
    } catch (error) {
      this.#warn("failed", errorMessage(error));
    }
  }

  #dropRerun(): void {
    this.#untilRerun.end();
    if (!this.#awaitsRerun) return;
    this.#awaitsRerun = false;
    this.#warning = RESTARTED;
    this.#report();
  }

  /** A stop ends it if that holds one of its outputs, or ends a sequence among them. */
  #watchOutputs(): Unsubscribe {
    const running = new Set<string>();
    return this.#guard.watch(this.#components.devices, (state, output) => {
      const { changedBy, sequence, status } = state;
      this.#sequence.noteState(output, state);
      const wasRunning = running.delete(output);
      if (sequence?.phase === "running") running.add(output);
      if (status === "stopped" || (wasRunning && changedBy?.type === "stop")) this.#onSafetyStop();
      this.#components.onProgress();
    });
  }

  /** A sequence that is idle shows no stop, and this run would start it once the stop is cleared. */
  #watchInnerOutputs(): void {
    const { allSpecs, devices } = this.#components;
    const hasInner = this.#outputs.some((output) => devices.get(output)?.kind === "sequence");
    if (this.#active === undefined || !hasInner) return;
    this.#unwatchInner?.();
    this.#unwatchInner = devices.watch(innerOutputsOf(this.#spec, allSpecs()), (_output, { status }) => {
      if (status === "stopped") this.#onSafetyStop();
    });
  }

  #follow(): void {
    this.#subscriptions.add(
      followSequence(this.#components, this.#spec.name, {
        current: () => this.#active?.run,
        begin: (run) => {
          if (this.#stoppedOutput() === undefined) this.#begin(run);
        },
        end: (phase, cause) => this.#end(phase, cause),
      }),
    );
  }

  /** `on` does not restart a run, or each opening of a door would extend an entry delay. */
  #switchTo(isOn: boolean, by: Actor, onset: Onset = "live"): void {
    const { clock, newId, onRunaway } = this.#components;
    const { name } = this.#spec;
    if (this.#isStopped) throw new MeshError("UNAVAILABLE", `${name} is not ready: its node is stopping`);
    this.#dropRerun();
    if (!isOn && this.#sequence.outlook !== undefined) {
      this.#sequence.reduceToPause();
      this.#report();
    }
    if (isOn === (this.#active !== undefined)) return;
    if (!isOn) {
      this.#end("stopped", "It was stopped", by);
      return;
    }
    const refusal = (why: string) => new MeshError("FAILED_PRECONDITION", `${name} cannot start: ${why}`);
    const stopped = this.#stoppedOutput();
    if (stopped !== undefined) throw refusal(`${stopped} is blocked by an emergency stop`);
    const verdict = this.#guard.judge(by.type === "rule", clock.monotonic());
    if (verdict.kind === "suspend") {
      onRunaway(verdict.reason);
      throw refusal(verdict.reason);
    }
    this.#isThrottled = verdict.kind === "throttle";
    this.#begin({ run: newId(), onset, changedBy: by });
  }

  /** One of its outputs, on any node, that a stop holds. */
  #stoppedOutput(): string | undefined {
    return outputsOf(this.#spec).find(
      (output) => this.#components.devices.stateOf(output).status === "stopped",
    );
  }

  #begin(run: Pick<Run, "changedBy" | "onset" | "run">): void {
    const { onFired, onOutcome } = this.#components;
    this.#run = { ...run, phase: "running", stage: -1, changedAt: this.#timeIn(0) };
    this.#runner.failure = this.#isThrottled ? THROTTLED : undefined;
    this.#warning = this.#runner.failure;
    onFired();
    onOutcome("fired", this.#runner.failure);
    this.#sequence.start();
    this.#watchInnerOutputs();
  }

  #runStage(steps: readonly Step[]): void {
    const { clock, devices } = this.#components;
    const run = this.#active;
    if (run === undefined) return;
    run.stage++;
    for (const action of this.#stages[run.stage] ?? []) {
      if (action.type !== "set") continue;
      const seconds = action.wait === true ? 0 : (this.#runner.secondsOf(lengthOf(action) ?? 0) ?? 0);
      const end = Deadline.in(clock, seconds * 1_000);
      if (end.atMs > (run.dueMs?.atMs ?? -Infinity)) run.dueMs = end;
      if (!this.#outputs.includes(action.device) && devices.stateOf(action.device).status === "unknown")
        this.#warning = `Could not set ${devices.nameOf(action.device)}: its node is out of reach`;
    }
    this.#report();
    const { onset } = run;
    this.#runner.run(steps, { onset, isFromRestart: onset === "resumed", isThrottled: this.#isThrottled });
    this.#finishIfOver();
  }

  #finishIfOver(): void {
    const run = this.#active;
    if (run === undefined || this.#sequence.wait !== undefined) return;
    const leftMs = run.dueMs?.leftMs(this.#components.clock) ?? 0;
    if (leftMs > 0) this.#lastEnd.set(leftMs);
    else this.#close(run, "finished", this.#runner.actor);
  }

  #onSafetyStop(): void {
    const run = this.#active;
    const isWaiting = this.#sequence.wait !== undefined;
    this.#sequence.noteStop();
    if (run === undefined) return;
    const unfinished = { name: this.#spec.name, done: this.#ownActions(run.stage), pendingOff: [] };
    this.#switchOff(temporaryOutputs(this.#components.devices, unfinished));
    if (!isWaiting) this.#components.onOutcome("interrupted", STOPPED);
    this.#warning = STOPPED;
    this.#interrupted = run;
    this.#close(run, "interrupted", { type: "stop" });
  }

  #end(phase: "interrupted" | "stopped", cause: string, by = this.#runner.actor): void {
    const { devices, onOutcome } = this.#components;
    const run = this.#active;
    if (run === undefined) return;
    const unfinished = {
      name: this.#spec.name,
      done: this.#ownActions(run.stage),
      pendingOff: this.#sequence.pendingOff(),
    };
    const started = phase === "stopped" ? startedOutputs(devices, unfinished) : [];
    const overrides = phase === "stopped" ? runningOverrides(devices, unfinished) : [];
    const goingOff = [...new Set([...started, ...temporaryOutputs(devices, unfinished)])];
    for (const action of overrides) void this.#runner.set({ ...action, forSeconds: MOMENT_SECONDS });
    if (this.#sequence.wait === undefined) {
      this.#switchOff(goingOff);
      onOutcome("interrupted", cause);
    }
    this.#sequence.abort(cause, goingOff);
    if (phase === "interrupted") this.#warning = cause;
    this.#close(run, phase, by);
  }

  #close(run: Run, phase: Run["phase"], changedBy: Actor): void {
    this.#lastEnd.cancel();
    this.#unwatchInner?.();
    this.#unwatchInner = undefined;
    this.#run = { ...run, phase, changedBy, changedAt: this.#timeIn(0) };
    this.#report();
  }

  #switchOff(outputs: readonly string[]): void {
    for (const device of outputs) void this.#runner.set({ device, value: "off" });
  }

  /** This node's `set` actions up to the end of a stage. */
  #ownActions(stage: number): ActionOf<"set">[] {
    const actions = this.#stages.slice(0, stage + 1).flat();
    return actions
      .filter((action) => action.type === "set")
      .filter(({ device }) => this.#outputs.includes(device));
  }

  #warn(type: OutcomeType, reason: string | undefined): void {
    this.#components.onOutcome(type, reason);
    this.#warning = reason;
    this.#report();
  }

  #report(): void {
    if (this.#isStopped) return;
    const { devices, onProgress } = this.#components;
    const switchTo: SequenceStatus["switchTo"] = (...command) => this.#switchTo(...command);
    devices.reportSequence(this.#spec.name, { state: this.#state(), switchTo });
    onProgress();
  }

  #state(): DeviceState {
    const { clock, devices } = this.#components;
    const idle: DeviceState = {
      status: "ok",
      values: { on: 0 },
      at: this.#timeIn(0),
      ...(this.#warning !== undefined && { warning: this.#warning.slice(0, 500) }),
    };
    // "Off" would fire the rules that wait for its end, and "on" would start a pump that follows it.
    if (this.#sequence.outlook === "undecided") return { status: "unknown", values: {} };
    if (this.#run === undefined) return idle;
    const { changedAt, changedBy, dueMs, ...sequence } = this.#run;
    const state = { ...idle, changedAt, changedBy, sequence };
    if (sequence.phase !== "running") return state;
    const until = this.#timeIn((this.#sequence.wait?.due ?? dueMs)?.leftMs(clock) ?? 0);
    const text = describeStage(devices, this.#stages, sequence.stage);
    return { ...state, values: { on: 1 }, reason: { source: "sequence", text, until } };
  }

  #timeIn(delayMs: number): string {
    return new Date(this.#components.now() + delayMs).toISOString();
  }
}
