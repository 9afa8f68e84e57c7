import type { NodeView } from "@pi-controller/schema";
import { formatAgo } from "./time.ts";

type RemoteMetrics = NodeView["metrics"];
type Sample = NonNullable<RemoteMetrics["value"]>;

/** A metric as text, with its last known value if it is not current. */
interface ShownValue {
  /** `unknown`: there is no current value. `unmeasured`: the node cannot measure it. */
  readonly status: "current" | "unknown" | "unmeasured";
  readonly text: string;
  /** Such as `last 48.3 °C, 12 s ago`. Null if the value is current or was never received. */
  readonly last: string | null;
}

/**
 * Formats one of a node's metrics. A stale value is never shown as current: it is `unknown`, with the last value and
 * its age beside it.
 *
 * @param select picks the value from a sample; returns null if the node cannot measure it
 * @param ageMs the age of the sample
 */
export function showRemote<Value>(
  metrics: RemoteMetrics,
  select: (sample: Sample) => Value | null,
  format: (value: Value) => string,
  ageMs: number | null,
): ShownValue {
  if (metrics.status === "current" && metrics.value !== null) {
    const value = select(metrics.value);
    return value === null
      ? { status: "unmeasured", text: "not measured", last: null }
      : { status: "current", text: format(value), last: null };
  }
  const lastValue = metrics.lastValue === null ? null : select(metrics.lastValue);
  const last = lastValue === null ? null : `last ${format(lastValue)}, ${formatAgo(ageMs)}`;
  return { status: "unknown", text: "unknown", last };
}
