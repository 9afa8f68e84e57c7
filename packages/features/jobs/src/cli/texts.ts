// Tables and messages about jobs.

import { ageText, type Column, plainText, tableText } from "@pi-controller/cli-kit";
import { zonedTimeText } from "@pi-controller/runtime";
import { formatDiskBytes } from "@pi-controller/schema";
import {
  type Job,
  type JobDetails,
  type JobDirectory,
  type PlacementPreview,
  type Run,
  runDurationMs,
  type Unreachable,
} from "../contract/index.ts";
import { commandText, exitText, placementText, scheduleText, verdictText } from "../follow/describe.ts";

export const jobColumns: readonly Column<Job>[] = [
  { title: "Name", of: ({ name }) => name },
  { title: "State", of: ({ state }) => state },
  { title: "Where", of: placementText },
  { title: "When", of: scheduleText },
  { title: "Next run", isWide: true, of: ({ nextRunAt }) => nextRunAt && timeText(nextRunAt) },
  { title: "Age", of: ({ submittedAt }) => ageText(submittedAt) },
  { title: "By", isWide: true, of: ({ submittedBy }) => submittedBy },
  { title: "Id", of: ({ id }) => id },
  { title: "Details", isOptional: true, of: detailsText },
];

function detailsText({ kind, nextRunAt, reason }: Job): string | null {
  const isRestarting = kind === "service" && reason !== null && nextRunAt !== null;
  return isRestarting ? `${reason}; next start at ${timeText(nextRunAt)}` : reason;
}

export const directoryColumns: readonly Column<JobDirectory>[] = [
  { title: "Name", of: ({ name }) => name },
  { title: "Node", of: ({ nodeName }) => nodeName },
  { title: "Owner", of: ({ owner }) => owner },
  { title: "Size", of: ({ bytes }) => formatDiskBytes(bytes) },
];

export const runColumns: readonly Column<Run>[] = [
  { title: "Node", of: ({ nodeName }) => nodeName },
  { title: "State", of: ({ state }) => state },
  {
    title: "Due",
    isOptional: true,
    of: ({ scheduledFor, trigger }) =>
      trigger === undefined ? scheduledFor && timeText(scheduledFor) : "triggered",
  },
  { title: "Started", of: ({ startedAt }) => startedAt && `${ageText(startedAt)} ago` },
  {
    title: "Took",
    of: (run) => (runDurationMs(run) === null ? null : ageText(run.startedAt, Date.parse(run.endedAt ?? ""))),
  },
  { title: "Attempt", isWide: true, of: ({ attempt }) => attempt },
  { title: "Token", isWide: true, of: ({ fencingToken }) => fencingToken },
  { title: "Id", of: ({ id }) => id },
  { title: "Details", isOptional: true, of: exitText },
];

/** In this computer's time zone, such as `2026-03-29 03:00 CEST`. */
function timeText(timestamp: string): string {
  const date = new Date(timestamp);
  const time = date.toLocaleTimeString("en-GB", {
    hour: "2-digit",
    minute: "2-digit",
    timeZoneName: "short",
  });
  // Swedish dates follow ISO 8601.
  return `${date.toLocaleDateString("sv")} ${time}`;
}

/** A schedule's times are shown in its own zone, in which they match its cron line. */
function scheduledTimeText(timestamp: string, timeZone: string | undefined): string {
  return timeZone === undefined ? timeText(timestamp) : zonedTimeText(timestamp, timeZone);
}

export function unreachableText({ unreachable }: { readonly unreachable: Unreachable }): string | null {
  if (unreachable.length === 0) return null;
  return `No response from ${unreachable.map(({ name }) => name).join(", ")}, so this may be incomplete`;
}

export async function jobText(job: JobDetails, width: number | undefined): Promise<string> {
  const { latestRuns, nextRunAt, reason, secretNames, spec } = job;
  const facts = Object.entries({
    Name: job.name,
    Id: job.id,
    State: reason === null ? job.state : `${job.state} (${reason})`,
    Image: spec?.image,
    Script: spec?.script && "shown with -o yaml",
    Command: spec && commandText(spec.command),
    Role: spec?.role,
    Secrets: secretNames.join(", "),
    Where: placementText(job),
    When: scheduleText(job),
    "Next run": nextRunAt && scheduledTimeText(nextRunAt, job.schedule?.timeZone),
    Submitted: `${timeText(job.submittedAt)} by ${job.submittedBy}`,
  }).flatMap(([name, value]) => (value ? [`${`${name}:`.padEnd(11)}${plainText(value)}\n`] : []));
  if (latestRuns.length === 0) return facts.join("");
  const columns = runColumns.filter(
    ({ isOptional, isWide, of }) => isWide === undefined && (isOptional === undefined || latestRuns.some(of)),
  );
  return `${facts.join("")}\n${await tableText(latestRuns, columns, width)}`;
}

export async function previewText(
  { nextRuns, nodes, notes = [], timeZone }: PlacementPreview,
  width: number | undefined,
): Promise<string> {
  const columns: readonly Column<(typeof nodes)[number]>[] = [
    { title: "Node", of: ({ name }) => name },
    {
      title: "Limits",
      of: ({ enforcesLimits }) =>
        enforcesLimits === null ? null : enforcesLimits ? "enforced" : "not enforced",
    },
    { title: "Runs the job", of: verdictText },
  ];
  const table = await tableText(nodes, columns, width);
  const times = nextRuns.map((time) => `  ${scheduledTimeText(time, timeZone)}\n`).join("");
  return [nodes.length === 0 ? "" : table, times && `Next runs:\n${times}`, notesText(notes)]
    .filter(Boolean)
    .join("\n");
}

export function notesText(notes: readonly string[]): string {
  return notes.map((note) => `${plainText(note)}\n`).join("");
}

export function previewProblem({ nodes }: PlacementPreview): string | null {
  return nodes.some(({ reasons }) => reasons.length === 0) ? null : "No node can start the job now";
}

/** The message shown after submitting a job that pictl does not wait for. */
export function submittedText({ id, nextRunAt, schedule }: Job): string {
  const next =
    nextRunAt === null ? "" : `The first run is at ${scheduledTimeText(nextRunAt, schedule?.timeZone)}. `;
  return `${next}To see its output: pictl jobs logs ${id} --follow\n`;
}
