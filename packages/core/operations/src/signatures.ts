import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { MeshError } from "@pi-controller/schema";
import type { OperationsComponents } from "./components.ts";
import type { OperationStore, StoredOperation } from "./operation-store.ts";
import type { OperationRecord } from "./records.ts";
import type { ScheduleCheck } from "./use-cases.ts";

/** An operation has to end within this time: the user's signature is not valid for longer. */
export const LIFETIME_MS = 12 * 3_600_000;
const CLOCK_SKEW_MS = 5 * 60_000;

export interface SignaturesComponents extends Pick<OperationsComponents, "action" | "evidence" | "now"> {
  readonly store: OperationStore;
  /** By the kind of plan. */
  readonly scheduleChecks: ReadonlyMap<string, ScheduleCheck>;
}

/**
 * Verifies that a user authorised the operation. Any member can write to the mesh document, so each node checks this
 * itself before acting.
 *
 * @returns why the operation must not run; undefined if it may
 */
export async function objectionTo(
  components: SignaturesComponents,
  operation: StoredOperation,
): Promise<string | undefined> {
  const { access, steps } = operation.plan;
  const uncovered = steps.find((step) => {
    const action = components.action(step.action);
    if (action?.isCoveredBy === undefined) return false;
    // A step with invalid input never runs.
    const input = action.input.safeParse(step.input).data;
    return input !== undefined && !action.isCoveredBy(access, input);
  });
  if (uncovered !== undefined)
    return `The right to ${access.verb} ${access.resource} does not allow the step ${uncovered.action}`;
  if (operation.schedule !== undefined)
    return objectionToScheduled(components, operation, operation.schedule);
  return refusalOf(components, operation, operation.signature, planDigest(operation));
}

/** A schedule's signature does not expire, so the operation's own age limits it. */
async function objectionToScheduled(
  { now, scheduleChecks }: SignaturesComponents,
  { createdAt, plan }: StoredOperation,
  schedule: string,
): Promise<string | undefined> {
  const check = scheduleChecks.get(plan.kind);
  if (check === undefined) return `No schedule may start ${plan.kind}`;
  const ageMs = now() - Date.parse(createdAt);
  if (ageMs < -CLOCK_SKEW_MS) return "The operation's start is in the future";
  if (ageMs > LIFETIME_MS) return "The operation has expired";
  return check({ plan, createdAt, schedule });
}

/** Whether an authorised user has cancelled the operation. */
export async function isCancelled(
  components: SignaturesComponents,
  operation: StoredOperation,
): Promise<boolean> {
  const cancellation = components.store.cancellation(operation.id);
  if (cancellation === undefined) return false;
  const digest = cancellationDigest(operation.id);
  return (await refusalOf(components, operation, cancellation.signature, digest)) === undefined;
}

async function refusalOf(
  { evidence }: SignaturesComponents,
  { plan }: StoredOperation,
  signature: string,
  digest: string,
): Promise<string | undefined> {
  try {
    return (await evidence.verifyIntent(signature, digest)).refusal(plan.access);
  } catch (error) {
    if (error instanceof MeshError) return error.message;
    throw error;
  }
}

/**
 * The digest that a user signs to start an operation. It covers exactly what the operation does.
 *
 * @returns SHA-256, hexadecimal
 */
export function planDigest(operation: Pick<OperationRecord, "id" | "plan" | "createdAt">): string {
  const { id, createdAt, plan } = operation;
  return hash("sha256", canonicalJson({ kind: "operation", id, createdAt, plan }));
}

/** The digest that a user signs to cancel an operation. */
export function cancellationDigest(id: string): string {
  return hash("sha256", canonicalJson({ kind: "cancellation of an operation", id }));
}
