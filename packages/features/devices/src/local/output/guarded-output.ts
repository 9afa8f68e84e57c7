import type { Deadline, Snapshot } from "@pi-controller/device-model/snapshot";
import type { OutputTerms } from "@pi-controller/hardware";
import type { HandOver } from "../../hand-over.ts";
import { unattendedMsOf } from "../../kinds/unattended.ts";
import type { DeviceRecord } from "../../records.ts";
import type { SnapshotStore } from "../../snapshots/store.ts";
import type { DeviceProtection } from "../protection/device-protection.ts";
import type { HeldPin } from "../reservations.ts";
import { isOn, restingValue } from "../signals.ts";
import { type Command, type Decision, deadlineOf, type Facts } from "./decision.ts";
import type { Intent } from "./intent.ts";
import type { OutputPin } from "./output-pin.ts";
import { type OutputSnapshot, readOutput } from "./snapshot.ts";

interface Components {
  readonly handOver: HandOver;
  readonly snapshots: SnapshotStore;
  readonly record: () => DeviceRecord;
  readonly intent: Intent;
  readonly pin: OutputPin;
  readonly protection: Pick<DeviceProtection, "canBeBlocked">;
}

/** A controller's dealings with the output guard: its deadlines, and the state that it passes on to the next peer. */
export class GuardedOutput {
  readonly #components: Components;
  /** When rules are going to end their commands, by rule. */
  readonly #expectedOff = new Map<string, Deadline>();
  #isAdopted = false;

  constructor(components: Components) {
    this.#components = components;
  }

  /** Whether it has taken over the previous peer's state. Final once the hand-over has settled. */
  get isAdopted(): boolean {
    return this.#isAdopted;
  }

  /** Asks to carry on where the previous peer stopped. */
  register(): void {
    const { handOver, record } = this.#components;
    handOver.register(record(), () => this.#adopt());
  }

  /** See `RuleHandOver.expectOff`. It takes effect with the next pass. */
  expectOff(rule: string, deadline: Deadline | undefined): void {
    if (deadline === undefined) this.#expectedOff.delete(rule);
    else this.#expectedOff.set(rule, deadline);
  }

  snapshot(): OutputSnapshot {
    const { offSinceMs, position, switchedMs, usedMs } = this.#components.pin;
    const { commands, ...demands } = this.#components.intent.snapshot();
    const latest = this.#withExpectedEnd(commands.latest);
    const replaced = commands.replaced?.flatMap((each) => this.#withExpectedEnd(each) ?? []);
    const times = { switchedMs, offSinceMs, usedMs };
    return { position, ...times, ...demands, commands: { ...commands, latest, replaced } };
  }

  /** The guard gets the deadline first, because the peer can hang right after the write. */
  beforeWrite(held: HeldPin, facts: Facts, { command, value }: Decision): void {
    if (value === restingValue(this.#components.record().settings)) return;
    const { nowMs, position } = facts;
    const isNew = command?.isApplied === false;
    const onSinceMs = isOn(position)
      ? position.onSinceMs
      : ((isNew ? command.restores?.onSinceMs : undefined) ?? nowMs);
    const applied = isNew ? { ...command, isApplied: true, sinceMs: nowMs } : command;
    const terms = this.#termsOf({ ...facts, command: applied, position: { value, onSinceMs } });
    // A light is not worth the delay. The terms of its last pass already cover the death of the peer.
    if (!this.#components.pin.isInSync || terms.unattendedMs === 0 || terms.untilMs !== Infinity)
      held.setTerms(terms);
  }

  afterPass(facts: Facts): void {
    const { handOver, pin, record, snapshots } = this.#components;
    // After a failed write the pin may still be on, so its last deadline stays.
    if (!pin.isInSync) return;
    // The next peer must not adopt a command without the snapshot of the rule that is going to end it.
    handOver.recordRules();
    const { id } = record();
    if (!this.#hasPin) snapshots.changed(id);
    pin.held?.setTerms({ ...this.#termsOf(facts), memo: { key: id, ...snapshots.stamp(this.snapshot()) } });
  }

  get #hasPin(): boolean {
    const { mqtt, source, virtual } = this.#components.record().settings;
    return virtual !== true && (mqtt ?? source) === undefined;
  }

  #adopt(): boolean {
    const { handOver, intent, pin, record, snapshots } = this.#components;
    const { id } = record();
    const snapshot = this.#hasPin ? handOver.keptPin(id) : snapshots.inheritance.recent(id);
    const before = snapshot && readOutput(snapshot);
    if (snapshot === undefined || before === undefined || !this.#wasKept(snapshot, before)) return false;
    pin.position = before.position;
    pin.switchedMs = before.switchedMs;
    pin.offSinceMs = before.offSinceMs;
    pin.usedMs = before.usedMs ?? 0;
    pin.isEnergized = isOn(before.position);
    intent.adopt(before);
    this.#isAdopted = true;
    return true;
  }

  /** The guard cannot reach a device on MQTT or a script, which counts as kept whenever a pin would have been. */
  #wasKept(snapshot: Snapshot, { thermostat }: OutputSnapshot): boolean {
    const { mqtt, source } = this.#components.record().settings;
    if ((mqtt ?? source) === undefined) return true;
    const { cause, wasStopped } = snapshot.outage();
    const mayStay = cause === "restart" || (cause === "crash" && this.#unattendedMs(thermostat) > 0);
    return mayStay && wasStopped === false;
  }

  /** To the guard and the next peer, the "on" of "on, wait, off" is a timed command. */
  #withExpectedEnd(command: Command | undefined): Command | undefined {
    if (command?.by.type !== "rule" || !isOn(command) || command.problem !== undefined) return command;
    const { atMs = Infinity } = this.#expectedOff.get(command.by.name ?? "") ?? {};
    const forMs = atMs - command.sinceMs;
    return forMs > 0 && forMs < command.forMs ? { ...command, forMs } : command;
  }

  #unattendedMs(thermostat: Facts["thermostat"], isTemporary = false): number {
    const { protection, record } = this.#components;
    return unattendedMsOf(record(), {
      isRegulated: thermostat !== undefined || protection.canBeBlocked,
      isTemporary,
    });
  }

  /** A command that has not reached the pin has no end yet, so it counts from now. */
  #sharingAt(nowMs: number): Command[] {
    const { sharing } = this.#components.intent.commands;
    return sharing.map((each) => (each.isApplied ? each : { ...each, isApplied: true, sinceMs: nowMs }));
  }

  #termsOf(facts: Facts): OutputTerms {
    const { position, standing, thermostat } = facts;
    const record = this.#components.record();
    // See `Intent.handOverToRules`.
    const isKeptOn = standing !== undefined && isOn(standing);
    const commands = isKeptOn ? [undefined] : [facts.command, ...this.#sharingAt(facts.nowMs)];
    const deadlines = commands.map((each) => deadlineOf({ ...facts, command: this.#withExpectedEnd(each) }));
    return {
      isOn: position.value !== restingValue(record.settings),
      untilMs: Math.max(...deadlines) + this.#components.snapshots.clockOffsetMs,
      unattendedMs: this.#unattendedMs(thermostat, isKeptOn),
    };
  }
}
