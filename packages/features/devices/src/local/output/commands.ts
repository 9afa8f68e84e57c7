import type { Actor } from "@pi-controller/device-model";
import { isOn } from "../signals.ts";
import { type Command, type Decision, timedEndOf } from "./decision.ts";
import type { CommandsSnapshot } from "./snapshot.ts";

/** The commands of one output that have not ended, and why the last one did. It does no I/O. */
export class Commands {
  /** The output's value when there is no command. */
  rest: Decision;
  /** The rules whose conditions hold. */
  readonly holding = new Set<string>();
  /** An "off" for a time. It leaves the other commands as they are, and the next one ends it. */
  pause: Command | undefined;
  #latest: Command | undefined;
  /** The commands to be on that rules have replaced with their own, one for each actor. Oldest first. */
  #replaced: Command[] = [];
  /** The fallbacks that began after the latest command. */
  #fallbacks: Command[] = [];
  /** The last command of each rule, unless something has switched the output off since. Oldest first. */
  #resumable: Command[] = [];

  constructor(rest: Decision) {
    this.rest = rest;
  }

  /** The command that counts now. Among fallbacks, off wins. */
  get current(): Command | undefined {
    const fallback = this.#fallbacks.find((each) => !isOn(each)) ?? this.#fallbacks.at(-1);
    return fallback ?? this.#latest ?? this.#resumable.findLast(({ by }) => this.holding.has(by.name ?? ""));
  }

  /** The command that counts apart from fallbacks. */
  get latest(): Command | undefined {
    return this.#latest;
  }

  /** The commands of other rules that keep the output on once the current one has ended. */
  get sharing(): Command[] {
    const isShared = this.current === this.#latest && this.#latest?.isShared === true;
    return isShared ? this.#replaced.filter((each) => each.isShared === true) : [];
  }

  snapshot(): CommandsSnapshot {
    return {
      latest: this.#latest,
      replaced: this.#replaced,
      fallbacks: this.#fallbacks,
      resumable: this.#resumable,
      rest: this.rest,
      pause: this.pause,
    };
  }

  adopt({ fallbacks, latest, pause, replaced = [], rest, resumable }: CommandsSnapshot): void {
    this.pause = pause;
    this.#latest = latest;
    this.#replaced = [...replaced];
    this.#fallbacks = [...fallbacks];
    this.#resumable = [...resumable];
    this.rest = rest;
  }

  give(command: Command): void {
    this.pause = undefined;
    this.#replaced = isOn(command) && command.by.type === "rule" ? this.#othersThan(command.by) : [];
    this.#latest = command;
    this.#fallbacks = [];
    if (!isOn(command)) this.#resumable = [];
    if (command.canResume) this.#keepResumable(command);
  }

  /**
   * Takes back a rule's command to be on, so that the one before it applies again. The command can still resume.
   *
   * @param rest the output's value if there was none before it; `by` is the rule
   */
  withdraw(rest: Decision, nowMs: number): void {
    const latest = this.#latest;
    if (latest === undefined || !isOn(latest)) return;
    this.#replaced = this.#othersThan(rest.by).filter((each) => each === latest || timedEndOf(each) > nowMs);
    this.#latest = this.#replaced.pop();
    if (this.#latest === undefined) this.rest = rest;
  }

  /**
   * Ends a rule's use of an output that other rules still share.
   *
   * @returns the command that applies instead; undefined, with nothing changed, if no other rule needs the output
   */
  leaveToOthers(by: Actor, nowMs: number): Command | undefined {
    const others = this.#othersThan(by).filter((each) => each.isShared === true && timedEndOf(each) > nowMs);
    if (others.length === 0) return undefined;
    this.#latest = others.pop();
    this.#replaced = others;
    this.#resumable = this.#resumable.filter((each) => each.by.name !== by.name);
    return this.#latest;
  }

  /** Keeps a refused command, so that it applies later if its rule's condition still holds then. */
  defer(command: Command): void {
    if (!command.canResume) return;
    if (this.#latest !== undefined && !isOn(this.#latest)) this.#latest = undefined;
    this.#keepResumable(command);
  }

  /** @param rest where the output stays after a fallback to off */
  beginFallback(fallback: Command, rest: Decision): void {
    if (!isOn(fallback)) this.#finishFadeOut(isOn);
    if (!isOn(fallback) && this.#latest !== undefined && isOn(this.#latest)) this.#latest = undefined;
    this.#fallbacks.push(fallback);
    this.rest = rest;
  }

  endFallback(rule: string): void {
    this.#fallbacks = this.#fallbacks.filter(({ by }) => by.name !== rule);
  }

  /** Notes that a command has reached the pin. */
  markApplied(command: Command, nowMs: number): void {
    if (this.#resumable.includes(command)) {
      this.#replaced = [];
      this.#latest = { ...command, isApplied: true, sinceMs: nowMs };
    } else if (!command.isApplied) {
      command.isApplied = true;
      if (isOn(command) && command.isResumed !== true) command.sinceMs = nowMs;
      // Otherwise a timed command that was replaced at once would begin when it comes back.
      if (command === this.#latest) for (const each of this.#replaced) this.markApplied(each, nowMs);
    }
  }

  /** Starts the time of a timed command that a block holds back, which could otherwise begin hours late. */
  startTime(command: Command, nowMs: number): void {
    if (command.restores === undefined) this.markApplied(command, nowMs);
    // A restored command stays unapplied, because its first write is what carries its maximum on-time over.
    else if (timedEndOf(command) === Infinity) Object.assign(command, { isResumed: true, sinceMs: nowMs });
  }

  /** The output was forced to `rest`. Afterwards it leaves that value only for a rule that still wants it to. */
  interrupt(rest: Decision): void {
    this.#finishFadeOut(isOn);
    if (this.#latest?.value !== rest.value) this.#latest = undefined;
    this.#fallbacks = this.#fallbacks.filter(({ canResume }) => canResume);
    this.rest = rest;
  }

  /** Ends the commands that match, or all of them, for good. */
  end(rest: Decision, matches: (command: Command) => boolean = () => true): void {
    this.#finishFadeOut(matches);
    const before = this.current;
    if (this.#latest !== undefined && matches(this.#latest)) this.#latest = undefined;
    this.#replaced = this.#replaced.filter((command) => !matches(command));
    this.#resumable = this.#resumable.filter((command) => !matches(command));
    this.#fallbacks = this.#fallbacks.filter((fallback) => !matches(fallback));
    if (this.current !== before) this.rest = rest;
  }

  /** Ends the commands that have overridden a thermostat for long enough. */
  endOverrides(isOver: (command: Command) => boolean): void {
    if (this.#latest !== undefined && isOver(this.#latest)) this.#resumable = [];
    this.end(this.rest, isOver);
  }

  /** Whatever ends the commands to be on also ends a fade to off, at once. */
  #finishFadeOut(matches: (command: Command) => boolean): void {
    const latest = this.#latest;
    if (latest?.fade?.to === 0 && matches({ ...latest, value: latest.fade.from })) latest.fade = undefined;
  }

  /** The commands to be on that others have given. Those that were replaced end with the latest command. */
  #othersThan({ name, type }: Actor): Command[] {
    const all = this.#latest === undefined ? [] : [...this.#replaced, this.#latest];
    return all.filter((command) => isOn(command) && (command.by.type !== type || command.by.name !== name));
  }

  #keepResumable(command: Command): void {
    this.#resumable = [...this.#resumable.filter(({ by }) => by.name !== command.by.name), { ...command }];
  }
}
