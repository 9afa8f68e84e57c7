import type { Actor, Demand } from "@pi-controller/device-model";
import { Input } from "@pi-controller/device-model/input";
import { errorMessage, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type MeshEvent } from "@pi-controller/schema";
import { type Action, type ActionOf, outputsOf, type TriggerOf } from "../contract/index.ts";
import { describeRule } from "../describe.ts";
import type { StoredRule } from "../node/rule-file.ts";
import { Condition } from "./condition.ts";
import { LoopGuard } from "./loop-guard.ts";
import { type EngineComponents, outputProblem, type RunningRule } from "./running-rule.ts";

interface Components extends EngineComponents {
  readonly onFired: () => void;
  /** The rule has to be stopped. */
  readonly onRunaway: (reason: string) => void;
  /** A job was submitted, or was refused for a reason that will not go away by itself. */
  readonly onJob: (job: string, refusal: string | undefined) => void;
}

const PASSING_ERRORS: readonly string[] = [
  "CANCELLED",
  "DEADLINE_EXCEEDED",
  "RESOURCE_EXHAUSTED",
  "UNAVAILABLE",
];
const THROTTLED = "It fires too often, so some of its jobs and alerts are skipped";
const HOLDING: Demand = { type: "holding" };

/** A rule with a trigger and actions. From an input's value to its outputs, nothing waits and nothing does I/O. */
export class TriggeredRule implements RunningRule {
  readonly #components: Components;
  readonly #record: StoredRule;
  readonly #guard: LoopGuard;
  readonly #subscriptions = new Subscriptions();
  /** The actions that set a state, unlike toggles and timed commands. */
  readonly #stateActions: readonly ActionOf<"set">[];
  readonly #outputs: readonly string[];
  /** The demand last sent to the outputs. */
  #demanded: Demand | undefined;
  #input: Input | undefined;
  #condition: Condition | undefined;
  /** The error from its last firing. */
  #failure: string | undefined;
  #isStopped = false;

  constructor(components: Components, record: StoredRule) {
    this.#components = components;
    this.#record = record;
    this.#guard = new LoopGuard(record.spec, components.findCycle);
    this.#outputs = outputsOf(record.spec);
    this.#stateActions = (record.spec.actions ?? [])
      .filter((action) => action.type === "set")
      .filter(({ forSeconds, value }) => value !== "toggle" && forSeconds === undefined);
  }

  start(): void {
    const { when } = this.#record.spec;
    this.#watchOutputs();
    if (when?.type === "time") this.#watchTime(when);
    else if (when?.type === "event") this.#watchEvents(when);
    else if (when !== undefined) this.#watchDevice(when);
  }

  clearFailure(): void {
    this.#failure = undefined;
  }

  stop(): void {
    this.#isStopped = true;
    this.#subscriptions.end();
    this.#input?.stop();
    this.#condition?.interrupt();
    this.#demand();
  }

  problem(): string | undefined {
    const { spec } = this.#record;
    const ofOutput = this.#outputs
      .map((output) => outputProblem(this.#components, output))
      .find((problem) => problem !== undefined);
    const ofTime = spec.when?.type === "time" ? this.#components.times.problem : undefined;
    return ofOutput ?? this.#input?.problem ?? ofTime ?? this.#failure;
  }

  activity(): string | undefined {
    if (this.#condition?.isWaiting === true) return "The condition is met, but not for long enough yet";
    if (this.#demandNow()?.type !== "holding") return undefined;
    for (const { device, value } of this.#stateActions) {
      const { reason, values } = this.#components.devices.stateOf(device);
      if (!isOff(value) && reason !== undefined && Object.values(values)[0] === 0)
        return `The condition is met, but ${device} is off: ${reason.text}`.slice(0, 300);
    }
    return undefined;
  }

  #watchOutputs(): void {
    const values = new Map<string, number | undefined>();
    this.#subscriptions.add(
      this.#components.devices.watch(this.#outputs, (name, state) => {
        const [value] = Object.values(state.values);
        if (value !== values.get(name)) this.#guard.noteSwitching();
        values.set(name, value);
      }),
    );
  }

  #watchDevice(when: TriggerOf<"change" | "reading">): void {
    const condition = new Condition(
      {
        clock: this.#components.clock,
        fire: (changedBy) => {
          this.#fire({ isChained: isByRule(changedBy) }, () => this.#inputText(when));
          this.#demand();
        },
        // A pump must not run on because its float switch turned out to be open all along.
        onCorrected: () => {
          for (const action of this.#stateActions) if (isOff(action.value)) this.#set(action);
        },
      },
      when,
    );
    this.#condition = condition;
    this.#input = new Input(
      this.#components,
      { ...when, use: "trigger", staleAfterSeconds: this.#record.spec.staleAfterSeconds },
      {
        onValue: (value, changedBy) => {
          condition.update(value, changedBy);
          this.#demand();
        },
        onReset: () => condition.reset(),
        onLost: () => {
          condition.interrupt();
          this.#demand();
        },
      },
    );
    this.#input.start();
  }

