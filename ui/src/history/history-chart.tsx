import type { DeviceInfo } from "@pi-controller/device-model";
import {
  exportDeviceHistory,
  getDeviceHistory,
  type History,
  type Range,
} from "@pi-controller/history/contract";
import { useState } from "preact/hooks";
import { LoadedContent } from "../components/loaded-content.tsx";
import { InlineSelect } from "../forms/fields.tsx";
import { CsvLink } from "./csv-link.tsx";
import { HistoryPlots, useHistory } from "./history-plots.tsx";
import { channelPlot, type Plot } from "./plots.ts";
import { periodOf, rangeChoices } from "./ranges.ts";

/** A panel with a chart for each of a device's channels. */
export function HistoryChart({ device }: { readonly device: Pick<DeviceInfo, "name" | "displayName"> }) {
  const { name, displayName } = device;
  const [range, setRange] = useState<Range>("day");
  const loaded = useHistory(
    async (client, call) =>
      client.call(getDeviceHistory, { name, ...(await periodOf(range, client, call)) }, call),
    name,
    range,
  );
  return (
    <section class="panel" aria-label="History">
      <div class="panel-title">
        <h2>History</h2>
        <InlineSelect label="Show" value={range} choices={rangeChoices} onChange={setRange} />
      </div>
      <LoadedContent loaded={loaded}>
        {(history) => (
          <HistoryPlots history={history} plotsOf={devicePlots}>
            <CsvLink download={exportDeviceHistory} input={{ name, range }} of={displayName} />
          </HistoryPlots>
        )}
      </LoadedContent>
    </section>
  );
}

function devicePlots({ channels, stepSeconds }: History): Plot[] {
  return channels.map((channel) => channelPlot(channel, stepSeconds));
}
