import { setTimeout as sleep } from "node:timers/promises";
import {
  type Caller,
  exitCodes,
  type Format,
  interruptible,
  plainText,
  type Terminal,
} from "@pi-controller/cli-kit";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { LogQuery } from "../contract/index.ts";
import { type LogEntry, logFieldsText, showLog } from "../contract/index.ts";

const EVERY_MS = 1_000;
/** How many nodes are queried concurrently. */
const AT_ONCE = 16;
/** The most entries that a node returns in one page. */
const MAX_ENTRIES = 1_000;
const DEFAULT_ENTRIES = 200;

export interface LoggingNode {
  readonly id: NodeId;
  readonly name: string;
}

export interface LogRequest {
  readonly nodes: readonly LoggingNode[];
  readonly query: Partial<Pick<LogQuery, "level" | "limit" | "search" | "since" | "source">>;
  /** Keep printing new entries until Ctrl-C. */
  readonly isFollowed: boolean;
  readonly format: Format | undefined;
}

interface LogReader extends LoggingNode {
  cursor: string | null;
  /** Why the last request to this node failed. */
  problem: string | undefined;
}

type ShownEntry = LogEntry & { readonly node: string };

/**
 * Prints the logs of nodes, sorted by time.
 *
 * @returns the exit code
 * @throws MeshError if no node answers
 */
export async function showLogs(
  client: Caller,
  { format, isFollowed, nodes, query }: LogRequest,
  terminal: Terminal,
): Promise<number> {
  const readers = nodes.map((node): LogReader => ({ ...node, cursor: null, problem: undefined }));
  const lineOf = (entry: ShownEntry) =>
    format === "json" ? JSON.stringify(entry) : entryLine(entry, nodes.length > 1);
  const print = (entries: readonly ShownEntry[]) =>
    terminal.print(entries.map((entry) => `${lineOf(entry)}\n`).join(""));

  const first = await readAll(client, readers, query, terminal);
  if (readers.every(({ problem }) => problem !== undefined)) {
    throw first.error ?? new MeshError("NOT_FOUND", "There is no node that has a log");
  }
  print(first.entries.slice(-(query.limit ?? DEFAULT_ENTRIES)));
  if (first.entries.length === 0) terminal.note("No log entries match\n");
  if (!isFollowed) return first.error === undefined ? exitCodes.done : exitCodes.failed;
  const { since: _, ...filter } = query;
  return interruptible(async (signal) => {
    for (;;) {
      await sleep(EVERY_MS, undefined, { signal });
      print((await readAll(client, readers, { ...filter, limit: MAX_ENTRIES }, terminal)).entries);
    }
  });
}

interface ReadEntries {
  readonly entries: readonly ShownEntry[];
  readonly error: MeshError | undefined;
}

/** Fetches the new entries of all nodes. Reports each failure only once. */
async function readAll(
  client: Caller,
  readers: readonly LogReader[],
  query: LogRequest["query"],
  terminal: Terminal,
): Promise<ReadEntries> {
  const entries: ShownEntry[] = [];
  let error: MeshError | undefined;
  const read = async (reader: LogReader) => {
    const { cursor, id, name } = reader;
    try {
      const page = await client.call(showLog, {
        ...query,
        id,
        ...(cursor === null ? {} : { after: cursor }),
      });
      if (page.missed) terminal.note(`Some lines of ${name} were left out\n`);
      reader.cursor = page.cursor;
      reader.problem = undefined;
      entries.push(...page.items.map((entry) => ({ node: name, ...entry })));
    } catch (reason) {
      if (!(reason instanceof MeshError)) throw reason;
      error = reason;
      if (reader.problem !== reason.message && readers.length > 1) {
        terminal.note(`${name}: ${plainText(reason.message)}\n`);
      }
      reader.problem = reason.message;
    }
  };
  for (let start = 0; start < readers.length; start += AT_ONCE) {
    await Promise.all(readers.slice(start, start + AT_ONCE).map(read));
  }
  return { entries: entries.toSorted((one, other) => (one.time < other.time ? -1 : 1)), error };
}

function entryLine({ component, fields, level, message, node, time }: ShownEntry, isNamed: boolean): string {
  const parts = [time, ...(isNamed ? [node] : []), level.toUpperCase().padEnd(5), component, message];
  return plainText(
    [...parts, logFieldsText(fields)].filter((part) => part !== null && part !== "").join("  "),
  );
}
