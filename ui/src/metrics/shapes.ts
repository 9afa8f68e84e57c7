import { formatByteRate, formatBytes, formatCelsius } from "../format/quantity.ts";
import type { ChartShape } from "./chart-options.ts";

export const percentShape: ChartShape = {
  format: (percent) => `${percent.toFixed(0)} %`,
  formatAxis: (percent) => `${percent} %`,
  atLeast: [0, 100],
};
export const temperatureShape: ChartShape = {
  format: formatCelsius,
  formatAxis: (celsius) => `${celsius} °C`,
  // The firmware throttles a Pi above 85 °C.
  atLeast: [20, 85],
};
export const networkShape: ChartShape = {
  format: formatByteRate,
  formatAxis: formatBytes,
  atLeast: [0, 1024],
  // Powers of two from 256 B to 4 GiB, so that ticks fall on whole binary units.
  steps: Array.from({ length: 25 }, (_, power) => 2 ** (power + 8)),
};
