import type { Change } from "@pi-controller/history/contract";
import type { Span } from "./period.ts";

/** A time in which a binary channel had one value. */
export interface Segment extends Span {
  /** `busy`: it changed too often to be recorded. */
  readonly value: number | "busy";
}

/** Nothing is known between the segments. @param changes newest first */
export function segmentsOf(changes: readonly Change[], channel: string, span: Span): Segment[] {
  return changes
    .flatMap(({ at, until, values }, index): Segment[] => {
      const value = changes[index - 1]?.skipped === undefined ? values[channel] : "busy";
      const fromMs = Math.max(Date.parse(at), span.fromMs);
      const toMs = Math.min(until === undefined ? span.toMs : Date.parse(until), span.toMs);
      return value === undefined || toMs <= fromMs ? [] : [{ value, fromMs, toMs }];
    })
    .toReversed();
}
