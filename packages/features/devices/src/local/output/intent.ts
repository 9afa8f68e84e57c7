import {
  type Actor,
  activeBlocks,
  actorName,
  type Demand,
  type DeviceCommand,
  type FallbackDemand,
  type StandingDemand,
  type ThermostatDemand,
} from "@pi-controller/device-model";
import { describeActor } from "../../contract/index.ts";
import type { DevicesContext } from "../../ports.ts";
import type { DeviceRecord } from "../../records.ts";
import type { DeviceProtection } from "../protection/device-protection.ts";
import { isOn, restingValue } from "../signals.ts";
import { Commands } from "./commands.ts";
import {
  actorOf,
  type Command,
  type Decision,
  describeCommand,
  type Standing,
  type Thermostat,
  timedEndOf,
  waitEndOf,
} from "./decision.ts";
import { planFade } from "./fade.ts";
import { isPause, isRepeatable, type Position, targetOf } from "./position.ts";
import type { IntentSnapshot } from "./snapshot.ts";
import { StandingDemands } from "./standing.ts";

/** The time of the command that stands for the value that a device on MQTT was found with. Any other command is later. */
const AS_FOUND_MS = 0;

interface Components extends Pick<DevicesContext, "clock" | "names" | "now"> {
  readonly record: () => DeviceRecord;
  /** The value that `on` stands for. */
  readonly onValue: () => number;
  /** Called before an "on" command takes effect. */
  readonly claim: (by: Actor) => void;
}

/** How long after a boot a rule may need for its first readings. */
export const REPEAT_WITHIN_MS = 120_000;

type Obstacles = Pick<DeviceProtection, "isTripped" | "lockout" | "view">;

/** Whether the only blocks that hold are ones which the command's own rule can release. */
export function canWaitOut(
  { waitsFor }: Pick<DeviceCommand, "waitsFor">,
  { isTripped, view }: Obstacles,
): boolean {
  if (waitsFor === undefined || isTripped) return false;
  return activeBlocks(view).every(({ isUnknown, rule }) => isUnknown === true || waitsFor.includes(rule));
}

/** The commands and rule demands for one output. It turns them into the input of `decide`, and does no I/O. */
export class Intent {
  readonly commands: Commands;
  readonly #components: Components;
  readonly #suspended = new Set<string>();
  readonly #fallingBack = new Set<string>();
  /** The rules whose demands come from the previous peer, and have not been repeated yet. */
  readonly #inherited = new Set<string>();
  /** The standing rules that a resumed command had overruled, and until when their demands count as repeated. */
  readonly #overruled = new Map<string, number>();
  readonly #standing = new StandingDemands();
  #thermostat: Thermostat | undefined;
  /** The previous peer's thermostat, if it had lost its sensor, until this peer knows better. */
  #blindThermostat: Thermostat | undefined;
  /** A restart does not return to a value that was set before this time, in ms since 1970. */
  #supersededAtMs = Number.NEGATIVE_INFINITY;

  constructor(components: Components) {
    this.#components = components;
    const value = restingValue(components.record().settings);
    this.commands = new Commands({
      value,
      by: { type: "restart" },
      source: "default",
      text: "nothing has set it",
    });
  }

  /** A thermostat does not control a device that was changed into something other than a plain switch or a dimmer. */
  get thermostat(): Thermostat | undefined {
    const { kind, pulseMs } = this.#components.record().settings;
    // Thermostat rules take only switches.
    const isDimmed = kind === "dimmer" && this.#thermostat?.device !== undefined;
    return isDimmed || (kind === "switch" && pulseMs === undefined) ? this.#thermostat : undefined;
  }

  get standing(): Standing | undefined {
    return this.#standing.current;
  }

  /** Ends a timed command that has run out while another rule wants the output on, so that it does not go off in between. */
  handOverToRules(nowMs: number): void {
    const { commands, standing } = this;
    const { latest } = commands;
    if (latest?.isShared === true && timedEndOf(latest) <= nowMs) commands.leaveToOthers(latest.by, nowMs);
    if (standing !== undefined && isOn(standing))
      commands.end(commands.rest, (each) => timedEndOf(each) <= nowMs);
  }

