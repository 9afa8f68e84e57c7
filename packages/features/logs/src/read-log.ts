import type { Host, ServiceLogLine } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { type LogEntry, type LogPage, type LogQuery, logLevels } from "./contract/index.ts";
import { entryOfK3s, entryOfPeer } from "./log-entry.ts";
import { momentOf } from "./moment.ts";
import type { RecentLines } from "./recent-lines.ts";

export interface LogComponents {
  readonly clock: { now(): number };
  /** The lines that this peer has logged since it started. */
  readonly lines: RecentLines;
  /** Identifies this run of the peer, because line numbers restart with each run. */
  readonly run: string;
  readonly host: Pick<Host, "readLog">;
}

/** Limit on the total length of the entries in one response. */
const MAX_CHARACTERS = 1_000_000;
/** Limit on the lines in one read of the journal. */
const MAX_LINES = 1_000;

/** @throws MeshError FAILED_PRECONDITION, UNAVAILABLE when this node has no such log */
export function readLog(components: LogComponents, query: LogQuery): Promise<LogPage> {
  const isWanted = filterOf(query, components.clock.now());
  return query.source === "k3s" ? k3sLog(components, query, isWanted) : peerLog(components, query, isWanted);
}

type Filter = (entry: LogEntry) => boolean;

function filterOf({ level, search, since }: LogQuery, nowMs: number): Filter {
  const lowest = logLevels.indexOf(level);
  const sinceMs = since === undefined ? Number.NEGATIVE_INFINITY : momentOf(since, nowMs);
  const text = search?.toLowerCase();
  return (entry) =>
    logLevels.indexOf(entry.level) >= lowest &&
    Date.parse(entry.time) >= sinceMs &&
    (text === undefined ||
      `${entry.component ?? ""} ${entry.message} ${JSON.stringify(entry.fields)}`
        .toLowerCase()
        .includes(text));
}

async function peerLog(
  { clock, host, lines, run }: LogComponents,
  { after, limit }: LogQuery,
  isWanted: Filter,
): Promise<LogPage> {
  const [knownRun, number] = after?.split(".") ?? [];
  // A cursor from an earlier run precedes everything in memory.
  const from = knownRun === run ? Number(number) : 0;
  const kept = lines.after(from);
  const entries = kept.flatMap(({ text }) => entryOfPeer(text, clock.now()) ?? []);
  const cursor = `${run}.${lines.last}`;
  const wanted = entries.filter(isWanted);
  const recent = newest(wanted, limit);
  // Lines that were forgotten can no longer be filtered, so they all count.
  const skipped = (kept[0]?.number ?? from + 1) - (from + 1) + wanted.length - recent.length;
  const missed = after !== undefined && skipped > 0;
  if (missed) return { items: recent, cursor, missed, skipped };
  if (after !== undefined || recent.length >= limit) return { items: recent, cursor, missed };
  const startedMs = Date.parse(entries[0]?.time ?? "") || clock.now();
  const earlier = (await journalOf(host, limit))
    .filter(({ atMs }) => atMs < startedMs)
    .flatMap(({ atMs, text }) => entryOfPeer(text, atMs) ?? [])
    .filter(isWanted);
  return { items: newest([...earlier, ...recent], limit), cursor, missed };
}

/** Reads the lines of earlier runs from the journal; empty without the root helper. */
async function journalOf(host: LogComponents["host"], lines: number): Promise<readonly ServiceLogLine[]> {
  try {
    return (await host.readLog({ service: "peer", lines, after: null })).lines;
  } catch (error) {
    if (error instanceof MeshError) return [];
    throw error;
  }
}

async function k3sLog(
  { host }: LogComponents,
  { after, limit }: LogQuery,
  isWanted: Filter,
): Promise<LogPage> {
  const { cursor, lines } = await host.readLog({ service: "k3s", lines: MAX_LINES, after: after ?? null });
  const entries = lines.map(({ atMs, text }) => entryOfK3s(text, atMs)).filter(isWanted);
  const missed = after !== undefined && lines.length === MAX_LINES;
  return { items: newest(entries, limit), cursor, missed };
}

/** The newest entries, up to the requested number and the size limit. */
function newest(entries: readonly LogEntry[], limit: number): LogEntry[] {
  const chosen: LogEntry[] = [];
  let characters = 0;
  for (const entry of entries.slice(-limit).toReversed()) {
    characters += JSON.stringify(entry).length;
    if (characters > MAX_CHARACTERS) break;
    chosen.push(entry);
  }
  return chosen.toReversed();
}
