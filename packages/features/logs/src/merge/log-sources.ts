import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import {
  type JournalEntry,
  type JournalQuery,
  type LogEntry,
  type LogQuery,
  readJournal,
  showLog,
} from "../contract/index.ts";

export interface SourcePage<Entry> {
  /** Oldest first. */
  readonly items: readonly Entry[];
  readonly cursor: string | null;
  /** How many entries were lost since the previous page; null if some were, but their number is unknown. */
  readonly skipped: number | null;
  /** The search gave up before it had found enough or reached the start of the log. */
  readonly isIncomplete: boolean;
}

/** One kind of log, with a filter. @param after without it, the latest entries are read. @throws MeshError */
export type LogSource<Entry> = (node: NodeId, after: string | undefined) => Promise<SourcePage<Entry>>;

export interface LogClient {
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
  ): Promise<z.output<Output>>;
}

export type PeerLogFilter = Partial<Omit<LogQuery, "after" | "id">>;
export type JournalFilter = Partial<Omit<JournalQuery, "after" | "before" | "id">>;

export const DEFAULT_ENTRIES = 200;
const MAX_ENTRIES = 1_000;
/** Each call searches for two seconds. */
const MAX_SEARCH_CALLS = 5;

/** The log of the peer itself, or of K3s. */
export function peerLogSource(client: LogClient, filter: PeerLogFilter): LogSource<LogEntry> {
  const { since: _, ...lasting } = filter;
  return async (id, after) => {
    const query = after === undefined ? filter : { ...lasting, after, limit: MAX_ENTRIES };
    const { cursor, items, missed, skipped } = await client.call(showLog, { ...query, id });
    return { items, cursor, skipped: missed ? (skipped ?? null) : 0, isIncomplete: false };
  };
}

/** The systemd journal. */
export function journalSource(client: LogClient, filter: JournalFilter): LogSource<JournalEntry> {
  const { since: _, ...lasting } = filter;
  const wanted = filter.limit ?? DEFAULT_ENTRIES;
  const read = (query: z.input<typeof readJournal.input>) => client.call(readJournal, query);
  return async (id, after) => {
    if (after !== undefined) {
      return { ...(await read({ ...lasting, id, after, limit: MAX_ENTRIES })), isIncomplete: false };
    }
    const latest = await read({ ...filter, id });
    let { items, older } = latest;
    for (let calls = 1; calls < MAX_SEARCH_CALLS && older !== null && items.length < wanted; calls++) {
      const page = await read({ ...filter, id, before: older, limit: wanted - items.length });
      items = [...page.items, ...items];
      older = page.older;
    }
    return {
      items,
      cursor: latest.cursor,
      skipped: 0,
      isIncomplete: older !== null && items.length < wanted,
    };
  };
}

/** Says what a page lacks. @returns undefined if it lacks nothing */
export function omissionText(
  name: string,
  { isIncomplete, skipped }: Pick<SourcePage<unknown>, "isIncomplete" | "skipped">,
): string | undefined {
  if (isIncomplete) return `The search on ${name} stopped early. Narrow it by unit, priority or time`;
  if (skipped === 0) return undefined;
  return skipped === 1
    ? `1 line from ${name} was skipped`
    : `${skipped ?? "Some"} lines from ${name} were skipped`;
}
