import { rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { OperationRun, StepOutcome, StepProblem } from "../records.ts";
import type { PlannedStep } from "../use-cases.ts";

/**
 * Ranks the candidates for an operation's coordinator; the first is elected. Peers with the same view of the live members
 * agree, and losing a member reassigns only a few operations.
 */
export function candidatesInOrder(operation: string, alive: Iterable<NodeId>): readonly NodeId[] {
  return rendezvousOrder(`${operation}\0`, alive);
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
  /** By step id. A missing step is not known to have started. */
  readonly outcomes: ReadonlyMap<string, Pick<StepOutcome, "state" | "problem">>;
  readonly isCancelled: boolean;
  /** The failure that a coordinator has already recorded, if any. */
  readonly problem: StepProblem | null;
  /** Steps that are no longer awaited, because their node stayed unreachable. */
  readonly abandoned: ReadonlySet<string>;
  /** Steps that the operation skips. */
  readonly leftOut: ReadonlySet<string>;
  /** See `StepAction.isIrreversible`. */
  readonly isIrreversible: (action: string) => boolean;
}

export interface Moves {
  readonly direction: Direction;
  /** Ids of the steps to request now, including those that are already running. */
  readonly steps: readonly string[];
  readonly problem: StepProblem | null;
  /** Set when nothing is left to be done. */
  readonly end: "done" | "failed" | "cancelled" | null;
}

/** Decides what a coordinator does next. Pure, so coordinators with the same facts agree. */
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
 * Whether the nodes report all steps as done, except skipped ones. A recorded problem is then ignored, because any
 * member could have written it to roll back a successful operation.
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

/** The steps to undo next: possibly started, not yet undone, and with no such step depending on them. */
function toUndo({ abandoned, isIrreversible, leftOut, outcomes, steps }: OperationFacts): readonly string[] {
  const isUndone = (id: string) => {
    const state = outcomes.get(id)?.state;
    const isNeverBegun = state === undefined && leftOut.has(id);
    return state === "undone" || state === "stuck" || abandoned.has(id) || isNeverBegun;
  };
  // A step without a known outcome may still be running, unless it was waiting for others.
  const mayHaveBegun = ({ id, after }: PlannedStep) =>
    outcomes.has(id) ||
    after.every((before) => outcomes.get(before)?.state === "done" || leftOut.has(before));
  const left = reversibleSteps(steps, outcomes, isIrreversible).filter(
    (step) => !isUndone(step.id) && mayHaveBegun(step),
  );
  const needed = new Set(left.flatMap(({ after }) => after));
  return left.filter(({ id }) => !needed.has(id)).map(({ id }) => id);
}

/** Without a rollback, running steps finish and no new ones start. */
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
 * Finds the steps of an ended operation whose state contradicts its result. That happens if a node was unreachable, or
 * the two sides of a partition reached different results, in which case failure wins.
 *
 * @param leftOut skipped steps, whose outcomes do not affect the others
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
