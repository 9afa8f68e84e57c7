import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

export const logLevels = ["debug", "info", "warn", "error"] as const;
export const logSources = ["peer", "k3s"] as const;
export type LogLevel = (typeof logLevels)[number];

/** A timestamp, or an age relative to the node's own clock. */
export const logTimeSchema = z.union([timestampSchema, z.string().regex(/^\d{1,6}[smhd]$/)], {
  error: "must be a time such as 2026-12-24T10:00:00Z, or an age such as 90s, 10m, 2h or 7d",
});

export const logEntrySchema = z.object({
  time: timestampSchema,
  level: z.enum(logLevels),
  /** The component that logged it; null for K3s. */
  component: z.string().nullable(),
  message: z.string(),
  /** Structured context, such as `{ "peer": "12D3..." }`. */
  fields: z.record(z.string(), z.unknown()),
});
export type LogEntry = z.infer<typeof logEntrySchema>;

/** Formats fields on one line, such as `peer=12D3... attempt=2`. Errors are shown without their stack traces. */
export function logFieldsText(fields: LogEntry["fields"]): string {
  return Object.entries(fields)
    .map(
      ([name, value]) => `${name}=${typeof value === "string" ? value : JSON.stringify(withoutStack(value))}`,
    )
    .join(" ");
}

function withoutStack(value: unknown): unknown {
  const isError = typeof value === "object" && value !== null && "message" in value && "stack" in value;
  return isError ? value.message : value;
}

export const logPageSchema = z.object({
  /** Oldest first. */
  items: z.array(logEntrySchema),
  /** Send it as `after` to continue from here; null while the log is empty. */
  cursor: z.string().nullable(),
  /** Whether some entries after `after` have already been discarded. */
  missed: z.boolean(),
  /** How many, if that is known. */
  skipped: z.int().nonnegative().optional(),
});
export type LogPage = z.infer<typeof logPageSchema>;

export const logQuerySchema = z.strictObject({
  id: nodeIdSchema,
  source: z.enum(logSources).default("peer").describe("The log to read: Pi-Controller's or K3s's"),
  level: z.enum(logLevels).default("debug").describe("The lowest level to show"),
  since: logTimeSchema.optional().describe("A time, or an age such as 10m"),
  search: z.string().min(1).max(200).optional().describe("Text to search for, ignoring case"),
  after: z
    .string()
    .regex(/^[\w;=.-]{1,300}$/, "must be a cursor from an earlier response")
    .optional()
    .describe("The cursor of an earlier response; shows only newer entries"),
  limit: z.coerce
    .number()
    .int()
    .min(1)
    .max(1_000)
    .default(200)
    .describe("How many of the newest entries to show"),
});
export type LogQuery = z.output<typeof logQuerySchema>;

export const showLog = procedure({
  name: "nodes.logs",
  summary: "Show the log of a node",
  description:
    "Oldest entries first. To follow the log, send the `cursor` of the last response as `after`, every second or two. A node " +
    "keeps the last 500 kB in memory; entries from before its peer started come from the systemd journal, if there is one.",
  input: logQuerySchema,
  output: logPageSchema,
  returns: "The newest entries",
  right: { verb: "get", resource: "logs", name: "id" },
  at: ({ id }) => id,
  errors: ["FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "GET", path: "/api/v2/nodes/{id}/logs" },
});
