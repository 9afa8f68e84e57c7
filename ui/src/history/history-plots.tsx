import "./history.css";
import { type Extreme, extremesOf, type History, mainValues, timesOf } from "@pi-controller/history/contract";
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { Chart } from "../metrics/chart.tsx";
import { type Plot, summaryOf } from "./plots.ts";
import { stepText } from "./time-texts.ts";
import type { ShownPeriod } from "./use-period.ts";

interface Properties {
  readonly history: History;
  readonly plots: readonly Plot[];
  readonly period: ShownPeriod;
}

const hasData = ({ channels }: History) =>
  channels.some((channel) => mainValues(channel).some((value) => value !== null));

/** The charts of a history, each with a summary in words. */
export function HistoryPlots({ history, period, plots }: Properties) {
  const { since, stepSeconds, until } = history;
  const times = useMemo(() => timesOf(history).map((ms) => ms / 1000 + stepSeconds / 2), [history]);
  if (plots.length === 0 || !hasData(history)) return null;
  return (
    <div class="charts">
      {plots.map((plot, index) => (
        <Chart
          key={index}
          title={plot.title}
          shape={plot.shape}
          lines={plot.lines}
          shading={plot.shading}
          summaries={plot.lines.map((line) => summaryOf(line, plot.shape))}
          note={extremesText(plot, history, period)}
          times={times}
          window={[Date.parse(since) / 1000, Date.parse(until) / 1000]}
          stepSeconds={stepSeconds}
          timeZone={period.timeZone}
          onZoom={period.zoomTo}
          live={false}
        />
      ))}
    </div>
  );
}

function extremesText({ channel, shape }: Plot, history: History, period: ShownPeriod): string | undefined {
  const extremes = channel && extremesOf(history, channel);
  if (extremes === undefined) return undefined;
  const text = ({ atMs, value }: Extreme) =>
    `${shape.format(value)}, ${stepText(atMs, history.stepSeconds, period)}`;
  return `Lowest ${text(extremes.lowest)}. Highest ${text(extremes.highest)}.`;
}

/** What follows the charts. @param children the link to the CSV file */
export function HistoryFoot({
  children,
  history,
}: {
  readonly history: History;
  readonly children: ComponentChildren;
}) {
  return (
    <>
      {history.problem !== undefined && <p class="problem">{history.problem}</p>}
      {hasData(history) ? (
        <div class="history-foot">
          <p class="muted">
            Drag across a chart to zoom in.{" "}
            {history.channels.some(({ type }) => type === "gauge") &&
              "The band spans the lowest and highest values. "}
            Nothing was measured in the gaps.
          </p>
          {children}
        </div>
      ) : (
        <p class="empty">Nothing was measured in this period.</p>
      )}
    </>
  );
}
