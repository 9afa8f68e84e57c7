import { formatValue } from "@pi-controller/devices/contract";
import {
  type ChannelHistory,
  type Extreme,
  extremesOf,
  getDeviceHistory,
  type History,
  listDeviceChanges,
} from "@pi-controller/history/contract";
import * as z from "zod";
import { tool } from "../tool.ts";

const CHANGES = 30;

export const readDeviceHistory = tool({
  name: "read_device_history",
  description: "A device's changes and their causes, lowest and highest readings, and meter totals.",
  input: z.strictObject({
    name: z.string().max(63),
    since: z
      .string()
      .max(40)
      .optional()
      .describe("RFC 3339. Default: a day of readings, and the latest changes"),
    until: z.string().max(40).optional(),
  }),
  needs: [listDeviceChanges, getDeviceHistory],
  async read(query, mesh) {
    const history = await mesh.call(getDeviceHistory, query);
    const { items, nextCursor, problem } = await mesh.call(listDeviceChanges, { ...query, limit: CHANGES });
    return {
      timeZone: history.timeZone,
      problem: problem ?? history.problem,
      readings: {
        since: history.since,
        until: history.until,
        channels: history.channels.flatMap((channel) => readingsOf(history, channel)),
      },
      changes: items.map(({ at, cause, seconds, skipped, text }) => ({ at, text, cause, seconds, skipped })),
      older: nextCursor === null ? undefined : `For older changes, set until to ${items.at(-1)?.at}`,
    };
  },
});

function readingsOf(history: History, channel: ChannelHistory): object[] {
  const { decimals, displayName, name, type, unit } = channel;
  const format = (value: number) => formatValue({ decimals, name, type, unit }, value);
  if (channel.type === "total") {
    const sum = channel.increase.reduce((total: number, value) => total + (value ?? 0), 0);
    return [{ name, displayName, total: format(sum) }];
  }
  const extremes = extremesOf(history, channel);
  const text = ({ atMs, value }: Extreme) => `${format(value)} at ${new Date(atMs).toISOString()}`;
  return extremes === undefined
    ? []
    : [{ name, displayName, lowest: text(extremes.lowest), highest: text(extremes.highest) }];
}
