import { RecentMap } from "@pi-controller/runtime";
import type { MetricsSample, NodeId } from "@pi-controller/schema";
import { MAX_NODES, pointsPerNode, TOTAL_POINTS } from "./metrics-budget.ts";
import { type PackedSample, unpackSample } from "./metrics-codec.ts";

/** A sample with the time it was received. */
export interface HeardSample {
  readonly sample: MetricsSample;
  /**
   * On this peer's monotonic clock. Ages are measured from this, because the source node's clock may be
   * wrong. Samples from one message keep the spacing at which they were measured.
   */
  readonly receivedAtMs: number;
}

interface Point {
  readonly packed: PackedSample;
  readonly receivedAtMs: number;
}

/** The recent samples of every node, with a bounded total; see `metrics-budget.ts`. */
export class MetricsHistory {
  /** Ordered by when each node was last heard from, oldest first. */
  readonly #points = new RecentMap<NodeId, Point[]>(MAX_NODES);
  /** The current limit on points per node. */
  #share = Number.POSITIVE_INFINITY;
  readonly #totalPoints: number;

  constructor(totalPoints: number = TOTAL_POINTS) {
    this.#totalPoints = totalPoints;
  }

  /**
   * Adds samples of one message.
   *
   * @param samples oldest first
   */
  add(node: NodeId, samples: readonly PackedSample[], receivedAtMs: number): void {
    const points = this.#points.get(node) ?? [];
    const newestTimeMs = samples.at(-1)?.[0] ?? 0;
    const earliestMs = points.at(-1)?.receivedAtMs ?? Number.NEGATIVE_INFINITY;
    for (const packed of samples) {
      // Both times come from one clock, so their difference is valid even if it is wrong. The clamping limits
      // the effect of a jump.
      const spreadMs = Math.max(newestTimeMs - packed[0], 0);
      points.push({
        packed,
        receivedAtMs: Math.min(Math.max(receivedAtMs - spreadMs, earliestMs), receivedAtMs),
      });
    }
    this.#points.set(node, points);
    // Each new node shrinks the share of all nodes, including silent ones.
    const share = pointsPerNode(this.#points.size, this.#totalPoints);
    const hasShrunk = share < this.#share;
    this.#share = share;
    for (const list of hasShrunk ? this.#points.values() : [points]) {
      const tooMany = list.length - share;
      if (tooMany > 0) list.splice(0, tooMany);
    }
  }

  /**
   * Each node's clock as Unix time in ms, at the moment when this peer's monotonic clock was 0, based on its last
   * sample.
   *
   * @param afterMs only nodes heard from after this monotonic time
   */
  clocks(afterMs: number): Map<NodeId, number> {
    const clocks = new Map<NodeId, number>();
    for (const [node, points] of this.#points) {
      const last = points.at(-1);
      if (last !== undefined && last.receivedAtMs > afterMs) {
        clocks.set(node, last.packed[0] - last.receivedAtMs);
      }
    }
    return clocks;
  }

  last(node: NodeId): HeardSample | undefined {
    const point = this.#points.get(node)?.at(-1);
    return point && heard(point);
  }

  /**
   * @param afterMs only samples received after this monotonic time
   * @param limit keeps only this many of the newest
   * @returns oldest first
   */
  list(node: NodeId, afterMs: number, limit: number): HeardSample[] {
    const points = (this.#points.get(node) ?? []).filter(({ receivedAtMs }) => receivedAtMs > afterMs);
    return points.slice(Math.max(points.length - limit, 0)).map(heard);
  }

  forget(node: NodeId): void {
    this.#points.delete(node);
  }
}

function heard({ packed, receivedAtMs }: Point): HeardSample {
  return { sample: unpackSample(packed), receivedAtMs };
}
