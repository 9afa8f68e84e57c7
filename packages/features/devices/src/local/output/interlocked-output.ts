import type { Actor } from "@pi-controller/device-model";
import type { Clock } from "@pi-controller/runtime";
import { settingDefaults } from "../../contract/index.ts";
import type { DeviceRecord } from "../../records.ts";
import { isOn } from "../signals.ts";
import type { InterlockFacts } from "./decision.ts";
import type { Intent } from "./intent.ts";
import type { Interlock, InterlockMember, InterlockStatus } from "./interlocks.ts";
import type { OutputPin } from "./output-pin.ts";

interface Components {
  readonly clock: Clock;
  readonly intent: Intent;
  readonly pin: OutputPin;
  /** Whether a block or a trip keeps the output off. It then leaves the interlock to the others. */
  readonly isLockedOut: () => boolean;
  readonly requestPass: () => void;
}

/** An output as a member of its interlock. */
export class InterlockedOutput implements InterlockMember {
  readonly name: string;
  readonly deadTimeMs: number;
  readonly #components: Components;
  readonly #group: Interlock;
  /** A fingerprint of the status that the other members last saw. */
  #announced = "";

  constructor(components: Components, { name, settings }: DeviceRecord, group: Interlock) {
    this.name = name;
    this.deadTimeMs = settings.deadTimeMs ?? settingDefaults.deadTimeMs;
    this.#components = components;
    this.#group = group;
  }

  join(): void {
    this.#group.join(this);
  }

  leave(): void {
    this.#group.leave(this, this.#components.clock.monotonic());
  }

  facts(): InterlockFacts {
    return this.#group.factsFor(this);
  }

  claim(by: Actor): void {
    if (!this.#components.isLockedOut()) this.#group.claim(this, by);
  }

  /** Wakes the other members if its status has changed. */
  announce(): void {
    const fingerprint = JSON.stringify(this.status());
    if (fingerprint === this.#announced) return;
    this.#announced = fingerprint;
    this.#group.wakeOthers(this);
  }

  status(): InterlockStatus {
    const { intent, isLockedOut, pin } = this.#components;
    const { endMs = -Infinity, phase = "idle" } = pin.held?.remote?.travel ?? {};
    const isEnergized = pin.isEnergized || phase !== "idle";
    const offSinceMs = Math.max(pin.offSinceMs, endMs);
    const command = intent.commands.current;
    const commandedBy = command !== undefined && isOn(command) && !isLockedOut() ? command.by : undefined;
    return { commandedBy, isEnergized, isFailed: pin.outage?.status === "failed", offSinceMs };
  }

  yieldTo(name: string, by: Actor): void {
    this.#components.intent.yieldTo(name, by);
    this.wake();
  }

  wake(): void {
    this.#components.requestPass();
  }
}