  /** The output has reached its maximum on-time. @param rest why it stays off @param rules by default, all */
  expireStanding(rest: Decision, rules?: readonly string[]): void {
    if (this.#standing.expire(rules)) this.commands.rest = rest;
  }

  /** @param position where a toggle or a fade starts from */
  give(request: DeviceCommand, by: Actor, position: Position): Command {
    const [from, to] = [position.value, targetOf(this.#components.record(), request, position)];
    const { settings } = this.#components.record();
    const { forSeconds = Infinity, isShared, overSeconds, waitsFor } = request;
    if (isPause(request)) return this.pause(by, forSeconds * 1_000);
    const canResume = isRepeatable(request) && by.type === "rule" && to !== restingValue(settings);
    const forMs = to === 0 ? Infinity : forSeconds * 1_000;
    const command: Command = { ...this.#command(to, by, { forMs, canResume }), isShared, waitsFor };
    const remaining =
      to === 0 && isShared === true ? this.commands.leaveToOthers(by, command.sinceMs) : undefined;
    if (remaining !== undefined) return remaining;
    // A servo with `releaseWhenOff` has no angle while it is off, and a continuous one would run at full speed near 0°.
    const hasAngles = settings.releaseWhenOff !== true || (from !== 0 && to !== 0);
    if (overSeconds !== undefined && from !== null && from !== to && hasAngles)
      command.fade = planFade(settings, {
        from,
        to,
        startMs: command.sinceMs,
        lengthMs: overSeconds * 1_000,
      });
    this.#overruled.clear();
    this.#supersededAtMs = Infinity;
    if (isOn(command)) this.#components.claim(by);
    this.commands.give(command);
    return command;
  }

  /** Takes the value that a device on MQTT was found with as a command. Any missed "off" counts as later than that. */
  adoptReported(value: number, position: Position): void {
    const hasMissedOff = Number.isFinite(this.#supersededAtMs);
    if (!hasMissedOff)
      this.commands.give({ ...this.give({ value }, { type: "mqtt" }, position), givenAtMs: AS_FOUND_MS });
  }

  /** Whether the latest command only stands for the value that a device on MQTT was found with. */
  get isAsFound(): boolean {
    return this.commands.latest?.givenAtMs === AS_FOUND_MS;
  }

  pause(by: Actor, forMs: number): Command {
    this.commands.pause = this.#command(0, by, { forMs, canResume: false });
    return this.commands.pause;
  }

  /** See `Commands.defer`. */
  defer(value: number, by: Actor): void {
    this.commands.defer(this.#command(value, by, { forMs: Infinity, canResume: true }));
  }

  /**
   * A trip ends all commands, and a block interrupts them like an emergency stop. A block that cannot be checked only pauses
   * them, so that a restart or a lost reading does not leave a pump off for good.
   */
  applyProtection(protection: Obstacles): void {
    const { isTripped, lockout } = protection;
    if (lockout === undefined) return;
    const { clock, record } = this.#components;
    const { commands } = this;
    const { by, state } = lockout;
    const text = isTripped ? "it had tripped" : `it was blocked by ${describeActor(by)}`;
    // Waiting for its blocks is no fault, and so no reason to give afterwards.
    const isWaiting = protection.view?.trip?.awaits !== undefined && commands.rest.value === 0;
    const rest = isWaiting ? commands.rest : ({ value: 0, by, source: "default", text } as const);
    if (isTripped) commands.end(rest, isOn);
    if (state === "holds") this.#supersededAtMs = Infinity;
    const interrupts = state === "holds" && !this.#waitsOut(protection);
    if (interrupts || record().settings.pulseMs !== undefined) commands.interrupt(rest);
    const { current } = commands;
    if (current !== undefined && current.forMs !== Infinity) commands.startTime(current, clock.monotonic());
  }

  /** A shared command waits for as long as it lasts, so that a pump carries on after the gap between two valves. */
  #waitsOut(protection: Obstacles): boolean {
    const { latest } = this.commands;
    if (latest === undefined || !canWaitOut(latest, protection)) return false;
    return (
      latest.isShared === true ||
      (!latest.isApplied && waitEndOf(latest) > this.#components.clock.monotonic())
    );
  }

  /** Ends a timed command that has run out while the output was held off. */
  endExpired(nowMs: number): void {
    if (timedEndOf(this.commands.current) > nowMs) return;
    const by = { type: "timer" } as const;
    this.commands.end({ value: 0, by, ...describeCommand(by) }, (each) => timedEndOf(each) <= nowMs);
  }

  /** Ends the commands that an "off" due at this time would have ended. @param dueAtMs in ms since 1970 */
  catchUpOnOff(dueAtMs: number, by: Actor): void {
    const rest = { value: 0, by, ...describeCommand(by) };
    this.#supersededAtMs = Math.max(this.#supersededAtMs, dueAtMs);
    this.commands.end(rest, (each) => isOn(each) && each.problem === undefined && each.givenAtMs < dueAtMs);
  }

  /** Ends the command that a restart has restored, or would restore. @param rest the output's value without it */
  forgetRestored(rest: Decision): void {
    this.#supersededAtMs = Infinity;
    this.commands.end(rest, ({ restores }) => restores !== undefined);
    if (this.commands.current === undefined) this.commands.rest = rest;
  }

  /** Another output of the interlock is to go on. */
  yieldTo(name: string, by: Actor): void {
    this.#supersededAtMs = Infinity;
    this.commands.end(
      { value: 0, by, source: "interlock", text: `${this.#components.names.nameOf(name)} was switched on` },
      isOn,
    );
  }

  setDemand(rule: string, demand: Demand | undefined): void {
    const { commands } = this;
    const isRepeated = this.#inherited.delete(rule);
    // A fallback that began again would override the commands since.
    if (isRepeated && demand?.type === "fallback" && this.#fallingBack.has(rule)) return;
    if (demand?.type === "fallback") this.#fallingBack.add(rule);
    else if (this.#fallingBack.delete(rule)) this.#noteInputIsBack(rule);
    commands.endFallback(rule);
    if (demand?.type === "holding") commands.holding.add(rule);
    else commands.holding.delete(rule);
    if (demand?.type === "suspended") this.#suspend(rule);
    else this.#suspended.delete(rule);
    if (demand?.type === "fallback") this.#beginFallback(rule, demand);
    if (demand?.type === "standing") this.#keep(rule, demand);
    else this.#release(rule, demand?.type === "interrupted" ? "could not check its condition" : undefined);
    if (demand?.type === "thermostat") this.#regulate(rule, demand);
    else if (this.#thermostat?.rule === rule) this.#endThermostat();
  }

  /** Returns to the position after a restart, unless something newer controls the output. */
  restore(position: Position): void {
    const { clock, now } = this.#components;
    const { changedAt, changedBy = { type: "restart" }, timedUntilMs = Infinity, value } = position;
    const givenAtMs = changedAt === undefined ? now() : Date.parse(changedAt);
    if (value === null || value === 0) {
      if (this.#supersededAtMs !== Infinity)
        this.commands.rest = { value, by: changedBy, ...describeCommand(changedBy) };
    } else if (this.thermostat === undefined) {
      const forMs = timedUntilMs - clock.monotonic();
      const command = this.#command(value, changedBy, { forMs, canResume: false });
      this.resume({ ...command, givenAtMs, restores: position });
    }
  }

  /** Gives a command from before a restart, unless something newer controls the output. @param standing the demands then */
  resume(command: Command, standing: readonly Standing[] = []): void {
    const { by, givenAtMs } = command;
    const isWithdrawn = this.#isSuspended(by) || (by.type === "rule" && this.#fallingBack.has(by.name ?? ""));
    if (givenAtMs < this.#supersededAtMs || isWithdrawn) return;
    if (isOn(command)) {
      if (this.standing?.value === 0) return;
      this.#components.claim(by);
    } else {
      // `afterRestart: on`, or a fallback.
      if (this.commands.current !== undefined) return;
      const untilMs = this.#components.clock.monotonic() + REPEAT_WITHIN_MS;
      for (const { rule } of standing) this.#overruled.set(rule, untilMs);
    }
    const { pause } = this.commands;
    this.commands.give(command);
    // The output may have been paused before the restart, or while it was starting.
    this.commands.pause = pause;
  }

  snapshot(): IntentSnapshot {
    return {
      commands: this.commands.snapshot(),
      standing: this.#standing.snapshot(),
      thermostat: this.#thermostat,
      fallingBack: [...this.#fallingBack],
    };
  }

  /** Takes over the previous peer's commands and demands. Call it before the rules start, and `dropInherited` after that. */
  adopt({ commands, fallingBack, standing, thermostat }: IntentSnapshot): void {
    // A thermostat device starts before the rules do.
    const started = this.#thermostat;
    this.commands.adopt(commands);
    this.#standing.adopt(standing);
    this.#thermostat = thermostat;
    if (thermostat?.problem !== undefined) this.#blindThermostat = thermostat;
    for (const rule of fallingBack) this.#fallingBack.add(rule);
    const rules = [standing, thermostat ?? []].flat().map(({ rule }) => rule);
    for (const rule of [...rules, ...fallingBack]) this.#inherited.add(rule);
    if (started !== undefined) this.setDemand(started.rule, started);
  }

  /** Withdraws the previous peer's demands that no rule has repeated. */
  dropInherited(): void {
    for (const rule of this.#inherited) this.setDemand(rule, undefined);
  }

  #keep(rule: string, { value }: StandingDemand): void {
    if (value === "open" || value === "close") {
      this.#release(rule);
      return;
    }
    const { commands } = this;
    const level =
      typeof value === "number" ? Math.max(value, 0) : value === "on" ? this.#components.onValue() : 0;
    if (!this.#standing.set({ rule, value: level })) return;
    if (level === 0) {
      commands.end(commands.rest, isOn);
    } else if (this.standing?.value !== 0 && !this.#isStillOverruled(rule)) {
      // The fallback of a rule that has lost its input stays off.
      commands.end(commands.rest, (command) => !isOn(command) && command.problem === undefined);
      this.#components.claim({ type: "rule", name: rule });
    }
  }

  #isStillOverruled(rule: string): boolean {
    const untilMs = this.#overruled.get(rule);
    return untilMs !== undefined && this.#components.clock.monotonic() < untilMs;
  }

  #release(rule: string, why = "no longer applies"): void {
    if (!this.#standing.delete(rule)) return;
    this.#overruled.delete(rule);
    const by = { type: "rule", name: rule } as const;
    const value = restingValue(this.#components.record().settings);
    this.commands.rest = { value, by, source: "standing", text: `${describeActor(by)} ${why}` };
  }

  #suspend(rule: string): void {
    const by = { type: "rule", name: rule } as const;
    this.#suspended.add(rule);
    const rest = { value: 0, by, source: "command", text: `${describeActor(by)} was suspended` } as const;
    this.commands.end(rest, (command) => isOn(command) && this.#isSuspended(command.by));
  }

  #isSuspended({ name = "", type }: Actor): boolean {
    return type === "rule" && this.#suspended.has(name);
  }

  /** Off wins among rules without their input, and that includes a thermostat that is suspended or has lost its sensor. */
  #beginFallback(rule: string, { problem, value }: FallbackDemand): void {
    const { thermostat } = this;
    if (value === "on" && thermostat?.problem !== undefined && thermostat.value === "off") return;
    const by = { type: "rule", name: rule } as const;
    if (value === "withdraw") {
      const text = `${describeActor(by)} has lost its input (${problem})`;
      this.commands.withdraw({ value: 0, by, source: "fallback", text }, this.#components.clock.monotonic());
      return;
    }
    const fallback = this.#command(value === "on" ? this.#components.onValue() : 0, by, {
      forMs: Infinity,
      canResume: true,
    });
    if (isOn(fallback)) this.#components.claim(by);
    else this.#supersededAtMs = Infinity;
    const text = `${describeActor(by)} had lost its input`;
    this.commands.beginFallback({ ...fallback, problem }, { value: 0, by, source: "fallback", text });
  }

  #noteInputIsBack(rule: string): void {
    const { rest } = this.commands;
    if (rest.source === "fallback" && rest.by.name === rule)
      this.commands.rest = { ...rest, text: `${describeActor(rest.by)} had lost its input` };
  }

  /** A thermostat takes over from all commands when it starts, and from those that contradict it when it loses its sensor. */
  #regulate(rule: string, demand: ThermostatDemand): void {
    const { commands } = this;
    const before = this.#thermostat;
    if (demand.isStarting !== true) this.#blindThermostat = undefined;
    const blind = this.#blindThermostat;
    const value = demand.value === "keep" ? (blind?.value ?? "keep") : demand.value;
    this.#thermostat = { ...demand, rule, value, problem: demand.problem ?? blind?.problem };
    if (this.thermostat === undefined) return;
    if (before === undefined) commands.end(commands.rest);
    if (before?.problem !== undefined || demand.problem === undefined) return;
    if (demand.value === "off") commands.end(commands.rest, isOn);
    // Another rule's fallback to off stays, whichever of the two has lost its input first.
    else if (demand.value === "on")
      commands.end(commands.rest, (command) => !isOn(command) && command.problem === undefined);
  }

  #endThermostat(): void {
    if (this.thermostat !== undefined) {
      const by = actorOf(this.thermostat);
      const text = `thermostat ${actorName(by, this.#components.names)} no longer runs`;
      const rest: Decision = { value: 0, by, source: "thermostat", text };
      this.commands.end(rest);
      this.commands.rest = rest;
      this.#supersededAtMs = Infinity;
    }
    this.#thermostat = undefined;
    this.#blindThermostat = undefined;
  }

  #command(value: number, by: Actor, { canResume, forMs }: Pick<Command, "canResume" | "forMs">): Command {
    const { clock, now, record } = this.#components;
    return {
      value,
      by,
      givenAtMs: now(),
      forMs,
      canResume: canResume && record().settings.pulseMs === undefined,
      isApplied: false,
      sinceMs: clock.monotonic(),
    };
  }
}
