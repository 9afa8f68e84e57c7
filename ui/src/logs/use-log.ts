import { type LogClient, type LoggingNode, type LogSource, MergedLog } from "@pi-controller/logs/merge";
import { useEffect, useRef, useState } from "preact/hooks";
import { useClient } from "../context.ts";
import { type AnyEntry, type LogView, loadingView, withPage } from "./log-view.ts";

const EVERY_MS = 2_000;
/** Keeps a large mesh well below the limit on a user's requests. */
const MS_PER_NODE = 50;
/** The debounce delay for text fields. */
const TYPING_MS = 300;

export interface LogOptions {
  /** The log starts over when this changes. It has to cover everything that `source` depends on. */
  readonly filterKey: string;
  readonly source: (client: LogClient) => LogSource<AnyEntry>;
  readonly nodes: readonly LoggingNode[];
  readonly isPaused: boolean;
}

/** Follows the logs of some nodes. After a pause, or while the tab is hidden, it keeps its position and asks for nothing. */
export function useLog(options: LogOptions): LogView {
  const client = useClient();
  const [view, setView] = useState(loadingView);
  const latest = useRef(options);
  latest.current = options;
  const hasNodes = options.nodes.length > 0;

  useEffect(() => {
    const ended = new AbortController();
    const { signal } = ended;
    const log = new MergedLog(
      options.source({ call: (procedure, input) => client.call(procedure, input, { signal }) }),
    );
    let shown = loadingView;
    let timer: ReturnType<typeof setTimeout>;
    const read = async () => {
      const { isPaused, nodes } = latest.current;
      const isFirst = shown.isLoading;
      if (isFirst || !(isPaused || document.hidden)) {
        const page = await log.next(nodes);
        if (signal.aborted) return;
        shown = withPage(shown, page);
      }
      // Entries that arrive just after pausing are held back until the pause ends.
      if (!latest.current.isPaused || isFirst) setView(shown);
      timer = setTimeout(() => void read(), Math.max(EVERY_MS, nodes.length * MS_PER_NODE));
    };
    timer = setTimeout(() => void read(), view.isLoading ? 0 : TYPING_MS);
    return () => {
      ended.abort();
      clearTimeout(timer);
    };
  }, [client, options.filterKey, hasNodes]);

  return view;
}
