import type { OutputTerms } from "@pi-controller/hardware";
import type { HandOver } from "../../hand-over.ts";
import { unattendedMsOf } from "../../kinds/unattended.ts";
import type { DeviceRecord } from "../../records.ts";
import type { DeviceProtection } from "../protection/device-protection.ts";
import type { HeldPin } from "../reservations.ts";
import { isOn, restingValue } from "../signals.ts";
import { type Decision, deadlineOf, type Facts } from "./decision.ts";
import type { Intent } from "./intent.ts";
import { type OutputMemo, readMemo } from "./memo.ts";
import type { OutputPin } from "./output-pin.ts";

interface Components {
  readonly handOver: HandOver;
  readonly record: () => DeviceRecord;
  readonly intent: Intent;
  readonly pin: OutputPin;
  readonly protection: Pick<DeviceProtection, "canBeBlocked">;
}

/** A controller's dealings with the output guard: its deadlines, and the state that it passes on to the next peer. */
export class GuardedOutput {
  readonly #components: Components;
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
    const { handOver, intent, pin, record } = this.#components;
    handOver.register(record(), (inherited) => {
      const memo = readMemo(inherited);
      if (memo === undefined) return false;
      pin.position = memo.position;
      pin.switchedMs = memo.switchedMs;
      pin.offSinceMs = memo.offSinceMs;
      pin.isEnergized = isOn(memo.position);
      intent.adopt(memo);
      this.#isAdopted = true;
      return true;
    });
  }

  /** Removes the memo of a virtual switch. That of a pin ends with its reservation. */
  forget(): void {
    const { handOver, record } = this.#components;
    handOver.setNote(record().id, undefined);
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
    const { handOver, intent, pin, record } = this.#components;
    // After a failed write the pin may still be on, so its last deadline stays.
    if (!pin.isInSync) return;
    // The next peer must not adopt a command without the memo of the rule that is going to end it.
    handOver.recordRules();
    const { id, settings } = record();
    const { offSinceMs, position, switchedMs } = pin;
    const memo: OutputMemo = { position, switchedMs, offSinceMs, ...intent.memo() };
    handOver.setNote(id, settings.virtual === true ? memo : undefined);
    pin.held?.setTerms({ ...this.#termsOf(facts), memo: handOver.wrap(id, memo) });
  }

  #termsOf(facts: Facts): OutputTerms {
    const { position, standing, thermostat } = facts;
    const record = this.#components.record();
    // See `Intent.handOverToStanding`.
    const command = standing !== undefined && isOn(standing) ? undefined : facts.command;
    return {
      isOn: position.value !== restingValue(record.settings),
      untilMs: deadlineOf({ ...facts, command }) + this.#components.handOver.clockOffsetMs,
      unattendedMs: unattendedMsOf(record, {
        isRegulated: thermostat !== undefined || this.#components.protection.canBeBlocked,
      }),
    };
  }
}
