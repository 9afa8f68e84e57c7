import type { Actor, DeviceCommand, DeviceState } from "@pi-controller/device-model";
import type { Deadline } from "@pi-controller/device-model/snapshot";
import type { TripCause } from "@pi-controller/hardware";
import type { GpioChange } from "@pi-controller/hardware/schemas";
import { abortable, SingleTimer, sleep, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Demands } from "../../demands.ts";
import type { HandOver } from "../../hand-over.ts";
import { unattendedWarningOf } from "../../kinds/unattended.ts";
import type { DevicesContext, DevicesPorts } from "../../ports.ts";
import type { DeviceRecord } from "../../records.ts";
import { UNKNOWN } from "../../states.ts";
import type { Controller, Driver, DriverComponents, OutputStart } from "../driver.ts";
import type { DeviceProtection } from "../protection/device-protection.ts";
import type { Protections } from "../protection/protections.ts";
import type { HeldPin, RemoteChange } from "../reservations.ts";
import { isOn, restingValue } from "../signals.ts";
import { Admission } from "./admission.ts";
import { Adoption } from "./adoption.ts";
import { CardHold } from "./card-hold.ts";
import {
  type Command,
  type Decision,
  decide,
  describeCommand,
  type Facts,
  isCutOff,
  nextDecisionMs,
  overrideEndOf,
  usedBeforePause,
} from "./decision.ts";
import { GuardedOutput } from "./guarded-output.ts";
import { followInputs } from "./inputs.ts";
import { canWaitOut, Intent } from "./intent.ts";
import { InterlockedOutput } from "./interlocked-output.ts";
import type { Interlocks } from "./interlocks.ts";
import { isEmergencyStop, OUTAGE_REASONS, OutputPin } from "./output-pin.ts";
import { Passes } from "./passes.ts";
import { fullValue, isPause, maxOnMsOf, onValueOf, type Position, targetOf } from "./position.ts";
import { PositionRestorer, PositionSaver, restBeforeStartMs } from "./restart.ts";
import { ResumedCommands } from "./resumed-commands.ts";
import type { OutputSnapshot } from "./snapshot.ts";
import { StandingRun } from "./standing-run.ts";
import { fingerprintOf, interlockWarningOf, type Outcome, outcomeOf, stateOf } from "./state.ts";

export interface ControllerComponents
  extends Omit<DriverComponents, "record">,
    Pick<DevicesContext, "random" | "trust">,
    Pick<DevicesPorts, "rulesStarted" | "ruleUses"> {
  readonly demands: Pick<Demands, "follow">;
  readonly handOver: HandOver;
  readonly interlocks: Interlocks;
  readonly protections: Pick<Protections, "of">;
}

/** How often a stopped or failed output tries to write its resting value, which tells it when it works again. */
const RETRY_MS = 1_000;

/**
 * The only writer of a switch, dimmer or servo. Commands and demands change what holds; the controller then computes the value
 * and writes it, so changes in one turn of the event loop reach the pin as one. The pin changes before anything is saved.
 */
export class OutputController implements Controller {
  readonly #components: ControllerComponents;
  readonly #intent: Intent;
  readonly #pin: OutputPin;
  readonly #protection: DeviceProtection;
  readonly #hold: CardHold;
  readonly #guard: GuardedOutput;
  readonly #admission: Admission;
  readonly #adoption: Adoption;
  readonly #saver: PositionSaver;
  readonly #restorer: PositionRestorer;
  readonly #resumed: ResumedCommands;
  readonly #standingRun: StandingRun;
  readonly #passes: Passes;
  readonly #timer: SingleTimer;
  #record: DeviceRecord;
  #interlock: InterlockedOutput | undefined;
  #unfollow: Unsubscribe | undefined;
  #state: DeviceState = UNKNOWN;
  /** Whether it is stopped because the peer has stalled. */
  #hasStalled = false;
  /** A fingerprint of the last report. */
  #reported = "";

