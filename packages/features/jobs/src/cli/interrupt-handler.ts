import { type Caller, plainText, type Terminal, type TerminationSignal } from "@pi-controller/cli-kit";
import { errorMessage } from "@pi-controller/runtime";
import { cancelJob, type Job, type JobSpec, signalJob, type Unreachable } from "../contract/index.ts";

interface Components {
  readonly mesh: Caller;
  readonly terminal: Terminal;
}

/**
 * Handles signals while `pictl run` waits for a job. Each Ctrl-C escalates: interrupt the job, cancel it, stop waiting.
 * SIGTERM cancels it. A closed terminal leaves it running.
 */
export class InterruptHandler {
  readonly #components: Components;
  readonly #submitted: Promise<Job>;
  readonly #spec: Pick<JobSpec, "retries">;
  readonly #detach = new AbortController();
  #step: "none" | "interrupted" | "cancelled" = "none";
  #isInterruptible = false;

  /** @param submitted a promise, because a signal can arrive before the job has an id */
  constructor(components: Components, submitted: Promise<Job>, spec: Pick<JobSpec, "retries">) {
    this.#components = components;
    this.#submitted = submitted;
    this.#spec = spec;
  }

  /** Aborts when pictl should stop waiting. */
  get detached(): AbortSignal {
    return this.#detach.signal;
  }

  /** Records the job's latest state. Asking at Ctrl-C would not do: a run on a slow node would look as if it had not started. */
  observe(job: Job): void {
    this.#isInterruptible = this.#spec.retries === 0 && haveAllRunsStarted(job);
  }

  async handle(signal: TerminationSignal): Promise<void> {
    if (signal === "SIGHUP" || this.#step === "cancelled") return this.#detach.abort(signal);
    const isGentle = signal === "SIGINT" && this.#step === "none" && this.#isInterruptible;
    this.#step = isGentle ? "interrupted" : "cancelled";
    try {
      const { id } = await this.#submitted;
      await (isGentle ? this.#interrupt(id) : this.#cancel(id));
    } catch (error) {
      this.#note(`Could not stop the job: ${errorMessage(error)}`);
    }
  }

  async #interrupt(id: string): Promise<void> {
    this.#note("Interrupting the job. Press Ctrl-C again to cancel it");
    const { signalled, unreachable } = await this.#components.mesh.call(signalJob, { id, signal: "SIGINT" });
    if (signalled === 0 && unreachable.length === 0) this.#note("No run received the signal");
    this.#noteSilent(unreachable);
  }

  async #cancel(id: string): Promise<void> {
    this.#note("Cancelling the job. Press Ctrl-C again to stop waiting");
    this.#noteSilent((await this.#components.mesh.call(cancelJob, { id })).unreachable);
  }

  #noteSilent(nodes: Unreachable): void {
    for (const { name } of nodes) this.#note(`${name} did not respond, and may still be running the job`);
  }

  #note(line: string): void {
    this.#components.terminal.note(`${plainText(line)}\n`);
  }
}

/** If not, SIGINT cannot stop the job, because a run would start afterwards. */
function haveAllRunsStarted({ latestRuns, state, targets }: Job): boolean {
  return state === "running" && latestRuns.filter((run) => run.state !== "waiting").length >= targets.length;
}
