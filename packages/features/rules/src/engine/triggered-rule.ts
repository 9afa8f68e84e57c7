import {
  type Actor,
  type Demand,
  type DeviceCommand,
  mayMove,
  type Onset,
} from "@pi-controller/device-model";
import { Input } from "@pi-controller/device-model/input";
import { errorMessage, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type MeshEvent } from "@pi-controller/schema";
import {
  type ActionOf,
  conditionOf,
  followsSun,
  isCommandWord,
  isOff,
  outputsOf,
  type RuleSpec,
  type TriggerOf,
  valueDevicesOf,
} from "../contract/index.ts";
import { describeRule } from "../describe.ts";
import type { StoredRule } from "../node/rule-file.ts";
import { ConditionTracker } from "./condition-tracker.ts";
import { DeviceTrigger } from "./device-trigger.ts";
import { LoopGuard } from "./loop-guard.ts";
import type { RuleMemo } from "./memo.ts";
import { outputProblem, type RuleComponents, type RunningRule, refusalReason } from "./running-rule.ts";
import { Sequence, type Step, stateActionsOf } from "./sequence.ts";

interface Components extends RuleComponents {
  /** Its trigger has occurred, but its `if` did not hold. */
  readonly onSkipped: () => void;
  /** The outputs that the actions after the current wait would switch off. */
  readonly onPendingOff: (devices: readonly string[]) => void;
  /** A job was submitted, or was refused for a reason that will not go away by itself. */
  readonly onJob: (job: string, refusal: string | undefined) => void;
}

interface Firing {
  /** Another rule may have caused it. */
  readonly isChained: boolean;
  /** By default `live`. */
  readonly onset?: Onset | undefined;
  /** A sentence about its cause, for alerts. */
  readonly detail?: (() => string | undefined) | undefined;
}

const PASSING_ERRORS: readonly string[] = [
  "CANCELLED",
  "DEADLINE_EXCEEDED",
  "RESOURCE_EXHAUSTED",
  "UNAVAILABLE",
];
const THROTTLED = "It fires too often, so some of its jobs and alerts are skipped";
/** A busy node's timers run late too, but not by this much. */
const LATE_AFTER_MS = 10_000;
const HOLDING: Demand = { type: "holding" };

/** A rule with a trigger and actions. From an input's value to its outputs, nothing waits and nothing does I/O. */
export class TriggeredRule implements RunningRule {
  /** Undefined for a rule that needs neither an `if` nor a number device. */
  readonly condition: ConditionTracker | undefined;
  readonly #sequence: Sequence;
  readonly #components: Components;
  readonly #record: StoredRule;
  readonly #guard: LoopGuard;
  readonly #subscriptions = new Subscriptions();
  readonly #stateActions: readonly ActionOf<"set">[];
  readonly #outputs: readonly string[];
  /** The demand last sent to the outputs. */
  #demanded: Demand | undefined;
  #input: Input | undefined;
  #trigger: DeviceTrigger | undefined;
  /** The error from its last firing. */
  #failure: string | undefined;
  /** A firing that waits for the first readings of its `if`. */
  #deferred: Firing | undefined;
  #wasSkipped = false;
  #run: Pick<Firing, "detail" | "onset"> & { readonly isThrottled: boolean } = { isThrottled: false };
  #isStopped = false;

  /** @param spec this node's share of the rule */
  constructor(components: Components, record: StoredRule, spec: RuleSpec) {
    this.#components = components;
    this.#record = record;
    this.#guard = new LoopGuard(spec, components.findCycle);
    this.#outputs = outputsOf(spec);
    const { actions = [] } = spec;
    this.#stateActions = stateActionsOf(actions);
    this.#sequence = new Sequence(
      {
        ...components,
        run: (steps) => this.#runSteps(steps),
        holdsValue: (device) =>
          ["number", "thermostat", "cover"].includes(components.devices.get(device)?.kind ?? ""),
        switchOff: (device) => this.#set({ device, value: "off" }),
      },
      actions,
    );
    const readsMore = conditionOf(spec) !== undefined || valueDevicesOf(spec).length > 0;
    this.condition = readsMore
      ? new ConditionTracker(components, spec, () => this.#onConditionUpdate())
      : undefined;
  }

