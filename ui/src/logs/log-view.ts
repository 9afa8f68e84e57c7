import { type JournalEntry, type LogEntry, logFieldsText } from "@pi-controller/logs/contract";
import { byTime, type MergedPage, type NodeEntry, omissionText } from "@pi-controller/logs/merge";

/** Limits both memory and the size of the DOM. */
export const MAX_LINES = 500;

export type AnyEntry = JournalEntry | LogEntry;

export interface LogLine extends NodeEntry<AnyEntry> {
  /** Unique within a view. */
  readonly key: number;
}

/** A page's view of the logs that it follows. */
export interface LogView {
  /** Oldest first. */
  readonly lines: readonly LogLine[];
  readonly isLoading: boolean;
  /** The nodes whose last request failed. */
  readonly problems: readonly { readonly name: string; readonly message: string }[];
  /** The entries that each node has omitted since the view was opened, by node name. */
  readonly omissions: ReadonlyMap<
    string,
    { readonly skipped: number | null; readonly isIncomplete: boolean }
  >;
  readonly nextKey: number;
}

export const loadingView: LogView = {
  lines: [],
  isLoading: true,
  problems: [],
  omissions: new Map(),
  nextKey: 0,
};

/** Adds new entries in order of time, since those of a slow node arrive late, and drops the oldest. */
export function withPage(view: LogView, { answers, entries }: MergedPage<AnyEntry>): LogView {
  const added = entries.slice(-MAX_LINES).map((entry, index) => ({ ...entry, key: view.nextKey + index }));
  const omissions = new Map(view.omissions);
  for (const { node, page } of answers) {
    if (page === undefined) continue;
    const known = omissions.get(node.name) ?? { skipped: 0, isIncomplete: false };
    omissions.set(node.name, {
      skipped: known.skipped === null || page.skipped === null ? null : known.skipped + page.skipped,
      isIncomplete: known.isIncomplete || page.isIncomplete,
    });
  }
  return {
    lines: added.length === 0 ? view.lines : [...view.lines, ...added].toSorted(byTime).slice(-MAX_LINES),
    isLoading: false,
    problems: answers.flatMap(({ error, node }) =>
      error ? [{ name: node.name, message: error.message }] : [],
    ),
    omissions,
    nextKey: view.nextKey + added.length,
  };
}

export function omissionTexts({ omissions }: LogView): string[] {
  return [...omissions].flatMap(([name, omission]) => omissionText(name, omission) ?? []);
}

export interface EntryParts {
  readonly level: string;
  readonly look: "error" | "warn" | "plain";
  readonly origin: string | null;
  readonly details: string;
}

/** The displayed parts of an entry of either kind, besides its time and message. */
export function partsOf(entry: AnyEntry): EntryParts {
  const parts =
    "level" in entry
      ? { level: entry.level, origin: entry.component, details: logFieldsText(entry.fields) }
      : { level: entry.priority, origin: entry.identifier ?? entry.unit, details: "" };
  const isError = ["emerg", "alert", "crit", "err", "error"].includes(parts.level);
  return { ...parts, look: isError ? "error" : parts.level.startsWith("warn") ? "warn" : "plain" };
}
