import {
  getJob,
  isSuspended,
  type JobDetails,
  listRuns,
  type Run,
  runDurationMs,
} from "@pi-controller/jobs/contract";
import { commandText, exitText, placementText, scheduleText } from "@pi-controller/jobs/follow";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { BackLink } from "../components/pages.tsx";
import { Facts, Panel } from "../components/panel.tsx";
import { FromNow, TimeOfDay } from "../components/time.tsx";
import { UserName } from "../components/user-name.tsx";
import { formatBytes } from "../format/quantity.ts";
import { formatDuration } from "../format/time.ts";
import { useDisplayNames, useLoaded } from "../session/session-context.ts";
import { JobActions } from "./job-actions.tsx";
import { OutputPanel } from "./output-panel.tsx";
import { JobBadge, LimitsNotice, UnreachableWarning, useJobChanges } from "./parts.tsx";

export function JobPage({ id }: { readonly id: string }) {
  const changes = useJobChanges(id);
  const loaded = useLoaded(
    async (client, call) => {
      const [job, runs] = await Promise.all([
        client.call(getJob, { id }, call),
        client.call(listRuns, { id }, call),
      ]);
      return { job, runs: runs.items };
    },
    [changes],
  );
  return (
    <>
      <BackLink href="jobs" text="All jobs" />
      <LoadedContent loaded={loaded}>
        {(value) => <JobView {...value} onChange={loaded.reload} />}
      </LoadedContent>
    </>
  );
}

interface Properties {
  readonly job: JobDetails;
  /** Newest first. */
  readonly runs: readonly Run[];
  readonly onChange: () => void;
}

function JobView({ job, onChange, runs }: Properties) {
  const [shownRun, setShownRun] = useState<Run | null>(null);
  // The right to see the command is also the right to see the output.
  const mayReadOutput = job.spec !== null;
  const named = useDisplayNames();
  const unlimited = job.latestRuns.map(named).filter(({ enforcesLimits }) => enforcesLimits === false);
  return (
    <>
      <div class="title">
        <h1>{job.name}</h1>
        <JobBadge state={isSuspended(job) ? "suspended" : job.state} />
        <PageHelp />
        <JobActions job={job} onChange={onChange} />
      </div>
      <div class="stack job-page">
        {job.reason !== null && (
          <p class="warning" role="status">
            {job.state === "waiting"
              ? `${isSuspended(job) ? "Suspended" : "Waiting"}: ${job.reason}`
              : job.reason}
          </p>
        )}
        <UnreachableWarning nodes={job.unreachable} />
        <JobFacts job={job} />
        {mayReadOutput && (
          <OutputPanel
            key={shownRun?.id}
            job={job.id}
            run={shownRun}
            onShowLatest={() => setShownRun(null)}
          />
        )}
        <Panel title="Runs">
          <RunTable
            runs={runs.map(named)}
            isScheduled={job.kind === "schedule"}
            onShow={mayReadOutput ? setShownRun : undefined}
          />
        </Panel>
        <LimitsNotice nodeNames={unlimited.map(({ nodeName }) => nodeName)} />
      </div>
    </>
  );
}

function JobFacts({ job }: Pick<Properties, "job">) {
  const { nextRunAt, secretNames, spec } = job;
  const needs = spec === null ? "" : needsText(spec.needs);
  return (
    <div class="panel">
      <Facts
        facts={[
          spec?.image !== undefined && ["Image", <code key="image">{spec.image}</code>],
          spec !== null &&
            spec.command.length > 0 && ["Command", <code key="command">{commandText(spec.command)}</code>],
          ["Where", placementText(job)],
          ["When", scheduleText(job)],
          nextRunAt !== null && ["Next run", <FromNow key="next" timestamp={nextRunAt} />],
          needs !== "" && ["Needs", needs],
          spec?.timeLimitMs !== undefined && ["Time limit", formatDuration(spec.timeLimitMs)],
          spec?.role !== undefined && ["Role", spec.role],
          secretNames.length > 0 && ["Secrets", secretNames.join(", ")],
          ["Submitted", <TimeOfDay key="submitted" timestamp={job.submittedAt} />],
          ["By", <UserName key="by" name={job.submittedBy} />],
        ]}
      />
      {spec?.script !== undefined && (
        <details>
          <summary>Script</summary>
          <pre class="job-script">{spec.script}</pre>
        </details>
      )}
    </div>
  );
}

function needsText(needs: NonNullable<JobDetails["spec"]>["needs"]): string {
  const { architecture, cpuCores, devices = [], labels, memoryBytes, pins = [], serialPorts = [] } = needs;
  const amounts = [cpuCores && `${cpuCores} CPU`, memoryBytes && `${formatBytes(memoryBytes)} of memory`];
  return [...amounts, architecture, labels, ...pins, ...devices, ...(needs.deviceFiles ?? []), ...serialPorts]
    .filter(Boolean)
    .join(", ");
}

interface TableProperties extends Pick<Properties, "runs"> {
  readonly isScheduled: boolean;
  /** Without it, the table has no buttons. */
  readonly onShow: ((run: Run) => void) | undefined;
}

function RunTable({ isScheduled, onShow, runs }: TableProperties) {
  const time = (timestamp: string | null) => (timestamp === null ? "–" : <TimeOfDay timestamp={timestamp} />);
  const due = ({ scheduledFor, trigger }: Run) => (trigger === undefined ? time(scheduledFor) : "Triggered");
  const took = (run: Run) => {
    const durationMs = runDurationMs(run);
    return durationMs === null ? "–" : formatDuration(durationMs);
  };
  const showButton = (run: Run) =>
    run.startedAt !== null && (
      <Button text="Show output" of={`from ${run.nodeName}`} onClick={() => onShow?.(run)} />
    );
  return (
    <ListTable
      label="Runs, newest first"
      rows={runs}
      keyOf={({ id }) => id}
      empty="It has not run yet."
      columns={[
        {
          label: "Node",
          cell: ({ attempt, nodeName }) => (attempt > 1 ? `${nodeName} (attempt ${attempt})` : nodeName),
        },
        {
          label: "State",
          cell: (run) => (
            <span>
              <JobBadge state={run.state} /> {exitText(run)}
            </span>
          ),
        },
        ...(isScheduled ? [{ label: "Due", cell: due }] : []),
        { label: "Started", cell: ({ startedAt }) => time(startedAt) },
        { label: "Took", cell: took },
      ]}
      actions={onShow && showButton}
    />
  );
}