  start(memo?: RuleMemo): void {
    const { when } = this.#record.spec;
    const isKept =
      memo !== undefined && this.#outputs.every((each) => this.#components.devices.handOver.wasKept(each));
    this.#resumeSequence(memo, isKept);
    this.#wasSkipped = memo?.firing !== undefined;
    this.#subscriptions.add(
      this.#guard.watch(this.#components.devices, ({ status }) => {
        if (status === "stopped") this.#abort("A safety stop ended its remaining actions");
      }),
    );
    // Before the trigger, so that a device that is in both reaches the condition first.
    this.condition?.start(false, memo?.parts);
    this.#sequence.catchUp();
    if (memo?.firing === "deferred") this.#deferred = { isChained: false, onset: "resumed" };
    if (when?.type === "time") this.#watchTime(when);
    else if (when?.type === "event") this.#watchEvents(when);
    else if (when !== undefined) this.#watchDevice(when, memo, isKept);
    if (memo !== undefined) this.#onConditionUpdate();
  }

  memo(): RuleMemo {
    return {
      parts: this.condition?.memo(),
      trigger: this.#trigger?.memo(),
      problem: this.#input?.problem,
      firing: this.#deferred !== undefined ? "deferred" : this.#wasSkipped ? "skipped" : undefined,
      sequence: this.#sequence.memo(),
    };
  }

  /** Turns "on, wait, off" into a timed command, which the output guard ends on time without a peer. */
  beforeRestart(): void {
    const { devices, inMs } = this.#sequence.leave();
    for (const device of devices) {
      const { reason, values } = this.#components.devices.stateOf(device);
      const [value = 0] = Object.values(values);
      const endsSooner = Date.parse(reason?.until ?? "") <= this.#components.now() + inMs;
      if (value !== 0 && reason?.source === "command" && !endsSooner)
        this.#set({ device, value, forSeconds: inMs / 1_000 });
    }
  }

  clearFailure(): void {
    this.#failure = undefined;
  }

  stop(): void {
    this.#isStopped = true;
    this.#subscriptions.end();
    this.#abort("It was changed or stopped before the last action");
    this.condition?.stop();
    this.#input?.stop();
    this.#trigger?.interrupt();
    this.#demand();
  }

  problem(): string | undefined {
    const { spec } = this.#record;
    const ofOutput = this.#outputs
      .map((output) => outputProblem(this.#components, output))
      .find((problem) => problem !== undefined);
    const ofTime = spec.when?.type === "time" ? this.#timeProblem(spec.when) : undefined;
    return ofOutput ?? this.#input?.problem ?? ofTime ?? this.condition?.problem ?? this.#failure;
  }

  #timeProblem({ at }: TriggerOf<"time">): string | undefined {
    const { location, times } = this.#components;
    return (
      times.problem ?? (followsSun(at) && location() === undefined ? "The mesh has no location" : undefined)
    );
  }

  activity(): string | undefined {
    if (this.#sequence.isWaiting) return "Waiting before its next action";
    if (this.#deferred !== undefined) return "Waiting for the first reading";
    if (this.#trigger?.isWaiting === true) return "The condition is met, but not for long enough yet";
    if (this.#demandNow()?.type !== "holding") return undefined;
    for (const { device, value } of this.#stateActions) {
      const { reason, values } = this.#components.devices.stateOf(device);
      if (!isOff(value) && reason !== undefined && Object.values(values)[0] === 0 && !this.#isCover(device))
        return `The condition is met, but ${device} is off: ${reason.text}`.slice(0, 300);
    }
    return undefined;
  }

  #watchDevice(when: TriggerOf<"change" | "reading">, memo: RuleMemo | undefined, isKept: boolean): void {
    const trigger = new DeviceTrigger(
      {
        clock: this.#components.clock,
        channel: () => this.#input?.info?.channels[0],
        firstOnset: this.#components.firstOnset,
        fire: (changedBy, onset) => {
          this.#onTrigger({ isChained: isByRule(changedBy), onset, detail: () => this.#inputText(when) });
          this.#demand();
        },
        // A pump must not run on because its float switch turned out to be open all along.
        onCorrected: () => {
          if (this.condition?.evaluate() === false) return;
          for (const action of this.#stateActions)
            if (isOff(action.value) && !this.#isCover(action.device)) this.#set(action);
        },
      },
      when,
    );
    this.#trigger = trigger;
    if (memo?.trigger !== undefined) trigger.resume(memo.trigger, { firesAgain: !isKept });
    this.#input = new Input(
      this.#components,
      { ...when, use: "trigger", staleAfterSeconds: this.#record.spec.staleAfterSeconds },
      {
        onValue: (value, changedBy) => {
          trigger.update(value, changedBy);
          this.#demand();
        },
        onReset: () => trigger.reset(),
        onLost: () => {
          trigger.interrupt();
          this.#dropDeferred();
          // A later action would override the fallback, and switch on an output that nothing watches.
          if (this.#record.spec.onStale === "off") this.#abort("It lost its input before the last action");
          this.#demand();
        },
      },
    );
    // A fallback to on must not start an output that has gone safe before the input has had its time.
    this.#input.start(isKept ? memo?.problem : undefined);
  }

  #watchEvents(when: TriggerOf<"event">): void {
    const { eventLog, nodes } = this.#components;
    this.#subscriptions.add(
      eventLog.observe((event) => {
        if (matches(when, event))
          this.#onTrigger({
            isChained: true,
            detail: () => `The event was about ${nodes.nameOf(event.node)}.`,
          });
      }),
    );
  }

  #watchTime(when: TriggerOf<"time">): void {
    const { devices, now, times } = this.#components;
    const startedMs = now();
    const record = this.#record;
    this.#subscriptions.add(
      times.add({
        name: record.spec.name,
        when,
        doneUntilMs: () => ({
          saved: Date.parse(record.updatedAt),
          triggered: Math.max(record.lastFiredAtMs ?? 0, record.lastSkippedAtMs ?? 0),
        }),
        fire: (dueMs) => {
          // The clock may have been behind at the start, and have jumped past the time since.
          const isLate = dueMs < startedMs || now() - dueMs > LATE_AFTER_MS;
          this.#onTrigger({ isChained: false, onset: isLate ? "late" : "live" });
        },
        // Nobody knows whether an `if` held at a time that was missed.
        states: (record.spec.if === undefined ? this.#stateActions : []).map(({ device, value }) => [
          device,
          isOff(value) ? "off" : "on",
        ]),
        catchUpOnOff: (device, dueMs) => devices.catchUpOnOff(device, dueMs, this.#actor),
      }),
    );
  }

  #onTrigger(firing: Firing): void {
    if (this.#isStopped) return;
    this.#deferred = undefined;
    const truth = this.condition === undefined ? true : this.condition.evaluate();
    this.#wasSkipped = truth !== true;
    if (truth === true) {
      this.#fire(firing);
    } else if (truth === undefined && this.#awaitsFirstReading) {
      this.#deferred = firing;
    } else {
      this.#components.onSkipped();
      this.#components.onOutcome("skipped", this.condition?.reason());
    }
    this.#components.onProgress();
  }

  get #awaitsFirstReading(): boolean {
    return this.condition?.isStarting === true;
  }

  #onConditionUpdate(): void {
    if (this.#deferred !== undefined && this.#hasTriggerEnded()) this.#dropDeferred();
    if (this.#deferred !== undefined) this.#onTrigger(this.#deferred);
    this.#demand();
  }

  /** Whether a late firing could undo the rule for the opposite state. A press of a button still counts after its release. */
  #hasTriggerEnded(): boolean {
    const { when } = this.#record.spec;
    if (this.#trigger?.isHolding !== false) return false;
    if (when?.type !== "change") return true;
    return when.to !== undefined && this.#outputs.length > 0 && this.#input?.info?.kind !== "button";
  }

  #dropDeferred(): void {
    if (this.#deferred === undefined) return;
    this.#deferred = undefined;
    this.#components.onOutcome("skipped", "Its trigger ended before its condition was known");
  }

  #fire({ detail, isChained, onset }: Firing): void {
    const { clock, onFired, onOutcome, onRunaway } = this.#components;
    const verdict = this.#guard.judge(isChained, clock.monotonic());
    if (verdict.kind === "suspend") {
      // A loop could otherwise end with a pump left on.
      this.#goSafe();
      onRunaway(verdict.reason);
      return;
    }
    const isThrottled = verdict.kind === "throttle";
    const wasWaiting = this.#sequence.isWaiting;
    this.#failure = isThrottled ? THROTTLED : undefined;
    this.#run = { detail, isThrottled, onset };
    this.#sequence.start();
    onFired();
    onOutcome("fired", this.#failure ?? (wasWaiting ? "It was still waiting, and started again" : undefined));
  }

  #runSteps(steps: readonly Step[]): void {
    for (const step of steps) if (step.type === "set" && this.#mayRun(step)) this.#set(step);
    if (this.#run.isThrottled) return;
    for (const step of steps) if (step.type !== "set") this.#sendSoon(step, this.#run.detail?.());
  }

  /** A restart or a returning link can fire a rule, but must not move a cover. */
  #mayRun({ device, value }: ActionOf<"set">): boolean {
    const { devices, onOutcome } = this.#components;
    const cover = devices.get(device)?.cover;
    if (cover === undefined || value === "stop" || mayMove(cover, this.#run.onset ?? "live")) return true;
    onOutcome("skipped", `It did not move ${device}, because it did not see its trigger happen`);
    return false;
  }

  #isCover(device: string): boolean {
    return this.#components.devices.get(device)?.kind === "cover";
  }

  #abort(reason: string): void {
    if (!this.#sequence.isWaiting) return;
    this.#sequence.abort();
    // A rule that stops with its node may find its outputs gone already, so the next start has to switch them off again.
    if (!this.#isStopped) this.#components.onPendingOff([]);
    this.#components.onOutcome("interrupted", reason);
  }

  /** A sequence only continues with all of its outputs, or it might start a pump whose valve has closed. */
  #resumeSequence(memo: RuleMemo | undefined, isKept: boolean): void {
    const { devices, onOutcome, onPendingOff } = this.#components;
    const reason = "Its node restarted before the last action";
    // What was switched on before a crash may come back with `afterRestart: last`, or may be virtual.
    const unfinished = (this.#record.pendingOff ?? []).filter(
      (device) => memo === undefined || !devices.handOver.wasKept(device),
    );
    for (const device of unfinished) this.#set({ device, value: "off" });
    if (memo?.sequence === undefined) {
      if (unfinished.length > 0) onOutcome("interrupted", reason);
      onPendingOff([]);
      return;
    }
    this.#run = { isThrottled: false, onset: "resumed" };
    this.#sequence.resume(memo.sequence);
    if (!isKept) this.#abort(reason);
  }

  get #actor(): Actor {
    return { type: "rule", name: this.#record.spec.name };
  }

  #set({ device, forSeconds, value }: Omit<ActionOf<"set">, "type">): void {
    const resolved =
      typeof value === "number" || isCommandWord(value) ? value : this.condition?.valueOf(value);
    if (resolved === undefined) {
      this.#fail(`Could not set ${device}: the value of ${value} is unknown`);
      return;
    }
    // Only an abort or `onStale` switches a cover on or off. Its safe state is to stand still.
    const cover =
      resolved === "on" || resolved === "off" ? this.#components.devices.get(device)?.cover : undefined;
    if (cover?.canStop === false) return;
    const command: DeviceCommand = { value: cover === undefined ? resolved : "stop", forSeconds };
    const done = this.#components.devices.operate(device, command, this.#actor);
    // The output's state already shows an emergency stop, a fault or a block for as long as that lasts.
    const unlessShown = (error: unknown): void => {
      const problem = refusalReason(this.#components, device);
      if (problem === undefined) throw error;
      if (!isOff(resolved)) this.#components.onOutcome("failed", problem);
    };
    this.#attempt(`set ${device}`, done.catch(unlessShown));
  }

  /** In a later turn of the event loop, so that a job or an alert cannot delay an output. */
  #sendSoon(action: ActionOf<"alert" | "job">, detail: string | undefined): void {
    this.#components.clock.setTimer(() => this.#send(action, detail), 0);
  }

  #send(action: ActionOf<"alert" | "job">, detail: string | undefined): void {
    const { alerts, devices, nodes } = this.#components;
    const { spec } = this.#record;
    if (action.type === "job") {
      void this.#runJob(action.job);
      return;
    }
    const names = { device: (name: string) => devices.get(name), node: (id: string) => nodes.nameOf(id) };
    const text = [
      action.text ?? `Rule ${spec.displayName ?? spec.name}: ${describeRule(spec, names)}`,
      detail,
    ]
      .filter(Boolean)
      .join("\n");
    this.#attempt("send the alert", alerts.send({ severity: action.severity, title: action.title, text }));
  }

  async #runJob(job: string): Promise<void> {
    const { caughtUp, jobs, onJob } = this.#components;
    // Right after a start, the rule may yet turn out to come from an old card.
    await caughtUp;
    if (this.#record.isOutdated === true) return;
    try {
      await jobs.run(job, this.#record.jobGrants[job] ?? "");
      onJob(job, undefined);
    } catch (error) {
      this.#fail(failureText(`run the job ${job}`, error));
      if (!(error instanceof MeshError && PASSING_ERRORS.includes(error.code))) onJob(job, this.#failure);
    }
  }

  #goSafe(): void {
    const { spec } = this.#record;
    if (spec.onStale === "keep") return;
    for (const device of this.#outputs) this.#set({ device, value: spec.onStale });
  }

  /** Sends the current demand to the outputs' controllers. */
  #demand(): void {
    const { spec } = this.#record;
    const demand = this.#demandNow();
    this.#components.onProgress();
    // A fallback that is sent again would begin anew, and override the commands since.
    if (demand?.type === this.#demanded?.type) return;
    this.#demanded = demand;
    for (const output of this.#outputs) {
      const applies = demand !== HOLDING || this.#stateActions.some(({ device }) => device === output);
      this.#components.devices.demand(output, spec.name, applies ? demand : undefined);
    }
  }

  #demandNow(): Demand | undefined {
    if (this.#isStopped) return undefined;
    const { onStale } = this.#record.spec;
    const problem = this.#input?.problem;
    if (problem !== undefined)
      return onStale === "keep" ? undefined : { type: "fallback", value: onStale, problem };
    const isMet = !this.#wasSkipped && (this.condition === undefined || this.condition.truth === true);
    return isMet && this.#trigger?.isHolding === true ? HOLDING : undefined;
  }

  #inputText({ device, type }: TriggerOf<"change" | "reading">): string | undefined {
    const text = type === "reading" ? this.#input?.text : undefined;
    return text === undefined ? undefined : `${this.#input?.info?.displayName ?? device} reads ${text}.`;
  }

  #attempt(what: string, work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#fail(failureText(what, error)));
  }

  #fail(failure: string): void {
    this.#failure = failure;
    this.#components.onOutcome("failed", failure);
  }
}

function failureText(what: string, error: unknown): string {
  const hasLapsed = error instanceof MeshError && error.code === "UNAUTHENTICATED";
  const advice = hasLapsed ? ". Save the rule again, or run pictl signatures renew" : "";
  return `Could not ${what}: ${errorMessage(error)}${advice}`;
}

function isByRule(changedBy: Actor | undefined): boolean {
  return changedBy?.type === "rule" || changedBy?.type === "timer";
}

function matches({ event, job, node }: TriggerOf<"event">, { data, node: about, type }: MeshEvent): boolean {
  return type === event && (node ?? about) === about && (job === undefined || data["name"] === job);
}
