import { type Actor, type DeviceCommand, type DeviceNames } from "@pi-controller/device-model";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { DeviceRecord } from "../../records.ts";
import type { DeviceProtection } from "../protection/device-protection.ts";
import { refusalOf } from "../protection/lockout.ts";
import { isOn, restingValue, signalOf } from "../signals.ts";
import { type Command, decide, type Facts, waitEndOf } from "./decision.ts";
import type { Intent } from "./intent.ts";
import { isEmergencyStop, type OutputPin } from "./output-pin.ts";
import type { Passes } from "./passes.ts";
import { isRepeatable, type Position, targetOf } from "./position.ts";

/** A command is answered after an interlock's dead time if that ends this soon, and otherwise at once. */
const MAX_ANSWER_DELAY_MS = 3_000;

interface Components {
  readonly clock: Clock;
  readonly record: () => DeviceRecord;
  readonly names: Pick<DeviceNames, "nameOf">;
  readonly facts: () => Facts;
  readonly intent: Intent;
  readonly passes: Pick<Passes, "nextEnd" | "request">;
  readonly pin: OutputPin;
  readonly protection: Pick<DeviceProtection, "isTripped" | "lockout">;
}

/** Decides whether an output refuses a command, and when the caller gets the answer. */
export class Admission {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  /** Whether a lockout applies, other than the short one while its rule waits for its first readings. */
  get isLockedOut(): boolean {
    const { lockout } = this.#components.protection;
    return lockout !== undefined && lockout.state !== "starting";
  }

  /** Rules catch up on missed commands at a start, so theirs wait for a block's first readings instead of being refused. */
  demandUnlocked(request: DeviceCommand, actor: Actor, mayDefer = isRepeatable(request)): void {
    const { isTripped, lockout } = this.#components.protection;
    if (lockout === undefined || (actor.type === "rule" && !this.isLockedOut)) return;
    const value = targetOf(this.#components.record(), request, this.nextPosition);
    if (value === 0) return;
    if (actor.type === "rule" && mayDefer && !isTripped) {
      this.#components.intent.defer(value, actor);
      this.#components.passes.request();
    }
    throw refusalOf(this.#name, lockout);
  }

  /** Whether it is a person's "on" for a script whose service may be about to start. */
  isEarly(request: DeviceCommand, actor: Actor): boolean {
    const { pin, record } = this.#components;
    if (actor.type === "rule" || pin.held?.remote?.service?.isStarting !== true) return false;
    return targetOf(record(), request, pin.position) > 0;
  }

  /** The command is not given yet, so a refusal leaves nothing to run later. @throws MeshError UNAVAILABLE if another came meanwhile */
  async awaitService(): Promise<void> {
    const { intent, pin } = this.#components;
    const { latest } = intent.commands;
    await pin.held?.remote?.service?.started();
    if (intent.commands.latest !== latest)
      throw new MeshError("UNAVAILABLE", `${this.#name} got a later command while its script was starting`);
  }

  /** Whether the latest command is this person's, and switches on an output that was off. */
  isPersonsStart(actor: Actor, before: Position): boolean {
    const { latest } = this.#components.intent.commands;
    return actor.type !== "rule" && latest?.by === actor && isOn(latest) && !isOn(before);
  }

  /** Includes a command that has not reached the pin, so that two toggles in a row cancel out. */
  get nextPosition(): Position {
    const { position } = this.#components.pin;
    const waiting = this.#components.intent.commands.current;
    return waiting?.isApplied === false ? { ...position, value: waiting.value } : position;
  }

  /** Waits for a command that is about to take effect. @throws MeshError if it has been refused or has failed meanwhile */
  async outcomeOf(command: Command, actor: Actor): Promise<void> {
    while (this.#isAboutToApply(command) || this.#waitsForBlock(command))
      await this.#components.passes.nextEnd();
    if (actor.type !== "rule" && this.#passesStop(command.value)) return this.#demandSafe();
    if (this.#components.pin.outage !== undefined) throw this.#components.pin.outage.error;
    if (actor.type !== "rule" && !command.isApplied) this.demandWritable(command.value);
    // A block may have begun during an interlock's dead time, or have outlasted the wait for it.
    if (!command.isApplied || (command.waitsFor !== undefined && command.by === actor))
      this.demandUnlocked({ value: command.value }, actor, false);
    const stuck = this.#components.facts().interlock?.energized;
    if (isOn(command) && !command.isApplied && stuck?.isStuck === true) {
      const message = `${this.#name} stays off: it is interlocked with ${this.#components.names.nameOf(stuck.name)}, which did not switch off`;
      throw new MeshError("FAILED_PRECONDITION", message, {
        manual: "guides/devices#interlocks",
        reason: "OUTPUT_INTERLOCKED",
      });
    }
  }

  get #name(): string {
    const { names, record } = this.#components;
    return names.nameOf(record().name);
  }

  demandWritable(value: number): void {
    const { outage, held } = this.#components.pin;
    if (held === undefined) {
      const problem = outage?.error.message ?? "it is starting";
      throw new MeshError("UNAVAILABLE", `${this.#name} is not ready: ${problem}`);
    }
    if (outage !== undefined && !this.#passesStop(value)) throw outage.error;
  }

  /** Otherwise nobody could keep a rule from starting the output again once the stop is cleared. */
  #passesStop(value: number): boolean {
    const { held, outage } = this.#components.pin;
    return value === 0 && held !== undefined && isEmergencyStop(outage);
  }

  /** The stop itself may have failed to switch the output off. */
  async #demandSafe(): Promise<void> {
    const { settings } = this.#components.record();
    await this.#components.pin.held?.makeSafe(signalOf(settings, restingValue(settings)));
  }

  #waitsForBlock(command: Command): boolean {
    const { commands } = this.#components.intent;
    if (this.#components.pin.held === undefined || command.waitsFor === undefined || !this.isLockedOut)
      return false;
    // Another rule that shares the output may have started in the same moment.
    return waitEndOf(commands.latest) > this.#components.clock.monotonic();
  }

  #isAboutToApply(command: Command): boolean {
    const { outage, held } = this.#components.pin;
    if (command.isApplied || held === undefined || outage !== undefined) return false;
    const { current, pause } = this.#components.intent.commands;
    if ((pause ?? current) !== command || this.#components.protection.lockout !== undefined) return false;
    const facts = this.#components.facts();
    if (decide(facts).source === "shortest-time") return false;
    return (facts.interlock?.deadUntilMs ?? 0) - facts.nowMs <= MAX_ANSWER_DELAY_MS;
  }
}
