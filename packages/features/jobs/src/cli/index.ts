import { type CustomCommand, command, type FeatureCli } from "@pi-controller/cli-kit";
import {
  cancelJob,
  deleteJob,
  deleteJobDirectories,
  followJob,
  getJob,
  type Job,
  listJobDirectories,
  listJobs,
  listRuns,
  pauseJob,
  planJob,
  readRunOutput,
  readTerminal,
  resumeJob,
  signalJob,
  submitJob,
  triggerJob,
} from "../contract/index.ts";
import { shellCommand } from "../terminal/shell-command.ts";
import { logsFlags, runFlags } from "./flags.ts";
import { restartCommand, stopCommand, unconfirmedTexts } from "./lifecycle.ts";
import {
  directoryColumns,
  jobColumns,
  jobText,
  previewProblem,
  previewText,
  runColumns,
  unreachableText,
} from "./texts.ts";

const runCommand: CustomCommand = {
  summary: "Run a command, script or container on nodes",
  description:
    "Prints each line of output after its node's name, and exits with the job's exit code; for several nodes, the highest.\n" +
    "Ctrl-C interrupts the job. There is no shell unless you ask for one with --shell.",
  usage: "[NODE...]",
  trailing: "-- COMMAND [ARGUMENT...]",
  flags: runFlags,
  example: "--all -- uptime",
  complete: (values) => values.names("node"),
  run: async (args, environment) => (await import("./run.ts")).run(args, environment),
};

const logsCommand: CustomCommand = {
  summary: "Print the output of a job",
  description: "Shows the latest run on each node. Ctrl-C leaves the job running.",
  usage: "JOB",
  flags: logsFlags,
  example: "nightly-backup --follow",
  complete: (values) => values.names("job"),
  run: async (args, environment) => (await import("./logs.ts")).logs(args, environment),
};

export const cli: FeatureCli = {
  nouns: { "job-directories": "jobs directories", "job-files": "jobs files" },
  hidden: [
    "jobs follow",
    "jobs output",
    "jobs submit",
    "terminals close",
    "terminals open",
    "terminals read",
    "terminals send",
  ],
  customCommands: {
    run: runCommand,
    shell: shellCommand,
    "jobs logs": logsCommand,
    "jobs restart": restartCommand,
    "jobs stop": stopCommand,
  },
  catalogs: {
    // The peer resolves names itself, so this only serves completion.
    job: { sample: "nightly-backup", list: async (client) => (await client.call(listJobs, {})).items },
  },
  references: { "jobs id": "job", "jobs.history name": "job", "jobs.undo name": "job" },
  commands: [
    command(listJobs, {
      rows: ({ items }) => items,
      columns: jobColumns,
      hasTimes: ({ items }) => items.some(({ nextRunAt }) => nextRunAt !== null),
      note: unreachableText,
      newestPageOnly: true,
    }),
    command(getJob, { text: jobText, hasTimes: () => true, note: unreachableText }),
    command(listRuns, {
      rows: ({ items }) => items,
      columns: runColumns,
      hasTimes: ({ items }) => items.some(({ scheduledFor }) => scheduledFor !== null),
      note: unreachableText,
      emptyText: "The job has not run yet",
    }),
    command([submitJob, pauseJob, resumeJob, triggerJob], {
      rows: (job) => [job],
      columns: jobColumns,
      hasTimes: ({ nextRunAt }) => nextRunAt !== null,
    }),
    command(triggerJob, {
      note: ({ name }) =>
        `If an earlier run has not finished, the overlap policy applies. See pictl jobs runs ${name}`,
    }),
    command(submitJob, { example: "--placement all --command uptime", problems: endProblems }),
    command(planJob, {
      example: "--command uptime --needs.architecture arm64",
      text: previewText,
      // The plan for a cluster lists no nodes, because Kubernetes chooses one.
      problems: (plan) => (plan.nodes.length === 0 ? [] : [previewProblem(plan) ?? []].flat()),
    }),
    command(followJob, {
      hasTimedOut: ({ chunks, isDone, runs }) => !isDone && chunks.length + runs.length === 0,
      problems: ({ job }) => endProblems(job),
    }),
    command(readRunOutput, { hasTimedOut: ({ chunks, isDone }) => !isDone && chunks.length === 0 }),
    command(readTerminal, { hasTimedOut: ({ data, end }) => end === null && data === "" }),
    command([cancelJob, deleteJob], {
      text: async () => "",
      problems: unconfirmedTexts,
    }),
    command(signalJob, {
      example: "nightly-backup SIGHUP",
      text: async ({ signalled }) => `Sent the signal to ${signalled} ${signalled === 1 ? "run" : "runs"}\n`,
      problems: ({ signalled, unreachable }) => [
        ...unreachable.map(({ name }) => `${name} did not respond, and may not have got the signal`),
        ...(signalled === 0 ? ["No run got the signal"] : []),
      ],
    }),
    command(listJobDirectories, {
      rows: ({ items }) => items,
      columns: directoryColumns,
      note: unreachableText,
      emptyText: "No job has a directory",
    }),
    command(deleteJobDirectories, {
      example: "nightly-backup",
      rows: ({ items }) => items,
      columns: directoryColumns,
      problems: ({ unreachable }) =>
        unreachable.map(({ name, reason }) => `Not deleted on ${name}: ${reason}`),
    }),
  ],
};

function endProblems({ kind, state }: Job): readonly string[] {
  if (kind !== "once") return [];
  if (state === "cancelled") return ["The job was cancelled"];
  return state === "failed" ? ["The job failed"] : [];
}
