import type { Actor } from "@pi-controller/device-model";
import { errorMessage, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type MeshEvent } from "@pi-controller/schema";
import { type Action, type ActionOf, outputsOf, type TriggerOf } from "../contract/index.ts";
import { describeRule } from "../describe.ts";
import type { StoredRule } from "../node/rule-file.ts";
import { Condition } from "./condition.ts";
import { Input } from "./input.ts";
import { LoopGuard } from "./loop-guard.ts";
import { setOutput } from "./outputs.ts";
import type { EngineComponents, RunningRule } from "./running-rule.ts";
import { TimeOfDay } from "./time-of-day.ts";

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

/** A rule with a trigger and actions. From an input's value to its outputs, nothing waits and nothing does I/O. */
export class TriggeredRule implements RunningRule {
  readonly #components: Components;
  readonly #record: StoredRule;
  readonly #guard: LoopGuard;
  readonly #subscriptions = new Subscriptions();
  #input: Input | undefined;
  #condition: Condition | undefined;
  #time: TimeOfDay | undefined;
  /** The error from its last firing. */
  #failure: string | undefined;
  readonly #stopped = new AbortController();

  constructor(components: Components, record: StoredRule) {
    this.#components = components;
    this.#record = record;
    this.#guard = new LoopGuard(record.spec, components.findCycle);
  }

  start(): void {
    const { when } = this.#record.spec;
    this.#watchOutputs();
    if (when?.type === "time") this.#watchTime(when);
    else if (when?.type === "event") this.#watchEvents(when);
    else if (when !== undefined) this.#watchDevice(when);
  }

  stop(): void {
    this.#stopped.abort();
    this.#subscriptions.end();
    this.#input?.stop();
    this.#condition?.interrupt();
    this.#time?.stop();
  }

  problem(): string | undefined {
    const { devices } = this.#components;
    const stopped = outputsOf(this.#record.spec).find((name) => devices.stateOf(name).status === "stopped");
    if (stopped !== undefined) return `An emergency stop holds ${stopped}`;
    return this.#input?.problem ?? this.#time?.problem ?? this.#failure;
  }

  activity(): string | undefined {
    return this.#condition?.isWaiting === true
      ? "The condition holds, but not for long enough yet"
      : undefined;
  }

  #watchOutputs(): void {
    const values = new Map<string, number | undefined>();
    this.#subscriptions.add(
      this.#components.devices.watch(outputsOf(this.#record.spec), (name, state) => {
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
        fire: (changedBy) => this.#fire({ isChained: isByRule(changedBy) }, () => this.#inputText(when)),
        resume: () => this.#resume(),
      },
      when,
    );
    this.#condition = condition;
    this.#input = new Input(
      this.#components,
      { ...when, use: "trigger", staleAfterSeconds: this.#record.spec.staleAfterSeconds },
      {
        onValue: (value, changedBy) => condition.update(value, changedBy),
        onLost: () => {
          condition.interrupt();
          this.#goSafe();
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
    const record = this.#record;
    const doneUntilMs = (): number[] => [Date.parse(record.updatedAt), record.lastFiredAtMs ?? 0];
    const fire = (): void => this.#fire({ isChained: false });
    this.#time = new TimeOfDay({ ...this.#components, doneUntilMs, fire }, when);
    this.#time.start();
  }

  #fire({ isChained }: { readonly isChained: boolean }, detail?: () => string | undefined): void {
    if (this.#stopped.signal.aborted) return;
    const { clock, lastRuleOf, onFired, onRunaway } = this.#components;
    const verdict = this.#guard.judge(isChained, clock.monotonic());
    if (verdict.kind === "suspend") {
      // A loop could otherwise end with a pump left on.
      this.#goSafe();
      onRunaway(verdict.reason);
      return;
    }
    this.#failure = verdict.kind === "throttle" ? THROTTLED : undefined;
    const { actions = [], name } = this.#record.spec;
    for (const action of actions) {
      if (action.type !== "set") continue;
      lastRuleOf.set(action.device, name);
      this.#set(action);
    }
    onFired();
    if (verdict.kind === "throttle") return;
    for (const action of actions) if (action.type !== "set") this.#sendSoon(action, detail?.());
  }

  #set(command: Omit<ActionOf<"set">, "type">): void {
    const done = setOutput(this.#components, this.#record.spec.name, command, this.#stopped.signal);
    // The output's state tells of an emergency stop for as long as that lasts.
    const unlessStopped = (error: unknown): void => {
      if (this.#components.devices.stateOf(command.device).status !== "stopped") throw error;
    };
    this.#attempt(`set ${command.device}`, done.catch(unlessStopped));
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
    const { jobs, onJob } = this.#components;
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
    for (const device of outputsOf(spec)) this.#set({ device, value: spec.onStale });
  }

  /** Undoes `goSafe`. Toggles, timed commands, jobs and alerts are not repeated, and what a person or another rule has set stands. */
  #resume(): void {
    const { devices, lastRuleOf } = this.#components;
    const { actions = [], name, onStale } = this.#record.spec;
    if (onStale === "keep") return;
    for (const action of actions) {
      if (action.type !== "set" || action.value === "toggle" || action.forSeconds !== undefined) continue;
      if (lastRuleOf.get(action.device) !== name) continue;
      if (devices.stateOf(action.device).changedBy?.type === "rule") this.#set(action);
    }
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
  const advice = hasLapsed ? ". Save the rule again to renew its signature" : "";
  return `Could not ${what}: ${errorMessage(error)}${advice}`;
}

function isByRule(changedBy: Actor | undefined): boolean {
  return changedBy?.type === "rule" || changedBy?.type === "timer";
}

function matches({ event, job, node }: TriggerOf<"event">, { data, node: about, type }: MeshEvent): boolean {
  return type === event && (node ?? about) === about && (job === undefined || data["name"] === job);
}
