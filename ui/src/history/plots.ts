import type { ChannelHistory, ChannelInfo } from "@pi-controller/history/contract";
import type { ChartLine, ChartShape } from "../metrics/chart-options.ts";

/** One chart of a history. */
export interface Plot {
  readonly title: string;
  readonly shape: ChartShape;
  readonly lines: readonly ChartLine[];
}

const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const axisText = (value: number) =>
  Math.abs(value) >= 100_000 ? compact.format(value) : String(Number(value.toPrecision(6)));

const shareShape: ChartShape = {
  format: (share) => `${Number((share * 100).toPrecision(3))} %`,
  formatAxis: (share) => `${Math.round(share * 100)} %`,
  atLeast: [0, 1],
};

/** A chart is rebuilt when its shape changes, so equal channels share one. */
const shapes = new Map<string, ChartShape>();

function shapeOf({ type, unit, decimals }: ChannelInfo): ChartShape {
  if (type === "binary") return shareShape;
  const key = `${type} ${decimals} ${unit}`;
  const shape = shapes.get(key) ?? {
    format: (value: number) => `${value.toFixed(decimals)} ${unit}`.trim(),
    formatAxis: axisText,
    minMargin: 2 * 10 ** -decimals,
    ...(type === "total" ? { hasBars: true, atLeast: [0, 10 ** -decimals] as const } : {}),
  };
  shapes.set(key, shape);
  return shape;
}

export function lineOf(channel: ChannelHistory, label: string = channel.name): ChartLine {
  if (channel.type === "total") return { label, values: channel.increase };
  // The band of a binary channel would always span the whole chart.
  if (channel.type === "binary") return { label, values: channel.mean };
  return { label, values: channel.mean, band: { low: channel.min, high: channel.max } };
}

const STEP_NAMES: Readonly<Record<number, string>> = {
  60: "minute",
  300: "5 minutes",
  3600: "hour",
  21600: "6 hours",
  86400: "day",
};

export function channelPlot(channel: ChannelHistory, stepSeconds: number): Plot {
  const words = channel.name.replaceAll("_", " ");
  const name = words.charAt(0).toUpperCase() + words.slice(1);
  const titles = {
    gauge: name,
    binary: `Time ${words}`,
    total: `${name} per ${STEP_NAMES[stepSeconds] ?? "step"}`,
  };
  return { title: titles[channel.type], shape: shapeOf(channel), lines: [lineOf(channel)] };
}

/** The figures of a whole line, such as `mean 21.0 °C, from 18.2 °C to 24.9 °C, 2 gaps`. */
export function summaryOf({ values, band }: ChartLine, { format, hasBars }: ChartShape): string {
  const known = (list: ChartLine["values"]) => list.filter((value) => value !== null);
  const measured = known(values);
  if (measured.length === 0) return "no data";
  const sum = measured.reduce((total, value) => total + value, 0);
  const parts = [hasBars === true ? `${format(sum)} in total` : `mean ${format(sum / measured.length)}`];
  if (band !== undefined) {
    parts.push(`from ${format(Math.min(...known(band.low)))} to ${format(Math.max(...known(band.high)))}`);
  }
  const runs = values.filter((value, index) => value !== null && (values[index - 1] ?? null) === null).length;
  if (runs > 1) parts.push(runs === 2 ? "1 gap" : `${runs - 1} gaps`);
  return parts.join(", ");
}
