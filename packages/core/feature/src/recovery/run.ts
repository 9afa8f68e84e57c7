import type { Operations } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { type Clock, errorMessage, sleep } from "@pi-controller/runtime";
import {
  belongsTo,
  isOpen,
  NEEDS_PASSWORD,
  type Step,
  stepId,
  stepsOf,
  type Task,
  type TaskSource,
  tasksOf,
} from "./steps.ts";

const POLL_MS = 500;
const RETRY_DELAYS_MS = [250, 500, 1_000, 2_000];
/** For each call that a step makes. */
const STEP_TIMEOUT_MS = 30_000;

export interface RecoveryRunComponents {
  readonly clock: Clock;
  readonly operations: Pick<Operations, "get" | "list">;
}

export interface RecoveryRunOptions {
  /** In the order in which they are first tried. */
  readonly sources: readonly TaskSource[];
  /** The progress of earlier runs. */
  readonly steps?: readonly Step[];
  /** The pauses between passes that achieve nothing. Another node refuses a step until it has heard of the earlier ones. */
  readonly retryDelaysMs?: readonly number[];
  /** Called when the steps have changed: after each source, and before an operation is waited for. */
  readonly store?: (steps: readonly Step[]) => Promise<void>;
  readonly signal?: AbortSignal;
}

/** Does each task of its sources once, and repeats the failed ones until their order no longer matters. */
export class RecoveryRun {
  readonly #components: RecoveryRunComponents;
  readonly #options: RecoveryRunOptions;
  readonly #steps: Map<TaskSource, readonly Step[]>;
  /** Steps that only a node with another release can do. */
  readonly #foreignSteps: readonly Step[];
  /** By step. An operation that has failed is repeated only if the user asks. */
  readonly #operationProblems = new Map<string, string>();
  /** The sources whose last attempt had an error that may go away. */
  readonly #failing = new Set<TaskSource>();
  #storedText: string;

  constructor(components: RecoveryRunComponents, options: RecoveryRunOptions) {
    const { sources, steps = [] } = options;
    this.#components = components;
    this.#options = options;
    this.#steps = new Map(sources.map((each) => [each, steps.filter((step) => belongsTo(each, step))]));
    this.#foreignSteps = steps.filter((step) => !sources.some((each) => belongsTo(each, step)));
    this.#storedText = JSON.stringify(this.steps);
  }

  get steps(): Step[] {
    return [...this.#steps.values(), this.#foreignSteps].flat();
  }

  /** A failed step does not stop the others, unless its source is required. @throws as `store`, and when the signal aborts */
  async run(): Promise<void> {
    const { sources } = this.#options;
    for (const [index, source] of sources.entries()) {
      const tasks = await tasksOf(source);
      // An operation may take hours or restart this node, so no retry is put off until after it.
      const isLong = tasks.some(({ problem, subject }) => subject !== undefined && problem === undefined);
      if (isLong) await this.#settle(sources.slice(0, index));
      await this.#attempt(source, isLong ? undefined : tasks);
      if (isLong || source.isRequired === true) await this.#settle([source]);
      if (source.isRequired === true && this.#openCount([source]) > 0) return;
    }
    await this.#settle(sources);
  }

  /** Repeats the open steps for as long as that achieves something, or an error may still go away. */
  async #settle(sources: readonly TaskSource[]): Promise<void> {
    const delaysMs = [...(this.#options.retryDelaysMs ?? RETRY_DELAYS_MS)];
    for (let open = this.#openCount(sources); open > 0; open = this.#openCount(sources)) {
      const delayMs = delaysMs[0];
      if (delayMs !== undefined) await sleep(this.#components.clock, delayMs, this.#options.signal);
      for (const source of sources) if (this.#openCount([source]) > 0) await this.#attempt(source);
      if (this.#openCount(sources) < open) continue;
      delaysMs.shift();
      if (delaysMs.length === 0 || !sources.some((source) => this.#failing.has(source))) return;
    }
  }

  #openCount(sources: readonly TaskSource[]): number {
    return sources.flatMap((source) => this.#steps.get(source) ?? []).filter(isOpen).length;
  }

  async #attempt(source: TaskSource, listed?: readonly Task[]): Promise<void> {
    const tasks = await this.#tasksWhenIdle(source, listed ?? (await tasksOf(source)));
    const steps = stepsOf(source, tasks, this.steps);
    this.#steps.set(source, steps);
    this.#failing.delete(source);
    for (const task of tasks) {
      const step = steps.find(({ id }) => id === stepId(source, task.key));
      if (step === undefined || step.state === "done") continue;
      this.#options.signal?.throwIfAborted();
      step.problem ??= this.#operationProblems.get(step.id) ?? (await this.#runTask(source, task, step));
      step.state = step.problem === null ? "done" : "failed";
      if (step.problem !== null && source.isOrdered === true) break;
    }
    await this.#store();
  }

  /** A running operation may be one that an earlier run has started, and may leave nothing to do. */
  async #tasksWhenIdle(source: TaskSource, tasks: readonly Task[]): Promise<readonly Task[]> {
    const { operations } = this.#components;
    const running = tasks
      .flatMap(({ subject }) => (subject === undefined ? [] : operations.list({ subject, limit: 10 }).items))
      .find(({ endedAt }) => endedAt === null);
    if (running === undefined) return tasks;
    await this.#problemOf(running.id);
    return this.#tasksWhenIdle(source, await tasksOf(source));
  }

  /** @returns why the task or its operation has failed; null after a success */
  async #runTask(source: TaskSource, task: Task, step: Step): Promise<string | null> {
    if (step.operation !== null && this.#hasSucceeded(step.operation)) return null;
    step.state = "running";
    try {
      step.operation = (await task.run()) ?? null;
    } catch (error) {
      const problem = errorMessage(error);
      if (problem !== NEEDS_PASSWORD) this.#failing.add(source);
      return problem;
    }
    if (step.operation === null) return null;
    await this.#store();
    const problem = await this.#problemOf(step.operation);
    if (problem !== null) this.#operationProblems.set(step.id, problem);
    return problem;
  }

  #hasSucceeded(operation: string): boolean {
    return this.#components.operations
      .list({ state: "done", limit: 200 })
      .items.some(({ id }) => id === operation);
  }

  /** Waits until an operation has ended, which may take hours. @returns null if it has succeeded */
  async #problemOf(id: string): Promise<string | null> {
    const { clock, operations } = this.#components;
    while (operations.get(id).endedAt === null) await sleep(clock, POLL_MS, this.#options.signal);
    const { problem, state } = operations.get(id);
    if (state === "done") return null;
    return [problem?.message ?? "The operation was cancelled", problem?.advice].filter(Boolean).join(". ");
  }

  async #store(): Promise<void> {
    // What fails while the peer stops has not really failed.
    this.#options.signal?.throwIfAborted();
    const text = JSON.stringify(this.steps);
    if (text !== this.#storedText) await this.#options.store?.(this.steps);
    this.#storedText = text;
  }
}

/** The steps go on after the response, and a repeated step must not get the remembered answer of the first attempt. */
export function outlastingRequest(call: CallContext): CallContext {
  return {
    ...call,
    beginChange: undefined,
    idempotencyKey: undefined,
    isAbandoned: undefined,
    signal: undefined,
    timeoutMs: STEP_TIMEOUT_MS,
  };
}
