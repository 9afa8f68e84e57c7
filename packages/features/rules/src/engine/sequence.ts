import type { DeviceDirectory } from "@pi-controller/device-model";
import { type Clock, SingleTimer } from "@pi-controller/runtime";
import { type Action, type ActionOf, isOff } from "../contract/index.ts";
import { delayUntil, type RuleMemo } from "./memo.ts";

/** An action that takes no time. */
export type Step = Exclude<Action, { type: "wait" }>;

export type Devices = Pick<DeviceDirectory, "get">;

interface Components {
  readonly devices: Devices;
  readonly clock: Clock;
  /** Runs the actions between two waits. */
  readonly run: (steps: readonly Step[]) => void;
  readonly switchOff: (device: string) => void;
  /** A wait has begun or ended. Only called for a rule that waits. */
  readonly onProgress: () => void;
}

/** Whether a device is a number, thermostat or cover, for which zero is not off, and which no timed command leaves off. */
export function holdsValue(devices: Devices, device: string): boolean {
  return ["number", "thermostat", "cover"].includes(devices.get(device)?.kind ?? "");
}

/** Whether an action sets a state, unlike a toggle, a timed command or a pulse. */
export function isLasting(devices: Devices, { device, forSeconds, value }: ActionOf<"set">): boolean {
  return value !== "toggle" && forSeconds === undefined && devices.get(device)?.momentary !== true;
}

/** The outputs that these actions would switch off, toggle or time. */
export function switchedOffBy(devices: Devices, actions: readonly Action[]): string[] {
  const names = actions
    .filter((action) => action.type === "set")
    .filter(({ device, forSeconds, value }) =>
      holdsValue(devices, device)
        ? (value === "off" || value === "stop") && forSeconds === undefined
        : isOff(value) || value === "toggle" || forSeconds !== undefined,
    )
    .map(({ device }) => device);
  return [...new Set(names)];
}

/** The actions up to the first wait. */
export function firstStepsOf(actions: readonly Action[]): Step[] {
  const end = actions.findIndex(({ type }) => type === "wait");
  return (end < 0 ? actions : actions.slice(0, end)).filter((action) => action.type !== "wait");
}

/** The actions that set a state, unlike toggles, timed commands and those that a later action replaces. */
export function stateActionsOf(actions: readonly Action[]): ActionOf<"set">[] {
  const first = firstStepsOf(actions);
  return first
    .filter((action) => action.type === "set")
    .filter(({ forSeconds, value }) => value !== "toggle" && forSeconds === undefined)
    .filter(({ device }) => !sets(actions.slice(first.length), device));
}

/** Runs a rule's actions in order, with their waits. At most one run is in progress. */
export class Sequence {
  readonly #components: Components;
  readonly #actions: readonly Action[];
  readonly #first: readonly Step[];
  readonly #timer: SingleTimer;
  /** The index of the action after the current wait. */
  #next: number | undefined;
  #dueMs = 0;

  constructor(components: Components, actions: readonly Action[]) {
    this.#components = components;
    this.#actions = actions;
    this.#first = firstStepsOf(actions);
    this.#timer = new SingleTimer(components.clock, () => this.#runFrom(this.#next ?? actions.length));
  }

  get isWaiting(): boolean {
    return this.#next !== undefined;
  }

  /** Starts from the first action. What an unfinished run has switched on goes off, unless the new one sets it at once. */
  start(): void {
    if (this.#next !== undefined) {
      const done = this.#actions.slice(0, this.#next);
      for (const device of this.pendingOff())
        if (sets(done, device) && !sets(this.#first, device)) this.#components.switchOff(device);
    }
    this.#runFrom(0);
  }

  /** The outputs that the remaining actions would switch off. */
  pendingOff(): string[] {
    return switchedOffBy(this.#components.devices, this.#actions.slice(this.#next ?? this.#actions.length));
  }

  memo(): RuleMemo["sequence"] {
    return this.#next === undefined ? undefined : { next: this.#next, dueMs: this.#dueMs };
  }

  /** Continues the previous peer's wait. If that is overdue, the later waits still get their full length. */
  resume({ dueMs, next }: NonNullable<RuleMemo["sequence"]>): void {
    this.#next = next;
    this.#waitUntil(dueMs);
  }

  /** Ends an overdue wait at once. Its timer would fire only after the first write to the pins. */
  catchUp(): void {
    if (this.#next === undefined || this.#dueMs > this.#components.clock.monotonic()) return;
    this.#timer.cancel();
    this.#runFrom(this.#next);
  }

  /** Leaves the remaining actions to the next peer. @returns the outputs that it has set and that go off after the current wait, and how soon */
  leave(): { readonly devices: readonly string[]; readonly inMs: number } {
    const steps = firstStepsOf(this.#actions.slice(this.#next ?? this.#actions.length));
    const done = this.#actions.slice(0, this.#next);
    const values = new Map(
      steps.filter((step) => step.type === "set").map(({ device, value }) => [device, value]),
    );
    this.#timer.cancel();
    this.#next = undefined;
    return {
      devices: [...values].flatMap(([device, value]) =>
        isOff(value) && sets(done, device) && !holdsValue(this.#components.devices, device) ? device : [],
      ),
      inMs: Math.max(1, this.#dueMs - this.#components.clock.monotonic()),
    };
  }

  /** Drops the remaining actions, and switches off what they would have switched off. */
  abort(): void {
    const devices = this.pendingOff();
    this.#timer.cancel();
    this.#next = undefined;
    for (const device of devices) this.#components.switchOff(device);
  }

  #runFrom(index: number): void {
    const steps = index === 0 ? this.#first : firstStepsOf(this.#actions.slice(index));
    const wait = this.#actions[index + steps.length];
    this.#next = wait === undefined ? undefined : index + steps.length + 1;
    if (wait?.type === "wait") this.#waitUntil(this.#components.clock.monotonic() + wait.forSeconds * 1_000);
    this.#components.run(steps);
    if (steps.length < this.#actions.length) this.#components.onProgress();
  }

  #waitUntil(dueMs: number): void {
    this.#dueMs = dueMs;
    this.#timer.set(delayUntil(dueMs, this.#components.clock.monotonic()));
  }
}

function sets(actions: readonly Action[], device: string): boolean {
  return actions.some((action) => action.type === "set" && action.device === device);
}
