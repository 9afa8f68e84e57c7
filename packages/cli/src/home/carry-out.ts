// Runs the steps of a plan in order, and in batches where their order does not matter.
import { MAX_BATCH_SAVES } from "@pi-controller/devices/contract";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { needsPending } from "@pi-controller/schema/save-pending";
import type { SendBatch } from "./batches.ts";
import { count, type Step } from "./steps.ts";

/** Another step may remove the cause of these refusals. Any other error ends the run. */
const RETRIED: readonly ErrorCode[] = ["ALREADY_EXISTS", "FAILED_PRECONDITION", "INVALID_ARGUMENT"];

/**
 * A step that is refused is tried again after the others, since one of them may free its pin or create what it refers to. A step that
 * exposes an output waits until the plan's blocks of that output are saved.
 *
 * @throws MeshError that names the steps that were refused or held back
 */
export function carryOut(steps: readonly Step[], sendBatch: SendBatch): Promise<void> {
  return new Run(steps, sendBatch).finish();
}

class Run {
  readonly #total: number;
  readonly #sendBatch: SendBatch;
  readonly #remaining: Set<Step>;
  readonly #blocks: readonly Step[];
  readonly #refused = new Map<Step, MeshError>();

  constructor(steps: readonly Step[], sendBatch: SendBatch) {
    this.#total = steps.length;
    this.#sendBatch = sendBatch;
    this.#remaining = new Set(steps);
    this.#blocks = steps.filter(({ protects = [] }) => protects.length > 0);
  }

  async finish(): Promise<void> {
    while (this.#remaining.size > 0) {
      const before = this.#remaining.size;
      await this.#attemptRemaining();
      if (this.#remaining.size < before) continue;
      const last = [...this.#refused.values()].at(-1);
      if (last !== undefined) throw this.#failure(last);
      // Rules that each block what another one sets wait for each other, so one has to go first.
      await this.#attemptEach(this.#unsavedBlocks().slice(0, 1));
    }
  }

  async #attemptRemaining(): Promise<void> {
    const batch: Step[] = [];
    for (const step of this.#remaining) {
      const fits = step.batch !== undefined && step.batch.group === batch[0]?.batch?.group;
      if (!fits || batch.length === MAX_BATCH_SAVES || waitsFor(step, batch))
        await this.#attemptTogether(batch.splice(0));
      if (!waitsFor(step, this.#unsavedBlocks())) batch.push(step);
    }
    await this.#attemptTogether(batch);
  }

  async #attemptTogether(steps: readonly Step[]): Promise<void> {
    const errors = await this.#sendBatch(steps.flatMap(({ batch }) => batch?.save ?? [])).catch(
      (error: unknown) => {
        if (!(error instanceof MeshError)) throw error;
        const subject = `${steps[0]?.description} and ${count(steps.length - 1, "other item")}`;
        throw this.#failure(error, `Could not ${subject}: ${error.message}`);
      },
    );
    if (errors === undefined) return this.#attemptEach(steps);
    // A step's own request can leave its change pending for a node that is down.
    const forAbsentNodes = steps.filter((_, index) => needsPending(errors[index]));
    for (const [index, step] of steps.entries())
      if (!forAbsentNodes.includes(step)) this.#note(step, errors[index]);
    this.#throwIfFatal();
    await this.#attemptEach(forAbsentNodes);
  }

  async #attemptEach(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      try {
        await step.run();
        this.#note(step, undefined);
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        this.#note(step, error);
        this.#throwIfFatal();
      }
    }
  }

  #note(step: Step, error: MeshError | undefined): void {
    this.#refused.delete(step);
    if (error === undefined) this.#remaining.delete(step);
    else this.#refused.set(step, error);
  }

  #throwIfFatal(): void {
    const fatal = [...this.#refused.values()].find(({ code }) => !RETRIED.includes(code));
    if (fatal !== undefined) throw this.#failure(fatal);
  }

  #unsavedBlocks(): Step[] {
    return this.#blocks.filter((block) => this.#remaining.has(block));
  }

  /** @param batchFailure set if a batch has no results, so that any of its saves may have been made */
  #failure({ code, details }: MeshError, batchFailure?: string): MeshError {
    const made = `${batchFailure === undefined ? "" : "at least "}${this.#total - this.#remaining.size}`;
    const lines = [
      ...[...this.#refused].map(([{ description }, { message }]) => `Could not ${description}: ${message}`),
      ...(batchFailure === undefined ? [] : [batchFailure]),
      ...[...this.#remaining]
        .filter((step) => waitsFor(step, this.#unsavedBlocks()))
        .map(({ description }) => `Did not ${description}, because a block of its output is not saved.`),
      `Made ${made} of ${count(this.#total, "change")}. Apply the file again to make the rest.`,
    ];
    return new MeshError(code, lines.join("\n"), details);
  }
}

/** Whether one of the other steps blocks an output that this step exposes. */
function waitsFor({ exposes = [] }: Step, others: readonly Step[]): boolean {
  return others.some(({ protects = [] }) => exposes.some((output) => protects.includes(output)));
}
