import type { Failover } from "./failover.ts";
import { untilAborted } from "./until-aborted.ts";

interface Change {
  readonly target: string;
  /** The client's epoch when the change was made. */
  readonly epoch: string;
  readonly ended: Promise<void>;
  hasWaited: boolean;
}

/**
 * Keeps the order of the changes of one pin or device that have piled up at a silent node. Sent again all at once, each on its
 * own connection, an "on" could arrive after the "off" that followed it. Until the client moves, no change waits.
 */
export class ChangeOrder {
  readonly #failover: Pick<Failover, "epoch">;
  readonly #pending = new Set<Change>();

  constructor(failover: Pick<Failover, "epoch">) {
    this.#failover = failover;
  }

  /** @param work must wait for its turn before each attempt */
  async run<T>(
    target: string,
    work: (turn: (signal: AbortSignal) => Promise<void>) => Promise<T>,
  ): Promise<T> {
    const ended = Promise.withResolvers<void>();
    const change = { target, epoch: this.#failover.epoch, ended: ended.promise, hasWaited: false };
    this.#pending.add(change);
    try {
      return await work((signal) => this.#turn(change, signal));
    } finally {
      this.#pending.delete(change);
      ended.resolve();
    }
  }

  async #turn(change: Change, signal: AbortSignal): Promise<void> {
    const { epoch } = this.#failover;
    const all = [...this.#pending];
    const late = all
      .slice(0, all.indexOf(change))
      .filter(
        (earlier) => overlap(earlier.target, change.target) && (earlier.hasWaited || earlier.epoch !== epoch),
      );
    if (late.length === 0) return;
    change.hasWaited = true;
    await untilAborted(Promise.all(late.map(({ ended }) => ended)), signal);
    signal.throwIfAborted();
  }
}

/** A batch may write to any pin. */
function overlap(one: string, other: string): boolean {
  return (
    one === other ||
    ([one, other].includes("pins/batch") && [one, other].every((each) => each.startsWith("pins/")))
  );
}
