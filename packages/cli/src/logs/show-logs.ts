import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "@pi-controller/client";
import { type LogEntry, type LogQuery, logFieldsText, showLog } from "@pi-controller/logs/contract";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { exitCodes } from "../exit-codes.ts";
import { interruptible } from "../interruptible.ts";
import { plainText } from "../output/plain-text.ts";
import type { Format } from "../output/show.ts";
import type { Terminal } from "../terminal.ts";

const EVERY_MS = 1_000;
/** Nodes that are asked at the same time. */
const AT_ONCE = 16;
/** The most that a node tells at once. */
const MAX_ENTRIES = 1_000;
const DEFAULT_ENTRIES = 200;

export interface LoggingNode {
  readonly id: NodeId;
  readonly name: string;
}

export interface ShownLogs {
  readonly nodes: readonly LoggingNode[];
  readonly query: Partial<Pick<LogQuery, "level" | "limit" | "search" | "since" | "source">>;
  /** Goes on until Ctrl-C. */
  readonly isFollowed: boolean;
  readonly format: Format | undefined;
}

interface Reading extends LoggingNode {
  cursor: string | null;
  /** Why it was not heard of the last time. */
  problem: string | undefined;
}

type ShownEntry = LogEntry & { readonly node: string };

/**
 * Prints the logs of nodes, in the order of their times.
 *
 * @returns the exit code
 * @throws MeshError when not a single node answers
 */
export async function showLogs(
  client: Pick<Client, "call">,
  { format, isFollowed, nodes, query }: ShownLogs,
  terminal: Terminal,
): Promise<number> {
  const readings = nodes.map((node): Reading => ({ ...node, cursor: null, problem: undefined }));
  const lineOf = (entry: ShownEntry) =>
    format === "json" ? JSON.stringify(entry) : entryLine(entry, nodes.length > 1);
  const print = (entries: readonly ShownEntry[]) =>
    terminal.print(entries.map((entry) => `${lineOf(entry)}\n`).join(""));

  const first = await readAll(client, readings, query, terminal);
  if (readings.every(({ problem }) => problem !== undefined)) {
    throw first.error ?? new MeshError("NOT_FOUND", "There is no node that has a log");
  }
  print(first.entries.slice(-(query.limit ?? DEFAULT_ENTRIES)));
  if (first.entries.length === 0) terminal.note("Nothing was written that matches\n");
  if (!isFollowed) return first.error === undefined ? exitCodes.done : exitCodes.failed;
  const { since: _, ...filter } = query;
  return interruptible(async (signal) => {
    for (;;) {
      await sleep(EVERY_MS, undefined, { signal });
      print((await readAll(client, readings, { ...filter, limit: MAX_ENTRIES }, terminal)).entries);
    }
  });
}

interface ReadEntries {
  readonly entries: readonly ShownEntry[];
  readonly error: MeshError | undefined;
}

/** What is new at all of them; says who does not answer, once. */
async function readAll(
  client: Pick<Client, "call">,
  readings: readonly Reading[],
  query: ShownLogs["query"],
  terminal: Terminal,
): Promise<ReadEntries> {
  const entries: ShownEntry[] = [];
  let error: MeshError | undefined;
  const read = async (reading: Reading) => {
    const { cursor, id, name } = reading;
    try {
      const page = await client.call(showLog, {
        ...query,
        id,
        ...(cursor === null ? {} : { after: cursor }),
      });
      if (page.missed) terminal.note(`Some lines of ${name} were left out\n`);
      reading.cursor = page.cursor;
      reading.problem = undefined;
      entries.push(...page.items.map((entry) => ({ node: name, ...entry })));
    } catch (reason) {
      if (!(reason instanceof MeshError)) throw reason;
      error = reason;
      if (reading.problem !== reason.message && readings.length > 1) {
        terminal.note(`${name}: ${plainText(reason.message)}\n`);
      }
      reading.problem = reason.message;
    }
  };
  for (let start = 0; start < readings.length; start += AT_ONCE) {
    await Promise.all(readings.slice(start, start + AT_ONCE).map(read));
  }
  return { entries: entries.toSorted((one, other) => (one.time < other.time ? -1 : 1)), error };
}

function entryLine({ component, fields, level, message, node, time }: ShownEntry, isNamed: boolean): string {
  const parts = [time, ...(isNamed ? [node] : []), level.toUpperCase().padEnd(5), component, message];
  return plainText(
    [...parts, logFieldsText(fields)].filter((part) => part !== null && part !== "").join("  "),
  );
}
