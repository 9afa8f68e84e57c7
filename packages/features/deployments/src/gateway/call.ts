import type { Requester } from "@pi-controller/procedures";
import type { RelayRequest } from "@pi-controller/procedures/relay";
import { type Access, MeshError, type NodeId } from "@pi-controller/schema";
import type { PodIdentity } from "./pod-audience.ts";

/** The deadline of a call, from the moment that its body has arrived. */
export const CALL_TIMEOUT_MS = 30_000;

interface ClassTarget {
  /** As the caller spelled it: `PACKAGE.CLASS`, or the name or key of a deployment. */
  readonly class: string;
  readonly partition: number;
}

export interface InvocationTarget extends ClassTarget {
  readonly action: "invoke";
  readonly binding: string;
  readonly objectId?: string | undefined;
}

export type ObjectTarget = ClassTarget &
  ({ readonly action: "get" | "put" | "delete"; readonly objectId: string } | { readonly action: "list" });

export type CallTarget = InvocationTarget | ObjectTarget;

/** A pod whose token `node` has verified. */
export class PodRequester implements Requester {
  readonly userName: string;
  readonly userId = null;
  readonly pod: PodIdentity;
  readonly node: NodeId;

  constructor(pod: PodIdentity, node: NodeId) {
    this.userName = `function:${pod.deployment}/${pod.functionKey}`;
    this.pod = pod;
    this.node = node;
  }

  /** Which classes it may use is decided once the class has been resolved; see `checkAccess`. */
  refusal({ resource }: Access): string | undefined {
    return resource === "calls" || resource === "objects"
      ? undefined
      : "A function may only access calls and objects";
  }
}

/** An authenticated call on its way to a function or a store. */
export interface Call<Target extends CallTarget = CallTarget> {
  readonly target: Target;
  readonly request: RelayRequest;
  readonly requester: Requester;
  readonly correlationId: string;
  /** On this node's monotonic clock. */
  readonly deadlineMs: number;
  /** Aborts when the caller stops waiting. */
  readonly signal: AbortSignal;
}

/** The call has certainly not reached a function or store, so it may be sent elsewhere. No other failure is retried. */
export class NotDelivered extends MeshError {
  constructor(reason: string, cause?: unknown) {
    super("UNAVAILABLE", reason, { cause, retryAfterMs: 1_000 });
  }
}
