import type { MetricsSample, NodeView, Throttling } from "@pi-controller/schema";
import { showRemote } from "../format/remote.ts";
import { useMetricsAge } from "../session/session-context.ts";
import { Icon } from "./icon.tsx";

/** The ratio above which a meter is highlighted. */
export const HIGH_RATIO = 0.85;

/** A decorative bar, to be shown beside the number that it represents. */
export function Meter({ ratio }: { readonly ratio: number }) {
  const part = Math.min(1, Math.max(0, ratio));
  return (
    <span class={part >= HIGH_RATIO ? "meter meter-high" : "meter"} aria-hidden="true">
      <span style={{ width: `${part * 100}%` }} />
    </span>
  );
}

interface RemoteValueProperties<Value> {
  readonly node: NodeView;
  readonly select: (sample: MetricsSample) => Value | null;
  readonly format: (value: Value) => string;
  /** Adds a meter. Returns the value as a ratio from 0 to 1. */
  readonly ratio?: (value: Value) => number;
}

/** A metric of a node. If it is not current, shows "unknown" with the last value beside it. */
export function RemoteValue<Value>({ node, select, format, ratio }: RemoteValueProperties<Value>) {
  const ageMs = useMetricsAge(node);
  const shown = showRemote(node.metrics, select, format, ageMs);
  if (shown.status === "current") {
    const value = node.metrics.value === null ? null : select(node.metrics.value);
    return (
      <span class="value">
        {shown.text}
        {ratio !== undefined && value !== null && <Meter ratio={ratio(value)} />}
      </span>
    );
  }
  return (
    <span class={`value value-${shown.status}`}>
      {shown.text}
      {shown.last !== null && <small>{shown.last}</small>}
    </span>
  );
}

interface Flag {
  readonly text: string;
  readonly now: boolean;
}

/** Partial, because some machines only report their voltage. */
type KnownFlags = Partial<Throttling>;

/** @returns null if the machine reports no flags */
export function knownFlags({ throttling, underVoltage }: MetricsSample): KnownFlags | null {
  return throttling ?? (typeof underVoltage === "boolean" ? { underVoltage } : null);
}

/** The firmware's power and temperature flags as text, with current conditions before past ones. */
export function throttlingFlags(throttling: KnownFlags): readonly Flag[] {
  const { underVoltage, underVoltageOccurred, throttled, throttledOccurred } = throttling;
  return [
    underVoltage && { text: "under-voltage", now: true },
    throttled && { text: "throttled", now: true },
    throttling.frequencyCapped && { text: "frequency capped", now: true },
    throttling.softTemperatureLimit && { text: "near its temperature limit", now: true },
    underVoltageOccurred && !underVoltage && { text: "under-voltage since boot", now: false },
    throttledOccurred && !throttled && { text: "throttled since boot", now: false },
  ].filter((flag) => typeof flag === "object");
}

interface ThrottlingFlagsProperties {
  readonly throttling: KnownFlags;
  /** Omits conditions that occurred since boot but have ended. */
  readonly nowOnly?: boolean;
}

export function ThrottlingFlags({ throttling, nowOnly = false }: ThrottlingFlagsProperties) {
  const flags = throttlingFlags(throttling).filter(({ now }) => now || !nowOnly);
  return (
    <>
      {flags.map(({ text, now }) => (
        <span key={text} class={now ? "flag flag-now" : "flag"}>
          <Icon name="suspect" />
          {text}
        </span>
      ))}
    </>
  );
}
