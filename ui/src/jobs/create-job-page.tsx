import { jobWithoutTimeZone, submitJob } from "@pi-controller/jobs/contract";
import { useMemo } from "preact/hooks";
import { PageHelp } from "../components/page-help.tsx";
import { BackLink } from "../components/pages.tsx";
import { useClient } from "../context.ts";
import {
  Checkbox,
  choicesOf,
  Field,
  fieldsOf,
  MultilineField,
  RadioField,
  SelectField,
  toggledIn,
  useDraft,
} from "../forms/fields.tsx";
import { Form } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";
import { useCreatingSave } from "../forms/revision.tsx";
import { navigate } from "../route/location.ts";
import { useNodes } from "../session/session-context.ts";
import { TimeZoneField } from "../time-zone/time-zone-field.tsx";
import { useDefaultTimeZone, useIsMeshTimeZone } from "../time-zone/use-time-zone.ts";
import { emptyDraft, type JobDraft, mayLimitParallel, specOf, variablesOf } from "./job-draft.ts";
import { jobPath } from "./parts.tsx";
import { PlacementPreview } from "./placement-preview.tsx";

const programs = choicesOf({ script: "A script", command: "A command", image: "A container" });
const places = choicesOf({
  anywhere: "Any node that fits",
  all: "All nodes",
  nodes: "Selected nodes",
  selector: "Nodes with a label",
  cluster: "A Kubernetes cluster",
});
const times = choicesOf({ once: "Once, now", schedule: "On a schedule", service: "Always, as a service" });
const missedPolicies = choicesOf({ "run-once": "Catch up with one run", skip: "Wait for the next run" });
const overlapPolicies = choicesOf({
  skip: "Skip the new run",
  queue: "Start it afterwards",
  replace: "Stop the previous run",
  allow: "Run both",
});
const actions = { once: "Run job", schedule: "Create schedule", service: "Start service" } as const;

export function CreateJobPage() {
  const client = useClient();
  const create = useCreatingSave("A schedule or service of this name");
  const [typed, , onChange] = useDraft<JobDraft>(() => ({ ...emptyDraft(""), program: "script" }));
  const defaultTimeZone = useDefaultTimeZone();
  const draft = useMemo(
    () => ({ ...typed, timeZone: typed.timeZone || defaultTimeZone }),
    [typed, defaultTimeZone],
  );
  const followsMesh = useIsMeshTimeZone(draft.timeZone);
  const submit = async () => {
    const secrets = draft.secrets.trim() === "" ? undefined : variablesOf("secrets", draft.secrets);
    const request = followsMesh ? jobWithoutTimeZone(specOf(draft)) : specOf(draft);
    const job = await create(draft.name, (options) =>
      client.call(submitJob, { ...request, secrets }, options),
    );
    navigate(jobPath(job.id));
  };
  return (
    <>
      <BackLink href="jobs" text="All jobs" />
      <div class="title">
        <h1>New job</h1>
        <PageHelp />
      </div>
      <div class="panel">
        <Form action={actions[draft.when]} busyText="Submitting…" onSubmit={submit}>
          <ProgramFields draft={draft} onChange={onChange} />
          <PlacementFields draft={draft} onChange={onChange} />
          <TimeFields draft={draft} onChange={onChange} />
          <MoreFields draft={draft} onChange={onChange} />
          <PlacementPreview draft={draft} />
        </Form>
      </div>
    </>
  );
}

interface Properties {
  readonly draft: JobDraft;
  readonly onChange: (draft: JobDraft) => void;
}

function ProgramFields({ draft, onChange }: Properties) {
  const field = fieldsOf(draft, onChange);
  return (
    <>
      <SelectField label="What to run" {...field("program")} choices={programs} />
      {draft.program === "image" && (
        <Field label="Image" {...field("image")} placeholder="docker.io/library/alpine:3" code />
      )}
      {draft.program === "script" ? (
        <MultilineField
          label="Script"
          {...field("script")}
          hint="One or more lines, such as df -h. /bin/sh runs it, unless it starts with #!"
        />
      ) : (
        <Field
          label="Command"
          {...field("command")}
          hint={
            draft.program === "image"
              ? "Leave it empty to use the image’s default command"
              : "Such as df -h. For pipes, use a script"
          }
          code
        />
      )}
    </>
  );
}

function PlacementFields({ draft, onChange }: Properties) {
  const field = fieldsOf(draft, onChange);
  const nodes = useNodes()
    .filter(({ kind }) => kind === "peer")
    .toSorted((one, other) => one.name.localeCompare(other.name));
  return (
    <>
      <RadioField label="Where" {...field("where")} choices={places} />
      {draft.where === "selector" && (
        <Field label="Labels" {...field("selector", "placement")} hint="Such as room=garden" />
      )}
      {draft.where === "cluster" && <Field label="Cluster" {...field("cluster", "placement")} />}
      {draft.where === "nodes" && (
        <fieldset>
          <legend>Nodes</legend>
          {nodes.map(({ id, name }) => (
            <Checkbox
              key={id}
              value={draft.nodes.includes(id)}
              onChange={() => onChange({ ...draft, nodes: toggledIn(draft.nodes, id) })}
            >
              {name}
            </Checkbox>
          ))}
        </fieldset>
      )}
    </>
  );
}

function TimeFields({ draft, onChange }: Properties) {
  const field = fieldsOf(draft, onChange);
  return (
    <>
      <SelectField label="When" {...field("when")} choices={times} />
      {draft.when === "schedule" && (
        <div class="field-grid">
          <Field
            label="Schedule"
            {...field("cron", "schedule.cron")}
            hint="In cron syntax: 30 2 * * * is 02:30 every day"
            code
          />
          <TimeZoneField {...field("timeZone", "schedule.timeZone")} />
          <SelectField label="After missed runs" {...field("missed")} choices={missedPolicies} />
          <SelectField label="If it is still running" {...field("overlap")} choices={overlapPolicies} />
        </div>
      )}
      <NameField
        label="Name"
        {...field("name")}
        hint={draft.when === "once" ? "Optional" : "Replaces the schedule or service of the same name"}
      />
    </>
  );
}

function MoreFields({ draft, onChange }: Properties) {
  const field = fieldsOf(draft, onChange);
  return (
    <details>
      <summary>More settings</summary>
      <div class="stack">
        <div class="field-grid">
          <Field
            label="CPU cores"
            {...field("cpuCores", "needs.cpuCores")}
            hint="Reserved, and also the limit"
          />
          <Field
            label="Memory in MiB"
            {...field("memoryMib", "needs.memoryBytes")}
            hint="Reserved, and also the limit"
          />
          <Field label="Required labels" {...field("labels", "needs.labels")} hint="Such as room=garden" />
          <Field label="Free pins" {...field("pins", "needs.pins")} hint="Such as GPIO17, GPIO18" />
          <Field label="Role" {...field("role")} hint="Lets it use pictl and the API, such as automation" />
          <Field label="Time limit in minutes" {...field("timeLimitMinutes", "timeLimitMs")} />
          {draft.when !== "service" && <Field label="Retries" {...field("retries")} inputMode="numeric" />}
          {mayLimitParallel(draft) && (
            <Field label="Nodes at a time" {...field("maxParallel")} inputMode="numeric" />
          )}
        </div>
        <MultilineField
          label="Environment"
          {...field("env")}
          hint="One NAME=VALUE on each line, as in a .env file"
        />
        <MultilineField
          label="Secrets"
          {...field("secrets")}
          hint="Like the environment, but never shown again. With fewer than three nodes, they stay on those: submit the job again once you have three"
        />
      </div>
    </details>
  );
}
