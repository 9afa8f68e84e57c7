import { rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { OperationRun, StepOutcome, StepProblem } from "../records.ts";
import type { PlannedStep } from "../use-cases.ts";

/**
 * Who coordinates an operation: the same everywhere where the same members are believed to be alive, and another one
 * for few operations when one of them goes.
 *
 * @returns undefined without members
 */
export function electCoordinator(operation: string, alive: Iterable<NodeId>): NodeId | undefined {
  const [elected] = rendezvousOrder(`${operation}\0`, alive);
  return elected;
}

/** The steps that a rollback concerns: all but the irreversible ones that have finished. */
export function reversibleSteps(
  steps: readonly PlannedStep[],
  outcomes: ReadonlyMap<string, Pick<StepOutcome, "state">>,
  isIrreversible: (action: string) => boolean,
): readonly PlannedStep[] {
  return steps.filter(({ action, id }) => !(isIrreversible(action) && outcomes.get(id)?.state === "done"));
}

export type Direction = "run" | "undo";

export interface OperationFacts {
  readonly steps: readonly PlannedStep[];
  readonly onFailure: "undo" | "keep";
  /** By step; what is not in it was never begun, as far as anybody knows. */
  readonly outcomes: ReadonlyMap<string, Pick<StepOutcome, "state" | "problem">>;
  readonly isCancelled: boolean;
  /** Why it cannot succeed, when a coordinator has found that out before. */
  readonly problem: StepProblem | null;
  /** Steps whose node stays away: nobody waits for them any longer. */
  readonly abandoned: ReadonlySet<string>;
  /** Steps that the operation goes on without. */
  readonly leftOut: ReadonlySet<string>;
  /** See `StepAction.isIrreversible`. */
  readonly isIrreversible: (action: string) => boolean;
}

export interface Moves {
  readonly direction: Direction;
  /** Ids of the steps that have to be asked for now; those that run already among them. */
  readonly steps: readonly string[];
  readonly problem: StepProblem | null;
  /** Set when nothing is left to be done. */
  readonly end: "done" | "failed" | "cancelled" | null;
}

/** Pure: what a coordinator does next. All that know the same facts come to the same moves. */
export function nextMoves(facts: OperationFacts): Moves {
  const { isCancelled, leftOut, onFailure, outcomes, steps } = facts;
  const problem = hasSucceeded(steps, outcomes, leftOut) ? null : (facts.problem ?? firstProblem(facts));
  const isGivenUp = ({ id }: PlannedStep) => {
    const state = outcomes.get(id)?.state;
    return isUndoState(state) || (state === "failed" && !leftOut.has(id));
  };
  const isOver = isCancelled || problem !== null || steps.some(isGivenUp);
  if (!isOver) {
    const isOpen = (id: string) => outcomes.get(id)?.state !== "done" && !leftOut.has(id);
    const open = steps.filter(({ id }) => isOpen(id));
    const ready = open.filter(({ after }) => !after.some(isOpen));
    const end = open.length === 0 ? "done" : null;
    return { direction: "run", steps: ready.map(({ id }) => id), problem: null, end };
  }
  const failed = isCancelled ? "cancelled" : "failed";
  const left = onFailure === "undo" ? toUndo(facts) : stillRunning(facts);
  const direction = onFailure === "undo" ? "undo" : "run";
  const isLeft = left.length > 0;
  return { direction, steps: left, problem, end: isLeft ? null : failed };
}

/**
 * Whether every node says that its steps are done, but for those that were left out. Then a recorded problem counts for nothing: any member could have
 * written it, and have undone what has succeeded.
 */
export function hasSucceeded(
  steps: readonly Pick<PlannedStep, "id">[],
  outcomes: ReadonlyMap<string, Pick<StepOutcome, "state">>,
  leftOut: ReadonlySet<string>,
): boolean {
  const isDone = ({ id }: Pick<PlannedStep, "id">) => outcomes.get(id)?.state === "done";
  const isLeftOut = ({ id }: Pick<PlannedStep, "id">) =>
    leftOut.has(id) && !isUndoState(outcomes.get(id)?.state);
  return steps.some(isDone) && steps.every((step) => isDone(step) || isLeftOut(step));
}

/** Steps that may have been begun and are not undone, and on which no other one of these depends. */
function toUndo({ abandoned, isIrreversible, leftOut, outcomes, steps }: OperationFacts): readonly string[] {
  const isUndone = (id: string) => {
    const state = outcomes.get(id)?.state;
    const isNeverBegun = state === undefined && leftOut.has(id);
    return state === "undone" || state === "stuck" || abandoned.has(id) || isNeverBegun;
  };
  // One that nobody has heard of may run all the same, unless it still waited for others.
  const mayHaveBegun = ({ id, after }: PlannedStep) =>
    outcomes.has(id) ||
    after.every((before) => outcomes.get(before)?.state === "done" || leftOut.has(before));
  const left = reversibleSteps(steps, outcomes, isIrreversible).filter(
    (step) => !isUndone(step.id) && mayHaveBegun(step),
  );
  const needed = new Set(left.flatMap(({ after }) => after));
  return left.filter(({ id }) => !needed.has(id)).map(({ id }) => id);
}

/** Without undoing, what runs goes to its end, and nothing else is begun. */
function stillRunning({ abandoned, outcomes, steps }: OperationFacts): readonly string[] {
  return steps
    .filter(({ id }) => outcomes.get(id)?.state === "running" && !abandoned.has(id))
    .map(({ id }) => id);
}

function firstProblem({ leftOut, outcomes, steps }: OperationFacts): StepProblem | null {
  for (const { id } of steps.filter((step) => !leftOut.has(step.id))) {
    const outcome = outcomes.get(id);
    if (outcome?.state === "failed" && outcome.problem !== null) return { ...outcome.problem, step: id };
  }
  return null;
}

function isUndoState(state: StepOutcome["state"] | undefined): boolean {
  return state === "undoing" || state === "undone" || state === "stuck";
}

/**
 * Pure: steps of an operation that has ended which are not as its end says. That happens where a node was away, or
 * two parts of a mesh that was cut came to different ends: what failed in one has not succeeded in the other.
 *
 * @param leftOut steps that the operation went on without: what became of them changes nothing for the others
 */
export function leftBehind(
  steps: readonly PlannedStep[],
  outcomes: ReadonlyMap<string, Pick<StepOutcome, "state">>,
  { end, leftOut = [] }: Pick<OperationRun, "leftOut"> & { readonly end: NonNullable<Moves["end"]> },
): readonly PlannedStep[] {
  const isFine = ([id, { state }]: [string, Pick<StepOutcome, "state">]) =>
    state === "done" || state === "running" || (state === "failed" && leftOut.includes(id));
  const hasSucceeded = end === "done" && [...outcomes].every(isFine);
  if (hasSucceeded) return [];
  return steps.filter(({ id }) => {
    const state = outcomes.get(id)?.state;
    return state !== undefined && state !== "undone" && state !== "stuck";
  });
}
