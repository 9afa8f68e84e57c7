import type { Caller, Terminal } from "@pi-controller/cli-kit";
import { hasRunEnded, type Job, type Run } from "../contract/index.ts";
import { watchJob } from "../follow/index.ts";
import type { OutputPrinter } from "./output-printer.ts";
import { StatusNotes } from "./status-notes.ts";

interface PrintOptions {
  readonly printer: OutputPrinter;
  /** The id of the only node whose output is wanted. */
  readonly node?: string | undefined;
  readonly signal: AbortSignal;
}

/** Prints a job's output and progress until it ends. @returns the job as it ended. @throws MeshError as `watchJob` */
export async function printJob(
  { mesh, terminal }: { readonly mesh: Caller; readonly terminal: Terminal },
  started: Job,
  { node, printer, signal }: PrintOptions,
): Promise<Job> {
  const notes = new StatusNotes();
  const isWanted = (run: Run): boolean => node === undefined || run.node === node;
  let job = started;
  try {
    for await (const update of watchJob(mesh, started.id, { signal })) {
      ({ job } = update);
      const runs = update.runs.filter(isWanted);
      printer.align(job.targets.map(({ name }) => name));
      await printer.print(update.output.filter(({ run }) => isWanted(run)));
      for (const run of runs.filter(hasRunEnded)) await printer.flush(run);
      for (const line of notes.of({ ...update, runs })) terminal.note(`${line}\n`);
    }
  } finally {
    await printer.flush();
  }
  return job;
}
