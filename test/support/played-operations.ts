import type {
  AskingNode,
  OperationPlan,
  PlannedStep,
  StepAction,
  StepContext,
} from "@pi-controller/operations";
import { silentLogger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { HurriedClock } from "./hurried-clock.ts";

export type Answer = (payload: unknown, from: AskingNode) => Promise<unknown>;

/** The parts of a node that operations use. */
export interface PlayedNode {
  readonly actions: ReadonlyMap<string, StepAction>;
  readonly answers: Map<string, Answer>;
}

interface Operation {
  readonly id: string;
  readonly steps: readonly PlannedStep[];
}

/**
 * Carries out plans over nodes in one process, so that steps can be tested by themselves. A step can be interrupted at any
 * of its reports, as when its peer is killed there: it then runs again from the start.
 */
export class PlayedOperations {
  /** Ids of steps to interrupt, once per entry. */
  readonly interrupted: string[] = [];
  /** Called before each step, which waits for it. */
  onStep: ((id: string) => void | Promise<void>) | undefined;
  /** Called at each report of a step. */
  onReport: ((id: string, message: string) => void) | undefined;
  /** The clock that steps wait on. */
  readonly clock = new HurriedClock();
  readonly #nodes: ReadonlyMap<NodeId, PlayedNode>;
  #running = new AbortController();
  #count = 0;

  constructor(nodes: ReadonlyMap<NodeId, PlayedNode>) {
    this.#nodes = nodes;
  }

  /** Cancels the running operation, as a user would. */
  cancel(): void {
    this.#running.abort(new MeshError("CANCELLED", "The operation was cancelled"));
  }

  /** @throws the error of the first failed step, after rolling back if the plan requires it */
  async run(plan: OperationPlan): Promise<void> {
    const operation = { id: `operation-${++this.#count}`, steps: plan.steps };
    const done: PlannedStep[] = [];
    const runs = new Map<string, Promise<void>>();
    const stop = new AbortController();
    this.#running = stop;
    for (const step of plan.steps) {
      const before = step.after.map((id) => runs.get(id) ?? comesLater(step, id));
      const run = Promise.all(before).then(async () => {
        stop.signal.throwIfAborted();
        done.push(step);
        await this.onStep?.(step.id);
        await this.#runStep(step, operation, stop.signal);
      });
      run.catch((error: unknown) => stop.abort(error));
      runs.set(step.id, run);
    }
    await Promise.allSettled(runs.values());
    if (!stop.signal.aborted) return;
    if (plan.onFailure === "undo") {
      for (const step of done.toReversed()) await this.#undo(step, operation);
    }
    throw stop.signal.reason;
  }

  async #runStep(step: PlannedStep, operation: Operation, signal: AbortSignal): Promise<void> {
    const action = this.#actionOf(step);
    const input = action.input.parse(JSON.parse(JSON.stringify(step.input)));
    for (;;) {
      const life = new AbortController();
      const either = AbortSignal.any([signal, life.signal]);
      const context = this.#context(step, { ...operation, isUndoing: false }, either, () => {
        const index = this.interrupted.indexOf(step.id);
        if (index === -1) return;
        this.interrupted.splice(index, 1);
        const killed = new Error("The peer was killed");
        life.abort(killed);
        throw killed;
      });
      try {
        if (!(await action.isDone?.(input, context))) await action.run(input, context);
        return;
      } catch (error) {
        if (life.signal.aborted) continue;
        throw error;
      }
    }
  }

  async #undo(step: PlannedStep, operation: Operation): Promise<void> {
    const action = this.#actionOf(step);
    const signal = new AbortController().signal;
    await action.undo?.(
      action.input.parse(step.input),
      this.#context(step, { ...operation, isUndoing: true }, signal, () => {}),
    );
  }

  #context(
    step: PlannedStep,
    { isUndoing, ...operation }: Operation & { readonly isUndoing: boolean },
    signal: AbortSignal,
    onReport: () => void,
  ): StepContext {
    const steps = operation.steps.filter(({ node }) => node === step.node);
    return {
      operation: operation.id,
      step: step.id,
      signal,
      clock: this.clock,
      logger: silentLogger,
      report: (message) => {
        this.onReport?.(step.id, message);
        onReport();
      },
      ask: async (node, question, payload) => {
        const answer = this.#nodes.get(node)?.answers.get(question);
        if (answer === undefined) throw new MeshError("UNAVAILABLE", `${node} does not answer`);
        return answer(payload, { node: step.node, operation: operation.id, isUndoing, steps });
      },
    };
  }

  #actionOf({ action, node }: PlannedStep): StepAction {
    const found = this.#nodes.get(node)?.actions.get(action);
    if (found === undefined) throw new Error(`${node} does not know ${action}`);
    return found;
  }
}

function comesLater({ id }: PlannedStep, after: string): never {
  throw new Error(`${id} waits for ${after}, which comes later`);
}
