import type { NodeId } from "@pi-controller/schema";
import type { OperationState, OperationStepView, OperationView } from "./contract/index.ts";
import { correctedRun } from "./migrations/failed-runs.ts";
import type { StoredOperation } from "./operation-store.ts";
import type { Cancellation, OperationRun, StepOutcome } from "./records.ts";
import type { OperationPlan, PlannedStep } from "./use-cases.ts";
import type { StepProgress } from "./wire.ts";

export interface ViewFacts {
  readonly run: OperationRun | undefined;
  readonly cancellation: Cancellation | undefined;
  readonly outcomes: ReadonlyMap<string, StepOutcome>;
  readonly progressOf: (step: string) => StepProgress | undefined;
  readonly nameOf: (node: NodeId) => string;
  readonly isAway: (node: NodeId) => boolean;
}

/** Builds the user-facing view of an operation. */
export function operationView(
  { by, createdAt, id, plan }: Pick<StoredOperation, "by" | "createdAt" | "id" | "plan">,
  { cancellation, isAway, nameOf, outcomes, progressOf, run: written }: ViewFacts,
): OperationView {
  const run = written === undefined ? undefined : correctedRun(plan, outcomes, written);
  const leftOut = new Set(run?.leftOut);
  const end = run?.end ?? null;
  const state = operationState(plan, { run, cancellation });
  const isSettled = (id: string) => outcomes.get(id)?.state === "done" || leftOut.has(id);
  const hasTurn = (view: OperationStepView) =>
    view.state === "waiting" ? state === "running" && view.after.every(isSettled) : isBusy(view);
  const steps = plan.steps.map((step) => {
    const view = stepView(step, outcomes.get(step.id), progressOf(step.id), nameOf);
    if (leftOut.has(step.id) && view.state !== "done") return withoutNode(view);
    return end === null && hasTurn(view) && isAway(step.node) ? awaited(view) : view;
  });
  return {
    id,
    kind: plan.kind,
    title: plan.title,
    subject: plan.subject,
    state,
    progress: state === "done" ? 1 : shareDone(steps),
    by,
    createdAt,
    endedAt: end?.at ?? null,
    steps,
    remarks: [...plan.remarks],
    problem: run?.problem ?? null,
    cancellable: end === null && !isGivenUp({ run, cancellation }),
    coordinator: end === null ? (run?.coordinator ?? null) : null,
  };
}

/** A pure function; see `operationStates`. */
export function operationState(
  { onFailure }: Pick<OperationPlan, "onFailure">,
  facts: Pick<ViewFacts, "run" | "cancellation">,
): OperationState {
  const end = facts.run?.end ?? null;
  return end?.state ?? (isGivenUp(facts) && onFailure === "undo" ? "undoing" : "running");
}

function isGivenUp({ cancellation, run }: Pick<ViewFacts, "run" | "cancellation">): boolean {
  return cancellation !== undefined || (run?.problem ?? null) !== null;
}

function stepView(
  { after, id, node, title }: PlannedStep,
  outcome: StepOutcome | undefined,
  told: StepProgress | undefined,
  nameOf: ViewFacts["nameOf"],
): OperationStepView {
  const state = stepState(outcome);
  const isInterrupted = outcome?.isKept === true && outcome.reached === "running";
  const interruption = { message: `“${title}” was interrupted, and not rolled back`, advice: null };
  const progress = isBusy({ state }) ? told : undefined;
  return {
    id,
    node,
    nodeName: nameOf(node),
    title,
    after: [...after],
    state,
    progress: progress?.progress ?? null,
    message: progress?.message ?? outcome?.note ?? null,
    problem: isInterrupted ? interruption : (outcome?.problem ?? null),
    startedAt: outcome?.startedAt ?? null,
    endedAt: outcome?.endedAt ?? null,
  };
}

const KEPT_STATES = { nothing: "waiting", running: "failed", done: "done", failed: "failed" } as const;

/** A step counts as `undone` only if its work was taken back. */
function stepState(outcome: StepOutcome | undefined): OperationStepView["state"] {
  if (outcome === undefined) return "waiting";
  if (outcome.isKept === true) return KEPT_STATES[outcome.reached ?? "running"];
  return outcome.state === "stuck" ? "failed" : outcome.state;
}

function isBusy({ state }: Pick<OperationStepView, "state">): boolean {
  return state === "running" || state === "undoing";
}

/** Marks a step as waiting for its node to return. */
function awaited(view: OperationStepView): OperationStepView {
  const message = view.message === null ? "" : `${view.message}. `;
  return { ...view, message: `${message}${view.nodeName} is down: waiting for it`.slice(0, 1_000) };
}

/** Marks a step as skipped. */
function withoutNode(view: OperationStepView): OperationStepView {
  const message = `${view.nodeName} did not respond, and was skipped`;
  const advice = "Start again when it is back";
  return { ...view, state: "waiting", progress: null, message: "Skipped", problem: { message, advice } };
}

function shareDone(steps: readonly OperationStepView[]): number {
  const done = steps.reduce((sum, { progress, state }) => sum + (state === "done" ? 1 : (progress ?? 0)), 0);
  return done / steps.length;
}
