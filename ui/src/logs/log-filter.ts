import { KERNEL_UNIT, type LogLevel, logLevels, priorityOfLevel } from "@pi-controller/logs/contract";
import { journalSource, type LogClient, type LogSource, peerLogSource } from "@pi-controller/logs/merge";
import { filledIn, textsIn } from "../forms/filled-in.ts";
import { type AnyEntry, MAX_LINES } from "./log-view.ts";

export const sourceLabels = {
  journal: "Journal",
  kernel: "Kernel",
  peer: "Pi-Controller",
  k3s: "K3s",
} as const;
export type SourceName = keyof typeof sourceLabels;

export const levelLabels: Readonly<Record<LogLevel, string>> = {
  debug: "everything",
  info: "info and above",
  warn: "warnings and errors",
  error: "errors",
};

/** An empty text means no restriction. */
export interface LogFilter {
  readonly source: SourceName;
  readonly level: LogLevel;
  readonly search: string;
  readonly unit?: string;
  readonly since?: string;
  readonly until?: string;
  readonly boot?: string;
}

/** Reads the page's URL. @param sources those that the user may read; the first is the default */
export function filterIn(query: URLSearchParams, sources: readonly SourceName[]): Required<LogFilter> {
  return {
    ...textsIn(query, "search", "unit", "since", "until", "boot"),
    source: sources.find((name) => name === query.get("source")) ?? sources[0] ?? "peer",
    level: logLevels.find((level) => level === query.get("level")) ?? "info",
  };
}

export function isJournal(source: SourceName): source is "journal" | "kernel" {
  return source === "journal" || source === "kernel";
}

export function sourceOf(
  client: LogClient,
  { boot, level, search, since, source, unit, until }: LogFilter,
): LogSource<AnyEntry> {
  const common = { ...filledIn({ search, since }), limit: MAX_LINES };
  if (!isJournal(source)) return peerLogSource(client, { ...common, source, level });
  return journalSource(client, {
    ...common,
    ...filledIn({
      unit: source === "kernel" ? KERNEL_UNIT : unit,
      priority: level === "debug" ? "" : priorityOfLevel[level],
      until,
      boot: boot ? Number(boot) : "",
    }),
  });
}
