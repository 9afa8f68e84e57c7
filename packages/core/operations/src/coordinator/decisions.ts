import { rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { OperationRun, StepOutcome, StepProblem } from "../records.ts";
import type { OperationPlan, PlannedStep } from "../use-cases.ts";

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
  readonly tolerance?: OperationPlan["tolerance"];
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
  const { leftOut, outcomes, steps, tolerance } = facts;
  if (tolerance === undefined || facts.isCancelled) return strictMoves(facts);
  const stateOf = ({ id }: PlannedStep) => outcomes.get(id)?.state;
  const isTrial = ({ action }: PlannedStep) => action === tolerance.trial;
  const isProven = steps.some((step) => isTrial(step) && stateOf(step) === "done");
  // The trial's action may be the reason why a node has not come back.
  const failures = steps.filter((step) =>
    leftOut.has(step.id)
      ? isTrial(step) && stateOf(step) !== undefined && stateOf(step) !== "done"
      : stateOf(step) === "failed",
  );
  // No other node does what such a step does, such as a download for all.
  const isUnique = (step: PlannedStep) =>
    !steps.some(({ action, node }) => action === step.action && node !== step.node);
  const failed = new Set(failures.map(({ node }) => node));
  const problem = failuresProblem(failures, facts);
  if (
    failed.size > tolerance.nodes ||
    failures.some((step) => (isTrial(step) ? !isProven : isUnique(step)))
  ) {
    return strictMoves({ ...facts, problem: facts.problem ?? problem, leftOut: new Set() });
  }
  const skipped = steps.filter(({ node }) => failed.has(node)).map(({ id }) => id);
  const moves = strictMoves({ ...facts, leftOut: new Set([...leftOut, ...skipped]) });
  if (moves.end === "done" && problem !== null) return { ...moves, problem, end: "failed" };
  if (isProven || moves.problem !== null) return moves;
  const trials = steps.filter((step) => isTrial(step) && moves.steps.includes(step.id));
  const first = trials.find((step) => stateOf(step) !== undefined) ?? trials[0];
  return {
    ...moves,
    steps: moves.steps.filter((id) => id === first?.id || !trials.some((step) => step.id === id)),
  };
}

/** The first failure, and which steps have failed in all. */
function failuresProblem(failures: readonly PlannedStep[], { outcomes }: OperationFacts): StepProblem | null {
  const [first] = failures;
  if (first === undefined) return null;
  const problem = outcomes.get(first.id)?.problem ?? { message: "Its node did not come back", advice: null };
  const others = failures.length > 1 ? ` and ${failures.length - 1} more` : "";
  const message = `“${first.title}”${others} failed. ${problem.message}`.slice(0, 1_000);
  return { step: first.id, message, advice: problem.advice };
}

/** The moves of an operation that any failure ends. */
function strictMoves(facts: OperationFacts): Moves {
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
    const isAwaited = awaitedSteps(steps, isOpen, leftOut);
    const ready = open.filter(({ after }) => !after.some(isAwaited));
    const end = open.length === 0 ? "done" : null;
    return { direction: "run", steps: ready.map(({ id }) => id), problem: null, end };
  }
  const failed = isCancelled ? "cancelled" : "failed";
  const left = onFailure === "undo" ? toUndo(facts) : stillRunning(facts);
  const direction = onFailure === "undo" ? "undo" : "run";
  const isLeft = left.length > 0;
  return { direction, steps: left, problem, end: isLeft ? null : failed };
}

/** Whether others have to wait for a step. A skipped step still waits for its own turn, or the steps after it would jump the queue. */
function awaitedSteps(
  steps: readonly PlannedStep[],
  isOpen: (id: string) => boolean,
  leftOut: ReadonlySet<string>,
): (id: string) => boolean {
  const skipped = new Map(steps.filter(({ id }) => leftOut.has(id)).map(({ after, id }) => [id, after]));
  const known = new Map<string, boolean>();
  return function isAwaited(id): boolean {
    if (!known.has(id)) {
      // Set first, because a plan from another node may have a cycle.
      known.set(id, false);
      known.set(id, skipped.get(id)?.some(isAwaited) ?? isOpen(id));
    }
    return known.get(id) === true;
  };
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
