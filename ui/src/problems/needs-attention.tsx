import type { ProblemView } from "@pi-controller/problems/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ErrorBoundary } from "../components/error-boundary.tsx";
import { LoadFailure } from "../components/pages.tsx";
import { useTimeout } from "../time/page-clock.ts";
import { mostUrgent } from "./most-urgent.ts";
import { ProblemItem } from "./problem-item.tsx";
import { ProblemRow } from "./problem-row.tsx";
import { useProblemList } from "./use-problems.ts";

/** After this long without an answer, an empty space would be taken for good news. */
const SLOW_MS = 3_000;

/** The list of problems. It takes no room while there are none. */
export function NeedsAttention() {
  return (
    <div class="problem-lists">
      <ErrorBoundary fallback={<LoadFailure what="list of problems" />}>
        <ProblemLists />
      </ErrorBoundary>
    </div>
  );
}

function ProblemLists() {
  const { error, reload, value } = useProblemList();
  const [note, setNote] = useState<string | null>(null);
  if (value === null && error === null) return <SlowNotice />;
  const problems = value ?? [];
  const listed = problems.filter((problem) => problem.dismissed === null);
  const dismissed = problems.filter((problem) => problem.dismissed !== null);
  const shown = mostUrgent(listed);
  const item = (problem: ProblemView) => (
    <ProblemItem key={problem.id} problem={problem} onChange={reload} onNote={setNote} />
  );
  const folded = (label: string, entries: readonly ProblemView[]) =>
    entries.length > 0 && (
      <details>
        <summary>{`${entries.length} ${label} ${entries.length === 1 ? "problem" : "problems"}`}</summary>
        <ul>{entries.map(item)}</ul>
      </details>
    );
  return (
    <>
      {(listed.length > 0 || error !== null) && (
        <section class="panel attention" aria-labelledby="attention-title">
          <h2 id="attention-title">Needs attention</h2>
          <ul>
            {error !== null && (
              <ProblemRow
                severity="warning"
                title="Could not check for problems"
                actions={<Button text="Try again" onClick={reload} />}
              >
                <p>{error.message}</p>
                {listed.length > 0 && <p>The entries below may be out of date.</p>}
              </ProblemRow>
            )}
            {shown.map(item)}
          </ul>
          {folded("more", listed.slice(shown.length))}
        </section>
      )}
      {note !== null && <p role="status">{note}</p>}
      {folded("dismissed", dismissed)}
    </>
  );
}

function SlowNotice() {
  const [isSlow, setSlow] = useState(false);
  useTimeout(() => setSlow(true), SLOW_MS, []);
  return isSlow ? <p class="muted">Checking for problems…</p> : null;
}
