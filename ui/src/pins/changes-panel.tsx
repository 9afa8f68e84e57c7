import type { GpioChange } from "@pi-controller/pins/contract";
import { Panel } from "../components/panel.tsx";
import { formatMoment } from "../format/time.ts";
import { formatDutyCycle } from "./pin-signal.ts";
import { formatKernelGap, formatKernelTime } from "./texts.ts";
import { usePins } from "./use-node-pins.ts";

const causes: Readonly<Record<GpioChange["cause"], string>> = {
  edge: "edge",
  write: "written",
  safe: "safe state",
};

/** The pin changes since the page was opened, newest first, with the owner's kernel timestamps. */
export function ChangesPanel() {
  const { live } = usePins();
  return (
    <Panel title="Changes" label="Pin changes">
      {live.recent.length === 0 ? (
        <p class="muted">
          No changes since this page was opened. Inputs only report changes if they were reserved with edge
          detection.
        </p>
      ) : (
        <ol class="changes" tabIndex={0} aria-label="Changes, newest first">
          {live.recent.map((change, index) => (
            <Change
              key={`${change.timestamp} ${change.kernelTimestampNs} ${change.gpio} ${live.recent.length - index}`}
              change={change}
              before={live.recent.slice(index + 1).find(isEdgeOf(change.gpio))}
            />
          ))}
        </ol>
      )}
    </Panel>
  );
}

function isEdgeOf(gpio: number) {
  return (change: GpioChange) => change.gpio === gpio && change.kernelTimestampNs !== null;
}

function Change({
  change,
  before,
}: {
  readonly change: GpioChange;
  readonly before: GpioChange | undefined;
}) {
  const { gpio, name, level, dutyCycle, cause, kernelTimestampNs, timestamp } = change;
  const noLevel = change.fault === undefined ? "released" : "failed";
  const value = dutyCycle === null ? (level ?? noLevel) : formatDutyCycle(dutyCycle);
  const beforeNs = before?.kernelTimestampNs ?? null;
  const gap =
    kernelTimestampNs === null || beforeNs === null ? null : formatKernelGap(beforeNs, kernelTimestampNs);
  return (
    <li>
      <b>{change.resource ?? `GPIO${gpio}`}</b> {name !== null && <span class="muted">{name}</span>}{" "}
      <span>{value}</span> <span class="tag">{causes[cause]}</span>{" "}
      <small>
        {kernelTimestampNs === null ? (
          <time dateTime={timestamp}>{formatMoment(timestamp)}</time>
        ) : (
          <span title="Time since the node started, by its kernel clock">
            {formatKernelTime(kernelTimestampNs)}
          </span>
        )}
        {gap !== null && ` (+${gap})`}
      </small>
    </li>
  );
}
