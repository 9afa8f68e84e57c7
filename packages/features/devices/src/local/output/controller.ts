import type { Actor, DeviceCommand, DeviceState } from "@pi-controller/device-model";
import type { TripCause } from "@pi-controller/hardware";
import type { GpioChange } from "@pi-controller/hardware/schemas";
import { abortable, SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { settingDefaults } from "../../contract/index.ts";
import type { Demands } from "../../demands.ts";
import type { HandOver } from "../../hand-over.ts";
import type { DevicesContext, DevicesPorts } from "../../ports.ts";
import type { DeviceRecord } from "../../records.ts";
import { UNKNOWN } from "../../states.ts";
import {
  type Controller,
  type Driver,
  type DriverComponents,
  type OutputStart,
  timestamp,
} from "../driver.ts";
import type { HeldPin } from "../reservations.ts";
import { isOn, restingValue } from "../signals.ts";
import {
  type Command,
  type Decision,
  deadlineOf,
  decide,
  describeCommand,
  type Facts,
  overrideEndOf,
} from "./decision.ts";
import { GuardedOutput } from "./guarded-output.ts";
import { Intent } from "./intent.ts";
import type { Interlock, InterlockMember, InterlockStatus, Interlocks } from "./interlocks.ts";
import { OutputPin } from "./output-pin.ts";
import { Passes } from "./passes.ts";
import { fullValue, maxOnMsOf, moved, onValueOf, type Position, targetOf } from "./position.ts";
import { afterRestartOf, PositionRestorer, PositionSaver } from "./restart.ts";
import { fingerprintOf, type Outcome, stateOf } from "./state.ts";

export interface ControllerComponents
  extends Omit<DriverComponents, "record">,
    Pick<DevicesContext, "random" | "trust">,
    Pick<DevicesPorts, "rulesStarted"> {
  readonly demands: Pick<Demands, "follow">;
  readonly handOver: HandOver;
  readonly interlocks: Interlocks;
}

/** How often a stopped or failed output tries to write its resting value, which tells it when it works again. */
const RETRY_MS = 1_000;
/** A command is answered after an interlock's dead time if that ends this soon, and otherwise at once. */
const MAX_ANSWER_DELAY_MS = 3_000;

/**
 * The only writer of a switch, dimmer or servo. Commands and demands change what holds; the controller then computes the value
 * and writes it, so changes in one turn of the event loop reach the pin as one. The pin changes before anything is saved.
 */
export class OutputController implements Controller {
  readonly #components: ControllerComponents;
  readonly #intent: Intent;
  readonly #pin: OutputPin;
  readonly #guard: GuardedOutput;
  readonly #saver: PositionSaver;
  readonly #restorer: PositionRestorer;
  readonly #passes: Passes;
  readonly #timer: SingleTimer;
  #record: DeviceRecord;
  #interlock: { readonly group: Interlock; readonly member: InterlockMember } | undefined;
  #unfollow: Unsubscribe | undefined;
  #state: DeviceState = UNKNOWN;
  /** Whether a person has operated it in this run. */
  #wasOperated = false;
  /** Whether it is stopped because the peer has stalled. */
  #hasStalled = false;
  /** Fingerprints of what was last reported, and of what the interlock was last told. */
  readonly #last = { reported: "", interlock: "" };

  constructor(components: ControllerComponents, record: DeviceRecord) {
    const parts = { ...components, record: () => this.#record };
    this.#components = components;
    this.#record = record;
    this.#pin = new OutputPin(parts);
    this.#intent = new Intent({
      ...parts,
      onValue: () => onValueOf(this.#record, this.#pin.position),
      claim: (by) => {
        if (!this.#isHeld) this.#interlock?.group.claim(this.#interlock.member, by);
      },
    });
    this.#guard = new GuardedOutput({ ...parts, intent: this.#intent, pin: this.#pin });
    this.#saver = new PositionSaver(components, record);
    this.#restorer = new PositionRestorer(components, (position) => this.#resume(position));
    this.#passes = new Passes(components, () => this.#pass());
    this.#timer = new SingleTimer(components.clock, () => this.#passes.request());
  }

  /** Takes the device's settings, and from then on the commands and demands of rules. Call it while no driver runs. */
  configure(record: DeviceRecord, start: OutputStart): void {
    const { clock, demands } = this.#components;
    this.#leaveInterlock();
    this.#record = record;
    // A restart counts as a state change. That needs no stored time, and is correct when the clock starts in 1970.
    if (start === "restart") this.#pin.switchedMs = clock.monotonic();
    if (start === "restart") this.#guard.register();
    if (start === "off" && this.#unfollow !== undefined) {
      this.#pin.reset({ type: "user" });
      this.#intent.commands.interrupt(this.#resting({ type: "user" }, "default", "its wiring was changed"));
    }
    this.#joinInterlock();
    this.#unfollow ??= demands.follow(record.name, (rule, demand) => {
      this.#intent.setDemand(rule, demand);
      this.#passes.request();
    });
  }

  /** Controls a reserved pin from the driver's start until its stop, which leaves the pin as it is. */
  driverFor(held: HeldPin, start: OutputStart, signal: AbortSignal): Driver {
    return {
      start: async () => {
        await abortable(this.#components.handOver.settled(), signal);
        if (start === "restart") await this.#restore(held, signal);
        this.#pin.held = held;
        this.#pin.isInSync = false;
        this.#last.reported = "";
        this.#saver.reset();
        await this.#passes.run();
        await this.#saver.saved;
      },
      stop: async () => {
        this.#restorer.cancel();
        this.#pin.held = undefined;
        await this.#passes.run();
        this.#timer.cancel();
      },
      onPinChange: (change) => this.#onPinChange(change),
      onTrip: (cause) => this.#onTrip(cause),
    };
  }

  /** Whether it may be on, so that the other outputs of an interlock have to stay off. */
  get holdsInterlock(): boolean {
    return this.#interlock !== undefined && this.#pin.isEnergized;
  }

  /** The device could not get its pin, or has lost it. That counts as off, unless the pin had already failed to go off. */
  fail(error: unknown): void {
    if (this.#pin.outage?.status !== "failed") this.#pin.noteOff();
    this.#pin.setOutage(error);
    this.#interrupt();
    this.#wakeInterlock();
  }

  /** For a device that is deleted, or is no longer this kind of output. Call it after its pin was released. */
  close(): void {
    if (!this.#components.shutdown.aborted) this.#guard.forget();
    this.#unfollow?.();
    this.#leaveInterlock();
  }

  /**
   * Resolves once the command has reached the pin and, if a restart needs it, the disk. While the output has no pin or is
   * stopped, a person's command is refused, because a late one would be a surprise. A rule's still counts; see `Commands`.
   *
   * @throws MeshError INVALID_ARGUMENT; FAILED_PRECONDITION during an emergency stop, if an interlocked output does not go off,
   *   or to a rule that would switch on an output that is held after an old card; UNAVAILABLE; the hardware's errors
   */
  async operate(request: DeviceCommand, actor: Actor): Promise<DeviceState> {
    if (actor.type === "rule" && this.#isHeld) {
      if (targetOf(this.#record, request, this.#pin.position) === 0) return this.#state;
      throw new MeshError("FAILED_PRECONDITION", `${this.#record.name} stays off: ${this.#hold()?.text}`);
    }
    if (actor.type !== "rule" && (this.#pin.held === undefined || this.#pin.outage !== undefined)) {
      targetOf(this.#record, request, this.#pin.position);
      // A stop may have been cleared since the last attempt.
      await this.#passes.run();
      this.#demandWritable();
    }
    const released = actor.type === "rule" ? undefined : this.#noteOperation(request);
    const command = this.#give(request, actor);
    await this.#passes.run();
    while (this.#isAboutToApply(command)) await this.#passes.nextEnd();
    if (this.#pin.outage !== undefined) throw this.#pin.outage.error;
    if (actor.type !== "rule" && !command.isApplied) this.#demandWritable();
    const stuck = this.#facts().interlock?.energized;
    if (isOn(command) && !command.isApplied && stuck?.isStuck === true) {
      const message = `${this.#record.name} stays off: it is interlocked with ${stuck.name}, which did not switch off`;
      throw new MeshError("FAILED_PRECONDITION", message, { manual: "guides/devices#interlocks" });
    }
    const state = this.#state;
    await Promise.all([this.#saver.saved, released]);
    return state;
  }

  /** See `DeviceDirectory.catchUpOnOff`. */
  catchUpOnOff(dueAtMs: number, actor: Actor): void {
    this.#intent.catchUpOnOff(dueAtMs, actor);
    this.#passes.request();
  }

  /**
   * Drops the value that `afterRestart: last` takes from a card that may be old. It does nothing once a person has operated
   * the output. The caller has to save the states.
   *
   * @param options.hold also keep it off until a person does
   */
  distrustCard({ hold }: { readonly hold: boolean }): void {
    if (this.#wasOperated) return;
    this.#restorer.cancel();
    const { saved } = this.#components;
    const { id, settings } = this.#record;
    const { output, ...others } = saved.get(id);
    if (this.#afterRestart === "last" && output !== undefined && output.value !== restingValue(settings)) {
      saved.set(id, others);
      this.#saver.reset();
      this.#intent.forgetRestored(this.#restAfterCopy());
    }
    if (hold) saved.set(id, { ...saved.get(id), isHeld: true });
    this.#passes.request();
  }

  /** A person's valid command ends a hold. @returns resolves once that is saved */
  #noteOperation(request: DeviceCommand): Promise<void> | undefined {
    const { saved } = this.#components;
    targetOf(this.#record, request, this.#pin.position);
    this.#wasOperated = true;
    const { isHeld, ...others } = saved.get(this.#record.id);
    if (isHeld === undefined) return undefined;
    saved.set(this.#record.id, others);
    return saved.saveNow();
  }

  get #isHeld(): boolean {
    return this.#components.saved.get(this.#record.id).isHeld === true;
  }

  #restAfterCopy(): Decision {
    return this.#resting({ type: "restart" }, "restart", "its node started from a copy of its card");
  }

  #hold(): Decision | undefined {
    if (!this.#isHeld) return undefined;
    const text = "its node started from an old copy of its card, so someone must operate or edit it first";
    return { ...this.#resting({ type: "restart" }, "old-card", text), endsCommands: true };
  }

  #give(request: DeviceCommand, actor: Actor): Command {
    const { position } = this.#pin;
    const waiting = this.#intent.commands.current;
    // Two toggles in a row cancel out, even if the first has not reached the pin.
    const from = waiting?.isApplied === false ? { ...position, value: waiting.value } : position;
    const command = this.#intent.give(targetOf(this.#record, request, from), actor, {
      forMs: (request.forSeconds ?? Infinity) * 1_000,
      isRepeatable: request.value !== "toggle" && request.forSeconds === undefined,
    });
    // Callers such as Home Assistant expect a report even if nothing changes.
    this.#last.reported = "";
    if (this.#pin.outage === undefined) return command;
    if (this.#pin.held === undefined) this.#interrupt();
    // The stop may be the pause before a planned restart, which must not undo this.
    else if (!isOn(command) && this.#afterRestart === "last") this.#saver.saveOff({ ...position, value: 0 });
    return command;
  }

  #demandWritable(): void {
    const { outage, held } = this.#pin;
    if (held === undefined) {
      const problem = outage?.error.message ?? "it is starting";
      throw new MeshError("UNAVAILABLE", `${this.#record.name} is not ready: ${problem}`);
    }
    if (outage !== undefined) throw outage.error;
  }

  #isAboutToApply(command: Command): boolean {
    const { outage, held } = this.#pin;
    if (command.isApplied || held === undefined || outage !== undefined) return false;
    if (this.#intent.commands.current !== command) return false;
    const facts = this.#facts();
    return (facts.interlock?.deadUntilMs ?? 0) - facts.nowMs <= MAX_ANSWER_DELAY_MS;
  }

  async #restore(held: HeldPin, signal: AbortSignal): Promise<void> {
    const { reservations, rulesStarted } = this.#components;
    // Only the rules can tell whether a thermostat controls the output, or a time to switch it off was missed.
    if (this.#afterRestart !== "off" || this.#guard.isAdopted) await abortable(rulesStarted(), signal);
    if (this.#guard.isAdopted) {
      // A stop or the guard's deadline may have come while the rules started.
      if (held.isInherited() || this.#record.settings.virtual === true) return;
      this.#pin.reset({ type: "stop" });
      this.#interrupt();
      return;
    }
    const position = this.#restorer.begin(this.#record, await reservations.lastStopMs());
    const cause = isOn(position) ? ({ changedBy: { type: "restart" } } as const) : {};
    this.#pin.position = { ...position, ...cause, value: this.#pin.position.value, timedUntilMs: undefined };
    this.#intent.restore(position);
  }

  #resume(position: Position): void {
    if (this.#pin.outage !== undefined || isOn(this.#pin.position)) return;
    this.#intent.restore(position);
    this.#passes.request();
  }

  #onPinChange({ cause, fault }: GpioChange): void {
    if (cause !== "safe") return;
    if (fault === undefined) {
      // The next write finds out the real reason.
      this.#pin.setOutage(new MeshError("FAILED_PRECONDITION", "The output is stopped"));
      this.#pin.noteOff();
    } else {
      // An expander that is cut off from its bus keeps its relays on, so the interlock still holds.
      this.#pin.setOutage(new MeshError("UNAVAILABLE", fault));
    }
    this.#interrupt();
    this.#passes.request();
  }

  /** After a stall, the pin's owner also reports a stop. */
  #onTrip(cause: TripCause): void {
    this.#hasStalled = cause === "stall";
    this.#pin.isInSync = false;
    this.#passes.request();
  }

  #interrupt(): void {
    this.#restorer.cancel();
    const by = { type: "stop" } as const;
    const isFault = this.#pin.outage?.status === "failed";
    if (!isFault) this.#saver.reset();
    const text = isFault
      ? "it had a fault"
      : this.#hasStalled
        ? "its node stopped responding"
        : describeCommand(by).text;
    this.#intent.commands.interrupt(this.#resting(by, "stop", text));
  }

  async #pass(): Promise<void> {
    const { held } = this.#pin;
    if (held === undefined) return;
    const { clock } = this.#components;
    this.#intent.dropInherited();
    const { commands, thermostat } = this.#intent;
    commands.endOverrides((command) => overrideEndOf(command, thermostat) <= clock.monotonic());
    this.#intent.handOverToStanding(clock.monotonic());
    const facts = this.#facts();
    const decision = decide(facts);
    const { by, command, source, text, value } = decision;
    if (decision.endsCommands === true)
      commands.end(source === "old-card" ? this.#restAfterCopy() : { by, source, text, value }, isOn);
    if (source === "time-limit" && facts.position.onSinceMs + facts.maxOnMs <= facts.nowMs)
      this.#intent.expireStanding({ by, source, text, value });

    const isDue = !this.#pin.isInSync || value !== this.#pin.position.value;
    if (isDue) this.#guard.beforeWrite(held, facts, decision);
    const result = isDue ? await this.#pin.write(held, decision) : "written";
    if (result === "refused") this.#interrupt();
    else if (isDue) this.#hasStalled = false;
    if (result === "written" && command !== undefined) commands.markApplied(command, clock.monotonic());
    this.#finish(decision, result === "busy");
  }

  /** Reports and saves the result of a pass, and arranges the next one. */
  #finish(applied: Decision, isBusy: boolean): void {
    const { outage, position } = this.#pin;
    const facts = this.#facts();
    const next = decide(facts);
    const isSettled = next.value === position.value && next.endsCommands !== true;
    const deadlineMs = deadlineOf(facts);
    const nextMs =
      outage === undefined && !isBusy
        ? Math.min(next.untilMs ?? Infinity, deadlineMs)
        : facts.nowMs + RETRY_MS;
    if (nextMs === Infinity) this.#timer.cancel();
    else this.#timer.set(Math.max(0, Math.ceil(nextMs - facts.nowMs)));
    const isPending = next.value !== position.value || next.command?.isApplied === false;
    if (isPending && !isBusy) this.#passes.request();
    this.#guard.afterPass(facts);
    this.#wakeInterlock();
    // Outputs are also stopped for a planned restart, which they should survive. The time of the last stop reveals an emergency.
    if (this.#afterRestart !== "off" && outage?.status !== "stopped")
      this.#saver.update(this.#positionToRestore());
    const isAlone = facts.interlock?.isAlone === true;
    const warning = isAlone
      ? `No other output is in its interlock, ${this.#record.settings.interlock}`
      : undefined;
    if (!isBusy)
      this.#report({ outage, deadlineMs, decision: isSettled ? next : applied, position, warning });
  }

  #report(outcome: Outcome): void {
    const { clock, now, report } = this.#components;
    const fingerprint = fingerprintOf(outcome);
    if (fingerprint === this.#last.reported) return;
    this.#last.reported = fingerprint;
    this.#state = stateOf(this.#record, outcome, { monotonicMs: clock.monotonic(), wallMs: now() });
    report(this.#state);
  }

  /** Only a command is restored. A thermostat may be gone after the restart, so its output is saved as off. */
  #positionToRestore(): Position {
    const { commands, thermostat } = this.#intent;
    const { latest, rest } = commands;
    const { position } = this.#pin;
    if (thermostat !== undefined || latest === undefined) return { ...position, value: rest.value };
    const endMs = latest.sinceMs + latest.forMs;
    // The command may still be waiting for a dead time.
    const moment = { nowMs: latest.sinceMs, at: timestamp(latest.givenAtMs) };
    const commanded = moved(position, latest.value, latest.by, moment);
    const { onSinceMs } = latest.restores ?? commanded;
    return { ...commanded, onSinceMs, timedUntilMs: endMs === Infinity ? undefined : endMs };
  }

  get #afterRestart(): NonNullable<DeviceRecord["settings"]["afterRestart"]> {
    return afterRestartOf(this.#record.settings);
  }

  #facts(): Facts {
    const { outage, position, switchedMs } = this.#pin;
    const { commands, standing, thermostat } = this.#intent;
    return {
      nowMs: this.#components.clock.monotonic(),
      position,
      switchedMs,
      maxOnMs: maxOnMsOf(this.#record.settings),
      maxValue: fullValue(this.#record),
      // The hold comes first, because it outlasts a stop: nothing resumes when that is cleared.
      safety: this.#hold() ?? (outage && this.#resting({ type: "stop" }, "stop", "a safety stop is active")),
      interlock: this.#interlock?.group.factsFor(this.#interlock.member),
      command: commands.current,
      standing,
      thermostat,
      rest: commands.rest,
    };
  }

  #resting(by: Actor, source: Decision["source"], text: string): Decision {
    return { value: restingValue(this.#record.settings), by, source, text };
  }

  #joinInterlock(): void {
    const { name, settings } = this.#record;
    if (settings.interlock === undefined) return;
    const member: InterlockMember = {
      name,
      deadTimeMs: settings.deadTimeMs ?? settingDefaults.deadTimeMs,
      status: () => this.#interlockStatus(),
      yieldTo: (other, by) => {
        this.#intent.yieldTo(other, by);
        this.#passes.request();
      },
      wake: () => this.#passes.request(),
    };
    this.#interlock = { group: this.#components.interlocks.get(settings.interlock), member };
    this.#interlock.group.join(member);
  }

  #leaveInterlock(): void {
    this.#interlock?.group.leave(this.#interlock.member, this.#components.clock.monotonic());
    this.#interlock = undefined;
  }

  #interlockStatus(): InterlockStatus {
    const { outage, isEnergized, offSinceMs } = this.#pin;
    const command = this.#intent.commands.current;
    const commandedBy = command !== undefined && isOn(command) ? command.by : undefined;
    return { commandedBy, isEnergized, isFailed: outage?.status === "failed", offSinceMs };
  }

  #wakeInterlock(): void {
    if (this.#interlock === undefined) return;
    const fingerprint = JSON.stringify(this.#interlockStatus());
    if (fingerprint === this.#last.interlock) return;
    this.#last.interlock = fingerprint;
    this.#interlock.group.wakeOthers(this.#interlock.member);
  }
}
