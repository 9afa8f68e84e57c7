import { createHash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { UserEvidence } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { OperationStore, StoredOperation } from "./operation-store.ts";
import type { OperationRecord } from "./records.ts";

/** An operation has to end within this time: the user's signature is not valid for longer. */
export const LIFETIME_MS = 12 * 3_600_000;

export interface SignaturesComponents {
  readonly evidence: Pick<UserEvidence, "verifyIntent">;
  readonly store: Pick<OperationStore, "cancellation">;
}

/**
 * Whether users stand behind an operation. Any member can write into the mesh's document, so each node asks this for
 * itself before it does anything.
 */
export class Signatures {
  readonly #components: SignaturesComponents;

  constructor(components: SignaturesComponents) {
    this.#components = components;
  }

  /** @returns why nothing of it may be done; undefined when it may */
  objection(operation: StoredOperation): Promise<string | undefined> {
    return this.#objection(operation, operation.signature, planDigest(operation));
  }

  /** Whether somebody who may has cancelled it. */
  async isCancelled(operation: StoredOperation): Promise<boolean> {
    const cancellation = this.#components.store.cancellation(operation.id);
    if (cancellation === undefined) return false;
    const digest = cancellationDigest(operation.id);
    return (await this.#objection(operation, cancellation.signature, digest)) === undefined;
  }

  async #objection(
    { plan }: StoredOperation,
    signature: string,
    digest: string,
  ): Promise<string | undefined> {
    try {
      return (await this.#components.evidence.verifyIntent(signature, digest)).refusal(plan.access);
    } catch (error) {
      if (error instanceof MeshError) return error.message;
      throw error;
    }
  }
}

/** What a user signs who starts an operation: all that it does, and nothing else. @returns SHA-256, hexadecimal */
export function planDigest({
  id,
  plan,
  createdAt,
}: Pick<OperationRecord, "id" | "plan" | "createdAt">): string {
  return digestOf({ kind: "operation", id, createdAt, plan });
}

/** What a user signs who cancels one. */
export function cancellationDigest(id: string): string {
  return digestOf({ kind: "cancellation of an operation", id });
}

function digestOf(signed: object): string {
  return createHash("sha256").update(canonicalJson(signed)).digest("hex");
}
