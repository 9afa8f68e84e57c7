import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { rangeText } from "./series.ts";

interface ChartLine {
  readonly label: string;
  readonly values: readonly (number | null)[];
}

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
}

const HEIGHT = 132;

/** A live chart of one or two lines, with a text alternative. Hovering shows the values at that time. */
export function Chart({ title, shape, times, lines, live, window: shownWindow }: Properties) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const [index, setIndex] = useState<number | null>(null);
  const latestWindow = useRef(shownWindow);
  latestWindow.current = shownWindow;
  const data = [times, ...lines.map(({ values }) => values)] as unknown as uPlot.AlignedData;
  const latestData = useRef(data);
  latestData.current = data;
  const dark = useDarkScheme();
  const lineCount = lines.length;

  useEffect(() => {
    const element = host.current;
    if (element === null) return undefined;
    const size = { width: Math.max(element.clientWidth, 100), height: HEIGHT };
    const options = chartOptions(shape, lineCount, getComputedStyle(element), () => latestWindow.current);
    const onCursor = (chart: uPlot) => setIndex(chart.cursor.idx ?? null);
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
  }, [shape, lineCount, dark]);

  useEffect(() => {
    plot.current?.setData(data);
  }, [times, shownWindow[0], shownWindow[1]]);

  const shownIndex = index ?? times.length - 1;
  return (
    <figure class="chart">
      <figcaption>
        <h3>{title}</h3>
        {lines.map(({ label, values }, line) => (
          <span key={label} class={`chart-value line-${line}`}>
            {lines.length > 1 && `${label} `}
            {index === null && !live && "last "}
            <b>{valueText(values[shownIndex], shape)}</b>
          </span>
        ))}
        {index !== null && <span class="muted">{timeText(times[index])}</span>}
      </figcaption>
      <div ref={host} role="img" aria-label={rangeText(title, lines, shape.format)} />
    </figure>
  );
}

function valueText(value: number | null | undefined, shape: ChartShape): string {
  return value === null || value === undefined ? "unknown" : shape.format(value);
}

function timeText(seconds: number | undefined): string {
  return seconds === undefined ? "" : new Date(seconds * 1000).toLocaleTimeString("en-GB");
}

/** How a chart's values are scaled and formatted. */
export interface ChartShape {
  readonly format: (value: number) => string;
  /** Short form for the axis. */
  readonly formatAxis: (value: number) => string;
  /** The minimum range of the value axis. It grows to fit the data. */
  readonly atLeast: readonly [low: number, high: number];
  /** The allowed tick intervals of the value axis. Defaults to uPlot's decimal ones. */
  readonly steps?: readonly number[];
}

/** The allowed tick intervals of the time axis, in seconds. */
const TIME_STEPS = [10, 30, 60, 120, 300, 600, 1200, 3600];

/**
 * uPlot options that use the page's colours and synchronize the cursors of all charts.
 *
 * @param style the computed style of the chart's element, whose custom properties hold the colours
 * @param window returns the visible time range in seconds; called on every redraw
 */
function chartOptions(
  shape: ChartShape,
  lineCount: number,
  style: CSSStyleDeclaration,
  window: () => readonly [number, number],
): Omit<uPlot.Options, "width" | "height"> {
  const color = (name: string) => style.getPropertyValue(name).trim();
  const axis = {
    stroke: color("--muted"),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: color("--line"), width: 1 },
    ticks: { show: false },
  };
  return {
    legend: { show: false },
    cursor: { y: false, sync: { key: "metrics" }, drag: { x: false, y: false }, points: { size: 6 } },
    scales: {
      x: { range: () => [...window()] as [number, number] },
      y: { range: (_chart, low, high) => rangeAround(low, high, shape.atLeast) },
    },
    axes: [
      { ...axis, space: 70, incrs: TIME_STEPS, size: 26, values: (_chart, splits) => splits.map(clockText) },
      {
        ...axis,
        ...(shape.steps === undefined ? {} : { incrs: [...shape.steps] }),
        space: 30,
        size: 58,
        values: (_chart, splits) => splits.map(shape.formatAxis),
      },
    ],
    series: [
      {},
      ...Array.from({ length: lineCount }, (_, line) => ({
        stroke: color(`--line-${line}`),
        ...(lineCount === 1 ? { fill: color("--line-fill") } : {}),
        width: 1.5,
        points: { show: false },
      })),
    ],
  };
}

function rangeAround(
  low: number | null,
  high: number | null,
  [atLeastLow, atLeastHigh]: readonly [number, number],
): [number, number] {
  const top = Math.max(high ?? atLeastHigh, atLeastHigh);
  return [Math.min(low ?? atLeastLow, atLeastLow), top > atLeastHigh ? top * 1.1 : top];
}

function clockText(seconds: number): string {
  const time = new Date(seconds * 1000);
  const [hours, minutes, rest] = [time.getHours(), time.getMinutes(), time.getSeconds()].map((part) =>
    String(part).padStart(2, "0"),
  );
  return rest === "00" ? `${hours}:${minutes}` : `${hours}:${minutes}:${rest}`;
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
