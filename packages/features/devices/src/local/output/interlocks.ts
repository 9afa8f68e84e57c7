import type { Actor } from "@pi-controller/device-model";
import type { InterlockFacts } from "./decision.ts";

/** An output's status, as the other outputs of its interlock see it. */
export interface InterlockStatus {
  /** Who has commanded it to be on. */
  readonly commandedBy: Actor | undefined;
  /** True from before it is switched on until its pin is known to be off. */
  readonly isEnergized: boolean;
  readonly isFailed: boolean;
  /** When its pin was last switched off, by the monotonic clock. */
  readonly offSinceMs: number;
}

export interface InterlockMember {
  readonly name: string;
  readonly deadTimeMs: number;
  status(): InterlockStatus;
  /** Another member has got a command to go on, which replaces this one's. */
  yieldTo(name: string, by: Actor): void;
  /** The status of another member has changed. */
  wake(): void;
}

/** A group of outputs of which at most one is on. */
export class Interlock {
  readonly #members = new Set<InterlockMember>();
  /** When the dead time after a former member ends. */
  #deadUntilMs = Number.NEGATIVE_INFINITY;

  join(member: InterlockMember): void {
    this.#members.add(member);
    this.wakeOthers(member);
  }

  /** The member's pin must be off, or about to be. */
  leave(member: InterlockMember, nowMs: number): void {
    const { isEnergized, offSinceMs } = member.status();
    this.#deadUntilMs = Math.max(this.#deadUntilMs, (isEnergized ? nowMs : offSinceMs) + this.#deadTimeMs());
    this.#members.delete(member);
    this.wakeOthers(member);
  }

  factsFor(member: InterlockMember): InterlockFacts {
    const others = this.#others(member).map((other) => ({ name: other.name, ...other.status() }));
    const commanded = others.find(({ commandedBy }) => commandedBy !== undefined);
    const energized = others.find(({ isEnergized }) => isEnergized);
    const lastOffMs = Math.max(...others.map(({ offSinceMs }) => offSinceMs));
    return {
      commanded: commanded?.commandedBy && { name: commanded.name, by: commanded.commandedBy },
      energized: energized && { name: energized.name, isStuck: energized.isFailed },
      deadUntilMs: Math.max(this.#deadUntilMs, lastOffMs + this.#deadTimeMs()),
      isAlone: others.length === 0,
    };
  }

  /** Gives a member's command precedence over the earlier commands of the others. */
  claim(member: InterlockMember, by: Actor): void {
    for (const other of this.#others(member)) other.yieldTo(member.name, by);
  }

  wakeOthers(member: InterlockMember): void {
    for (const other of this.#others(member)) other.wake();
  }

  #others(member: InterlockMember): InterlockMember[] {
    return [...this.#members].filter((other) => other !== member);
  }

  #deadTimeMs(): number {
    return Math.max(...Array.from(this.#members, ({ deadTimeMs }) => deadTimeMs));
  }
}

/** This node's interlocks, by name. An empty one is kept, because its dead time may still be running. */
export class Interlocks {
  readonly #byName = new Map<string, Interlock>();

  get(name: string): Interlock {
    const interlock = this.#byName.get(name) ?? new Interlock();
    this.#byName.set(name, interlock);
    return interlock;
  }
}
