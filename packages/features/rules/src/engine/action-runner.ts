import { type Actor, type DeviceCommand, mapFormula, mayMove, type Onset } from "@pi-controller/device-model";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { alertPage } from "../alert-page.ts";
import {
  type ActionOf,
  isCommandWord,
  isOff,
  isPowerAction,
  outputsOf,
  type PowerAction,
  WEEK_SECONDS,
} from "../contract/index.ts";
import type { StoredRule } from "../node/rule-file.ts";
import { grantsIn } from "../signature.ts";
import type { ConditionTracker } from "./condition-tracker.ts";
import type { LoopGuard } from "./loop-guard.ts";
import type { Occasion } from "./occasion.ts";
import { relationsOf } from "./related-steps.ts";
import { type RuleComponents, refusalReason } from "./running-rule.ts";
import { holdsValue, type Step } from "./sequence.ts";

export interface ActionComponents extends RuleComponents {
  /** A job, restart or shutdown was accepted, or was refused for a reason that will not go away by itself. */
  readonly onVerdict: (action: string, refusal: string | undefined) => void;
}

interface Components extends ActionComponents {
  readonly formulas: Pick<ConditionTracker, "fill" | "secondsOf" | "valueOf"> | undefined;
  readonly guard: Pick<LoopGuard, "allowsCriticalAlert">;
  /** Called before each command, and with undefined if the device has refused it. */
  readonly onCommand: (device: string, command: DeviceCommand | undefined) => void;
}

export const THROTTLED = "It fires too often, so some of its jobs and alerts are skipped";

export function noDuration(formula: string): string {
  return `the duration ${formula} is unknown, or longer than a week`;
}

const PASSING_ERRORS: readonly string[] = [
  "CANCELLED",
  "DEADLINE_EXCEEDED",
  "RESOURCE_EXHAUSTED",
  "UNAVAILABLE",
];

/** Carries out the actions of a triggered rule or a sequence, and records their failures. */
export class ActionRunner {
  /** The error from the rule's last firing. */
  failure: string | undefined;
  /** Why a node is not going down yet. */
  delay: string | undefined;
  readonly #components: Components;
  readonly #record: StoredRule;
  /** The restarts and shutdowns that are under way. */
  readonly #powerSteps = new Map<PowerAction, AbortController>();

  constructor(components: Components, record: StoredRule) {
    this.#components = components;
    this.#record = record;
  }

  get actor(): Actor {
    const { kind, name } = this.#record.spec;
    return { type: "rule", name, ...(kind === "sequence" && { isSequence: true }) };
  }

