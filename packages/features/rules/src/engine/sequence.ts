import type { DeviceDirectory } from "@pi-controller/device-model";
import { Deadline } from "@pi-controller/device-model/snapshot";
import { type Clock, SingleTimer } from "@pi-controller/runtime";
import { type Action, type ActionOf, isOff, lengthOf } from "../contract/index.ts";

/** An action that takes no time. */
export type Step = Exclude<Action, { type: "wait" }>;

export type Devices = Pick<DeviceDirectory, "get">;

export interface Wait {
  /** The index of the action after it. */
  readonly next: number;
  readonly due: Deadline;
}

interface Components {
  readonly devices: Devices;
  readonly clock: Clock;
  /** Runs the actions between two waits. */
  readonly run: (steps: readonly Step[]) => void;
  readonly switchOff: (device: string) => void;
  /** Undefined for a formula without a usable value. */
  readonly secondsOf: (duration: number | string) => number | undefined;
  /** The current wait has no end, so the run has to be aborted. */
  readonly onUnknownWait: (formula: string) => void;
  /** A wait has begun or ended. Only called for a rule that waits. */
  readonly onProgress: () => void;
}

/** Whether a device is a number, thermostat or cover, for which zero is not off, and which no timed command leaves off. */
export function holdsValue(devices: Devices, device: string): boolean {
  return ["number", "thermostat", "cover"].includes(devices.get(device)?.kind ?? "");
}

/** Whether an action sets a state, unlike a toggle, a timed command, a pulse or the start of a sequence. */
export function isLasting(devices: Devices, { device, forSeconds, value }: ActionOf<"set">): boolean {
  const { kind, momentary } = devices.get(device) ?? {};
  return value !== "toggle" && forSeconds === undefined && momentary !== true && kind !== "sequence";
}

/** The outputs that these actions would switch off for good, toggle, or switch on for a time. */
export function switchedOffBy(devices: Devices, actions: readonly Action[]): string[] {
  const names = actions
    .filter((action) => action.type === "set")
    .filter(({ device, forSeconds, value }) =>
      holdsValue(devices, device)
        ? (value === "off" || value === "stop") && forSeconds === undefined
        : value === "toggle" || isOff(value) === (forSeconds === undefined),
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

/** When the remaining actions switch off each output that the earlier ones have set. A later wait with a formula hides that. */
export function offTimesOf(
  devices: Devices,
  actions: readonly Action[],
  { due, next }: Wait,
): Map<string, Deadline> {
  const times = new Map<string, Deadline>();
  const done = actions.slice(0, next);
  let { atMs } = due;
  for (const action of actions.slice(next)) {
    if (action.type === "wait") {
      if (typeof action.forSeconds !== "number") break;
      atMs += action.forSeconds * 1_000;
    }
    if (action.type !== "set" || times.has(action.device) || holdsValue(devices, action.device)) continue;
    if (isOff(action.value) && lengthOf(action) === undefined && sets(done, action.device))
      times.set(action.device, new Deadline(atMs));
  }
  return times;
}

/** Runs a rule's actions in order, with their waits. At most one run is in progress. */
export class Sequence {
  readonly #components: Components;
  readonly #actions: readonly Action[];
  readonly #first: readonly Step[];
  readonly #timer: SingleTimer;
  /** The index of the action after the current wait. */
  #next: number | undefined;
  #due = new Deadline(0);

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

  /** The outputs that the remaining actions would switch off, and the one whose time it is waiting for. */
  pendingOff(): string[] {
    if (this.#next === undefined) return [];
    const awaited = this.#actions[this.#next - 2];
    const from = awaited?.type === "set" && awaited.wait === true ? this.#next - 2 : this.#next;
    return switchedOffBy(this.#components.devices, this.#actions.slice(from));
  }

  get wait(): Wait | undefined {
    return this.#next === undefined ? undefined : { next: this.#next, due: this.#due };
  }

  /** Continues the previous peer's wait. If that is overdue, the later waits still get their full length. */
  resume({ due, next }: Wait): void {
    this.#next = next;
    this.#waitUntil(due);
  }

  /** Ends an overdue wait at once. Its timer would fire only after the first write to the pins. */
  catchUp(): void {
    if (this.#next === undefined || this.#due.atMs > this.#components.clock.monotonic()) return;
    this.#timer.cancel();
    this.#runFrom(this.#next);
  }

  /** Drops the remaining actions, and switches outputs off. */
  abort(devices: readonly string[] = this.pendingOff()): void {
    this.#timer.cancel();
    this.#next = undefined;
    for (const device of devices) this.#components.switchOff(device);
  }

  #runFrom(index: number): void {
    const steps = index === 0 ? this.#first : firstStepsOf(this.#actions.slice(index));
    const wait = this.#actions[index + steps.length];
    this.#next = wait === undefined ? undefined : index + steps.length + 1;
    const { clock, onProgress, onUnknownWait, run, secondsOf } = this.#components;
    const duration = wait && lengthOf(wait);
    const seconds = duration === undefined ? undefined : secondsOf(duration);
    if (wait !== undefined) this.#waitUntil(Deadline.in(clock, (seconds ?? 0) * 1_000));
    run(steps);
    if (steps.length < this.#actions.length) onProgress();
    if (typeof duration === "string" && seconds === undefined) onUnknownWait(duration);
  }

  #waitUntil(due: Deadline): void {
    this.#due = due;
    this.#timer.set(due.leftMs(this.#components.clock));
  }
}

function sets(actions: readonly Action[], device: string): boolean {
  return actions.some((action) => action.type === "set" && action.device === device);
}
