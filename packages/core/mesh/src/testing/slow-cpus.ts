import type { NodeId } from "@pi-controller/schema";
import type { SimulatedMesh } from "./simulated-mesh.ts";

const STEP_MS = 20;

/** Gives messages a cost: like an event loop, each member blocks for as long as its last batch takes to process. */
export class SlowCpus {
  readonly #mesh: SimulatedMesh;
  readonly #messageCostMs: number;
  readonly #processed = new Map<NodeId, number>();
  readonly #blockedUntilMs = new Map<NodeId, number>();

  /** @param messageCostMs the average CPU time to send or receive one message */
  constructor(mesh: SimulatedMesh, messageCostMs: number) {
    this.#mesh = mesh;
    this.#messageCostMs = messageCostMs;
  }

  /** Blocks a member for this long, starting with the next `advance`. */
  block(id: NodeId, durationMs: number): void {
    this.#blockedUntilMs.set(id, this.#mesh.clock.monotonic() + durationMs);
  }

  /** Advances the mesh's clock. */
  async advance(durationMs: number): Promise<void> {
    const { clock, hub, members } = this.#mesh;
    const isBlocked = (id: NodeId) => clock.monotonic() < (this.#blockedUntilMs.get(id) ?? 0);
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += STEP_MS) {
      for (const id of members.keys()) {
        if (isBlocked(id)) hub.pause(id);
        else hub.resume(id);
      }
      const running = [...members.keys()].filter((id) => !isBlocked(id));
      await clock.advance(STEP_MS);
      for (const id of running) this.block(id, this.#takeCostMs(id) - STEP_MS);
    }
  }

  #takeCostMs(id: NodeId): number {
    const { sent, received } = this.#mesh.hub.countersOf(id);
    const total = sent.total.messages + received.total.messages;
    const batch = total - (this.#processed.get(id) ?? total);
    this.#processed.set(id, total);
    return batch * this.#messageCostMs * (0.5 + this.#mesh.random.next());
  }
}
