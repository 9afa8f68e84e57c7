import type { DeviceCommand, DeviceState, LastCommand } from "@pi-controller/device-model";
import { Deadline } from "@pi-controller/device-model/snapshot";
import { SingleTimer } from "@pi-controller/runtime";
import { type Action, type ActionOf, isOff } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";
import { firstStepsOf, holdsValue, switchedOffBy, type Wait } from "./sequence.ts";
import type { Effect } from "./snapshot.ts";

/** Long enough for a motorised valve to open. */
const MAX_LEAD_MS = 60_000;
/** An output counts a command's time from when it has reached the pin. */
const SLACK_MS = 1_000;

interface Components extends Pick<RulesComponents, "clock" | "devices" | "now"> {
  readonly rule: string;
  readonly secondsOf: (duration: number | string) => number | undefined;
  readonly set: (action: Omit<ActionOf<"set">, "type">) => unknown;
}

/** When the last timed command or fade is over, on the monotonic clock. */
export function endOf(effects: readonly Effect[] = []): number {
  return Math.max(...effects.map(({ fadesUntil, until }) => (until ?? fadesUntil)?.atMs ?? -Infinity));
}

/** Whether the latest command to a device came from anyone but this rule, at or after a time on the monotonic clock. */
export function wasSetByOthers(
  { devices, rule }: Pick<Components, "devices" | "rule">,
  device: string,
  sinceMs = -Infinity,
): boolean {
  return isByOthers(devices.lastCommandOf(device), rule, sinceMs);
}

/** Like `wasSetByOthers`, but ignores the commands of runs that only share the device, as two waterings share a pump. */
export function wasTakenOver(
  { devices, rule }: Pick<Components, "devices" | "rule">,
  device: string,
  sinceMs = -Infinity,
): boolean {
  const last = devices.lastCommandOf(device);
  return isByOthers(last?.isShared === true ? last.lastUnshared : last, rule, sinceMs);
}

function isByOthers(last: LastCommand | undefined, rule: string, sinceMs: number): boolean {
  return last !== undefined && last.atMs >= sinceMs && !(last.by.type === "rule" && last.by.name === rule);
}

/** The commands of a run that still apply, which it has to give again if it resumes after its outputs have gone safe. */
export class Effects {
  readonly #components: Components;
  readonly #actions: readonly Action[];
  readonly #byDevice = new Map<string, Effect>();
  readonly #seenOn = new Set<string>();
  readonly #delayed: SingleTimer[] = [];

  constructor(components: Components, actions: readonly Action[]) {
    this.#components = components;
    this.#actions = actions;
  }

