import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

export const MAX_TITLE_CHARACTERS = 200;
export const MAX_TEXT_CHARACTERS = 1_000;
export const MAX_PAGE_CHARACTERS = 100;

export const severitySchema = z.enum(["info", "warning", "critical"], "must be info, warning or critical");
export type Severity = z.infer<typeof severitySchema>;

export const TOPICS = [
  "nodes",
  "voltage",
  "temperature",
  "disks",
  "backups",
  "jobs",
  "stops",
  "sensors",
  "rules",
  "security",
] as const;
export const topicSchema = z.enum(TOPICS, `must be one of ${TOPICS.join(", ")}`);
export type Topic = z.infer<typeof topicSchema>;

/** One thing that happened. A message carries one or more. */
export const alertSchema = z.object({
  /** The same on every node that reports this occurrence. */
  id: z.string().max(32),
  /** Any text, so that topics of later releases pass through. */
  topic: z.string().max(32),
  severity: severitySchema,
  title: z.string().max(MAX_TITLE_CHARACTERS),
  text: z.string().max(MAX_TEXT_CHARACTERS),
  /** The node that it is about. */
  node: nodeIdSchema,
  at: timestampSchema,
  /** Its page in the web UI, such as `devices/pump`, if that does not follow from its topic and node. */
  page: z
    .string()
    .max(MAX_PAGE_CHARACTERS)
    .regex(/^[a-z][\w/?=-]*$/)
    .optional(),
  /** On one node, the same for a problem, its reminders, its end and its return. */
  thread: z.string().max(32).optional(),
});
export type Alert = z.infer<typeof alertSchema>;

export const alertViewSchema = alertSchema.extend({
  /** The channels that have delivered it. */
  delivered: z.array(z.string()),
  /** The channels that have yet to. */
  waiting: z.array(z.string()),
  /** The channels that have given up on it, entirely or for some email recipients, and why. */
  refused: z.array(z.object({ channel: z.string(), problem: z.string() })).default([]),
});
export type AlertView = z.infer<typeof alertViewSchema>;

/** An alert from a rule or a script. */
export interface CustomAlert {
  /** Alerts with the same id are sent once. Make it unique for each occurrence, or leave it out. */
  readonly id?: string | undefined;
  readonly severity: Severity;
  /** Cut to one line of 200 characters. */
  readonly title: string;
  /** Cut to 1000 characters. */
  readonly text: string;
  /** See `Alert.page`. */
  readonly page?: string | undefined;
}

/** A problem that lasts until it is cleared. */
export interface LastingAlarm extends Omit<CustomAlert, "id"> {
  /** Identifies it on this node, such as `rule garage-open`. */
  readonly key: string;
  readonly remindEverySeconds?: number | undefined;
}
