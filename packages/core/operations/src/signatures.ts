import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { MeshError } from "@pi-controller/schema";
import type { OperationsComponents } from "./components.ts";
import type { OperationStore, StoredOperation } from "./operation-store.ts";
import type { OperationRecord } from "./records.ts";

/** An operation has to end within this time: the user's signature is not valid for longer. */
export const LIFETIME_MS = 12 * 3_600_000;

export interface SignaturesComponents extends Pick<OperationsComponents, "evidence"> {
  readonly store: OperationStore;
}

/**
 * Whether a user stands behind an operation. Any member can write into the mesh's document, so each node asks this for
 * itself before it does anything.
 *
 * @returns why nothing of it may be done; undefined when it may
 */
export function objectionTo(
  components: SignaturesComponents,
  operation: StoredOperation,
): Promise<string | undefined> {
  return refusalOf(components, operation, operation.signature, planDigest(operation));
}

/** Whether somebody who may has cancelled it. */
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

/** What a user signs who starts an operation: all that it does, and nothing else. @returns SHA-256, hexadecimal */
export function planDigest(operation: Pick<OperationRecord, "id" | "plan" | "createdAt">): string {
  const { id, createdAt, plan } = operation;
  return hash("sha256", canonicalJson({ kind: "operation", id, createdAt, plan }));
}

/** What a user signs who cancels one. */
export function cancellationDigest(id: string): string {
  return hash("sha256", canonicalJson({ kind: "cancellation of an operation", id }));
}