  /** An "on" lasts for as long as its output is on, whoever has repeated it. Any other effect ends with someone else's command. */
  list(): Effect[] {
    const isOn = ({ device, value }: Effect): boolean =>
      !isOff(value) && !holdsValue(this.#components.devices, device);
    return [...this.#byDevice.values()].filter(
      (each) => isOn(each) || !wasSetByOthers(this.#components, each.device),
    );
  }

  reset(effects: readonly Effect[] = []): void {
    for (const timer of this.#delayed.splice(0)) timer.cancel();
    this.#seenOn.clear();
    this.#byDevice.clear();
    for (const effect of effects) this.#byDevice.set(effect.device, effect);
  }

  /** @param command undefined if the device has refused it */
  note(device: string, command: DeviceCommand | undefined): void {
    this.#byDevice.delete(device);
    this.#seenOn.delete(device);
    if (command === undefined || !this.#isLostInOutage(device, command)) return;
    const { forSeconds, overSeconds, value } = command;
    const [until, fadesUntil] = [forSeconds, overSeconds].map((seconds) =>
      seconds === undefined ? undefined : Deadline.in(this.#components.clock, seconds * 1_000),
    );
    this.#byDevice.set(device, { device, value, until, fadesUntil });
  }

  /**
   * A command that a block or a limit has ended must not come back, and a maximum on-time must not begin again.
   *
   * @param offTime when a later action switches the device off
   */
  observe(device: string, { reason, status, values }: DeviceState, offTime: Deadline | undefined): void {
    const { clock, now } = this.#components;
    const effect = this.#byDevice.get(device);
    if (effect === undefined || status !== "ok" || isOff(effect.value)) return;
    if (Object.values(values)[0] === 0) {
      if (this.#hasEndedEarly(effect)) this.#byDevice.delete(device);
      return;
    }
    this.#seenOn.add(device);
    if (reason?.source !== "command") return;
    const leftMs = (end: Deadline | undefined): number => (end ?? offTime)?.leftMs(clock) ?? Infinity;
    const shownMs = reason.until === undefined ? Infinity : Date.parse(reason.until) - now();
    const { ownEnd } = effect.cutShort ?? { ownEnd: effect.until };
    if (shownMs >= leftMs(ownEnd) - SLACK_MS)
      this.#byDevice.set(device, { ...effect, until: ownEnd, cutShort: undefined });
    else if (Math.abs(shownMs - leftMs(effect.until)) > SLACK_MS && !this.#isEndOfOtherRun(device, shownMs))
      this.#byDevice.set(device, { ...effect, until: Deadline.in(clock, shownMs), cutShort: { ownEnd } });
  }

  /**
   * Gives the commands again, in their order and with what is left of their times.
   *
   * @returns how long the next action has to wait for them, in ms
   */
  restore(effects: readonly Effect[], wait: Wait | undefined): number {
    const { clock, devices } = this.#components;
    const done = this.#actions.slice(0, wait?.next);
    const isOverdue = wait?.due.leftMs(clock) === 0;
    const ending = isOverdue ? switchedOffBy(devices, firstStepsOf(this.#actions.slice(wait.next))) : [];
    this.reset(effects.filter(({ device, until }) => until?.leftMs(clock) !== 0 && !ending.includes(device)));
    let delayMs = 0;
    let hasStarted = false;
    for (const [index, action] of done.entries()) {
      if (action.type === "wait") {
        if (hasStarted) delayMs += this.#leadMsOf(action, index);
        hasStarted = false;
      }
      const effect = action.type === "set" ? this.#byDevice.get(action.device) : undefined;
      if (effect === undefined || lastIndexOf(done, effect.device) !== index) continue;
      hasStarted ||= !isOff(effect.value);
      this.#repeatAfter(delayMs, effect);
    }
    return delayMs;
  }

  /** Gives these devices their commands again at once. */
  renew(devices: readonly string[]): void {
    for (const effect of this.list()) if (devices.includes(effect.device)) this.#repeat(effect);
  }

  /** For an output that is off: whether it has gone off before the end that the run has given. */
  #hasEndedEarly({ cutShort, device, until }: Effect): boolean {
    const { clock, devices } = this.#components;
    if (until !== undefined && until.leftMs(clock) <= SLACK_MS) return cutShort !== undefined;
    const isShared = devices.lastCommandOf(device)?.isShared === true;
    return this.#seenOn.has(device) || (!isShared && wasSetByOthers(this.#components, device));
  }

  /** An output shows the end of its latest command, even if an earlier run that shares it keeps it on for longer. */
  #isEndOfOtherRun(device: string, inMs: number): boolean {
    const { clock, devices } = this.#components;
    const { atMs = 0, forSeconds, isShared } = devices.lastCommandOf(device) ?? {};
    if (isShared !== true || forSeconds === undefined) return false;
    const leftMs = atMs + forSeconds * 1_000 - clock.monotonic();
    return leftMs > 0 && inMs > leftMs - SLACK_MS;
  }

  /** A wait that only leads up to further outputs is repeated, as in "valve on, wait, pump on". */
  #leadMsOf({ forSeconds }: ActionOf<"wait">, index: number): number {
    const previous = this.#actions[index - 1];
    if (previous?.type === "set" && previous.forSeconds === forSeconds) return 0;
    const following = firstStepsOf(this.#actions.slice(index + 1)).filter((step) => step.type === "set");
    if (following.length === 0 || following.some(({ value }) => isOff(value))) return 0;
    return Math.min(MAX_LEAD_MS, (this.#components.secondsOf(forSeconds) ?? Infinity) * 1_000);
  }

  #repeatAfter(delayMs: number, effect: Effect): void {
    if (delayMs === 0) {
      this.#repeat(effect);
      return;
    }
    const timer = new SingleTimer(this.#components.clock, () => this.#repeat(effect));
    this.#delayed.push(timer);
    timer.set(delayMs);
  }

  #repeat({ cutShort, device, fadesUntil, until, value }: Effect): void {
    const { clock, set } = this.#components;
    if (!this.list().some((each) => each.device === device)) return;
    const [forSeconds, overSeconds] = [until, fadesUntil].map((end) => end && end.leftMs(clock) / 1_000);
    set({ device, value, forSeconds, overSeconds });
    // The command has just been noted, as if the run itself had chosen its end.
    const noted = this.#byDevice.get(device);
    if (noted !== undefined && cutShort !== undefined) this.#byDevice.set(device, { ...noted, cutShort });
  }

  /** Numbers and thermostats keep their values, unless the rule itself switches them off after an interruption. */
  #isLostInOutage(device: string, { forSeconds, value }: DeviceCommand): boolean {
    const { devices } = this.#components;
    const { kind, momentary } = devices.get(device) ?? {};
    if (kind === "cover" || kind === "sequence" || momentary === true) return false;
    if (!holdsValue(devices, device)) return !isOff(value) || forSeconds !== undefined;
    return value !== "off" && switchedOffBy(devices, this.#actions).includes(device);
  }
}

function lastIndexOf(actions: readonly Action[], device: string): number {
  return actions.findLastIndex((action) => action.type === "set" && action.device === device);
}
