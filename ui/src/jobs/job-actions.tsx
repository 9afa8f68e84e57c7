import {
  cancelJob,
  deleteJob,
  isSuspended,
  isSuspension,
  type Job,
  pauseJob,
  resumeJob,
  triggerJob,
} from "@pi-controller/jobs/contract";
import { MeshError } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useClient } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { navigate } from "../route/location.ts";
import { useMayRunJobs } from "./parts.tsx";

const cancelTexts = { once: "Cancel job", schedule: "Cancel run", service: "Restart" } as const;

/** The buttons beside a job's title. */
export function JobActions({ job, onChange }: { readonly job: Job; readonly onChange: () => void }) {
  const client = useClient();
  const submission = useSubmission(onChange);
  const [isDeleting, setDeleting] = useState(false);
  const [isTakingOver, setTakingOver] = useState(false);
  if (!useMayRunJobs()) return null;
  const { id, kind, name, state } = job;
  const button = (text: string, action: () => Promise<unknown>) => (
    <Button text={text} disabled={submission.busy} onClick={() => void submission.run(action)} />
  );
  // A paused schedule can have a triggered run.
  const isActive = [job, ...job.latestRuns].some(
    (each) => each.state === "waiting" || each.state === "running",
  );
  // A resumed schedule still shows why its last run failed.
  const canResume = state === "paused" || (state !== "scheduled" && isSuspension(job.reason));
  const resume = () =>
    client.call(resumeJob, { id }).catch((error: unknown) => {
      if (!(error instanceof MeshError) || error.details.reason !== "NEEDS_TAKEOVER") throw error;
      setTakingOver(true);
    });
  return (
    <div class="title-actions">
      <SubmissionError of={submission} />
      {kind === "schedule" && button("Run now", () => client.call(triggerJob, { id }))}
      {isActive && !isSuspended(job) && button(cancelTexts[kind], () => client.call(cancelJob, { id }))}
      {canResume && button("Resume", resume)}
      {kind !== "once" && state !== "paused" && button("Pause", () => client.call(pauseJob, { id }))}
      <Button text="Delete…" look="danger" onClick={() => setDeleting(true)} />
      {isTakingOver && (
        <FormDialog
          title={`Take over ${name}`}
          action="Take over and resume"
          busyText="Resuming…"
          onSubmit={() => client.call(resumeJob, { id, takeOver: true })}
          onDone={() => {
            setTakingOver(false);
            onChange();
          }}
          onClose={() => setTakingOver(false)}
        >
          <p>Another user has written this job, and it would gain your rights. Read its command first.</p>
        </FormDialog>
      )}
      {isDeleting && (
        <FormDialog
          title={`Delete ${name}`}
          action="Delete"
          busyText="Deleting…"
          danger
          onSubmit={() => client.call(deleteJob, { id })}
          onDone={() => navigate("jobs")}
          onClose={() => setDeleting(false)}
        >
          <p>This stops the job, and deletes its history and output. Files in its directory are kept.</p>
        </FormDialog>
      )}
    </div>
  );
}
