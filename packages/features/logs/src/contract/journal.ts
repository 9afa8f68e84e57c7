import { batchSchema, pollSchema, procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type LogLevel, logTimeSchema } from "./peer-log.ts";

/** Syslog's severities, most severe first. The index is the numeric severity. */
export const priorities = ["emerg", "alert", "crit", "err", "warning", "notice", "info", "debug"] as const;
export type Priority = (typeof priorities)[number];

/** The priority that corresponds to each level of the peer's own log. */
export const priorityOfLevel: Readonly<Record<LogLevel, Priority>> = {
  debug: "debug",
  info: "info",
  warn: "warning",
  error: "err",
};

/** The pseudo-unit name of the kernel log. */
export const KERNEL_UNIT = "kernel";

/** Allows no wildcards or paths. */
export const unitNameSchema = z
  .string()
  .regex(/^[\w:.@\\-]{1,255}$/, "must be a unit such as ssh or ssh.service, or kernel");

export const journalEntrySchema = z.object({
  time: timestampSchema,
  priority: z.enum(priorities),
  /** Such as `ssh.service` or `kernel`; null if the journal does not know it. */
  unit: z.string().nullable(),
  /** The name that the program gave itself, such as `sshd`. */
  identifier: z.string().nullable(),
  pid: z.int().nullable(),
  /** May have several lines. It has no other control characters than tabs, and is cut after 8 kB. */
  message: z.string(),
});
export type JournalEntry = z.infer<typeof journalEntrySchema>;

const cursorSchema = z.string().regex(/^[\da-z.]{1,128}$/, "must be a cursor from an earlier response");

const filterShape = {
  unit: unitNameSchema.optional().describe("Only this unit, such as ssh; kernel for the kernel log"),
  priority: z.enum(priorities).optional().describe("Only this priority and more severe ones"),
  search: z.string().min(1).max(200).optional().describe("Text to search for, ignoring case"),
};

export const journalQuerySchema = z.strictObject({
  id: nodeIdSchema,
  ...filterShape,
  since: logTimeSchema.optional().describe("The earliest time, or an age such as 10m"),
  until: logTimeSchema.optional().describe("The latest time, or an age such as 10m"),
  boot: z.coerce.number().int().min(-1_000).max(0).optional().describe("0 is this boot, -1 the one before"),
  after: cursorSchema.optional().describe("The `cursor` of an earlier response; shows newer entries"),
  before: cursorSchema.optional().describe("The `older` of an earlier response; shows older entries"),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(1_000)
    .default(200)
    .describe("The maximum number of entries to show"),
});
export type JournalQuery = z.output<typeof journalQuerySchema>;

export const journalPageSchema = z.object({
  /** Oldest first. */
  items: z.array(journalEntrySchema),
  /** Send it as `after` for newer entries. */
  cursor: cursorSchema,
  /** Send it as `before` for older entries; null if there are none. A long search can return it with few or no items. */
  older: cursorSchema.nullable(),
  /** The number of matching entries between `after` and the first item, which did not fit. */
  skipped: z.int().nonnegative(),
});
export type JournalPage = z.infer<typeof journalPageSchema>;

const path = "/api/v2/nodes/{id}/journal";
const common = {
  right: { verb: "get", resource: "journal", name: "id" },
  at: ({ id }: { readonly id?: string | undefined }) => id,
  errors: ["FAILED_PRECONDITION", "UNAVAILABLE"],
} as const;

export const readJournal = procedure({
  ...common,
  name: "journal.read",
  summary: "Show the systemd journal or the kernel log of a node",
  input: journalQuerySchema,
  output: journalPageSchema,
  returns: "The newest matching entries",
  http: { method: "GET", path },
});

export const followJournal = procedure({
  ...common,
  name: "journal.follow",
  summary: "Follow the systemd journal or the kernel log of a node",
  description: "A slow reader gets the newest entries, and `coalesced` counts those that it missed.",
  input: z.strictObject({
    id: nodeIdSchema.optional().describe("The node; by default the one that receives the request"),
    ...filterShape,
    ...pollSchema.shape,
  }),
  // The path of a WebSocket names no node, so this takes the right for all of them.
  right: { verb: "get", resource: "journal" },
  output: batchSchema(journalEntrySchema),
  yields: true,
  http: { method: "GET", path: "/api/v2/journal/changes" },
});

export const listJournalUnits = procedure({
  ...common,
  name: "journal.units",
  summary: "List the units that have entries in the journal of a node",
  input: z.strictObject({ id: nodeIdSchema }),
  output: z.object({ items: z.array(z.object({ name: z.string() })) }),
  http: { method: "GET", path: `${path}/units` },
});
