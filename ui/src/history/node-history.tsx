import { exportNodeHistory, getNodeHistory, type History, type Range } from "@pi-controller/history/contract";
import type { NodeId } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { LoadedContent } from "../components/loaded-content.tsx";
import type { ChartShape } from "../metrics/chart-options.ts";
import { networkShape, percentShape, temperatureShape } from "../metrics/shapes.ts";
import { CsvLink } from "./csv-link.tsx";
import { HistoryPlots, useHistory } from "./history-plots.tsx";
import { channelPlot, lineOf, type Plot } from "./plots.ts";
import { periodOf } from "./ranges.ts";

interface Properties {
  readonly node: NodeId;
  readonly range: Range;
  /** Shown instead of the error when the node cannot answer. */
  readonly fallback?: ComponentChildren;
}

/** The charts of the metrics that a node has stored. */
export function NodeHistory({ node, range, fallback }: Properties) {
  const loaded = useHistory(
    async (client, call) =>
      client.call(getNodeHistory, { node, ...(await periodOf(range, client, call)) }, call),
    node,
    range,
  );
  if (loaded.error !== null && fallback !== undefined) return <>{fallback}</>;
  return (
    <LoadedContent loaded={loaded}>
      {(history) => (
        <HistoryPlots history={history} plotsOf={nodePlots}>
          <CsvLink download={exportNodeHistory} input={{ node, range }} of="the metrics" />
        </HistoryPlots>
      )}
    </LoadedContent>
  );
}

function nodePlots({ channels, stepSeconds }: History): Plot[] {
  const named = (name: string) => channels.filter((channel) => channel.name === name);
  const plot = (title: string, shape: ChartShape, labels: Readonly<Record<string, string>>): Plot => ({
    title,
    shape,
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
