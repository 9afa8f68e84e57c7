import { type Clock, RateLimiter, SingleTimer } from "@pi-controller/runtime";
import type { Checkpoint } from "../engine/checkpoint.ts";
import type { StoredRule } from "./rule-file.ts";

const WRITES_PER_RULE = { burst: 20, perSecond: 1 / 900, maxSenders: 1 };
export const WRITES_PER_NODE = { burst: 200, perSecond: 1 / 300, maxSenders: 1 };
/** How long a busy rule has to stay unchanged before it gets an exact checkpoint again. */
const QUIET_MS = 10 * 60_000;

interface Components {
  readonly clock: Clock;
  /** Shared by the node's rules, with `WRITES_PER_NODE`. */
  readonly checkpointWrites: RateLimiter;
  readonly save: (isUrgent: boolean) => void;
  /** A checkpoint that is safe whatever the rule's state is. */
  readonly worstCase: () => Checkpoint;
}

/**
 * Keeps a rule's checkpoint in its record, within a budget of writes. A rule that exceeds it gets the worst case instead, and not
 * a delayed write: an outdated checkpoint would fire the rule twice.
 */
export class CheckpointStore {
  readonly #components: Components;
  readonly #record: StoredRule;
  /** Set while the record has a more cautious checkpoint than the latest. */
  readonly #quiet: SingleTimer;
  /** Lets the changes of one turn of the event loop count as one. */
  readonly #turn: SingleTimer;
  #writes: RateLimiter | undefined;
  #latest: string;
  #isOverBudget = false;

  constructor(components: Components, record: StoredRule) {
    this.#components = components;
    this.#record = record;
    this.#latest = textOf(this.stored);
    this.#quiet = new SingleTimer(components.clock, () => this.#saveWithinBudget());
    this.#turn = new SingleTimer(components.clock, () => this.#onChange());
  }

  get stored(): Checkpoint {
    const { checkpoint, pendingOff } = this.#record;
    return { ...checkpoint, pendingOff };
  }

  update(checkpoint: Checkpoint): void {
    const text = textOf(checkpoint);
    if (text === this.#latest) return;
    this.#latest = text;
    this.#turn.ensure(0);
  }

  /** Handles an update now instead of in the next turn of the event loop. The budget still applies. */
  applyPending(): void {
    if (!this.#turn.isSet) return;
    this.#turn.cancel();
    this.#onChange();
  }

  /** Saves the latest checkpoint regardless of the budget, and leaves no timer. */
  flush(): void {
    this.#quiet.cancel();
    this.#turn.cancel();
    this.#isOverBudget = false;
    this.#save(this.#latest);
  }

  #onChange(): void {
    const { pendingOff = [], ...others } = JSON.parse(this.#latest) as Checkpoint;
    const { checkpoint = {}, pendingOff: stored = [] } = this.#record;
    // A stairwell light would otherwise write twice for each firing.
    const hasOnlyFewerOff =
      textOf(others) === textOf(checkpoint) &&
      pendingOff.length < stored.length &&
      pendingOff.every((each) => stored.includes(each));
    if (this.#isOverBudget || hasOnlyFewerOff) this.#quiet.set(QUIET_MS);
    else this.#saveWithinBudget();
  }

  #saveWithinBudget(): void {
    this.#quiet.cancel();
    this.#isOverBudget = false;
    if (this.#latest === textOf(this.stored)) return;
    const { checkpointWrites, clock, worstCase } = this.#components;
    // The first is free, because all rules of a node may start together.
    const limiters = this.#writes === undefined ? [] : [this.#writes, checkpointWrites];
    this.#writes ??= new RateLimiter(WRITES_PER_RULE);
    const isAllowed = limiters.every((limiter) => limiter.take("", clock.monotonic()) === 0);
    this.#isOverBudget = !isAllowed;
    if (!isAllowed) this.#quiet.set(QUIET_MS);
    this.#save(isAllowed ? this.#latest : textOf(worstCase()));
  }

  #save(text: string): void {
    if (text === textOf(this.stored)) return;
    const { pendingOff, ...checkpoint } = JSON.parse(text) as Checkpoint;
    this.#record.checkpoint = Object.keys(checkpoint).length > 0 ? checkpoint : undefined;
    this.#record.pendingOff = pendingOff;
    this.#components.save(true);
  }
}

/** JSON with its fields in a fixed order. */
function textOf(checkpoint: Checkpoint): string {
  const fields = Object.entries(checkpoint).sort(([one], [other]) => (one < other ? -1 : 1));
  return JSON.stringify(Object.fromEntries(fields));
}
