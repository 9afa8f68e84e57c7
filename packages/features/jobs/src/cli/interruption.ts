import { type Caller, plainText, type Terminal, type TerminationSignal } from "@pi-controller/cli-kit";
import { errorMessage } from "@pi-controller/runtime";
import { cancelJob, getJob, type Job, type JobSpec, signalJob } from "../contract/index.ts";

interface Components {
  readonly mesh: Caller;
  readonly terminal: Terminal;
}

/**
 * What signals do to the job that `pictl run` waits for. Each Ctrl-C goes a step further: interrupt it, cancel it, stop waiting.
 * SIGTERM cancels it. A closed terminal leaves it running.
 */
export class Interruption {
  readonly #components: Components;
  readonly #submitted: Promise<Job>;
  readonly #spec: Pick<JobSpec, "retries">;
  readonly #detach = new AbortController();
  #step: "none" | "interrupted" | "cancelled" = "none";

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

  async handle(signal: TerminationSignal): Promise<void> {
    if (signal === "SIGHUP" || this.#step === "cancelled") return this.#detach.abort(signal);
    const isGentle = signal === "SIGINT" && this.#step === "none";
    this.#step = isGentle ? "interrupted" : "cancelled";
    const { mesh, terminal } = this.#components;
    try {
      const { id } = await this.#submitted;
      if (isGentle && (await this.#interrupt(id))) {
        return terminal.note("Interrupted the job. Press Ctrl-C again to cancel it\n");
      }
      this.#step = "cancelled";
      terminal.note("Cancelling the job. Press Ctrl-C again to stop waiting\n");
      await mesh.call(cancelJob, { id });
    } catch (error) {
      terminal.note(`Cannot stop the job: ${plainText(errorMessage(error))}\n`);
    }
  }

  /** Sends SIGINT. @returns false if that is not enough, because a retry or a node that still waits would start afterwards */
  async #interrupt(id: string): Promise<boolean> {
    const { mesh } = this.#components;
    if (this.#spec.retries > 0) return false;
    const { latestRuns, state, targets } = await mesh.call(getJob, { id });
    const started = latestRuns.filter((run) => run.state !== "waiting");
    if (state !== "running" || started.length < targets.length) return false;
    return (await mesh.call(signalJob, { id, signal: "SIGINT" })).signalled > 0;
  }
}
