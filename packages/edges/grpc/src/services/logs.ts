import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  followJournal,
  type JournalEntry,
  type LogEntry,
  type LogLevel,
  type Priority,
  readJournal,
  showLog,
} from "@pi-controller/logs/contract";
import type { Call } from "../call.ts";
import { fromEnum, given, type Input, invalidField, toStruct, toTimestamp } from "../convert.ts";
import {
  type LogEntrySchema,
  type LogFilter,
  LogSourceSchema,
  Severity,
  SeveritySchema,
} from "../generated/pi_controller/v1/node_agent_pb.ts";
import { nodeIdOf } from "./node-names.ts";

type Entry = MessageInitShape<typeof LogEntrySchema>;

const POLL_INTERVAL_MS = 500;
const POLL_WAIT_MS = 4_000;
const GATHER_MS = 50;
/** The most entries that a node sends at once. */
const MAX_PAGE = 1_000;

/** The lowest level and priority that each severity of a filter includes. */
const THRESHOLDS: Readonly<Record<string, { readonly level: LogLevel; readonly priority: Priority }>> = {
  debug: { level: "debug", priority: "debug" },
  info: { level: "info", priority: "info" },
  warning: { level: "warn", priority: "warning" },
  error: { level: "error", priority: "err" },
};

const SEVERITIES: Readonly<Record<LogLevel | Priority, Severity>> = {
  debug: Severity.DEBUG,
  info: Severity.INFO,
  notice: Severity.INFO,
  warn: Severity.WARNING,
  warning: Severity.WARNING,
  error: Severity.ERROR,
  err: Severity.ERROR,
  crit: Severity.ERROR,
  alert: Severity.ERROR,
  emerg: Severity.ERROR,
};

export async function* streamLogs(filter: LogFilter, call: Call): AsyncGenerator<Entry> {
  const { search, unit } = filter;
  const source = fromEnum(LogSourceSchema, filter.source, "source") ?? (unit === "" ? "peer" : "journal");
  if (unit !== "" && source !== "journal")
    throw invalidField("unit", "must be empty unless source is the journal");
  if ((filter.tail ?? 0) > MAX_PAGE) throw invalidField("tail", `must be at most ${MAX_PAGE}`);
  const threshold = THRESHOLDS[fromEnum(SeveritySchema, filter.severity, "severity") ?? ""];
  const id = await nodeIdOf(call, filter.node);
  yield* source === "journal"
    ? journalEntries(call, given({ id, search, unit, priority: threshold?.priority }), filter)
    : logEntries(call, given({ id, search, source, level: threshold?.level }), filter);
}

async function* logEntries(call: Call, query: Input, filter: LogFilter): AsyncGenerator<Entry> {
  const first = await call.run(showLog, { ...query, ...historyOf(filter) });
  if (filter.tail !== 0) yield* first.items.map(fromLog);
  let after = first.cursor ?? undefined;
  while (filter.follow) {
    await call.sleep(POLL_INTERVAL_MS);
    const page = await call.run(showLog, given({ ...query, after, limit: MAX_PAGE }));
    if (page.missed) yield lossNotice(page.skipped || 1);
    yield* page.items.map(fromLog);
    after = page.cursor ?? after;
  }
}

/** Polls by itself, because `Call.follow` would begin now instead of where the history ends. */
async function* journalEntries(call: Call, query: Input, filter: LogFilter): AsyncGenerator<Entry> {
  const first = await call.run(readJournal, { ...query, ...historyOf(filter) });
  if (filter.tail !== 0) yield* first.items.map(fromJournal);
  let { cursor } = first;
  while (filter.follow) {
    await call.sleep(GATHER_MS);
    const batch = await call.run(followJournal, { ...query, cursor, waitMs: POLL_WAIT_MS });
    if (batch.coalesced > 0) yield lossNotice(batch.coalesced);
    yield* batch.changes.map(fromJournal);
    cursor = batch.cursor;
  }
}

/** Even a `tail` of 0 reads one entry, to get a cursor. */
function historyOf({ since, tail }: LogFilter): Input {
  return given({ since, limit: tail === 0 ? 1 : tail });
}

function fromLog({ component, fields, level, message, time }: LogEntry): Entry {
  return {
    time: toTimestamp(time),
    severity: SEVERITIES[level],
    component: component ?? "",
    message,
    fields: toStruct(fields),
  };
}

function fromJournal({ message, time, unit, ...fields }: JournalEntry): Entry {
  return {
    time: toTimestamp(time),
    severity: SEVERITIES[fields.priority],
    component: unit ?? "",
    message,
    fields,
  };
}

function lossNotice(lost: number): Entry {
  return { severity: Severity.WARNING, message: "Some entries were lost", lost };
}
