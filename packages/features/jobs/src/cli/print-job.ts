import type { Terminal } from "@pi-controller/cli-kit";
import { hasJobEnded, hasRunEnded, type Job, type Run } from "../contract/index.ts";
import type { JobOutput, JobUpdate, StartedJob } from "../follow/index.ts";
import type { OutputPrinter } from "./output-printer.ts";
import type { StatusNotes } from "./status-notes.ts";

interface PrintOptions {
  readonly printer: OutputPrinter;
  readonly notes: StatusNotes;
  /** Called with each new state of the job, before anything about it is printed. */
  readonly onUpdate?: (job: Job) => void;
  /** The id of the only node whose output is wanted. */
  readonly node?: string | undefined;
}

/** Prints a job's output and progress until it ends. @returns the job as it ended. @throws MeshError as `watchJob` */
export async function printJob(
  terminal: Terminal,
  started: StartedJob,
  { node, notes, onUpdate, printer }: PrintOptions,
): Promise<Job> {
  const isWanted = (run: Run): boolean => node === undefined || run.node === node;
  let { job } = started;
  try {
    for await (const update of started.updates) {
      ({ job } = update);
      onUpdate?.(job);
      const runs = update.runs.filter(isWanted);
      printer.align(job.targets.map(({ name }) => name));
      await printer.print(update.output.filter(({ run }) => isWanted(run)));
      for (const run of runs.filter(hasRunEnded)) await printer.flush(run);
      await printer.print(cutOffNotices(update).filter(({ run }) => isWanted(run)));
      for (const line of notes.of({ ...update, runs })) terminal.note(`${line}\n`);
    }
  } finally {
    await printer.flush();
  }
  return job;
}

/** Another node may know how a run ended while its own node, which has the output, does not answer. */
function cutOffNotices({ job, unreachable }: JobUpdate): JobOutput[] {
  if (!hasJobEnded(job)) return [];
  const bytes = Buffer.from("not responding, so its output may be incomplete\n");
  return job.latestRuns
    .filter(({ node, startedAt }) => startedAt !== null && unreachable.some(({ id }) => id === node))
    .map((run) => ({ run, stream: "system", bytes }));
}
