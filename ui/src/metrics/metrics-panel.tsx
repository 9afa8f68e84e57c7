import { getNodeMetrics } from "@pi-controller/nodes/contract";
import {
  MeshError,
  type MetricsSample,
  type NodeId,
  type NodeMetrics,
  type NodeView,
} from "@pi-controller/schema";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { knownFlags, RemoteValue, ThrottlingFlags, throttlingFlags } from "../components/measurements.tsx";
import { lazyPage } from "../components/pages.tsx";
import { Facts } from "../components/panel.tsx";
import { type PeerClock, peerTime } from "../connection/peer-clock.ts";
import { formatBytes, formatCelsius, formatPercent } from "../format/quantity.ts";
import { formatDuration } from "../format/time.ts";
import { InlineSelect } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { rangeChoices } from "../history/ranges.ts";
import { query, replaceQuery } from "../route/location.ts";
import { useSession } from "../session/session-context.ts";
import { Chart } from "./chart.tsx";
import { mergeSamples, metricsSeries } from "./series.ts";
import { networkShape, percentShape, temperatureShape } from "./shapes.ts";

const NodeHistory = lazyPage(async () => (await import("../history/node-history.tsx")).NodeHistory);

/** The spans that the serving peer has in memory, in minutes. They remain available when the node is down. */
const LIVE_MINUTES = { "5": 5, "15": 15, hour: 60 } as const;
const spans = [["5", "5 min"], ["15", "15 min"], ...rangeChoices] as const;
type Span = (typeof spans)[number][0];

/** A node's current metrics and their history. */
export function MetricsPanel({ node }: { readonly node: NodeView }) {
  const history = useMetricsHistory(node.id);
  const span = spans.find(([each]) => each === query.value.get("range"))?.[0] ?? "5";
  const setSpan = (range: Span) => replaceQuery({ range, date: null, from: null, to: null });
  const live = (key: keyof typeof LIVE_MINUTES) => (
    <LiveCharts node={node} history={history} minutes={LIVE_MINUTES[key]} />
  );
  return (
    <section class="panel" aria-label="Metrics">
      <div class="panel-title">
        <h2>Metrics</h2>
        <InlineSelect label="Show" value={span} choices={spans} onChange={setSpan} />
      </div>
      <CurrentValues node={node} />
      {span === "5" || span === "15" ? live(span) : <NodeHistory node={node.id} fallback={live("hour")} />}
    </section>
  );
}

interface LiveProperties {
  readonly node: NodeView;
  readonly history: MetricsHistory;
  readonly minutes: number;
}

function LiveCharts({ node, history, minutes }: LiveProperties) {
  const session = useSession();
  const { nodeClock, samples } = history;
  const lastTime = timeOf(samples.at(-1)) ?? session.wallClock();
  // The charts keep scrolling while no samples arrive, so that the gap is visible.
  const to = nodeClock === null ? lastTime : Math.max(peerTime(nodeClock, session.now.value), lastTime);
  const from = to - minutes * 60_000;
  const series = useMemo(
    () => metricsSeries(samples.filter((sample) => (timeOf(sample) ?? 0) >= from)),
    [samples, from],
  );
  const network = [
    { label: "in", values: series.received },
    { label: "out", values: series.sent },
  ];
  const charts = [
    { title: "CPU", shape: percentShape, lines: [{ label: "CPU", values: series.cpu }] },
    {
      title: "Temperature",
      shape: temperatureShape,
      lines: [{ label: "Temperature", values: series.temperature }],
    },
    { title: "Memory", shape: percentShape, lines: [{ label: "Memory", values: series.memory }] },
    { title: "Network, bytes per second", shape: networkShape, lines: network },
  ];
  const shared = {
    times: series.times,
    live: node.metrics.status === "current" && !session.lost.value,
    window: [from / 1000, to / 1000] as const,
  };
  return (
    <>
      {history.problem !== null && <p class="problem">Could not load the history: {history.problem}</p>}
      {history.loaded && samples.length === 0 ? (
        <p class="muted">No metrics from this node yet.</p>
      ) : (
        <div class="charts">
          {charts.map((chart) => (
            <Chart key={chart.title} {...chart} {...shared} />
          ))}
        </div>
      )}
    </>
  );
}

function timeOf(sample: MetricsSample | undefined): number | undefined {
  return sample === undefined ? undefined : Date.parse(sample.time);
}

