import type { Demand, DeviceDirectory, Onset, StandingDemand } from "@pi-controller/device-model";
import type { Truth } from "./predicates.ts";

type Devices = Pick<DeviceDirectory, "demand" | "lastCommandOf">;

/** Tells the covers of a standing rule whether its condition has really begun or ended, since only that may move them. */
export class CoverDemands {
  readonly #devices: Devices;
  readonly #rule: string;
  /** How a condition that is true at the next look will have come about. */
  #next: Onset;
  #onset: Onset = "resumed";
  #hasEnded = false;
  /** Whether the condition was last seen to be false before the restart. */
  #isCatchingUp = false;

  /** @param firstOnset applies if the condition is true from the start */
  constructor(devices: Devices, rule: string, firstOnset: Onset) {
    this.#devices = devices;
    this.#rule = rule;
    this.#next = firstOnset;
  }

  /** Whether the condition was false when it was last known. */
  get wasFalse(): boolean {
    return this.#next !== "resumed";
  }

  /** The condition was false before the restart, so it has begun meanwhile if it is true now. */
  catchUp(): void {
    this.#next = "late";
    this.#isCatchingUp = true;
  }

  /** @param truth undefined also while it is false only because a duration had to start again */
  observe(truth: Truth): void {
    this.#hasEnded = truth === false;
    if (truth === false) this.#isCatchingUp = false;
    if (truth === true) this.#onset = this.#next;
    if (truth !== undefined) this.#next = truth ? "resumed" : "live";
    else if (this.#next === "live") this.#next = "late";
    // For a move by `onStale: on`.
    if (truth === undefined) this.#onset = this.#next;
  }

  /** @param before the value that was demanded until now, which a number device may have changed */
  send(device: string, value: StandingDemand["value"] | undefined, before: typeof value): void {
    const demand = (each: Demand | undefined) => this.#devices.demand(device, this.#rule, each);
    if (value !== undefined) {
      demand({ type: "standing", value, onset: before === undefined ? this.#onsetFor(device) : "late" });
      return;
    }
    if (this.#hasEnded) demand({ type: "ended" });
    demand(undefined);
  }

  /** The rule may have waited long for the time or a reading, and a person's command since the restart is newer. */
  #onsetFor(device: string): Onset {
    const by = this.#isCatchingUp ? this.#devices.lastCommandOf(device)?.by : undefined;
    return by === undefined || by.type === "rule" ? this.#onset : "resumed";
  }
}
