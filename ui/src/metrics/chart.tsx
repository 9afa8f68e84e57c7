import "./metrics.css";
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { type ChartLine, type ChartShape, chartOptions, plottedColumns } from "./chart-options.ts";
import { rangeText } from "./series.ts";
import { pointTimeText } from "./time-axis.ts";

interface Properties {
  readonly title: string;
  readonly shape: ChartShape;
  /** Seconds since 1970. */
  readonly times: readonly number[];
  readonly lines: readonly ChartLine[];
  /** Whether the last value is current. */
  readonly live: boolean;
  /** The visible time range, in seconds since 1970. */
  readonly window: readonly [from: number, to: number];
  /** The time that each point covers, if the points are aggregates. */
  readonly stepSeconds?: number;
  /** The time zone of daily points; by default the browser's. */
  readonly dayZone?: string | undefined;
  /** One for each line. They replace the last values in the caption, and the text alternative. */
  readonly summaries?: readonly string[];
}

const HEIGHT = 132;

/** A chart of one or two lines, with a text alternative. Hovering shows the values at that time. */
export function Chart(properties: Properties) {
  const { title, shape, times, lines, live, window: shownWindow, stepSeconds, summaries } = properties;
  const host = useRef<HTMLDivElement>(null);
  // A caption that shrank on hover would move the chart from under the pointer.
  const caption = useRef<HTMLElement>(null);
  const restingHeight = useRef(0);
  const plot = useRef<uPlot | null>(null);
  const [index, setIndex] = useState<number | null>(null);
  const latestWindow = useRef(shownWindow);
  latestWindow.current = shownWindow;
  const data = [times, ...plottedColumns(lines)] as unknown as uPlot.AlignedData;
  const latestData = useRef(data);
  latestData.current = data;
  const dark = useDarkScheme();
  const layout = lines.map(({ band }) => (band === undefined ? "line" : "band")).join();

  useEffect(() => {
    const element = host.current;
    if (element === null) return undefined;
    const size = { width: Math.max(element.clientWidth, 100), height: HEIGHT };
    const options = chartOptions(shape, lines, getComputedStyle(element), () => latestWindow.current);
    const onCursor = (chart: uPlot) => {
      restingHeight.current = caption.current?.offsetHeight ?? 0;
      setIndex(chart.cursor.idx ?? null);
    };
    const chart = new uPlot(
      { ...options, ...size, hooks: { setCursor: [onCursor] } },
      latestData.current,
      element,
    );
    plot.current = chart;
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.destroy();
      plot.current = null;
    };
  }, [shape, layout, dark]);

  useEffect(() => {
    plot.current?.setData(data);
  }, [times, shownWindow[0], shownWindow[1]]);

  const nameOf = ({ label }: ChartLine) => (lines.length > 1 ? `${label} ` : "");
  const description =
    summaries === undefined
      ? rangeText(title, lines, shape.format)
      : `${title}, ${lines.map((line, at) => nameOf(line) + (summaries[at] ?? "")).join("; ")}`;
  const hoveredTime = index === null ? undefined : times[index];
  return (
    <figure class="chart">
      <figcaption ref={caption} style={{ minHeight: index === null ? 0 : restingHeight.current }}>
        <h3>{title}</h3>
        {lines.map((line, at) => (
          <span key={line.label} class={`chart-value line-${at}`}>
            {nameOf(line)}
            {index === null && summaries === undefined && !live && "last "}
            {(index === null ? summaries?.[at] : undefined) ?? (
              <b>{pointText(line, index ?? times.length - 1, shape)}</b>
            )}
          </span>
        ))}
        {hoveredTime !== undefined && (
          <span class="muted">{pointTimeText(hoveredTime, stepSeconds, properties.dayZone)}</span>
        )}
      </figcaption>
      <div ref={host} role="img" aria-label={description} />
    </figure>
  );
}

function pointText({ values, band }: ChartLine, index: number, { format }: ChartShape): string {
  const [value = null, low = null, high = null] = [values[index], band?.low[index], band?.high[index]];
  if (value === null) return "unknown";
  if (low === null || high === null || low === high) return format(value);
  return `${format(value)} (${format(low)} to ${format(high)})`;
}

/** Whether the dark colour scheme is active. CSS cannot restyle a canvas, so the chart is redrawn when it changes. */
function useDarkScheme(): boolean {
  const [preference] = useState(() => window.matchMedia("(prefers-color-scheme: dark)"));
  const [isDark, setDark] = useState(preference.matches);
  useEffect(() => {
    const update = () => setDark(preference.matches);
    preference.addEventListener("change", update);
    return () => preference.removeEventListener("change", update);
  }, [preference]);
  return isDark;
}
