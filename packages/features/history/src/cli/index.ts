import { command, type FeatureCli } from "@pi-controller/cli-kit";
import { timeZoneOrUtc, wallClockText } from "@pi-controller/runtime";
import { CalendarTime } from "@pi-controller/runtime/csv";
import { lastedText } from "@pi-controller/schema";
import {
  type Changes,
  type ChannelInfo,
  correctDay,
  deleteHistory,
  exportDeviceChanges,
  exportDeviceHistory,
  exportNodeHistory,
  getDeviceHistory,
  getNodeHistory,
  type History,
  listDeviceChanges,
  listHistory,
  mainValues,
  timesOf,
} from "../contract/index.ts";

type Field = "min" | "mean" | "max" | "increase";

interface Point extends ChannelInfo, Partial<Record<Field, number | null | undefined>> {
  readonly time: string;
  readonly timeZone: string | undefined;
}

/** Oldest first, so that the latest values end up above the prompt. */
function pointsOf(history: History): Point[] {
  const { timeZone } = history;
  // A newer node may have a type of channel whose values are in other fields.
  const channels = history.channels.filter((channel) => "mean" in channel || "increase" in channel);
  return timesOf({ ...history, channels }).flatMap((timeMs, index) =>
    channels
      .filter((channel) => mainValues(channel)[index] !== null)
      .map((channel) => {
        const { decimals, displayName, type, unit } = channel;
        const name = displayName ?? channel.name;
        const values =
          channel.type === "total"
            ? { increase: channel.increase[index] }
            : { min: channel.min[index], mean: channel.mean[index], max: channel.max[index] };
        return {
          time:
            timeZone === undefined || history.stepSeconds <= 3_600
              ? new Date(timeMs).toISOString()
              : CalendarTime.inZone(timeMs, timeZone).text,
          name,
          ...values,
          unit,
          type,
          decimals,
          timeZone,
        };
      }),
  );
}

function minuteText({ time, timeZone }: Point): string {
  return wallClockText(Date.parse(time), timeZoneOrUtc(timeZone)).slice(0, 16);
}

function valueText(field: Field) {
  return (point: Point): string | undefined => {
    const value = point[field] ?? undefined;
    if (value === undefined) return undefined;
    if (point.type === "binary" && field === "mean") return `${Number((value * 100).toPrecision(3))} %`;
    return `${value.toFixed(point.decimals)} ${point.unit}`.trim();
  };
}

function noteOf({ problem, timeZone }: History): string | null {
  // The names of fixed zones have the opposite sign.
  const zone = timeZoneOrUtc(timeZone).replace("Etc/GMT-", "UTC+").replace("Etc/GMT+", "UTC-");
  const notes = [timeZone && `Times are in ${zone}.`, problem];
  return notes.filter(Boolean).join(" ") || null;
}

function changesNote({ nextCursor, problem, timeZone }: Changes): string {
  const older = nextCursor && `For older changes, add --cursor ${nextCursor}.`;
  return [`Times are in ${timeZoneOrUtc(timeZone)}.`, older, problem].filter(Boolean).join(" ");
}

export const cli: FeatureCli = {
  commands: [
    command([getDeviceHistory, getNodeHistory], {
      rows: pointsOf,
      columns: [
        { title: "Time (UTC)", of: (point) => (point.timeZone ? null : minuteText(point)), isOptional: true },
        { title: "Time", of: (point) => point.timeZone && minuteText(point), isOptional: true },
        { title: "Channel", of: ({ name }) => name },
        { title: "Min", of: valueText("min"), isOptional: true },
        { title: "Mean", of: valueText("mean"), isOptional: true },
        { title: "Max", of: valueText("max"), isOptional: true },
        { title: "Increase", of: valueText("increase"), isOptional: true },
      ],
      note: noteOf,
    }),
    command(getDeviceHistory, { example: "greenhouse --range week --step 1d" }),
    command(getNodeHistory, { example: "kitchen --since 10m" }),
    command(listDeviceChanges, {
      example: "front-door --since yesterday",
      newestPageOnly: true,
      // Oldest first, like the points.
      rows: ({ items, timeZone }) => items.toReversed().map((change) => ({ ...change, timeZone })),
      columns: [
        { title: "Time", of: ({ at, timeZone }) => wallClockText(Date.parse(at), timeZoneOrUtc(timeZone)) },
        { title: "Change", of: ({ text }) => text },
        { title: "For", of: ({ seconds }) => (seconds === undefined ? null : lastedText(seconds)) },
        { title: "Cause", of: ({ cause }) => cause, isOptional: true },
        { title: "Skipped before", of: ({ skipped }) => skipped?.toString(), isOptional: true },
      ],
      note: changesNote,
    }),
    command(exportDeviceChanges, { example: "front-door --range month > front-door.csv" }),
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
    command(correctDay, {
      example: "water yesterday 0.35",
      text: async ({ before, day, total, unit }) =>
        `${day}: ${`${total} ${unit}`.trim()} instead of ${before}\n`,
    }),
    command(deleteHistory, { example: "kitchen old-pump" }),
  ],
  references: { "history name": "device" },
};
