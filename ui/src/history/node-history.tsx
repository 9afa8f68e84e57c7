import { exportNodeHistory, getNodeHistory, type History } from "@pi-controller/history/contract";
import type { NodeId } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { LoadedContent } from "../components/loaded-content.tsx";
import type { ChartShape } from "../metrics/chart-options.ts";
import { networkShape, percentShape, temperatureShape } from "../metrics/shapes.ts";
import { CsvLink } from "./csv-link.tsx";
import { HistoryFoot, HistoryPlots } from "./history-plots.tsx";
import { PeriodControls } from "./period-controls.tsx";
import { channelPlot, lineOf, type Plot } from "./plots.ts";
import { type ShownPeriod, useForPeriod, useShownPeriod } from "./use-period.ts";

interface Properties {
  readonly node: NodeId;
  /** Shown instead of the error when the node cannot answer for the last hour. */
  readonly fallback: ComponentChildren;
}

/** The charts of the metrics that a node has stored, for the period in the URL. */
export function NodeHistory(properties: Properties) {
  const period = useShownPeriod();
  if (period === null) return null;
  return (
    <>
      <PeriodControls period={period} />
      <NodeCharts {...properties} period={period} />
    </>
  );
}

function NodeCharts({ fallback, node, period }: Properties & { readonly period: ShownPeriod }) {
  const { alignment, bounds } = period;
  const loaded = useForPeriod(period, node, (client, call) =>
    client.call(getNodeHistory, { node, ...bounds, ...alignment }, call),
  );
  if (loaded.error !== null && bounds.range === "hour") return <>{fallback}</>;
  return (
    <LoadedContent loaded={loaded}>
      {(history) => (
        <>
          <HistoryPlots history={history} period={period} plots={nodePlots(history)} />
          <HistoryFoot history={history}>
            <CsvLink download={exportNodeHistory} input={{ node, ...bounds }} of="the metrics" />
          </HistoryFoot>
        </>
      )}
    </LoadedContent>
  );
}

function nodePlots({ channels, stepSeconds }: History): Plot[] {
  const named = (name: string) => channels.filter((channel) => channel.name === name);
  const plot = (title: string, shape: ChartShape, labels: Readonly<Record<string, string>>): Plot => ({
    title,
    shape,
    channel: Object.keys(labels).length === 1 ? Object.keys(labels).flatMap(named)[0] : undefined,
    lines: Object.entries(labels).flatMap(([name, label]) => named(name).map((each) => lineOf(each, label))),
  });
  return [
    plot("CPU", percentShape, { cpu: "CPU" }),
    plot("Temperature", temperatureShape, { temperature: "Temperature" }),
    plot("Memory", percentShape, { memory: "Memory" }),
    plot("Network, bytes per second", networkShape, { network_in: "in", network_out: "out" }),
    plot("Disk", percentShape, { disk: "Disk" }),
    ...named("load").map((channel) => channelPlot(channel, stepSeconds)),
  ].filter(({ lines }) => lines.length > 0);
}
