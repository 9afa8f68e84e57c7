import type { DeviceCommand, DeviceState } from "@pi-controller/device-model";
import { Deadline } from "@pi-controller/device-model/snapshot";
import type { Unsubscribe } from "@pi-controller/runtime";
import { DAY_MS } from "@pi-controller/schema";
import { type Action, type ActionOf, isOff } from "../contract/index.ts";
import { noDuration } from "./action-runner.ts";
import { Effects, endOf, wasSetByOthers, wasTakenOver } from "./effects.ts";
import { Interruption, OLD_CARD, RESTARTED, STOPPED } from "./interruption.ts";
import type { Past } from "./past.ts";
import { canFinishAlone, isStillPaused, type Paused, pausedBy, pausedIn } from "./pauses.ts";
import type { RuleComponents } from "./running-rule.ts";
import { holdsValue, offTimesOf, Sequence, type Step, type Wait } from "./sequence.ts";
import { listOrNone, type Progress, type RuleSnapshot } from "./snapshot.ts";

/** Without a wait, a shorter timed command is not worth a write to the card: it is over before a Pi has booted. */
const MIN_TIMED_MS = 60_000;

export interface SequenceComponents extends RuleComponents {
  /** An interrupted sequence has not set these devices back. The list may be empty. */
  readonly onLeftOff: (paused: readonly Paused[], cause: string) => void;
  /** An outage has ended a run, and people have to be told. */
  readonly onDropped: (cause: string) => void;
}

interface Components extends SequenceComponents {
  readonly rule: string;
  readonly secondsOf: (duration: number | string) => number | undefined;
  /** Replaces the call of `abort` for a run that cannot go on. */
  readonly onStuck?: (cause: string) => void;
  /** An interrupted run is about to go on, or is over but for its pause. */
  readonly onDecided?: (goesOn: boolean) => void;
  readonly run: (steps: readonly Step[]) => void;
  /** Resolves to whether the device has accepted it. */
  readonly set: (action: Omit<ActionOf<"set">, "type">) => Promise<boolean>;
}

interface ResumeOptions {
  /** Whether all outputs were kept. Otherwise the next action might start a pump whose valve has closed. */
  readonly isKept: boolean;
  /** Whether more than a pause may go on after the outputs have gone safe. */
  readonly mayResume: boolean;
}

/** A sequence that outlasts a short outage. After any other interruption, its outputs go off, and a pause is finished or reported. */
export class DurableSequence {
  readonly #components: Components;
  readonly #actions: readonly Action[];
  readonly #sequence: Sequence;
  readonly #effects: Effects;
  #interruption: Interruption | undefined;
  /** Set while the sequence only finishes a pause: the devices to set back, and the latest wait. */
  #finishing: { readonly devices: readonly string[]; readonly wait: Wait } | undefined;
  /** When the latest actions ran, in ms since 1970 and on the monotonic clock. */
  #stepped = { wallMs: 0, wasTimeKnown: false, atMs: 0 };
  /** The run's effects may lack commands: it began during a stop, or under a peer that did not pass them on. */
  #lacksEffects = false;
  /** Outputs that were told to go off at the start. They cannot save that until they have their pins. */
  #goingOff: readonly string[] = [];
  /** When the remaining actions switch each output off, as the guard was last told. */
  #offTimes = new Map<string, Deadline>();
  #unobservePast: Unsubscribe | undefined;

