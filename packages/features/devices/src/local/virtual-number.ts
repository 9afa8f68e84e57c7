import type { Actor, Channel, DeviceCommand, DeviceState } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";
import { describeActor } from "../contract/index.ts";
import type { Demands } from "../demands.ts";
import { expectedValue, fits, nearestValue } from "../kinds/number.ts";
import type { DeviceRecord } from "../records.ts";
import { UNKNOWN } from "../states.ts";
import { type Controller, type DriverComponents, invalidCommand, timestamp } from "./driver.ts";
import { HELD, RuntimeStore, type RuntimeStoreComponents } from "./runtime-store.ts";

export interface NumberComponents extends RuntimeStoreComponents, Pick<DriverComponents, "now" | "report"> {
  readonly demands: Pick<Demands, "follow">;
}

/** A device that stores a number. A standing rule replaces it while its condition holds, or until the next command. */
export class VirtualNumber implements Controller {
  readonly #components: NumberComponents;
  readonly #store: RuntimeStore;
  /** By rule. */
  readonly #standing = new Map<string, number>();
  #record: DeviceRecord;
  #state: DeviceState = UNKNOWN;
  #unfollow: Unsubscribe | undefined;

  constructor(components: NumberComponents, record: DeviceRecord) {
    this.#components = components;
    this.#record = record;
    this.#store = new RuntimeStore(components, record);
  }

  configure(record: DeviceRecord): void {
    this.#record = record;
    const { unit = this.#channel.unit } = this.#store.values;
    if (unit !== this.#channel.unit) this.#store.values = {};
    this.#unfollow ??= this.#components.demands.follow(record.name, (rule, demand) => {
      if (demand?.type === "standing" && typeof demand.value === "number")
        this.#standing.set(rule, demand.value);
      else if (!this.#standing.delete(rule)) return;
      this.#report();
    });
    this.#report();
  }

  async operate({ forSeconds, value }: DeviceCommand, actor: Actor): Promise<DeviceState> {
    const channel = this.#channel;
    if (typeof value !== "number" || !fits(channel, value))
      throw invalidCommand("value", expectedValue(channel));
    if (forSeconds !== undefined) throw invalidCommand("forSeconds", "does not apply to a number");
    const before = this.#store.values;
    const changedAt = timestamp(this.#components.now());
    const after = { value, unit: channel.unit, changedBy: actor, changedAt };
    this.#store.accept(before.value === value ? before : after, actor);
    this.#standing.clear();
    // A rule may correct the value during the report.
    this.#report();
    const state = this.#state;
    await this.#store.save(actor);
    return state;
  }

  distrustCard({ hold }: { readonly hold: boolean }): void {
    if (!hold) return;
    this.#store.hold();
    this.#report();
  }

  close(): void {
    this.#unfollow?.();
  }

  get #channel(): Channel {
    return this.#record.channels[0] ?? { name: "value", type: "gauge", unit: "", decimals: 0 };
  }

  #report(): void {
    this.#state = this.#currentState();
    this.#components.report(this.#state);
  }

  #currentState(): DeviceState {
    if (this.#store.isHeld) return { ...UNKNOWN, problem: `It has no value: ${HELD}` };
    const channel = this.#channel;
    // An edit may have narrowed the range.
    const withValue = (value: number) =>
      ({
        status: "ok",
        values: { [channel.name]: nearestValue(channel, value) },
        at: timestamp(this.#components.now()),
      }) as const;
    const [highest] = [...this.#standing].sort(([, one], [, other]) => other - one);
    if (highest !== undefined) {
      const changedBy = { type: "rule", name: highest[0] } as const;
      return {
        ...withValue(highest[1]),
        changedBy,
        reason: { source: "standing", text: `kept by ${describeActor(changedBy)}` },
      };
    }
    const {
      changedAt,
      changedBy,
      value = this.#record.settings.initial ?? channel.min ?? 0,
    } = this.#store.values;
    if (changedBy === undefined)
      return { ...withValue(value), reason: { source: "default", text: "nothing has set it" } };
    return {
      ...withValue(value),
      changedBy,
      changedAt,
      reason: { source: "command", text: `set by ${describeActor(changedBy)}` },
    };
  }
}
