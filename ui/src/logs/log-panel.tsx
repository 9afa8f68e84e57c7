import "./logs.css";
import {
  type LogEntry,
  type LogLevel,
  type LogQuery,
  logFieldsText,
  showLog,
} from "@pi-controller/logs/contract";
import { MeshError, type NodeId, type NodeView } from "@pi-controller/schema";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { TimeOfDay } from "../components/time.tsx";
import { useClient } from "../context.ts";
import { choicesOf, InlineSelect, useDraft } from "../forms/fields.tsx";

const levels = choicesOf<LogLevel>({
  debug: "everything",
  info: "info and above",
  warn: "warnings and errors",
  error: "errors",
});
const sources = choicesOf({ peer: "Pi-Controller", k3s: "K3s" });

/** A node's live log. */
export function LogPanel({ node }: { readonly node: NodeView }) {
  const [filter, field, setFilter] = useDraft<LogFilter>({ source: "peer", level: "info", search: "" });
  const [isPaused, setPaused] = useState(false);
  const log = useNodeLog(node.id, filter, isPaused);
  return (
    <section class="panel" aria-label="Log">
      <div class="panel-title">
        <h2>Log</h2>
        <Button
          text={isPaused ? "Resume" : "Pause"}
          icon={isPaused ? "play" : "pause"}
          aria-pressed={isPaused}
          onClick={() => setPaused(!isPaused)}
        />
      </div>
      <div class="toolbar">
        <InlineSelect label="Source" {...field("source")} choices={sources} />
        <InlineSelect label="Show" {...field("level")} choices={levels} />
        <label>
          Search{" "}
          <input
            type="search"
            placeholder="text to find"
            maxLength={200}
            value={filter.search}
            onInput={({ currentTarget }) => setFilter({ ...filter, search: currentTarget.value })}
          />
        </label>
      </div>
      {log.problem !== null && <p class="problem">{log.problem}</p>}
      <LogLines entries={log.entries} isLoading={log.isLoading} />
    </section>
  );
}

/** Newest first, like events, so that new entries appear without scrolling. */
function LogLines({ entries, isLoading }: Omit<NodeLog, "problem">) {
  if (entries.length === 0) return <p class="muted">{isLoading ? "Loading…" : "No log entries yet."}</p>;
  return (
    // Can be scrolled with the keyboard alone.
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions have to take the focus
    <ol class="log-lines" aria-label="Log, newest first" tabIndex={0}>
      {entries.toReversed().map((entry, index) => (
        <li key={entries.length - index} class={`log-${entry.level}`}>
          <TimeOfDay timestamp={entry.time} />
          <span class="log-level">{entry.level}</span>
          <span>
            {entry.component !== null && <b>{entry.component} </b>}
            {entry.message} <span class="muted">{logFieldsText(entry.fields)}</span>
          </span>
        </li>
      ))}
    </ol>
  );
}

const EVERY_MS = 2_000;
const MAX_ENTRIES = 500;
/** The debounce delay for the search field. */
const TYPING_MS = 300;

type LogFilter = Pick<LogQuery, "source" | "level"> & { readonly search: string };

interface NodeLog {
  /** Oldest first. */
  readonly entries: readonly LogEntry[];
  readonly isLoading: boolean;
  readonly problem: string | null;
}

/** How far a log has been read, with which filter. */
interface Position {
  readonly filter: string;
  readonly cursor: string | null;
}

/** Follows a node's log. After a pause it resumes from the same position. */
function useNodeLog(id: NodeId, { level, search, source }: LogFilter, isPaused: boolean): NodeLog {
  const client = useClient();
  const [log, setLog] = useState<NodeLog>({ entries: [], isLoading: true, problem: null });
  const position = useRef<Position | null>(null);
  const filter = JSON.stringify([id, level, search, source]);

  useEffect(() => {
    if (isPaused) return undefined;
    const ended = new AbortController();
    let timer: ReturnType<typeof setTimeout>;
    const read = async () => {
      const known = position.current?.filter === filter ? position.current.cursor : null;
      try {
        const page = await client.call(
          showLog,
          { id, level, source, search: search || undefined, after: known ?? undefined, limit: MAX_ENTRIES },
          { signal: ended.signal },
        );
        position.current = { filter, cursor: page.cursor };
        setLog(({ entries }) => ({
          entries: [...(known === null ? [] : entries), ...page.items].slice(-MAX_ENTRIES),
          isLoading: false,
          problem: null,
        }));
      } catch (error) {
        if (ended.signal.aborted) return;
        if (!(error instanceof MeshError)) throw error;
        const { message: problem } = error;
        setLog(({ entries }) => ({ entries: known === null ? [] : entries, isLoading: false, problem }));
      }
      if (!ended.signal.aborted) timer = setTimeout(() => void read(), EVERY_MS);
    };
    timer = setTimeout(() => void read(), position.current === null ? 0 : TYPING_MS);
    return () => {
      ended.abort();
      clearTimeout(timer);
    };
  }, [client, filter, isPaused]);

  return log;
}
