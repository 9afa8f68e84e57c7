import type { NodeId } from "@pi-controller/schema";
import type { Progress } from "./messages.ts";

/** The furthest progress that each voter has reported to this peer. */
export class SeenProgress {
  readonly #byNode = new Map<NodeId, Progress>();

  of(node: NodeId): Progress | undefined {
    return this.#byNode.get(node);
  }

  remember(node: NodeId, progress: Progress): void {
    const seen = this.#byNode.get(node);
    if (seen?.store !== progress.store || progress.writes > seen.writes) this.#byNode.set(node, progress);
  }
}
