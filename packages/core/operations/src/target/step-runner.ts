import { type Service, sleep, unlessLate } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { OperationsComponents } from "../components.ts";
import { hasSucceeded } from "../coordinator/decisions.ts";
import { hasEnded, type StoredOperation } from "../operation-store.ts";
import type { ProgressGossip } from "../progress-gossip.ts";
import { outcomesCollection, partKey, type StepOutcome } from "../records.ts";
import { isCancelled, objectionTo, type SignaturesComponents } from "../signatures.ts";
import { type StepAction, type StepContext, StepFailure, type UndoResult } from "../step-action.ts";
import type { StepQueries } from "../step-queries.ts";
import type { PlannedStep } from "../use-cases.ts";
import { highestTerm, type StepAnswer, type StepRequest } from "../wire.ts";

export interface StepRunnerComponents
  extends SignaturesComponents,
    Pick<OperationsComponents, "documents" | "action" | "now" | "retentionNow" | "clock" | "logger"> {
  readonly queries: Pick<StepQueries, "ask">;
  readonly progress: Pick<ProgressGossip, "report">;
}

/** A step's current run or undo. */
interface Task {
  readonly direction: StepRequest["direction"];
  readonly abort: AbortController;
  readonly ended: Promise<void>;
}

interface Coordinator {
  readonly term: number;
  readonly node: NodeId;
}

/** The number of attempts for a retryable failure, and the pause between them. */
const ATTEMPTS = 4;
const RETRY_MS = 5_000;
const UPGRADE = "Upgrade Pi-Controller on this node to the same version as the other nodes";

/**
 * Runs this node's steps. It follows one coordinator per operation, the one with the highest term, and runs nothing
 * without a user's signature. Each step is recorded in this node's document before it starts, so an interrupted step
 * and its term survive a restart.
 */
export class StepRunner implements Service {
  readonly name = "operation steps";
  readonly #components: StepRunnerComponents;
  readonly #self: NodeId;
  readonly #tasks = new Map<string, Task>();
  readonly #coordinators = new Map<string, Coordinator>();
  #isStopping = false;

  constructor(components: StepRunnerComponents, { self }: { readonly self: NodeId }) {
    this.#components = components;
    this.#self = self;
  }

  async start(): Promise<void> {
    this.#isStopping = false;
  }

  /** Interrupts running steps. Their coordinators request them again when this node is back. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const tasks = [...this.#tasks.values()];
    for (const { abort } of tasks) abort.abort(new MeshError("CANCELLED", "The peer is shutting down"));
    await Promise.all(tasks.map(({ ended }) => ended));
  }

  /** @throws MeshError INVALID_ARGUMENT if the step is not this node's; UNAVAILABLE during shutdown */
  async answer(from: NodeId, request: StepRequest): Promise<StepAnswer> {
    const { clock, now, store } = this.#components;
    const operation = store.get(request.operation);
    if (operation === undefined) return refused("It has not received the operation yet");
    const step = operation.plan.steps.find(({ id }) => id === request.step);
    if (step?.node !== this.#self)
      throw new MeshError("INVALID_ARGUMENT", "The step is not assigned to this node");
    if (request.term > highestTerm(operation.createdAt, now()))
      return refused("The coordinator's term is too high");
    const key = partKey(operation.id, step.id);
    // Nothing may be awaited between the coordinator check and the start of the task.
    const objection = this.#isSettled(key, request)
      ? undefined
      : await this.#objection(operation, request.direction);
    const other = this.#otherCoordinator(operation, from, request);
    if (other !== undefined) return { kind: "superseded", term: other.term, coordinator: other.node };
    if (objection !== undefined) return refused(objection);
    this.#coordinators.set(operation.id, { term: request.term, node: from });
    if (this.#isStopping) throw new MeshError("UNAVAILABLE", "The peer is shutting down");
    if (!this.#isSettled(key, request)) {
      const task = this.#taskOf(operation, step, request, from);
      await this.#noteCoordinator(key, { term: request.term, node: from });
      await unlessLate(clock, request.waitMs, task.ended, async () => {});
    }
    const outcome = this.#outcome(key);
    return outcome === undefined
      ? refused("It has not been able to start the step yet")
      : { kind: "outcome", outcome };
  }

  /** Whether nothing is left to be done in that direction. What is undone is never run again. */
  #isSettled(key: string, { direction }: Pick<StepRequest, "direction">): boolean {
    const state = this.#outcome(key)?.state;
    if (state === "undone" || state === "stuck") return true;
    return direction === "run" && (state === "done" || state === "failed" || state === "undoing");
  }

  /** The coordinator that this node follows instead. */
  #otherCoordinator({ id, plan }: StoredOperation, from: NodeId, { term }: StepRequest) {
    const followed = [
      this.#coordinators.get(id),
      ...plan.steps.map((step) => this.#storedCoordinator(id, step)),
    ];
    return followed.find(
      (known) => known !== undefined && (known.term > term || (known.term === term && known.node !== from)),
    );
  }

  #storedCoordinator(operation: string, { id, node }: PlannedStep): Coordinator | undefined {
    const outcome = node === this.#self ? this.#outcome(partKey(operation, id)) : undefined;
    return outcome === undefined ? undefined : { term: outcome.term, node: outcome.coordinator };
  }

