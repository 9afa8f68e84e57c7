import { sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ReplacementStep } from "../contract/replacement.ts";
import { belongsTo, type Plan, type ReplacementComponents, stepId, stepsOf, tasksOf } from "./plan.ts";
import type { Handover, Task } from "./ports.ts";
import { isDone } from "./records.ts";

/** A node refuses a step until it has heard of the ones before, such as the revocation that frees a device's name. */
const RETRY_DELAYS_MS = [500, 1_000, 2_000, 4_000, 8_000];
const POLL_MS = 500;

/** One pass through a replacement's steps, on the node to which the user is connected, or on the new node after an interruption. */
export class ReplacementRun {
  readonly #components: ReplacementComponents;
  readonly #plan: Plan;
  readonly #signal: AbortSignal;
  readonly #steps: Map<Handover, readonly ReplacementStep[]>;
  /** By step. An operation that has failed is repeated only if the user asks. */
  readonly #operationProblems = new Map<string, string>();
  #password: string | undefined;
  #storedText = "";

  constructor(
    components: ReplacementComponents,
    {
      password,
      plan,
      signal,
    }: { readonly password: string | undefined; readonly plan: Plan; readonly signal: AbortSignal },
  ) {
    this.#components = components;
    this.#plan = plan;
    this.#signal = signal;
    this.#password = password;
    this.#steps = new Map(
      plan.handovers.map((each) => [each, plan.progress.steps.filter((step) => belongsTo(each, step))]),
    );
  }

  get steps(): ReplacementStep[] {
    return [...this.#steps.values()].flat();
  }

  /** Signs and stores the progress, if it has changed. @throws MeshError if the login has ended, the disk is full, or the new node has taken over */
  async store({ hasEnded = false } = {}): Promise<void> {
    const { nodes, records } = this.#components;
    const { former, request } = this.#plan;
    if (this.#storedText !== "") await this.#requireTurn();
    const progress = { ...this.#plan.progress, steps: this.steps, coordinator: hasEnded ? null : nodes.self };
    const text = JSON.stringify({ ...former, progress, ...(isDone(progress) && { saved: {} }) });
    if (text !== this.#storedText) await records.put({ text }, request.call);
    this.#storedText = text;
  }

  /** A failed step does not stop the others, except for the revocation. @throws as `store`, and when the peer stops */
  async run(): Promise<void> {
    const { clock, nodes } = this.#components;
    for (const handover of this.#plan.handovers) {
      const delaysMs = [...RETRY_DELAYS_MS];
      while ((await this.#attempt(handover)) === "retry" && delaysMs.length > 0)
        await sleep(clock, delaysMs.shift() ?? 0, this.#signal);
      if (nodes.all().includes(this.#plan.former.node)) break;
      await this.store();
    }
    await this.store({ hasEnded: true });
  }

  /** A coordinator that was only cut off or paused must not overwrite the new node's progress. */
  async #requireTurn(): Promise<void> {
    const { nodes, records } = this.#components;
    const { newNode, oldNode } = this.#plan.request;
    if (newNode === nodes.self || nodes.all().includes(oldNode)) return;
    const progress = (await records.get(oldNode))?.progress;
    if (progress?.coordinator === newNode || isDone(progress))
      throw new MeshError("ABORTED", `${nodes.nameOf(newNode)} has taken over the replacement`);
  }

  async #attempt(handover: Handover): Promise<"ended" | "retry"> {
    const tasks = await this.#tasksWhenIdle(handover);
    const steps = stepsOf(handover, tasks, this.steps);
    this.#steps.set(handover, steps);
    let outcome: "ended" | "retry" = "ended";
    for (const task of tasks) {
      const step = steps.find(({ id }) => id === stepId(handover, task.key));
      if (step === undefined || step.state === "done") continue;
      this.#signal.throwIfAborted();
      try {
        step.problem ??= this.#operationProblems.get(step.id) ?? (await this.#runTask(task, step));
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        step.problem = error.message;
        outcome = "retry";
      }
      step.state = step.problem === null ? "done" : "failed";
      if (step.problem !== null && handover.isOrdered === true) break;
    }
    return outcome;
  }

  /** A running operation may be one that an earlier coordinator has started, and may leave nothing to do. */
  async #tasksWhenIdle(handover: Handover): Promise<readonly Task[]> {
    const { operations } = this.#components;
    for (;;) {
      const tasks = await tasksOf(handover, this.#plan.request, this.#plan.former);
      const running = tasks
        .flatMap(({ subject }) =>
          subject === undefined ? [] : operations.list({ subject, limit: 10 }).items,
        )
        .find(({ endedAt }) => endedAt === null);
      if (running === undefined) return tasks;
      await this.#problemOf(running.id);
    }
  }

  /** @returns why its operation has failed; null after a success */
  async #runTask(task: Task, step: ReplacementStep): Promise<string | null> {
    if (step.operation !== null && this.#hasSucceeded(step.operation)) return null;
    step.state = "running";
    step.operation = (await task.run(() => this.#requirePassword())) ?? null;
    if (step.operation === null) return null;
    await this.store();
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
    this.#password = undefined;
    while (operations.get(id).endedAt === null) await sleep(clock, POLL_MS, this.#signal);
    const { problem, state } = operations.get(id);
    if (state === "done") return null;
    return [problem?.message ?? "The operation was cancelled", problem?.advice].filter(Boolean).join(". ");
  }

  #requirePassword(): string {
    if (this.#password !== undefined) return this.#password;
    throw new MeshError("FAILED_PRECONDITION", "This needs your password again: continue the replacement");
  }
}
