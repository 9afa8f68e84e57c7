import { MeshError } from "@pi-controller/schema";
import { type PodLogLine, readPodLog } from "@pi-controller/workloads/contract";
import { useEffect, useState } from "preact/hooks";
import { useClient } from "../context.ts";

export const MAX_LINES = 1_000;
const POLL_EVERY_MS = 2_000;

interface Source {
  readonly cluster: string;
  readonly namespace: string;
  readonly pod: string;
  /** Undefined lets the peer choose. */
  readonly container: string | undefined;
  readonly previous: boolean;
}

interface PodLogView {
  /** Null until the first response. */
  readonly lines: readonly PodLogLine[] | null;
  readonly container: string | undefined;
  readonly problem: string | null;
}

/** Follows a pod's log, and keeps its last lines. It keeps trying after an error, because the container may still be starting. */
export function usePodLog(source: Source): PodLogView {
  const client = useClient();
  const empty: PodLogView = { lines: null, container: source.container, problem: null };
  const [view, setView] = useState(empty);
  useEffect(() => {
    const ended = new AbortController();
    let shown = empty;
    let after: string | undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = async () => {
      try {
        const input = { ...source, container: shown.container, after, limit: MAX_LINES };
        const { container, cursor, items, missed } = await client.call(readPodLog, input, {
          signal: ended.signal,
        });
        const kept = missed || after === undefined ? [] : (shown.lines ?? []);
        shown = { lines: [...kept, ...items].slice(-MAX_LINES), container, problem: null };
        after = cursor ?? undefined;
      } catch (error) {
        if (ended.signal.aborted) return;
        if (!(error instanceof MeshError)) throw error;
        shown = { ...shown, problem: error.message };
      }
      if (ended.signal.aborted) return;
      setView(shown);
      if (!source.previous) timer = setTimeout(() => void read(), POLL_EVERY_MS);
    };
    setView(empty);
    void read();
    return () => {
      ended.abort();
      clearTimeout(timer);
    };
  }, [client, JSON.stringify(source)]);
  return view;
}
