import type { NodeId } from "@pi-controller/schema";

/** This many different members must refute within the window. Fewer cause too little traffic to sustain it. */
const REFUTING_MEMBERS = 5;
const WINDOW_MS = 5_000;
/** Long enough for the queues and the retransmissions to drain. */
const HOLD_MS = 20_000;

/**
 * Detects that failure detection is overloading the mesh. Every false suspicion and its refutation cost all peers
 * CPU time. If they have none to spare, that delays further responses and causes more suspicions, without end.
 * Refutations reach all peers, so they back off together. Times are monotonic, in ms.
 */
export class CongestionDetector {
  /** The latest refutations by different members, oldest first. */
  #refutations: { readonly id: NodeId; readonly atMs: number }[] = [];
  #untilMs = -Infinity;

  isActive(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }

  /** Records that a member raised its incarnation, because it was accused or had stalled. */
  refuted(id: NodeId, nowMs: number): void {
    const others = this.#refutations.filter((other) => other.id !== id && nowMs - other.atMs < WINDOW_MS);
    this.#refutations = [...others, { id, atMs: nowMs }].slice(-REFUTING_MEMBERS);
    if (this.#refutations.length === REFUTING_MEMBERS) this.#untilMs = nowMs + HOLD_MS;
  }
}