  constructor(components: Components, actions: readonly Action[]) {
    this.#components = components;
    this.#actions = actions;
    this.#effects = new Effects(components, actions);
    this.#sequence = new Sequence(
      {
        ...components,
        run: (steps) => this.#runSteps(steps),
        switchOff: (device) => void components.set({ device, value: "off" }),
        onProgress: () => this.#noteWait(),
        onUnknownWait: (formula) => this.#giveUp(`It ended early, because ${noDuration(formula)}`),
      },
      actions,
    );
  }

  get isWaiting(): boolean {
    return this.#sequence.isWaiting || this.#interruption?.snapshot().paused !== undefined;
  }

  /** The current wait of a run that is not interrupted. */
  get wait(): Wait | undefined {
    return this.#finishing === undefined ? this.#sequence.wait : undefined;
  }

  /** Whether an interrupted run may yet go on: in this peer, or after the reboot that a stop may announce. */
  get outlook(): "undecided" | "after-reboot" | undefined {
    if (this.#interruption?.isWhole !== true) return undefined;
    return this.#interruption.isStopped ? "after-reboot" : "undecided";
  }

  /** Starts from the first action. */
  start(): void {
    const { devices } = this.#components;
    this.#forgetRun();
    this.#lacksEffects = this.#actions.some(
      (action) => action.type === "set" && devices.stateOf(action.device).status === "stopped",
    );
    this.#sequence.start();
  }

  snapshot(): Pick<RuleSnapshot, "pendingOff" | "progress"> {
    const { devices } = this.#components;
    this.#goingOff = this.#goingOff.filter((device) => devices.stateOf(device).status === "unknown");
    return { pendingOff: listOrNone([...this.#goingOff, ...this.pendingOff()]), progress: this.#progress() };
  }

  /** @returns whether it carries on without an interruption */
  resume(past: Past, { isKept, mayResume }: ResumeOptions): boolean {
    const { onOutcome, set } = this.#components;
    const { pendingOff = [], progress } = past.state;
    if (isKept && progress !== undefined && this.#isIntact(progress)) {
      this.#effects.reset(progress.effects);
      this.#lacksEffects = progress.effects === undefined;
      this.#adopt(progress, waitOf(progress));
      this.#extendLateOutputs();
      return true;
    }
    // Asked first, because its own "off" would hide that of a rule which has started earlier.
    const isOvertaken = this.#actions.some(
      (each) => each.type === "set" && wasTakenOver(this.#components, each.device),
    );
    // What was switched on before a crash may come back with `afterRestart: last`, or may be virtual.
    this.#goingOff = [...new Set([...pendingOff, ...timedOutputsOf(progress, this.#actions)])];
    for (const device of this.#goingOff) void set({ device, value: "off" });
    if (pendingOff.length > 0 || progress?.next !== undefined) onOutcome("interrupted", RESTARTED);
    if (progress === undefined) return false;
    this.#interrupt(mayResume && !isOvertaken ? progress : { ...progress, effects: undefined }, past);
    this.#unobservePast = past.observe(() => {
      if (past.isFromOldCard) this.#giveUp(OLD_CARD);
    });
    return false;
  }

  /** See `Sequence.catchUp`. */
  catchUp(): void {
    this.#sequence.catchUp();
  }

  /** See `Effects.note`. */
  noteCommand(device: string, command: DeviceCommand | undefined): void {
    this.#effects.note(device, command);
  }

  /** See `Effects.observe`. */
  noteState(output: string, state: DeviceState): void {
    this.#effects.observe(output, state, this.#offTimes.get(output));
  }

  /** Leaves the remaining actions to the next peer, and their deadlines to the guard. */
  leave(): void {
    this.#sequence.abort([]);
  }

  /** The outputs that the remaining actions would switch off. */
  pendingOff(): string[] {
    return this.wait === undefined ? [] : this.#sequence.pendingOff();
  }

  /** See `Interruption.reduceToPause`. */
  reduceToPause(): void {
    this.#interruption?.reduceToPause();
  }

  /** Drops the remaining actions for good. @param goingOff the outputs to switch off, if it is waiting */
  abort(cause: string, goingOff = this.pendingOff()): void {
    const wasInterrupted = this.#interruption !== undefined;
    this.#report(this.#paused(), cause, goingOff);
    this.#drop(cause, goingOff);
    if (wasInterrupted) this.#components.onDecided?.(false);
  }

  /** One of the rule's outputs is stopped, for an emergency or a planned reboot. */
  noteStop(): void {
    const progress = this.#progress();
    if (progress === undefined || this.#interruption?.isStopped === true) return;
    const wasInterrupted = this.#interruption !== undefined;
    this.#drop(STOPPED, this.pendingOff());
    this.#interrupt(progress);
    if (wasInterrupted) this.#components.onDecided?.(false);
  }

  #progress(): Progress | undefined {
    if (this.#interruption !== undefined) return this.#interruption.snapshot();
    const { wait } = this.#sequence;
    if (wait === undefined && !this.#hasTimedEffects()) return undefined;
    const position = wait && { next: wait.next, devices: this.#finishing?.devices };
    const paused = pausedBy(this.#components.devices, this.#actions, position).map(({ device }) => device);
    const { wallMs: startedAtMs, wasTimeKnown } = this.#stepped;
    const progress = { startedAtMs, wasTimeKnown, ...wait, paused: listOrNone(paused) };
    if (this.#finishing !== undefined) return { ...progress, isInterrupted: true };
    return { ...progress, effects: this.#isRepeatable() ? this.#effects.list() : undefined };
  }

  #hasTimedEffects(): boolean {
    const endMs = endOf(this.#effects.list());
    const hasWaits = this.#actions.some(({ type }) => type === "wait");
    return (
      endMs > this.#components.clock.monotonic() && (hasWaits || endMs - this.#stepped.atMs >= MIN_TIMED_MS)
    );
  }

  /** A toggle depends on a state that is lost. An inner sequence may not resume, and leave a pump without its valves. */
  #isRepeatable(): boolean {
    const { devices } = this.#components;
    const sets = this.#actions.filter((action) => action.type === "set");
    const hasInner = sets.some(({ device }) => devices.get(device)?.kind === "sequence");
    if (this.#lacksEffects || (hasInner && this.#effects.list().length > 0)) return false;
    return sets.every(({ value }) => value !== "toggle");
  }

  /** It is not if the guard has meanwhile switched off an output that the next actions still need. */
  #isIntact(progress: Progress): boolean {
    const { clock, devices } = this.#components;
    const wait = waitOf(progress);
    if (progress.isInterrupted === true) return false;
    if (wait === undefined) return true;
    const offTimes = [...offTimesOf(devices, this.#actions, wait).values()];
    return offTimes.every(({ atMs }) => atMs === wait.due.atMs || atMs > clock.monotonic());
  }

  /** A kept output has inherited the guard's deadline. After an overdue wait, that would close a valve before its pump stops. */
  #extendLateOutputs(): void {
    const { due } = this.wait ?? {};
    if (due?.leftMs(this.#components.clock) !== 0) return;
    this.#effects.renew([...this.#offTimes].flatMap(([device, { atMs }]) => (atMs > due.atMs ? device : [])));
  }

  /**
   * A pause has to end after any number of outages, so it goes by the wall clock. If that was not confirmed it starts again,
   * because it may be what protects a compressor.
   *
   * @param sinceMs the latest that it can have begun, on the monotonic clock
   */
  #pauseOf({ next = 0, startedAtMs, wasTimeKnown }: Progress, sinceMs: number): Wait | undefined {
    const { clock, now } = this.#components;
    const lengthMs = this.#waitMsBefore(next);
    const beganMs = wasTimeKnown === true ? clock.monotonic() - (now() - startedAtMs) : sinceMs;
    return lengthMs === undefined
      ? undefined
      : { next, due: new Deadline(Math.min(sinceMs, beganMs) + lengthMs) };
  }

  #waitMsBefore(next: number): number | undefined {
    const wait = this.#actions[next - 1];
    const seconds = wait?.type === "wait" ? this.#components.secondsOf(wait.forSeconds) : undefined;
    return seconds === undefined ? undefined : seconds * 1_000;
  }

  #adopt({ startedAtMs, wasTimeKnown = false }: Progress, wait: Wait | undefined): void {
    this.#stepped = { wallMs: startedAtMs, wasTimeKnown, atMs: -Infinity };
    if (wait !== undefined) this.#sequence.resume(wait);
    this.#noteWait();
  }

  #interrupt(progress: Progress, past?: Past): void {
    const sinceMs = this.#components.clock.monotonic();
    const parts = {
      ...this.#components,
      actions: this.#actions,
      onContinue: (rest: Progress) =>
        rest.effects === undefined ? this.#finishPause(rest, sinceMs) : this.#goOn(rest),
      onDrop: (cause: string) => this.abort(cause),
      onCutShort: () => this.#reportDropped(progress),
      onOverdue: (cause: string) => {
        this.#report(this.#paused(), cause);
        this.#components.onDecided?.(false);
      },
    };
    this.#interruption = new Interruption(parts, progress, past);
    this.#interruption.start();
  }

  #goOn(progress: Progress): void {
    const { clock, onDecided, onOutcome } = this.#components;
    const wait = waitOf(progress);
    this.#endInterruption();
    const readyMs = clock.monotonic() + this.#effects.restore(progress.effects ?? [], wait);
    this.#adopt(progress, wait && { ...wait, due: new Deadline(Math.max(wait.due.atMs, readyMs)) });
    onOutcome("fired", "It carried on after its node restarted");
    onDecided?.(true);
    this.catchUp();
  }

  /** Lets the sequence run on with only the actions that set its paused devices back. */
  #finishPause(progress: Progress, sinceMs: number): void {
    const { devices, onDecided } = this.#components;
    const { paused = [] } = progress;
    const wait = this.#pauseOf(progress, sinceMs);
    if (wait === undefined || !canFinishAlone(devices, this.#actions, { next: wait.next, paused })) {
      this.abort(wait === undefined ? "Its node restarted, perhaps before the last action" : RESTARTED);
      return;
    }
    this.#endInterruption();
    this.#finishing = { devices: paused, wait };
    this.#adopt(progress, wait);
    onDecided?.(false);
    this.catchUp();
  }

  #runSteps(steps: readonly Step[]): void {
    const { clock, now, run, trust } = this.#components;
    const waitedMs = now() - this.#stepped.wallMs;
    this.#stepped = { wallMs: now(), wasTimeKnown: trust.clock.isKnown(), atMs: clock.monotonic() };
    if (this.#finishing === undefined) run(steps);
    else this.#setBack(steps, { ...this.#finishing.wait, devices: this.#finishing.devices, waitedMs });
  }

  /** One device that has to stay off ends the pause for all, since the others may depend on that one. */
  #setBack(steps: readonly Step[], ended: EndedWait): void {
    const { devices, set } = this.#components;
    const paused = pausedBy(devices, this.#actions, ended);
    const [obstacle] = paused.flatMap(({ device }) => this.#obstacleOf(device, ended) ?? []);
    if (obstacle !== undefined) {
      this.#report(paused, obstacle);
      this.#drop(obstacle, []);
      return;
    }
    const wanted = paused.filter(({ device }) => !wasSetByOthers(this.#components, device, ended.due.atMs));
    for (const step of steps.filter((each) => each.type === "set")) {
      const own = wanted.filter(({ device }) => device === step.device);
      if (own.length > 0) void set(step).then((isDone) => isDone || this.#report(own, RESTARTED));
    }
    this.#finishing = { devices: wanted.map(({ device }) => device), wait: this.#sequence.wait ?? ended };
    if (this.#paused().length === 0) this.#drop(RESTARTED, []);
  }

  /** Why a paused output has to stay off. Thermostats and numbers are always set back. */
  #obstacleOf(device: string, { due, next, waitedMs }: EndedWait): string | undefined {
    const { devices } = this.#components;
    if (holdsValue(devices, device)) return undefined;
    if (waitedMs - (this.#waitMsBefore(next) ?? 0) > DAY_MS)
      return "Its node restarted, and the last action is more than a day late";
    const isKeptOff =
      wasSetByOthers(this.#components, device, due.atMs) &&
      isStillPaused({ device, value: "off" }, devices.stateOf(device));
    return isKeptOff
      ? `Its node restarted, and a later command has switched ${devices.nameOf(device)} off`
      : undefined;
  }

  #paused(): Paused[] {
    return pausedIn(this.#components.devices, this.#actions, this.#progress());
  }

  #report(paused: readonly Paused[], cause: string, goingOff: readonly string[] = []): void {
    const { devices, onLeftOff } = this.#components;
    const isLeft = (each: Paused): boolean =>
      goingOff.includes(each.device) || isStillPaused(each, devices.stateOf(each.device));
    onLeftOff(paused.filter(isLeft), cause);
  }

  /** A light is not worth an alert. Nor is a harmless timed command, which may have been over before a power cut. */
  #reportDropped({ next }: Progress): void {
    const { devices, onDropped } = this.#components;
    const steps = this.#actions.filter((action) => action.type !== "wait");
    const started = steps.flatMap((step) => (step.type === "set" && !isOff(step.value) ? step.device : []));
    if (steps.every((step) => step.type === "set" && devices.get(step.device)?.class === "light")) return;
    if (next !== undefined || devices.handOver.classOf(started) === "hazardous") onDropped(RESTARTED);
  }

  #giveUp(cause: string): void {
    const { onStuck, set } = this.#components;
    const resumed = cause === OLD_CARD ? this.#effects.list().filter(({ value }) => !isOff(value)) : [];
    for (const { device } of resumed) void set({ device, value: "off" });
    onStuck?.(cause);
    this.abort(cause);
  }

  #drop(cause: string, goingOff: readonly string[]): void {
    this.#forgetRun();
    this.#components.onProgress();
    if (!this.#sequence.isWaiting) return;
    this.#sequence.abort(goingOff);
    this.#noteWait();
    this.#components.onOutcome("interrupted", cause);
  }

  #forgetRun(): void {
    if (this.#finishing !== undefined) this.#sequence.abort([]);
    this.#finishing = undefined;
    this.#endInterruption();
    this.#effects.reset();
    this.#unobservePast?.();
    this.#unobservePast = undefined;
  }

  #endInterruption(): void {
    this.#interruption?.end();
    this.#interruption = undefined;
  }

  /** Tells the output guard when each output goes off, so that a crash cannot leave one on for longer. */
  #noteWait(): void {
    const { devices, onProgress, rule } = this.#components;
    const before = this.#offTimes;
    this.#offTimes = this.wait === undefined ? new Map() : offTimesOf(devices, this.#actions, this.wait);
    for (const device of new Set([...before.keys(), ...this.#offTimes.keys()]))
      devices.handOver.expectOff(device, rule, this.#offTimes.get(device));
    onProgress();
  }
}

interface EndedWait extends Wait {
  /** The devices that were paused during it. */
  readonly devices: readonly string[];
  /** By the wall clock, so including any outage. */
  readonly waitedMs: number;
}

/**
 * With `afterRestart: last` these would resume by themselves, even if the rest of their run does not. An end that the actions
 * have not given, such as that of a thermostat's override, is no reason to switch off.
 */
function timedOutputsOf(progress: Progress | undefined, actions: readonly Action[]): string[] {
  const effects = progress?.next === undefined ? [] : (progress.effects ?? []);
  const timed = actions.flatMap((each) =>
    each.type === "set" && each.forSeconds !== undefined ? each.device : [],
  );
  return effects.flatMap(({ device, until, value }) =>
    until === undefined || isOff(value) || !timed.includes(device) ? [] : device,
  );
}

function waitOf({ due, next }: Progress): Wait | undefined {
  return next === undefined ? undefined : due && { next, due };
}
