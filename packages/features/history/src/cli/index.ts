import { command, type FeatureCli } from "@pi-controller/cli-kit";
import {
  type ChannelHistory,
  deleteHistory,
  exportDeviceHistory,
  exportNodeHistory,
  getDeviceHistory,
  getNodeHistory,
  type History,
  listHistory,
  mainValues,
  timesOf,
} from "../contract/index.ts";

interface Point {
  readonly time: string;
  readonly channel: ChannelHistory;
  readonly index: number;
}

/** Oldest first, so that the latest values end up above the prompt. */
function pointsOf(history: History): Point[] {
  return timesOf(history).flatMap((timeMs, index) =>
    history.channels
      .filter((channel) => mainValues(channel)[index] !== null)
      .map((channel) => ({
        time: new Date(timeMs).toISOString().slice(0, 16).replace("T", " "),
        channel,
        index,
      })),
  );
}

function valueText(field: "min" | "mean" | "max" | "increase") {
  return ({ channel, index }: Point): string | undefined => {
    const values: Partial<Record<typeof field, readonly (number | null)[]>> = channel;
    const value = values[field]?.[index] ?? undefined;
    if (value === undefined) return undefined;
    if (channel.type === "binary" && field === "mean") return `${Number((value * 100).toPrecision(3))} %`;
    return `${value.toFixed(channel.decimals)} ${channel.unit}`.trim();
  };
}

export const cli: FeatureCli = {
  commands: [
    command([getDeviceHistory, getNodeHistory], {
      rows: pointsOf,
      columns: [
        { title: "Time (UTC)", of: ({ time }) => time },
        { title: "Channel", of: ({ channel }) => channel.name },
        { title: "Min", of: valueText("min"), isOptional: true },
        { title: "Mean", of: valueText("mean"), isOptional: true },
        { title: "Max", of: valueText("max"), isOptional: true },
        { title: "Increase", of: valueText("increase"), isOptional: true },
      ],
      note: ({ problem }) => problem ?? null,
    }),
    command(getDeviceHistory, { example: "greenhouse --range week --step 1d" }),
    command(getNodeHistory, { example: "kitchen --since 10m" }),
    command(exportDeviceHistory, { example: "greenhouse --range year > greenhouse.csv" }),
    command(exportNodeHistory, { example: "kitchen --range month > kitchen.csv" }),
    command(listHistory, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "Channels", of: ({ channels }) => channels.map(({ name }) => name).join(", ") },
        { title: "State", of: ({ isRecording }) => (isRecording ? "recording" : "deleted or moved") },
      ],
    }),
    command(deleteHistory, { example: "kitchen old-pump" }),
  ],
  references: { "history name": "device" },
};