  #watchEvents(when: TriggerOf<"event">): void {
    const { eventLog, nodes } = this.#components;
    this.#subscriptions.add(
      eventLog.observe((event) => {
        if (matches(when, event))
          this.#fire({ isChained: true }, () => `The event was about ${nodes.nameOf(event.node)}.`);
      }),
    );
  }

  #watchTime(when: TriggerOf<"time">): void {
    const { devices, times } = this.#components;
    const record = this.#record;
    this.#subscriptions.add(
      times.add({
        name: record.spec.name,
        when,
        doneUntilMs: () => [Date.parse(record.updatedAt), record.lastFiredAtMs ?? 0],
        fire: () => this.#fire({ isChained: false }),
        states: this.#stateActions.map(({ device, value }) => [device, isOff(value) ? "off" : "on"]),
        catchUpOnOff: (device, dueMs) => devices.catchUpOnOff(device, dueMs, this.#actor),
      }),
    );
  }

  #fire({ isChained }: { readonly isChained: boolean }, detail?: () => string | undefined): void {
    if (this.#isStopped) return;
    const { clock, onFired, onRunaway } = this.#components;
    const verdict = this.#guard.judge(isChained, clock.monotonic());
    if (verdict.kind === "suspend") {
      // A loop could otherwise end with a pump left on.
      this.#goSafe();
      onRunaway(verdict.reason);
      return;
    }
    this.#failure = verdict.kind === "throttle" ? THROTTLED : undefined;
    const { actions = [] } = this.#record.spec;
    for (const action of actions) if (action.type === "set") this.#set(action);
    onFired();
    if (verdict.kind === "throttle") return;
    for (const action of actions) if (action.type !== "set") this.#sendSoon(action, detail?.());
  }

  get #actor(): Actor {
    return { type: "rule", name: this.#record.spec.name };
  }

  #set({ device, forSeconds, value }: Omit<ActionOf<"set">, "type">): void {
    const done = this.#components.devices.operate(device, { value, forSeconds }, this.#actor);
    // The output's state already shows an emergency stop or a fault for as long as that lasts.
    const unlessShown = (error: unknown): void => {
      if (outputProblem(this.#components, device) === undefined) throw error;
    };
    this.#attempt(`set ${device}`, done.catch(unlessShown));
  }

  /** In a later turn of the event loop, so that a job or an alert cannot delay an output. */
  #sendSoon(action: Exclude<Action, ActionOf<"set">>, detail: string | undefined): void {
    this.#components.clock.setTimer(() => this.#send(action, detail), 0);
  }

  #send(action: Exclude<Action, ActionOf<"set">>, detail: string | undefined): void {
    const { alerts, devices, nodes } = this.#components;
    const { spec } = this.#record;
    if (action.type === "job") {
      void this.#runJob(action.job);
      return;
    }
    const names = { device: (name: string) => devices.get(name), node: (id: string) => nodes.nameOf(id) };
    const text = [action.text ?? `Rule ${spec.name}: ${describeRule(spec, names)}`, detail]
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
      this.#failure = failureText(`run the job ${job}`, error);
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
    if (demand === this.#demanded) return;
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
    return this.#condition?.isHolding === true ? HOLDING : undefined;
  }

  #inputText({ device, type }: TriggerOf<"change" | "reading">): string | undefined {
    const text = type === "reading" ? this.#input?.text : undefined;
    return text === undefined ? undefined : `${this.#input?.info?.displayName ?? device} reads ${text}.`;
  }

  #attempt(what: string, work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      this.#failure = failureText(what, error);
    });
  }
}

function failureText(what: string, error: unknown): string {
  const hasLapsed = error instanceof MeshError && error.code === "UNAUTHENTICATED";
  const advice = hasLapsed ? ". Save the rule again, or run pictl signatures renew" : "";
  return `Could not ${what}: ${errorMessage(error)}${advice}`;
}

function isOff(value: ActionOf<"set">["value"]): boolean {
  return value === "off" || value === 0;
}

function isByRule(changedBy: Actor | undefined): boolean {
  return changedBy?.type === "rule" || changedBy?.type === "timer";
}

function matches({ event, job, node }: TriggerOf<"event">, { data, node: about, type }: MeshEvent): boolean {
  return type === event && (node ?? about) === about && (job === undefined || data["name"] === job);
}
