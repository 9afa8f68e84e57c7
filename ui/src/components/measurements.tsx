import type { MetricsSample, NodeView, Throttling } from "@pi-controller/schema";
import { showRemote } from "../format/remote.ts";
import { useMetricsAge } from "../session/session-context.ts";
import { Icon } from "./icon.tsx";

/** From here on a bar draws attention. */
const HIGH = 0.85;

/** A bar beside a number that says the same. */
export function Meter({ ratio }: { readonly ratio: number }) {
  const part = Math.min(1, Math.max(0, ratio));
  return (
    <span class={part >= HIGH ? "meter meter-high" : "meter"} aria-hidden="true">
      <span style={{ width: `${part * 100}%` }} />
    </span>
  );
}

interface RemoteValueProperties<Value> {
  readonly node: NodeView;
  readonly select: (sample: MetricsSample) => Value | null;
  readonly format: (value: Value) => string;
  /** Draws the value as a bar: which part of the whole it is, 0 to 1. */
  readonly ratio?: (value: Value) => number;
}

/** A value measured on another node, or that it is unknown, with the last one beside it. */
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

/** The flags that are known; some machines tell of their voltage alone. */
type KnownFlags = Partial<Throttling>;

/** @returns null where nothing is known */
export function knownFlags({ throttling, underVoltage }: MetricsSample): KnownFlags | null {
  return throttling ?? (typeof underVoltage === "boolean" ? { underVoltage } : null);
}

/** What the firmware says of power and heat, in words; what is happening comes before what has happened. */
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
  /** Leaves out what has only happened since the board started. */
  readonly nowOnly?: boolean;
}

/** The flags that are set; nothing when none is. */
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
