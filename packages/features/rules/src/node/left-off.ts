import type { DeviceState } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";
import { describeList } from "../describe-condition.ts";
import { isStillPaused, type Paused } from "../engine/pauses.ts";
import type { RulesComponents } from "../ports.ts";
import type { StoredRule } from "./rule-file.ts";

interface Components extends Pick<RulesComponents, "clock" | "devices"> {
  readonly save: (isUrgent: boolean) => void;
}

/** A rule's notice of what its interrupted sequence has left off. A device is on it until it has another value, or a person sets it. */
export class LeftOffNotice {
  readonly #components: Components;
  readonly #record: StoredRule;
  #unwatch: Unsubscribe | undefined;

  constructor(components: Components, record: StoredRule) {
    this.#components = components;
    this.#record = record;
  }

  get text(): string | undefined {
    const { leftOff } = this.#record;
    if (leftOff === undefined) return undefined;
    const states = leftOff.paused.map(
      ({ device, value }) =>
        `${this.#components.devices.nameOf(device)} ${value === "off" ? "off" : `at ${value}`}`,
    );
    return `It left ${describeList(states)}. ${leftOff.cause}`;
  }

  add(paused: readonly Paused[], cause: string): void {
    const all = [...(this.#record.leftOff?.paused ?? []), ...paused];
    this.#record.leftOff = { cause, paused: [...new Map(all.map((each) => [each.device, each])).values()] };
    this.#components.save(true);
    this.start();
  }

  /** Follows the devices from their next change on, because one may only just have been told to go off. */
  start(): void {
    const { clock, devices } = this.#components;
    const sinceMs = clock.monotonic();
    this.stop();
    if (this.#record.leftOff !== undefined)
      this.#unwatch = devices.watchLocal((device, state) => this.#onState(device, state, sinceMs));
  }

  stop(): void {
    this.#unwatch?.();
    this.#unwatch = undefined;
  }

  #onState(device: string, state: DeviceState, sinceMs: number): void {
    const { devices, save } = this.#components;
    const { leftOff } = this.#record;
    const entry = leftOff?.paused.find((each) => each.device === device);
    if (leftOff === undefined || entry === undefined) return;
    const last = devices.lastCommandOf(device);
    const isSetByPerson = last !== undefined && last.by.type !== "rule" && last.atMs > sinceMs;
    if (isStillPaused(entry, state) && !isSetByPerson) return;
    const paused = leftOff.paused.filter((each) => each !== entry);
    this.#record.leftOff = paused.length > 0 ? { ...leftOff, paused } : undefined;
    if (paused.length === 0) this.stop();
    save(true);
  }
}
