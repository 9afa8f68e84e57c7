import { channelSchema } from "@pi-controller/device-model";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

export const RANGE_SECONDS = {
  hour: 3_600,
  day: 86_400,
  week: 7 * 86_400,
  month: 30 * 86_400,
  year: 365 * 86_400,
} as const;
export const rangeSchema = z.enum(["hour", "day", "week", "month", "year"]);
export type Range = z.infer<typeof rangeSchema>;

/** `1mo` is a calendar month, so its length here is only nominal. */
export const STEP_SECONDS = {
  "1m": 60,
  "5m": 300,
  "1h": 3_600,
  "6h": 21_600,
  "1d": 86_400,
  "1mo": 30 * 86_400,
} as const;
export const stepSchema = z.enum(["1m", "5m", "1h", "6h", "1d", "1mo"]);
export type Step = z.infer<typeof stepSchema>;

/** With `MAX_CHANNELS`, this keeps a response below the limit for calls between nodes. */
export const MAX_POINTS = 3_000;
/** A device has at most 16 channels, but its history also has those that it had before. */
export const MAX_CHANNELS = 24;

export const periodSchema = z.strictObject({
  range: rangeSchema.optional().describe("How far to go back from the end. The default is a day"),
  since: timestampSchema.optional().describe("The start, instead of a range"),
  until: timestampSchema.optional().describe("The end. The default is now"),
  step: stepSchema
    .optional()
    .describe("The time that each point covers; 1mo is a calendar month. The default suits the range"),
  utcOffset: z.coerce
    .number()
    .int()
    .min(-12)
    .max(14)
    .optional()
    .describe("Start days at midnight this many hours ahead of UTC, and not in the mesh's time zone"),
});
export type Period = z.infer<typeof periodSchema>;

export const channelInfoSchema = channelSchema.pick({ name: true, type: true, unit: true, decimals: true });
export type ChannelInfo = z.infer<typeof channelInfoSchema>;

/** One value for each step, or null where nothing was measured. */
const valuesSchema = z.array(z.number().nullable()).max(MAX_POINTS);

const namedChannelSchema = channelInfoSchema.extend({ displayName: channelSchema.shape.displayName });

export const channelHistorySchema = z.discriminatedUnion("type", [
  namedChannelSchema.extend({
    type: z.enum(["binary", "gauge"]),
    min: valuesSchema,
    /** Weighted by time. For a binary channel, this is the share of time that it was on. */
    mean: valuesSchema,
    max: valuesSchema,
  }),
  namedChannelSchema.extend({ type: z.literal("total"), increase: valuesSchema }),
]);
export type ChannelHistory = z.infer<typeof channelHistorySchema>;

/** The values of a device or of a node's metrics over time. */
export const historySchema = z.object({
  /** The node that measured it. */
  node: nodeIdSchema,
  /** The start of the first point. */
  since: timestampSchema,
  /** The end of the last point, which may not be over yet. */
  until: timestampSchema,
  stepSeconds: z.int().min(60),
  /** The zone in which days start: that of `utcOffset`, or else the mesh's if it has one. */
  timeZone: z.string().max(64).optional(),
  /** The start of each point, if steps are months or follow the clocks of that zone. A day may then have 23 or 25 hours. */
  starts: z.array(timestampSchema).max(MAX_POINTS).optional(),
  channels: z.array(channelHistorySchema).max(MAX_CHANNELS),
  /** Why the node is not saving new values. */
  problem: z.string().max(500).optional(),
});
export type History = z.infer<typeof historySchema>;

/** The start of each point, as Unix time in ms. */
export function timesOf({ channels, since, starts, stepSeconds }: History): number[] {
  const [first] = channels;
  const values = first === undefined ? [] : mainValues(first);
  const sinceMs = Date.parse(since);
  return values.map((_, index) => {
    const start = starts?.[index];
    return start === undefined ? sinceMs + index * stepSeconds * 1_000 : Date.parse(start);
  });
}

/** A total's increases, or any other channel's means. */
export function mainValues(channel: ChannelHistory): readonly (number | null)[] {
  return channel.type === "total" ? channel.increase : channel.mean;
}

/** A value, and the start of the step in which it was measured, as Unix time in ms. */
export interface Extreme {
  readonly value: number;
  readonly atMs: number;
}

/** A gauge's lowest and highest values, each at its latest occurrence. Undefined for other channels, or without values. */
export function extremesOf(
  history: History,
  channel: ChannelHistory,
): { readonly lowest: Extreme; readonly highest: Extreme } | undefined {
  if (channel.type !== "gauge") return undefined;
  const times = timesOf(history);
  const find = (values: readonly (number | null)[], pick: (...all: number[]) => number) => {
    const value = pick(...values.filter((each) => each !== null));
    const atMs = times[values.lastIndexOf(value)];
    return atMs === undefined ? undefined : { value, atMs };
  };
  const [lowest, highest] = [find(channel.min, Math.min), find(channel.max, Math.max)];
  return lowest && highest && { lowest, highest };
}