  constructor(components: ControllerComponents, record: DeviceRecord) {
    const parts = { ...components, record: () => this.#record };
    this.#components = components;
    this.#record = record;
    this.#pin = new OutputPin(parts);
    this.#protection = components.protections.of(record);
    this.#hold = new CardHold(parts);
    this.#intent = new Intent({
      ...parts,
      onValue: () => onValueOf(this.#record, this.#pin.position),
      claim: (by) => {
        if (!this.#hold.isHeld) this.#interlock?.claim(by);
      },
    });
    const output = { ...parts, intent: this.#intent, pin: this.#pin, protection: this.#protection };
    this.#guard = new GuardedOutput(output);
    this.#adoption = new Adoption(output);
    this.#saver = new PositionSaver(components, record);
    this.#restorer = new PositionRestorer(components, (position) => this.#resume(position));
    const requestPass = (): void => this.#passes.request();
    const distrustCard = (): void => this.distrustCard({ hold: false });
    this.#resumed = new ResumedCommands({ ...output, adoption: this.#adoption, distrustCard, requestPass });
    this.#standingRun = new StandingRun({ ...output, requestPass });
    this.#passes = new Passes(components, () => this.#pass());
    this.#admission = new Admission({ ...output, passes: this.#passes, facts: () => this.#facts() });
    this.#timer = new SingleTimer(components.clock, requestPass);
  }

  /** Takes the device's settings, and from then on the commands and demands of rules. Call it while no driver runs. */
  configure(record: DeviceRecord, start: OutputStart): void {
    const { clock } = this.#components;
    this.#leaveInterlock();
    this.#record = record;
    // A restart, move or rename counts as a state change. That needs no stored time, and is correct when the clock starts in 1970.
    if (start === "restart" || record.formerPlaces) this.#pin.switchedMs = clock.monotonic();
    if (start === "restart") this.#guard.register();
    if (start === "off" && this.#unfollow !== undefined) {
      this.#pin.reset({ type: "user" });
      this.#intent.commands.interrupt(this.#resting({ type: "user" }, "default", "its wiring was changed"));
    }
    this.#adoption.begin(start);
    this.#joinInterlock();
    this.#protection.follow(() => {
      // The current pass may go on repeating an "on" for seconds.
      if (this.#protection.lockout?.state === "holds") this.#pin.held?.remote?.abandonOn();
      return this.#passes.run();
    });
    this.#unfollow ??= followInputs(this.#components, record.name, this.#intent, this.#passes);
  }

  /** Controls a reserved pin from the driver's start until its stop, which leaves the pin as it is. */
  driverFor(held: HeldPin, start: OutputStart, signal: AbortSignal): Driver {
    return {
      start: async () => {
        await abortable(this.#components.handOver.settled(), signal);
        // Only the rules can tell whether it is blocked, a thermostat controls it, or a time to switch it off was missed.
        const fallback =
          start === "restart" && !this.#guard.isAdopted ? this.#adoption.failSafeSoon(held) : undefined;
        await abortable(this.#components.rulesStarted(), signal).finally(() => fallback?.cancel());
        if (held.remote !== undefined) await abortable(held.remote.firstReport(), signal);
        // Lets virtual switches report first. A rule that reads one may keep the thermostat off.
        if (start === "restart" && this.#intent.thermostat !== undefined)
          await sleep(this.#components.clock, 0);
        if (start === "restart") await this.#restore(held);
        this.#pin.held = held;
        this.#pin.isInSync = false;
        this.#reported = "";
        this.#saver.reset();
        await this.#passes.run();
        await this.#saver.saved;
      },
      stop: async () => {
        this.#restorer.cancel();
        this.#resumed.stop();
        this.#pin.held = undefined;
        await this.#passes.run();
        this.#timer.cancel();
        this.#standingRun.stop();
      },
      caughtUp: () => this.#passes.caughtUp(),
      onPinChange: (change) => this.#onPinChange(change),
      onRemoteChange: (change) => this.#onRemoteChange(change),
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
    this.#interlock?.announce();
  }

  /** For a device that is deleted, or is no longer this kind of output. Call it after its pin was released. */
  close(): void {
    this.#unfollow?.();
    this.#leaveInterlock();
  }

  /**
   * Resolves once the command has reached the pin and, if a restart needs it, the disk. While the output has no pin or is
   * stopped, a person's command is refused, because a late one would be a surprise. A rule's still counts; see `Commands`.
   * A person's "off" passes an emergency stop.
   *
   * @throws MeshError INVALID_ARGUMENT; FAILED_PRECONDITION during an emergency stop, a block or a trip, if an interlocked
   *   output does not go off, or to a rule that would switch on an output that is held after an old card; UNAVAILABLE;
   *   the hardware's errors
   */
  async operate(request: DeviceCommand, actor: Actor): Promise<DeviceState> {
    if (this.#admission.isEarly(request, actor)) await this.#admission.awaitService();
    const target = targetOf(this.#record, request, this.#pin.position);
    if (actor.type === "rule" && this.#hold.isHeld) {
      if (target === 0) return this.#state;
      const name = this.#components.names.nameOf(this.#record.name);
      throw new MeshError("FAILED_PRECONDITION", `${name} stays off: ${this.#hold.decision()?.text}`);
    }
    if (actor.type !== "rule" && (this.#pin.held === undefined || this.#pin.outage !== undefined)) {
      // A stop may have been cleared since the last attempt.
      await this.#passes.run();
      // A block's own "off" may be what has failed.
      if (this.#pin.outage?.status === "failed") this.#admission.demandUnlocked(request, actor);
      this.#admission.demandWritable(target);
    }
    if (!canWaitOut(request, this.#protection)) this.#admission.demandUnlocked(request, actor);
    if (actor.type !== "rule" && target > 0) this.#pin.held?.remote?.demandReachable();
    const released = actor.type === "rule" ? undefined : this.#hold.release();
    const { held, position } = this.#pin;
    const command = this.#give(request, actor);
    await this.#passes.run();
    await this.#admission.outcomeOf(command, actor);
    held?.remote?.demandConfirmed(this.#admission.isPersonsStart(actor, position));
    const state = this.#state;
    await Promise.all([this.#saver.saved, this.#adoption.saved, released]);
    return state;
  }

  snapshot(): OutputSnapshot | undefined {
    if (this.#pin.held === undefined && !this.#guard.isAdopted) return undefined;
    return { ...this.#guard.snapshot(), ownLimitMs: this.#pin.ownLimitMs };
  }

  expectOff(rule: string, deadline: Deadline | undefined): void {
    this.#guard.expectOff(rule, deadline);
    this.#passes.request();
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
    if (this.#hold.wasOperated) return;
    this.#restorer.cancel();
    const { saved } = this.#components;
    const { id, settings } = this.#record;
    const { output, ...others } = saved.get(id);
    if (
      this.#adoption.afterRestart === "last" &&
      output !== undefined &&
      output.value !== restingValue(settings)
    ) {
      saved.set(id, others);
      this.#saver.reset();
      this.#intent.forgetRestored(this.#hold.rest());
      this.#adoption.begin("restart");
    }
    if (hold) this.#hold.begin();
    this.#passes.request();
  }

  #give(request: DeviceCommand, actor: Actor): Command {
    const { position } = this.#pin;
    const command = this.#intent.give(request, actor, this.#admission.nextPosition);
    // Callers such as Home Assistant expect a report even if nothing changes.
    this.#reported = "";
    if (this.#record.settings.mqtt ?? this.#record.settings.source) this.#pin.isInSync = false;
    if (actor.type !== "mqtt") this.#pin.held?.remote?.resendNextWrite();
    if (this.#pin.outage === undefined) return command;
    if (this.#pin.held === undefined) this.#interrupt();
    // The stop may be the pause before a planned restart, which must not undo this.
    else if (!isOn(command) && !isPause(request) && this.#adoption.afterRestart === "last")
      this.#saver.saveOff({ ...position, value: 0 });
    return command;
  }

  /** Carries on from the previous peer. */
  async #takeOver(held: HeldPin): Promise<void> {
    const facts = { ...this.#facts(), lockout: undefined };
    // A stop or the guard's deadline may have come while the rules started.
    if (!this.#resumed.continueRun(held) && this.#record.settings.virtual !== true) {
      this.#checkTimeLimit(facts);
      this.#pin.reset({ type: "stop" });
      this.#pin.usedMs = 0;
      this.#interrupt();
    } else if (this.#protection.lockout?.state === "starting") {
      // Lets this node's outputs report first. A block whose condition reads one would otherwise switch this one off.
      this.#report(held, facts, decide(facts));
      await sleep(this.#components.clock, 0);
    }
  }

  async #restore(held: HeldPin): Promise<void> {
    if (held.remote !== undefined) this.#resumed.recallOwnLimit(held.remote);
    if (this.#guard.isAdopted) return this.#takeOver(held);
    await abortable(this.#components.snapshots.inheritance.refresh(), this.#components.shutdown);
    const offForMs = this.#intent.thermostat ? 0 : restBeforeStartMs(this.#components, this.#record);
    if (held.remote === undefined) this.#pin.switchedMs = this.#components.clock.monotonic() - offForMs;
    const settings = this.#adoption.settingsForRestoring;
    const position = this.#restorer.begin({ ...this.#record, settings });
    const cause = isOn(position) ? ({ changedBy: { type: "restart" } } as const) : {};
    this.#pin.position = { ...position, ...cause, value: this.#pin.position.value, timedUntilMs: undefined };
    this.#intent.restore(position);
    this.#resumed.start();
    this.#standingRun.begin();
  }

  #resume(position: Position): void {
    if (this.#pin.outage !== undefined || isOn(this.#pin.position)) return;
    this.#intent.restore(position);
    this.#passes.request();
  }

  #onPinChange({ cause, fault }: GpioChange): void {
    if (cause !== "safe") return;
    this.#pin.interrupt(fault);
    // An expander that is cut off from its bus keeps its relays on, so the interlock still holds.
    if (fault === undefined) this.#pin.noteOff();
    this.#interrupt();
    this.#passes.request();
  }

  #onRemoteChange(change: RemoteChange): void {
    this.#retractOff();
    this.#pin.follow(change);
    if (change.type === "interrupted") this.#interrupt();
    // If the command is refused, the next write undoes the change.
    if (change.type === "operated" && this.#pin.outage === undefined)
      this.operate(change, { type: "mqtt" }).catch(() => undefined);
    this.#passes.request();
  }

  /** A pass can wait for a device on MQTT for seconds, and an outdated "off" must not be shown for that long. */
  #retractOff(): void {
    const remote = this.#pin.held?.remote;
    if (remote === undefined || Object.values(this.#state.values)[0] !== 0) return;
    // The pass reports a wanted "on", together with its cause.
    if (remote.reported === 0 || (remote.reported !== undefined && !remote.isDueOff)) return;
    this.#reported = "";
    this.#state = remote.shown(this.#state);
    this.#components.report(this.#state);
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
    const ofStop = this.#hasStalled ? "its node stopped responding" : describeCommand(by).text;
    const text = isFault ? OUTAGE_REASONS.failed : ofStop;
    this.#intent.commands.interrupt(this.#resting(by, "stop", text));
  }

  async #pass(): Promise<void> {
    const { held } = this.#pin;
    if (held === undefined) return;
    const { clock } = this.#components;
    // One instant for the whole pass, so that the limit cannot end a run without having been checked for a trip.
    const nowMs = clock.monotonic();
    this.#intent.dropInherited();
    const { commands, thermostat } = this.#intent;
    commands.endOverrides((command) => overrideEndOf(command, thermostat) <= nowMs);
    this.#intent.handOverToRules(nowMs);
    this.#standingRun.beforePass(nowMs);
    if (isOn(this.#pin.position)) this.#checkTimeLimit(this.#facts(nowMs));
    else this.#intent.endExpired(nowMs);
    if (held.remote !== undefined) this.#adoption.beforePass(held.remote, this.#facts(nowMs));
    this.#intent.applyProtection(this.#protection);
    const facts = this.#facts(nowMs);
    const decision = decide(facts);
    if (this.#adoption.isWaiting) return this.#report(held, facts, decision);
    const { by, command, source, text, value } = decision;
    if (decision.endsCommands === true)
      commands.end(source === "old-card" ? this.#hold.rest() : { by, source, text, value }, isOn);
    if (source === "time-limit" && facts.position.onSinceMs + facts.maxOnMs <= facts.nowMs)
      this.#intent.expireStanding({ by, source, text, value });

    const isDue = this.#pin.needsWrite(decision, facts);
    if (isDue) this.#guard.beforeWrite(held, facts, decision);
    const result = isDue ? await this.#pin.write(held, decision) : "written";
    if (result === "refused") this.#interrupt();
    else if (isDue) this.#hasStalled = false;
    if (result === "written" && command !== undefined) commands.markApplied(command, clock.monotonic());
    if (result !== "busy") this.#pin.usedMs = usedBeforePause(this.#pin.usedMs, facts, decision);
    this.#finish(held, decision, result === "busy");
  }

  #checkTimeLimit(facts: Facts): void {
    const { maxOnSeconds = Infinity } = this.#record.settings;
    // Reaching a limit that is set in the device itself is no trip.
    if (maxOnSeconds * 1_000 < this.#pin.ownLimitMs && isCutOff(facts)) this.#protection.onTimeLimit();
  }

  /**
   * Reports and saves the result of a pass, and arranges the next one.
   *
   * @param held the pin that the pass began with. The driver may have stopped while a device on MQTT was slow to confirm
   */
  #finish(held: HeldPin, applied: Decision, isBusy: boolean): void {
    const { outage, position } = this.#pin;
    const facts = this.#facts();
    const next = decide(facts);
    const isSettled = next.value === position.value && next.endsCommands !== true;
    const nextMs = outage === undefined && !isBusy ? nextDecisionMs(facts, next) : facts.nowMs + RETRY_MS;
    if (nextMs === Infinity) this.#timer.cancel();
    else this.#timer.set(Math.max(0, Math.ceil(nextMs - facts.nowMs)));
    const isPending = next.value !== position.value || next.command?.isApplied === false;
    if (isPending && !isBusy) this.#passes.request();
    this.#guard.afterPass(facts);
    if (held.remote !== undefined) this.#adoption.afterPass(held.remote, facts);
    this.#interlock?.announce();
    // Outputs are also stopped for a planned restart, which they should survive. The time of the last stop reveals an emergency.
    const isStopped = outage?.status === "stopped";
    if (!isStopped) this.#saver.update(this.#intent, this.#pin, this.#adoption.settingsForSaving);
    if (!isStopped) this.#standingRun.afterPass(facts.nowMs);
    if (!isStopped || isEmergencyStop(outage)) this.#adoption.leftOn.update(facts, isStopped);
    if (!isBusy) this.#report(held, facts, isSettled ? next : applied);
  }

  #report({ remote }: HeldPin, facts: Facts, decision: Decision): void {
    const { clock, now, report } = this.#components;
    const warning = interlockWarningOf(this.#record, facts) ?? this.#adoption.warningFor(facts);
    const outcome: Outcome = {
      ...outcomeOf(facts, decision),
      outage: this.#pin.outage,
      protection: this.#protection.view,
      warning: warning ?? unattendedWarningOf(this.#record.settings),
    };
    const own = stateOf(this.#record, outcome, { monotonicMs: clock.monotonic(), wallMs: now() });
    const shown = remote?.shown(own);
    const fingerprint = fingerprintOf(outcome, shown);
    if (fingerprint === this.#reported) return;
    this.#reported = fingerprint;
    this.#state = shown ?? own;
    report(this.#state);
  }

  #facts(nowMs = this.#components.clock.monotonic()): Facts {
    const { outage, position, switchedMs, usedMs } = this.#pin;
    const { commands, standing, thermostat } = this.#intent;
    return {
      names: this.#components.names,
      nowMs,
      position,
      switchedMs,
      restMs: this.#pin.restMs(thermostat?.minOffSeconds),
      maxOnMs: Math.min(maxOnMsOf(this.#record.settings), this.#pin.ownLimitMs) - usedMs,
      maxValue: fullValue(this.#record),
      // The hold comes first, because it outlasts a stop: nothing resumes when that is cleared.
      safety:
        this.#hold.decision() ??
        (outage && this.#resting({ type: "stop" }, "stop", OUTAGE_REASONS[outage.status])),
      lockout: this.#protection.lockout,
      interlock: this.#interlock?.facts(),
      pause: commands.pause,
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
    const { clock, interlocks } = this.#components;
    const { interlock } = this.#record.settings;
    if (interlock === undefined) return;
    const parts = { clock, intent: this.#intent, pin: this.#pin };
    const hooks = {
      isLockedOut: () => this.#admission.isLockedOut,
      requestPass: () => this.#passes.request(),
    };
    this.#interlock = new InterlockedOutput({ ...parts, ...hooks }, this.#record, interlocks.get(interlock));
    this.#interlock.join();
  }

  #leaveInterlock(): void {
    this.#interlock?.leave();
    this.#interlock = undefined;
  }
}