function CurrentValues({ node }: { readonly node: NodeView }) {
  const value = <Value,>(
    select: (sample: MetricsSample) => Value | null,
    format: (value: Value) => string,
  ) => <RemoteValue node={node} select={select} format={format} />;
  const ofTotal = ([used, total]: readonly [number, number]) =>
    `${formatBytes(used)} of ${formatBytes(total)}`;
  const disk = ({ diskUsedBytes: used, diskTotalBytes: total }: MetricsSample) =>
    used === null || total === null ? null : ([used, total] as const);
  const loadText = (load: readonly number[]) => load.map((part) => part.toFixed(2)).join("  ");
  return (
    <Facts
      look="tiles"
      facts={[
        ["CPU", value((sample) => sample.cpuUsage, formatPercent)],
        ["Load (1, 5, 15 min)", value((sample) => sample.load, loadText)],
        ["Temperature", value((sample) => sample.temperatureCelsius, formatCelsius)],
        ["Memory", value((sample) => [sample.memoryUsedBytes, sample.memoryTotalBytes] as const, ofTotal)],
        ["Disk", value(disk, ofTotal)],
        ["Uptime", value((sample) => sample.uptimeSeconds * 1000, formatDuration)],
        ["Pi-Controller memory", value((sample) => sample.processMemoryBytes, formatBytes)],
        ["Power and throttling", <PowerState key="power" node={node} />],
      ]}
    />
  );
}

function PowerState({ node }: { readonly node: NodeView }) {
  const throttling = node.metrics.value === null ? null : knownFlags(node.metrics.value);
  if (node.metrics.status === "current" && throttling !== null && throttlingFlags(throttling).length > 0) {
    return <ThrottlingFlags throttling={throttling} />;
  }
  return (
    <RemoteValue
      node={node}
      select={knownFlags}
      format={(flags) =>
        throttlingFlags(flags)
          .map(({ text }) => text)
          .join(", ") || (flags.throttled === undefined ? "voltage OK, throttling unknown" : "OK")
      }
    />
  );
}

/** The API's limit, which is more than an hour of samples at 2 s intervals. */
const MAX_SAMPLES = 2000;

interface MetricsHistory {
  /** Oldest first. */
  readonly samples: readonly MetricsSample[];
  /** The error of the last request, or null. */
  readonly problem: string | null;
  readonly loaded: boolean;
  /** The measuring node's clock, which places "now" in its charts. Null if it has never reported. */
  readonly nodeClock: PeerClock | null;
}

const nothing: MetricsHistory = { samples: [], problem: null, loaded: false, nodeClock: null };

/** A node's metrics history. Loads all of it at first and after a reconnection, then only new samples on each refresh. */
function useMetricsHistory(id: NodeId): MetricsHistory {
  const session = useSession();
  const [history, setHistory] = useState(nothing);
  const latest = useRef(history);
  const fetchedAfter = useRef(-1);
  const busy = useRef(false);
  const leaving = useMemo(() => new AbortController(), [session, id]);
  const refreshes = session.refreshes.value;
  const { reconnects } = session.connection.value;

  useEffect(() => () => leaving.abort(), [leaving]);
  useEffect(() => void readNewer(), [session, id, refreshes, reconnects]);

  const readNewer = async () => {
    // Skips this refresh while a request is running. The next one catches up.
    if (busy.current) return;
    busy.current = true;
    const known = fetchedAfter.current === reconnects ? latest.current.samples : [];
    const since = known.at(-1)?.time;
    try {
      const query = { limit: MAX_SAMPLES, ...filledIn({ since }) };
      const answer = await session.client.call(getNodeMetrics, { ...query, id }, { signal: leaving.signal });
      fetchedAfter.current = reconnects;
      latest.current = {
        samples: mergeSamples(known, answer.history, MAX_SAMPLES),
        problem: null,
        loaded: true,
        nodeClock: clockOf(answer.last, session.monotonic()),
      };
      setHistory(latest.current);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      if (error.code === "CANCELLED") return;
      latest.current = { ...latest.current, problem: error.message };
      setHistory(latest.current);
    } finally {
      busy.current = false;
    }
  };
  return history;
}

function clockOf({ asOf, ageMs }: NodeMetrics["last"], receivedAt: number): PeerClock | null {
  return asOf === null || ageMs === null ? null : { reportedMs: Date.parse(asOf) + ageMs, receivedAt };
}
