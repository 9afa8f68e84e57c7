import "./history.css";
import type { CallOptions, Client } from "@pi-controller/client";
import { type History, mainValues, type Range, timesOf } from "@pi-controller/history/contract";
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { Chart } from "../metrics/chart.tsx";
import { type Loaded, useLoaded, useSession } from "../session/session-context.ts";
import { type Plot, summaryOf } from "./plots.ts";

/** How many refreshes of the page pass between two loads. Longer ranges change more slowly, and cost more. */
const REFRESHES: Readonly<Record<Range, number>> = { hour: 5, day: 30, week: 150, month: 150, year: 300 };

/** Loads a history, and keeps it current. */
export function useHistory(
  load: (client: Client, call: CallOptions) => Promise<History>,
  subject: string,
  range: Range,
): Loaded<History> {
  const round = Math.floor(useSession().refreshes.value / REFRESHES[range]);
  const key = `${subject} ${range}`;
  const loaded = useLoaded(
    async (client, call) => ({ key, history: await load(client, call) }),
    [key, round],
  );
  // The previous chart must not be mistaken for the newly chosen one.
  const value = loaded.value?.key === key ? loaded.value.history : null;
  return { ...loaded, value, replace: (history) => loaded.replace({ key, history }) };
}

interface Properties {
  readonly history: History;
  /** Must be the same function on every render. */
  readonly plotsOf: (history: History) => readonly Plot[];
  /** The link to the CSV file. */
  readonly children: ComponentChildren;
}

/** The charts of a history, each with a summary in words. */
export function HistoryPlots({ history, plotsOf, children }: Properties) {
  const { channels, problem, since, starts, stepSeconds, until } = history;
  const dayZone = starts === undefined ? undefined : history.timeZone;
  const times = useMemo(() => timesOf(history).map((ms) => ms / 1000 + stepSeconds / 2), [history]);
  const plots = useMemo(
    () =>
      plotsOf(history).map((plot) => ({
        ...plot,
        summaries: plot.lines.map((line) => summaryOf(line, plot.shape)),
      })),
    [history],
  );
  const window = [Date.parse(since) / 1000, Date.parse(until) / 1000] as const;
  const hasData = channels.some((channel) => mainValues(channel).some((value) => value !== null));
  return (
    <>
      {problem !== undefined && <p class="problem">{problem}</p>}
      {hasData ? (
        <>
          <div class="charts">
            {plots.map((plot, index) => (
              <Chart
                key={index}
                {...plot}
                times={times}
                window={window}
                stepSeconds={stepSeconds}
                dayZone={dayZone}
                live={false}
              />
            ))}
          </div>
          <div class="history-foot">
            <p class="muted">
              {channels.some(({ type }) => type === "gauge") &&
                "The band spans the lowest and highest values. "}
              Nothing was measured in the gaps.
              {dayZone !== undefined && ` Days start at midnight in ${dayZone}.`}
            </p>
            {children}
          </div>
        </>
      ) : (
        <p class="empty">Nothing was measured in this period.</p>
      )}
    </>
  );
}
