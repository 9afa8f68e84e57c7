import { plainText } from "@pi-controller/cli-kit";
import { hasJobEnded, hasRunEnded, type Run } from "../contract/index.ts";
import type { JobUpdate } from "../follow/index.ts";
import { runText } from "./outcome.ts";

/** Decides what to tell someone who follows a job, besides its output: why it waits, and what goes wrong on the way. */
export class StatusNotes {
  #previous: ReadonlySet<string> = new Set();

  /** @returns the lines to print. A condition that lasts is reported once. */
  of({ job, runs, unreachable }: JobUpdate): string[] {
    // The summary of `pictl run` covers the end.
    if (hasJobEnded(job)) return [];
    const waiting = job.latestRuns.filter(({ reason, state }) => state === "waiting" && reason !== null);
    const isUnplaced = job.state === "waiting" && job.reason !== null && waiting.length === 0;
    const silent = unreachable.filter(({ id }) => !waiting.some(({ node }) => node === id));
    const conditions = new Set([
      ...(isUnplaced ? [plainText(`Waiting: ${job.reason}`)] : []),
      ...waiting.map(runText),
      ...silent.map(({ name, reason }) => plainText(`${name}: no answer (${reason})`)),
    ]);
    const fresh = [...conditions].filter((line) => !this.#previous.has(line));
    this.#previous = conditions;
    const isNews = (run: Run): boolean =>
      hasRunEnded(run) && (run.state !== "succeeded" || job.kind !== "once");
    return [...runs.filter(isNews).map(runText), ...fresh];
  }
}
