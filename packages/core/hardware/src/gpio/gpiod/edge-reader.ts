import { readSync } from "node:fs";
import { errorCode } from "@pi-controller/runtime";
import type { Edge } from "../gpio-driver.ts";
import { decodeEvent, EVENT_BYTES } from "./uapi.ts";

/** Events that one read of the kernel fetches at most. */
const EVENTS_A_READ = 64;

/**
 * Fetches the events of a line request, and counts those that the kernel had to drop.
 *
 * @param descriptor of a request, that does not block
 * @returns what reads all that wait; it throws an Error of Node when the chip has gone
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
    // Setting a line up anew may begin its count anew.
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
