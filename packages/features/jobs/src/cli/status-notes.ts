import { plainText } from "@pi-controller/cli-kit";
import { hasJobEnded, hasRunEnded, type Job, LOST_AFTER_MS, type Run } from "../contract/index.ts";
import type { JobUpdate } from "../follow/index.ts";
import { runText, summaryOf } from "./outcome.ts";

/** Decides what to tell someone who follows a job, besides its output: why it waits, what goes wrong, and how it ended. */
export class StatusNotes {
  #waitingHint: string | undefined;
  #conditions: ReadonlySet<string> = new Set();
  #lastEnding: string | undefined;

  /** @param waitingHint is added the first time that the job as a whole waits */
  constructor(waitingHint?: string) {
    this.#waitingHint = waitingHint;
  }

  /** @returns the lines to print. A condition that lasts is reported once. */
  of({ job, runs, unreachable }: JobUpdate): string[] {
    // The summary covers the end.
    if (hasJobEnded(job)) return [];
    const isNews = (run: Run): boolean =>
      hasRunEnded(run) && (run.state !== "succeeded" || job.kind !== "once");
    const endings = runs.filter(isNews).map(runText);
    this.#lastEnding = endings.at(-1) ?? this.#lastEnding;
    const conditions = [...waitingLines(job), ...unreachable.flatMap((node) => silenceLine(job, node) ?? [])];
    const lines = [...endings, ...conditions.filter((line) => !this.#conditions.has(line))];
    this.#conditions = new Set(conditions);
    if (this.#waitingHint !== undefined && isBlocked(job)) {
      lines.push(this.#waitingHint);
      this.#waitingHint = undefined;
    }
    return lines;
  }

  /** The closing lines, unless they would only repeat how a single run ended. */
  summary(job: Job): string[] {
    return summaryOf(job).filter((line) => line !== this.#lastEnding);
  }
}

/** Whether nothing has run yet, and there is a reason for that. */
function isBlocked({ latestRuns, reason, state }: Job): boolean {
  const isFirstWait = (run: Run): boolean => run.state === "waiting" && run.attempt === 1;
  return state === "waiting" && reason !== null && latestRuns.every(isFirstWait);
}

function waitingLines(job: Job): string[] {
  const waiting = job.latestRuns.filter(({ reason, state }) => state === "waiting" && reason !== null);
  if (waiting.length > 0) return waiting.map(runText);
  return job.state === "waiting" && job.reason !== null ? [plainText(`Waiting: ${job.reason}`)] : [];
}

/** @returns undefined if the state of the node's run says enough */
function silenceLine(job: Job, { id, name, reason }: JobUpdate["unreachable"][number]): string | undefined {
  const run = job.latestRuns.find(({ node }) => node === id);
  const line = plainText(`${name}: unavailable (${reason})`);
  if (job.kind !== "once" || run === undefined) return line;
  if (run.state !== "running") return run.reason === null ? line : undefined;
  const limit =
    job.placement.kind === "anywhere" ? "when its lease expires" : `after ${LOST_AFTER_MS / 1_000} s`;
  return `${line}. Waiting for it to return; its run will be marked as lost ${limit}`;
}
