import type { CallOptions } from "@pi-controller/client";
import type { CoreClient } from "@pi-controller/client/core";
import { shownChannels } from "@pi-controller/device-model";
import {
  type Change,
  exportDeviceHistory,
  getDeviceHistory,
  type History,
  listDeviceChanges,
  MAX_CHANGES,
  mainValues,
  type Step,
  timesOf,
} from "@pi-controller/history/contract";
import { MeshError } from "@pi-controller/schema";
import { useMemo } from "preact/hooks";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useDeviceStore } from "../devices/live/use-devices.ts";
import { InlineSelect } from "../forms/fields.tsx";
import { query, replaceQuery } from "../route/location.ts";
import { useSession } from "../session/session-context.ts";
import { ChangeList } from "./change-list.tsx";
import { type ChartedDevice, isThermostat } from "./channels.ts";
import { CsvLink } from "./csv-link.tsx";
import { HistoryFoot, HistoryPlots } from "./history-plots.tsx";
import { barSteps } from "./period.ts";
import { PeriodControls } from "./period-controls.tsx";
import { devicePlots } from "./plots.ts";
import { rangeChoices } from "./ranges.ts";
import { Timeline } from "./timeline.tsx";
import { type ShownPeriod, useForPeriod, useShownPeriod } from "./use-period.ts";

/** Enough for a day of a busy motion sensor. A period with more changes gets a chart of shares instead. */
const TIMELINE_PAGES = 3;
const BAR_NAMES: Partial<Record<Step, string>> = { "1h": "Hourly", "1d": "Daily", "1mo": "Monthly" };

/** A panel with a device's charts and its list of changes, for the period in the URL. */
export function HistoryChart({ device }: { readonly device: ChartedDevice }) {
  const period = useShownPeriod();
  const { changedAt, status } = useDeviceStore().stateOf(device.name);
  // A chattering input must not cause a request for each change.
  const reloadOn = useThrottled(`${status} ${changedAt}`);
  return (
    <section class="panel" aria-label="History">
      <div class="panel-title">
        <h2>History</h2>
        {period !== null && (
          <InlineSelect
            label="Show"
            value={period.view.range}
            choices={rangeChoices}
            onChange={(range) => period.show({ range })}
          />
        )}
      </div>
      {period !== null && (
        <>
          <PeriodControls period={period} />
          <DeviceCharts device={device} period={period} reloadOn={reloadOn} />
          <ChangeList device={device} period={period} reloadOn={reloadOn} />
        </>
      )}
    </section>
  );
}

/** Takes a new value only once for each refresh of the page. */
function useThrottled(value: string): string {
  return useMemo(() => value, [useSession().refreshes.value]);
}

interface Properties {
  readonly device: ChartedDevice;
  readonly period: ShownPeriod;
  readonly reloadOn: string;
}

function DeviceCharts({ device, period, reloadOn }: Properties) {
  const { channels, displayName, name } = device;
  const steps = barSteps(period.span);
  const step = steps.find((each) => each === query.value.get("bars")) ?? steps[0];
  const binary = isThermostat(channels) ? [] : shownChannels(device).filter(({ type }) => type === "binary");
  const loaded = useForPeriod(period, `${name} ${step}`, async (client, call) => {
    const request = { name, ...period.bounds, ...period.alignment };
    const history = await client.call(getDeviceHistory, request, call);
    if (!history.channels.some(({ type }) => type === "total")) return { history, bars: undefined };
    return { history, bars: await client.call(getDeviceHistory, { ...request, step }, call) };
  });
  const { value: changes } = useForPeriod(
    period,
    name,
    async (client, call) =>
      binary.length === 0 ? undefined : ifPossible(allChanges(client, name, period, call)),
    period.span.toMs < period.nowMs ? "" : reloadOn,
  );
  return (
    <LoadedContent loaded={loaded}>
      {({ bars, history }) => {
        const hasTimeline = changes !== null && changes !== undefined && changes.length > 0;
        const hasShares = changes !== null && !(hasTimeline && coversValues(changes, history));
        return (
          <>
            {hasTimeline &&
              binary.map((channel) => (
                <Timeline
                  key={channel.name}
                  device={device}
                  channel={channel}
                  changes={changes}
                  period={period}
                />
              ))}
            {bars !== undefined && steps.length > 1 && (
              <InlineSelect
                label="Bars"
                value={step}
                choices={steps.map((each) => [each, BAR_NAMES[each] ?? each] as const)}
                onChange={(chosen) => replaceQuery({ bars: chosen })}
              />
            )}
            {bars !== undefined && (
              <HistoryPlots history={bars} period={period} plots={devicePlots(device, bars, ["total"])} />
            )}
            <HistoryPlots
              history={history}
              period={period}
              plots={devicePlots(device, history, hasShares ? ["gauge", "binary"] : ["gauge"])}
            />
            <HistoryFoot history={history}>
              <CsvLink download={exportDeviceHistory} input={{ name, ...period.bounds }} of={displayName} />
            </HistoryFoot>
          </>
        );
      }}
    </LoadedContent>
  );
}

/** Newest first, with the one in force at the start. @returns undefined if there are too many */
async function allChanges(
  client: CoreClient,
  name: string,
  { bounds }: ShownPeriod,
  call: CallOptions,
): Promise<Change[] | undefined> {
  const changes: Change[] = [];
  let cursor: string | undefined;
  for (let count = 0; count < TIMELINE_PAGES; count++) {
    const page = await client.call(listDeviceChanges, { name, ...bounds, limit: MAX_CHANGES, cursor }, call);
    changes.push(...page.items);
    if (page.nextCursor === null) return page.initial === undefined ? changes : [...changes, page.initial];
    cursor = page.nextCursor;
  }
  return undefined;
}

/** Values are kept for longer than changes. */
function coversValues(changes: readonly Change[], history: History): boolean {
  const values = history.channels.filter(({ type }) => type === "binary").map(mainValues);
  const firstMs =
    timesOf(history).find((_, index) => values.some((each) => each[index] !== null)) ?? Infinity;
  return Date.parse(changes.at(-1)?.at ?? "") <= firstMs + history.stepSeconds * 1_000;
}

/** For a request whose failure leaves a simpler chart. */
async function ifPossible<Value>(request: Promise<Value>): Promise<Value | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof MeshError && error.code !== "CANCELLED") return undefined;
    throw error;
  }
}