  /** Cancels the restarts and shutdowns that have not begun. */
  stop(): void {
    for (const step of this.#powerSteps.values()) step.abort();
  }

  /** A duration's value now. A negative one counts as zero. Undefined if it is unknown or too long. */
  secondsOf(duration: number | string): number | undefined {
    const seconds = typeof duration === "number" ? duration : this.#components.formulas?.secondsOf(duration);
    return seconds !== undefined && seconds <= WEEK_SECONDS ? Math.max(0, seconds) : undefined;
  }

  /** Runs the actions between two waits. */
  run(steps: readonly Step[], occasion: Occasion): void {
    const onset = occasion.isFromRestart === true ? "resumed" : occasion.onset;
    for (const step of steps)
      if (step.type === "set" && this.#mayRun(step, occasion)) void this.set(step, onset);
    for (const step of steps) {
      if (isPowerAction(step)) void this.#takeDown(step, occasion);
      else if (step.type !== "set" && this.#maySend(step, occasion))
        this.#sendSoon(step, occasion.detail?.());
    }
  }

  /** The device gets the command in this turn of the event loop. Resolves to whether it was accepted, and never rejects. */
  async set(action: Omit<ActionOf<"set">, "type">, onset?: Onset): Promise<boolean> {
    const { device } = action;
    const given = this.#commandOf(action);
    if (given === undefined || given.forSeconds === 0) return false;
    const { cover, kind } = this.#components.devices.get(device) ?? {};
    // Only an abort or `onStale` switches a cover on or off. Its safe state is to stand still.
    const halts = cover !== undefined && (given.value === "on" || given.value === "off");
    if (halts && !cover.canStop) return false;
    // A formula that comes out as zero may be a cut-off.
    const isComputedOff = isOff(given.value) && !isOff(action.value);
    const relations = isComputedOff ? {} : relationsOf(this.#components, this.#record.spec, action);
    const command: DeviceCommand = halts
      ? { value: "stop" }
      : { ...given, ...relations, ...(kind === "sequence" && { onset }) };
    this.#components.onCommand(device, command);
    try {
      await this.#components.devices.operate(device, command, this.actor);
      return true;
    } catch (error) {
      this.#components.onCommand(device, undefined);
      const problem = refusalReason(this.#components, device, command.waitsFor);
      if (problem === undefined)
        this.#fail(failureText(`set ${this.#components.devices.nameOf(device)}`, error));
      else if (!isOff(given.value)) this.#noteRefusal(device, command, problem);
      return false;
    }
  }

  /** The output's state shows the obstacle while that lasts, but not that a programme has run without one of its steps. */
  #noteRefusal(device: string, { isShared = false }: DeviceCommand, problem: string): void {
    const { devices, onOutcome } = this.#components;
    const { spec } = this.#record;
    // A sequence's device reports the outcome as a problem of its own.
    const isProgramme = spec.kind !== "sequence" && isShared && outputsOf(spec).length > 1;
    if (isProgramme && devices.stateOf(device).status !== "stopped")
      this.failure = `A step was refused: ${problem}`;
    onOutcome("failed", problem);
  }

  /** Works out an action's formulas. If one is unknown, it records the failure and returns undefined. */
  #commandOf(action: Omit<ActionOf<"set">, "type">): DeviceCommand | undefined {
    const { device, value: given } = action;
    const value =
      typeof given === "number" || isCommandWord(given)
        ? given
        : this.#components.formulas?.valueOf(given, device);
    const forSeconds = action.forSeconds === undefined ? undefined : this.secondsOf(action.forSeconds);
    if (value === undefined || (action.forSeconds !== undefined && forSeconds === undefined)) {
      const problem =
        value === undefined
          ? `the value of ${mapFormula(String(given), this.#components.devices.nameOf)} is unknown`
          : noDuration(`${action.forSeconds}`);
      this.#fail(`Could not set ${this.#components.devices.nameOf(device)}: ${problem}`);
      return undefined;
    }
    // A fade of unknown length is left out, because the value may be an "off".
    const overSeconds = Math.min(this.secondsOf(action.overSeconds ?? 0) ?? 0, forSeconds ?? Infinity);
    // A formula that comes out as zero means off, and not a pause after which the output comes back.
    const isPlainOff = value === 0 && given !== 0 && !holdsValue(this.#components.devices, device);
    return {
      value,
      forSeconds: isPlainOff ? undefined : forSeconds,
      ...(overSeconds > 0 && { overSeconds }),
    };
  }

  #maySend(step: ActionOf<"alert" | "job">, { isThrottled = false }: Occasion): boolean {
    const { clock, guard } = this.#components;
    return step.type === "alert" && step.severity === "critical"
      ? guard.allowsCriticalAlert(clock.monotonic())
      : !isThrottled;
  }

  /** A restart or a returning link can fire a rule, but must not surprise anyone with a movement. A pulse may open a gate. */
  #mayRun({ device, value }: ActionOf<"set">, { isFromRestart, onset = "live" }: Occasion): boolean {
    const { devices, onOutcome } = this.#components;
    const { cover, momentary } = devices.get(device) ?? {};
    const isSurprise =
      cover === undefined
        ? momentary === true && isFromRestart === true && !isOff(value)
        : value !== "stop" && !mayMove(cover, onset);
    if (!isSurprise) return true;
    const verb = cover === undefined ? "pulse" : "move";
    onOutcome(
      "skipped",
      `It did not ${verb} ${this.#components.devices.nameOf(device)}, because it did not see its trigger happen`,
    );
    return false;
  }

  /** In a later turn of the event loop, so that a job or an alert cannot delay an output. */
  #sendSoon(action: ActionOf<"alert" | "job">, detail: string | undefined): void {
    this.#components.clock.setTimer(() => this.#send(action, detail), 0);
  }

  #send(action: ActionOf<"alert" | "job">, detail: string | undefined): void {
    const { alerts, formulas } = this.#components;
    const { spec } = this.#record;
    if (action.type === "job") {
      void this.#runJob(action.job);
      return;
    }
    const fill = (template: string): string => formulas?.fill(template) ?? template;
    const text = [action.text && fill(action.text), detail].filter(Boolean).join("\n");
    this.#attempt(
      "send the alert",
      alerts.send({
        severity: action.severity,
        title: fill(action.title).slice(0, 120),
        text,
        page: alertPage(spec.name),
      }),
    );
  }

  async #runJob(job: string): Promise<void> {
    const { caughtUp, grantOfTemplate, jobs, onVerdict } = this.#components;
    // Right after a start, the rule may yet turn out to come from an old card.
    await caughtUp;
    if (this.#record.isOutdated === true) return;
    try {
      const { template } = this.#record;
      const grant = template === undefined ? grantsIn(this.#record)[job] : await grantOfTemplate?.(template);
      await jobs.run(job, grant ?? "");
      onVerdict(`job ${job}`, undefined);
    } catch (error) {
      this.#fail(failureText(`run the job ${job}`, error));
      if (!(error instanceof MeshError && PASSING_ERRORS.includes(error.code)))
        onVerdict(`job ${job}`, this.failure);
    }
  }

  async #takeDown(action: PowerAction, occasion: Occasion): Promise<void> {
    if (this.#powerSteps.has(action)) return;
    const { onVerdict } = this.#components;
    const stop = new AbortController();
    const failures: string[] = [];
    const onFailure = (reason: string): void => {
      failures.push(reason);
      this.#fail(failures.join(". "));
      onVerdict(action.type, reason);
    };
    const delays = new Set<string>();
    const onWait = (reason: string | undefined): void => {
      this.delay = reason?.slice(0, 300);
      if (reason === undefined || delays.has(reason)) return;
      delays.add(reason);
      this.#components.onOutcome("delayed", reason);
    };
    this.#powerSteps.set(action, stop);
    try {
      const { runPowerStep } = await import("./power-step.ts");
      await runPowerStep(this.#components, {
        action,
        occasion,
        record: this.#record,
        signal: stop.signal,
        onWait,
        onFailure,
      });
      if (failures.length === 0 && !stop.signal.aborted) onVerdict(action.type, undefined);
    } catch (error) {
      onFailure(failureText("take nodes down", error));
    }
    this.#powerSteps.delete(action);
  }

  #attempt(what: string, work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#fail(failureText(what, error)));
  }

  #fail(failure: string): void {
    this.failure = failure;
    this.#components.onOutcome("failed", failure);
  }
}

function failureText(what: string, error: unknown): string {
  const hasLapsed = error instanceof MeshError && error.code === "UNAUTHENTICATED";
  const advice = hasLapsed ? ". Save the rule again, or run pictl security signatures renew" : "";
  return `Could not ${what}: ${errorMessage(error)}${advice}`;
}
