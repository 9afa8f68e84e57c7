import { type Clock, unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

/** A small mesh never has to wait. */
export const MAX_DIALS = 16;
/** A peer that is off keeps its slot no longer than this. */
const HOLD_MS = 1_500;

/** Limits the dials that requests cause, so that a read of a whole large mesh does not begin all its handshakes at once. */
export class DialSlots {
  readonly #clock: Clock;
  readonly #holders = new Set<NodeId>();
  /** Oldest first. */
  readonly #waiting = new Set<{ readonly peer: NodeId; readonly grant: () => void }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Runs work that dials a peer as soon as a slot is free. Work for the same peer shares one.
   *
   * @throws `late()` if none is free in time; the error of `work`
   */
  async run<T>(peer: NodeId, withinMs: number, late: () => Error, work: () => Promise<T>): Promise<T> {
    if (this.#holders.has(peer)) return work();
    if (this.#holders.size < MAX_DIALS) this.#holders.add(peer);
    else if (!(await this.#wait(peer, withinMs))) throw late();
    const working = work();
    const release = () => this.#release(peer);
    unlessLate<unknown>(this.#clock, HOLD_MS, working, async () => undefined).then(release, release);
    return working;
  }

  /** @returns whether the peer has got a slot */
  #wait(peer: NodeId, withinMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isGranted: boolean) => {
        timer.cancel();
        this.#waiting.delete(waiter);
        resolve(isGranted);
      };
      const waiter = { peer, grant: () => end(true) };
      const timer = this.#clock.setTimer(() => end(false), withinMs);
      this.#waiting.add(waiter);
    });
  }

  #release(peer: NodeId): void {
    this.#holders.delete(peer);
    for (const waiter of this.#waiting) {
      if (this.#holders.size >= MAX_DIALS) return;
      this.#holders.add(waiter.peer);
      waiter.grant();
    }
  }
}