  /** @returns the reason for refusing, for users */
  async #objection(
    operation: StoredOperation,
    direction: StepRequest["direction"],
  ): Promise<string | undefined> {
    const { store } = this.#components;
    const objection = await objectionTo(this.#components, operation);
    if (objection !== undefined) return objection;
    const run = store.run(operation.id);
    if (direction === "run") return hasEnded(run) ? "The operation has ended" : undefined;
    if (await isCancelled(this.#components, operation)) return undefined;
    // Never roll back an operation that has succeeded or is still in progress.
    const isOver = hasSucceeded(operation.plan.steps, store.outcomes(operation), new Set(run?.leftOut));
    if ((run?.problem ?? null) !== null && !isOver) return undefined;
    return "It has not seen a failure or cancellation that calls for a rollback";
  }

  #taskOf(
    operation: StoredOperation,
    step: PlannedStep,
    { direction, term }: StepRequest,
    from: NodeId,
  ): Task {
    const key = partKey(operation.id, step.id);
    const earlier = this.#tasks.get(key);
    if (earlier?.direction === direction) return earlier;
    earlier?.abort.abort(new MeshError("CANCELLED", "The operation is being rolled back"));
    const abort = new AbortController();
    const coordinator = { term, node: from };
    const work = async () => {
      // Never two at once: the earlier action may take a moment to notice the abort.
      await earlier?.ended;
      abort.signal.throwIfAborted();
      const done = { operation: operation.id, step, coordinator, signal: abort.signal };
      await (direction === "run" ? this.#run(done) : this.#undo(done));
    };
    const ended = work()
      .catch((error: unknown) => {
        if (abort.signal.aborted) return;
        this.#components.logger.warn(
          { error, operation: operation.id, step: step.id },
          "Failed to complete a step",
        );
      })
      .finally(() => {
        if (this.#tasks.get(key) === task) this.#tasks.delete(key);
      });
    const task: Task = { direction, abort, ended };
    this.#tasks.set(key, task);
    return task;
  }

  async #run(given: Given): Promise<void> {
    await this.#write(given, "running");
    try {
      const { action, input, context } = this.#prepared(given);
      if (!(await action.isDone?.(input, context)))
        await this.#repeated(() => action.run(input, context), given);
    } catch (error) {
      if (given.signal.aborted) throw error;
      return this.#write(given, "failed", { problem: this.#problemOf(error, given) });
    }
    // An action that finished despite an abort is left to the task that undoes it.
    given.signal.throwIfAborted();
    await this.#write(given, "done");
  }

  async #undo(given: Given): Promise<void> {
    const before = this.#outcome(keyOf(given));
    // Never started; marking it as undone ensures that it never will.
    if (before === undefined) return this.#write(given, "undone", { reached: "nothing", isKept: true });
    const reached =
      before.reached ?? (before.state === "done" || before.state === "failed" ? before.state : "running");
    const kept = { reached, isKept: true, problem: before.problem };
    if (this.#components.action(given.step.action)?.undo === undefined)
      return this.#write(given, "undone", kept);
    await this.#write(given, "undoing", { reached });
    let result: UndoResult;
    try {
      const { action, input, context } = this.#prepared(given);
      result = (await this.#repeated(async () => action.undo?.(input, context), given)) ?? undefined;
    } catch (error) {
      if (given.signal.aborted) throw error;
      return this.#write(given, "stuck", { problem: this.#problemOf(error, given) });
    }
    given.signal.throwIfAborted();
    const note = (typeof result === "object" ? result.stays : result)?.slice(0, 1_000);
    await this.#write(given, "undone", {
      ...(typeof result === "object" && kept),
      ...(note !== undefined && { note }),
    });
  }

  async #repeated<T>(run: () => Promise<T>, { signal }: Given): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await run();
      } catch (error) {
        const mayRetry = error instanceof StepFailure && error.retryable && attempt < ATTEMPTS;
        if (!mayRetry || signal.aborted) throw error;
        await sleep(this.#components.clock, RETRY_MS * attempt, signal);
      }
    }
  }

  #prepared({ operation, step, signal }: Given) {
    const { clock, logger, progress, queries } = this.#components;
    const action = this.#components.action(step.action) ?? unknownAction(step.action);
    const context: StepContext = {
      operation,
      step: step.id,
      signal,
      clock,
      logger,
      report: (message, share) =>
        progress.report({
          operation,
          step: step.id,
          message: message.slice(0, 1_000),
          progress: share === undefined ? null : Math.min(Math.max(share, 0), 1),
        }),
      ask: (node, question, payload) => queries.ask({ operation, step: step.id }, node, question, payload),
    };
    const input = action.input.safeParse(step.input);
    if (input.success) return { action, context, input: input.data };
    throw new StepFailure(`This node does not support this input for ${step.action}`, { advice: UPGRADE });
  }

  #problemOf(error: unknown, { operation, step }: Given): StepOutcome["problem"] {
    if (error instanceof StepFailure) {
      return { message: error.message.slice(0, 1_000), advice: error.advice?.slice(0, 1_000) ?? null };
    }
    this.#components.logger.error({ error, operation, step: step.id }, "A step failed");
    if (error instanceof MeshError) return { message: error.message.slice(0, 1_000), advice: null };
    return { message: "Unexpected error", advice: "See this node's log" };
  }

  /** Records a step's new coordinator, so that lower terms are refused even after a restart. */
  async #noteCoordinator(key: string, { term, node }: Coordinator): Promise<void> {
    if ((this.#outcome(key)?.term ?? term) >= term) return;
    await this.#components.documents.own.transact((transaction) => {
      const outcome = transaction.get(outcomesCollection, key);
      if (outcome === undefined || outcome.term >= term) return;
      transaction.put(outcomesCollection, key, { ...outcome, term, coordinator: node });
    });
  }

  async #write(
    given: Given,
    state: StepOutcome["state"],
    result: Partial<Pick<StepOutcome, "note" | "problem" | "reached" | "isKept">> = {},
  ): Promise<void> {
    const { documents, logger, now: nowMs } = this.#components;
    const { operation, step } = given;
    const coordinator = this.#coordinators.get(operation) ?? given.coordinator;
    const now = new Date(nowMs()).toISOString();
    const isOver = state !== "running" && state !== "undoing";
    await documents.own.collection(outcomesCollection).put(keyOf(given), {
      operation,
      step: step.id,
      state,
      term: coordinator.term,
      coordinator: coordinator.node,
      problem: null,
      ...result,
      startedAt: this.#outcome(keyOf(given))?.startedAt ?? now,
      endedAt: isOver ? now : null,
    });
    logger.info({ operation, step: step.id, state, term: coordinator.term }, `${step.title}: ${state}`);
  }

  /** Deletes this node's records of operations that no longer exist. */
  async forget(olderThanMs: number): Promise<void> {
    const { documents, retentionNow, store } = this.#components;
    const before = new Date(retentionNow() - olderThanMs).toISOString();
    const isOld = ({ operation, startedAt }: StepOutcome) =>
      startedAt < before && store.get(operation) === undefined;
    const old = documents.own.collection(outcomesCollection).all().filter(isOld);
    if (old.length === 0) return;
    await documents.own.transact((transaction) => {
      for (const { operation, step } of old) transaction.delete(outcomesCollection, partKey(operation, step));
    });
    for (const { operation } of old) this.#coordinators.delete(operation);
  }

  #outcome(key: string): StepOutcome | undefined {
    return this.#components.documents.own.collection(outcomesCollection).get(key);
  }
}

interface Given {
  readonly operation: string;
  readonly step: PlannedStep;
  readonly coordinator: Coordinator;
  readonly signal: AbortSignal;
}

function keyOf({ operation, step }: Given): string {
  return partKey(operation, step.id);
}

function refused(reason: string): StepAnswer {
  return { kind: "refused", reason };
}

/** A stand-in that fails like a real action: this peer may run an older version than the one that made the plan. */
function unknownAction(name: string): StepAction {
  const fail = async () => {
    throw new StepFailure(`This node does not support the action ${name}`, { advice: UPGRADE });
  };
  return { name, input: z.object({}) as z.ZodObject, run: fail };
}
