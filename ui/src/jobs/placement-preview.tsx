import { type PlacementPreview as Preview, planJob } from "@pi-controller/jobs/contract";
import { verdictText } from "@pi-controller/jobs/follow";
import type { MeshError } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { ListTable } from "../components/list-table.tsx";
import { NodeName } from "../components/node-name.tsx";
import { List } from "../components/panel.tsx";
import { formatZonedMoment } from "../format/time.ts";
import { problemsOf, sentence } from "../forms/submission.tsx";
import { useLoaded } from "../session/session-context.ts";
import { useTimeout } from "../time/page-clock.ts";
import { type JobDraft, specOf } from "./job-draft.ts";
import { LimitsNotice } from "./parts.tsx";

/** The debounce delay while the user types. */
const TYPING_MS = 400;

/** Where and when the job in the form would run, and why not elsewhere. */
export function PlacementPreview({ draft }: { readonly draft: JobDraft }) {
  const [settled, setSettled] = useState(draft);
  useTimeout(() => setSettled(draft), TYPING_MS, [draft]);
  const { error, value } = useLoaded(
    async (client, call) => client.call(planJob, specOf(settled), call),
    [settled],
  );
  return (
    <section aria-label="Preview" class="stack" aria-busy={settled !== draft}>
      <h2>Preview</h2>
      {error === null ? value && <PreviewTable preview={value} /> : <p class="muted">{hintOf(error)}</p>}
    </section>
  );
}

/** An incomplete form is not an error. */
function hintOf(error: MeshError): string {
  const [problem] = problemsOf(error);
  return problem === undefined ? error.message : `No preview yet. ${sentence(problem)} (${problem.field}).`;
}

function PreviewTable({ preview: { nextRuns, nodes, notes = [], timeZone } }: { readonly preview: Preview }) {
  const unlimited = nodes.filter(({ enforcesLimits, isChosen }) => isChosen && enforcesLimits === false);
  return (
    <>
      <ListTable
        label="Nodes that the job could run on"
        rows={nodes}
        keyOf={({ id }) => id}
        empty="No node is chosen yet."
        columns={[
          { label: "Node", cell: ({ id, name }) => <NodeName id={id} name={name} /> },
          { label: "Runs the job", cell: verdictText },
        ]}
      />
      {nextRuns.length > 0 && (
        <div>
          <h3>Next runs</h3>
          <List look="bullets" items={nextRuns.map((time) => formatZonedMoment(time, timeZone ?? "UTC"))} />
        </div>
      )}
      {notes.map((note) => (
        <p key={note} class="notice">
          {note}
        </p>
      ))}
      <LimitsNotice nodeNames={unlimited.map(({ name }) => name)} />
    </>
  );
}
