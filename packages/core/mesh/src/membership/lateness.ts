import type { NodeId } from "@pi-controller/schema";

/** The usual timeouts allow for a round trip of this length. */
const LATE_FROM_MS = 700;
/** One or two slow members are their own problem. This many show that the mesh is overloaded, or this peer is. */
const LATE_MEMBERS = 3;
const PROMPT_UNTIL_MS = 50;
/** This many prompt answers in a row show that the late members had stalled on their own, or that the overload is over. */
const PROMPT_ANSWERS = 10;
/** Slow turns give few answers. A shorter memory would run out of them, and bring back the pace that caused the overload. */
const REMEMBERED_MS = 60_000;
/** Keeps a verdict within two minutes or so, whatever the load. */
const MAXIMUM_MS = 8_000;

/**
 * Measures how late the answers of busy members have been recently. Failure detection slows down by this much, so that
 * overload does not cause the suspicions that would add to it. Times are monotonic, in ms.
 */
export class Lateness {
  /** Each member's slowest recent answer. Empty in a healthy mesh. */
  readonly #answers = new Map<NodeId, { readonly tookMs: number; readonly atMs: number }>();
  #promptInARow = 0;

  /** Counts any answer. */
  count(tookMs: number): void {
    this.#promptInARow = tookMs < PROMPT_UNTIL_MS ? this.#promptInARow + 1 : 0;
    if (this.#promptInARow === PROMPT_ANSWERS) this.#answers.clear();
  }

  /** Records an answer that load may have delayed. */
  record(id: NodeId, tookMs: number, nowMs: number): void {
    const known = this.#answers.get(id);
    const isSlowest = known === undefined || tookMs >= known.tookMs || nowMs - known.atMs > REMEMBERED_MS / 2;
    if (tookMs >= LATE_FROM_MS && isSlowest) this.#answers.set(id, { tookMs, atMs: nowMs });
  }

  /** The round trip that several members have reached recently; 0 unless they were late. */
  ms(nowMs: number): number {
    for (const [id, { atMs }] of this.#answers) if (nowMs - atMs > REMEMBERED_MS) this.#answers.delete(id);
    if (this.#answers.size < LATE_MEMBERS) return 0;
    const slowestFirst = Array.from(this.#answers.values(), ({ tookMs }) => tookMs).sort((a, b) => b - a);
    return Math.min(slowestFirst[LATE_MEMBERS - 1] ?? 0, MAXIMUM_MS);
  }
}
