import { readSync } from "node:fs";
import { errorCode } from "@pi-controller/runtime";
import type { Edge } from "../gpio-driver.ts";
import { decodeEvent, EVENT_BYTES } from "./uapi.ts";

/** Maximum number of events per read. */
const EVENTS_A_READ = 64;

/**
 * Reads the events of a line request and counts those that the kernel dropped.
 *
 * @param descriptor non-blocking file descriptor of the request
 * @returns a function that drains pending events; it throws a Node system error if the chip was removed
 */
export function edgeReader(descriptor: number): () => readonly Edge[] {
  const buffer = Buffer.alloc(EVENTS_A_READ * EVENT_BYTES);
  const sequences = new Map<number, number>();

  function fill(): number {
    try {
      return readSync(descriptor, buffer);
    } catch (error) {
      if (errorCode(error) === "EAGAIN") return 0;
      throw error;
    }
  }

  function edgeAt(at: number): Edge {
    const { line, rising, timestampNs, lineSequence } = decodeEvent(buffer, at);
    const before = sequences.get(line) ?? 0;
    sequences.set(line, lineSequence);
    // Reconfiguring a line may reset its sequence number.
    const expected = lineSequence > before ? before + 1 : 1;
    return { line, level: rising ? "high" : "low", timestampNs, lostBefore: lineSequence - expected };
  }

  return () => {
    const edges: Edge[] = [];
    for (;;) {
      const bytes = fill();
      for (let at = 0; at + EVENT_BYTES <= bytes; at += EVENT_BYTES) edges.push(edgeAt(at));
      if (bytes < buffer.length) return edges;
    }
  };
}
