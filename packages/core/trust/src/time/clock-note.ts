import { parseJson, TIME_SOURCES } from "@pi-controller/schema";
import * as z from "zod";

export const clockNoteSchema = z.object({
  bootId: z.string(),
  /** The machine's uptime when the peer first started in that boot. */
  startedUptimeMs: z.number(),
  /** Null while the node waits for the time. */
  source: z.enum(TIME_SOURCES).nullable(),
  /** The Unix time in ms at uptime 0, if the node uses another time than its machine's. */
  bootedAtMs: z.number().optional(),
  /** When a time server last set this node's clock, in Unix ms. */
  timeServerAtMs: z.number().optional(),
  /** See `RetentionClock`. */
  retentionMs: z.number(),
});

/** What a node saves about its time, so that it can tell a restart of the peer from a boot. */
export type ClockNote = z.infer<typeof clockNoteSchema>;

/** @returns undefined if the note is missing or damaged */
export function readNote(text: string | undefined): ClockNote | undefined {
  return clockNoteSchema.safeParse(parseJson(text ?? "")).data;
}

interface Start {
  readonly bootId: string;
  readonly uptimeMs: number;
  readonly nowMs: number;
}

/**
 * The note with which a peer starts. A damaged one counts as a boot.
 *
 * @param text the saved note; undefined after a set-up, or an upgrade from a release that kept none
 */
export function noteAtStart(text: string | undefined, { bootId, nowMs, uptimeMs }: Start): ClockNote {
  const boot = { bootId, startedUptimeMs: uptimeMs };
  if (text === undefined) return { ...boot, source: "first-start", retentionMs: nowMs };
  const saved = readNote(text);
  if (saved?.bootId === bootId) return saved;
  return {
    ...boot,
    source: null,
    timeServerAtMs: saved?.timeServerAtMs,
    retentionMs: saved?.retentionMs ?? 0,
  };
}
