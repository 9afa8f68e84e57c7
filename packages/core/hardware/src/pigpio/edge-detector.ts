import { type Edge, isAskedFor, swappedWhen } from "../gpio/gpio-driver.ts";
import type { Edges } from "../schemas/pin.ts";
import type { Report } from "./wire.ts";

export interface WatchedLine {
  readonly edges: Edges;
  readonly activeLow: boolean;
  /** When the line was configured. In ns rather than ticks, which wrap around while a line is watched. */
  readonly sinceNs: bigint;
  /** The last physical level. */
  high: boolean;
  /** Reports that were lost since its last edge. */
  lost: number;
}

const SEQUENCES = 2 ** 16;
/**
 * How early a report's timestamp can be, because the daemon buffers samples for this long (its -b option). Older
 * reports predate the line's configuration.
 */
const SAMPLES_NS = 120_000_000n;

/** Derives edges from reports, each of which holds the levels of all lines. */
export class EdgeDetector {
  readonly #lines = new Map<number, WatchedLine>();
  #nextSequence: number | undefined;
  #lastNs = 0n;

  /** Resets the state for a new connection, whose sequence numbers start over. */
  restart(): void {
    this.#lines.clear();
    this.#nextSequence = undefined;
  }

  watch(line: number, watched: WatchedLine): void {
    this.#lines.set(line, watched);
  }

  forget(line: number): void {
    this.#lines.delete(line);
  }

  mask(): number {
    let mask = 0;
    for (const line of this.#lines.keys()) mask |= 1 << line;
    return mask >>> 0;
  }

  /** @param timeOf converts a tick to ns */
  edgesOf(report: Report, timeOf: (tick: number) => bigint): Edge[] {
    const missing = this.#missingBefore(report);
    // A lost report could have affected any line, so count it for all of them.
    for (const watched of this.#lines.values()) watched.lost += missing;
    if (report.flags !== 0) return [];
    const timestampNs = this.#afterLast(timeOf(report.tick));
    const edges: Edge[] = [];
    for (const [line, watched] of this.#lines) {
      const high = ((report.levels >>> line) & 1) === 1;
      if (high === watched.high || timestampNs < watched.sinceNs - SAMPLES_NS) continue;
      watched.high = high;
      const level = swappedWhen(watched.activeLow, high ? "high" : "low");
      if (!isAskedFor(watched.edges, level)) continue;
      edges.push({ line, level, timestampNs, lostBefore: watched.lost });
      watched.lost = 0;
    }
    return edges;
  }

  /** Keeps timestamps rising when a correction for clock drift sets the time back. */
  #afterLast(timestampNs: bigint): bigint {
    this.#lastNs = timestampNs > this.#lastNs ? timestampNs : this.#lastNs + 1n;
    return this.#lastNs;
  }

  #missingBefore({ sequence }: Report): number {
    const expected = this.#nextSequence ?? sequence;
    this.#nextSequence = (sequence + 1) % SEQUENCES;
    return (sequence - expected + SEQUENCES) % SEQUENCES;
  }
}
