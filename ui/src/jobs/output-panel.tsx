import { hasRunEnded, type Run } from "@pi-controller/jobs/contract";
import { type OutputLine, OutputLines, readOutput, watchJob } from "@pi-controller/jobs/follow";
import { MeshError } from "@pi-controller/schema";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { useClient } from "../context.ts";
import { useDisplayNames, useSession } from "../session/session-context.ts";

const MAX_LINES = 2_000;
/** Within this distance from the end, the view keeps up with new output. */
const STICKY_PX = 40;

interface Properties {
  readonly job: string;
  /** The only run to show; null for the latest runs. */
  readonly run: Run | null;
  readonly onShowLatest: () => void;
}

/** Live output, as text. Node names have their own column, so no output can be mistaken for another node's. */
export function OutputPanel({ job, onShowLatest, run }: Properties) {
  const { dropped, isDone, lines, problem } = useOutput(job, run);
  const named = useDisplayNames();
  const view = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) view.current?.scrollTo({ top: view.current.scrollHeight });
  }, [lines]);
  // The button that selects a run is further down the page.
  useEffect(() => {
    if (run !== null) view.current?.focus();
  }, []);
  return (
    <section class="panel" aria-label="Output">
      <div class="panel-title">
        <h2>{run === null ? "Output" : `Output from ${named(run).nodeName}`}</h2>
        {run !== null && <Button text="Show latest runs" onClick={onShowLatest} />}
      </div>
      <Problem text={problem} />
      {dropped > 0 && (
        <p class="muted">
          These are the last {MAX_LINES} lines. For more, use <code>pictl jobs logs {job}</code>.
        </p>
      )}
      <div
        class="job-output"
        role="log"
        aria-label="Output"
        // A screen reader could not keep up with a program.
        aria-live="off"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions have to take the focus
        tabIndex={0}
        ref={view}
        onScroll={({ currentTarget: { clientHeight, scrollHeight, scrollTop } }) => {
          isAtEnd.current = scrollHeight - scrollTop - clientHeight < STICKY_PX;
        }}
      >
        {lines.length === 0 && <p class="muted">{isDone ? "No output." : "No output yet."}</p>}
        {lines.map((line, index) => (
          <div key={dropped + index} class={`job-${line.stream}`}>
            <b>{named(line.run).nodeName}</b> <span>{line.text}</span>
          </div>
        ))}
      </div>
    </section>
  );
}

interface Output {
  readonly lines: readonly OutputLine[];
  /** How many earlier lines are no longer kept. */
  readonly dropped: number;
  readonly isDone: boolean;
  readonly problem: string | null;
}

function useOutput(job: string, run: Run | null): Output {
  const client = useClient();
  const { reconnects } = useSession().connection.value;
  const [output, setOutput] = useState<Output>({ lines: [], dropped: 0, isDone: false, problem: null });
  useEffect(() => {
    const unmounted = new AbortController();
    const { signal } = unmounted;
    const decoder = new OutputLines();
    let kept: readonly OutputLine[] = [];
    let total = 0;
    const show = (fresh: readonly OutputLine[], isDone = false) => {
      total += fresh.length;
      kept = [...kept, ...fresh].slice(-MAX_LINES);
      setOutput({
        lines: [...kept, ...decoder.pending],
        dropped: total - kept.length,
        isDone,
        problem: null,
      });
    };
    const read = async () => {
      if (run === null) {
        for await (const { output: parts, runs } of watchJob(client, job, { signal })) {
          show([...decoder.push(parts), ...runs.filter(hasRunEnded).flatMap(({ id }) => decoder.end(id))]);
        }
      } else {
        for await (const parts of readOutput(client, run, { follow: true, signal }))
          show(decoder.push(parts));
      }
      show(decoder.end(), true);
    };
    read().catch((error: unknown) => {
      if (!(error instanceof MeshError)) throw error;
      if (!signal.aborted) setOutput((before) => ({ ...before, problem: error.message }));
    });
    return () => unmounted.abort();
  }, [client, job, run?.id, reconnects]);
  return output;
}
