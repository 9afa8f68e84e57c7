import { actorSchema, deviceNameSchema } from "@pi-controller/device-model";
import { peerMethod } from "@pi-controller/mesh";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { channelInfoSchema, MAX_CHANNELS } from "../contract/index.ts";

/** A user's request to make or restore a backup has 8 s, and must not fail because one node hangs. */
export const TIMEOUT_MS = 5_000;

/** 400 days of 16 bytes, in Base64. */
const MAX_DAYS_CHARACTERS = 8_536;

export const savedChannelSchema = channelInfoSchema.extend({
  /** UTC days since 1970. */
  firstDay: z.int().nonnegative(),
  /** Base64 of one bucket for each day, as the history file stores them. */
  days: z.base64().max(MAX_DAYS_CHARACTERS),
});
export type SavedChannel = z.infer<typeof savedChannelSchema>;

/** For each door or alarm. Every change may be in a page of its own, and all must be read within `TIMEOUT_MS`. */
export const MAX_SAVED_CHANGES = 200;

const wordSchema = z.string().max(64);
export const savedChangeSchema = z.object({
  atMs: z.number().min(0).max(1e14),
  snapshot: z.object({
    status: z.enum(["ok", "failed", "stopped", "offline", "removed"]),
    values: z.record(wordSchema, z.number()),
    units: z.record(wordSchema, wordSchema).optional(),
    mode: wordSchema.optional(),
    by: actorSchema.optional(),
    note: z.string().max(200).optional(),
    skipped: z.int().nonnegative().optional(),
  }),
});

export const savedSeriesSchema = z.object({
  /** Left out for the node's own metrics. */
  device: deviceNameSchema.optional(),
  channels: z.array(savedChannelSchema).max(MAX_CHANNELS),
  /** The latest changes of a door or alarm, oldest first. */
  changes: z.array(savedChangeSchema).max(MAX_SAVED_CHANGES).optional(),
});
export type SavedSeries = z.infer<typeof savedSeriesSchema>;

export const savedHistorySchema = z.array(
  savedSeriesSchema.extend({ node: nodeIdSchema, nodeName: z.string() }),
);
export type SavedHistory = z.infer<typeof savedHistorySchema>;

/** Asks a node for its daily values. Callers send `{}`. */
export const daysMethod = peerMethod({
  name: "history.days",
  input: z.unknown(),
  output: z.array(savedSeriesSchema),
});

export const restoreDays = procedure({
  name: "history.restore",
  summary: "Restore missing days of history from a backup",
  input: z.strictObject({ node: nodeIdSchema, ...savedSeriesSchema.shape }),
  output: z.null(),
  right: { verb: "update", resource: "backups" },
  at: (input) => input.node,
});
