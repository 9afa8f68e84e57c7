import type { Access, NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { CallFacts, ProcedureDefinition } from "./procedure.ts";

/** Somebody who has proven who they are. */
export interface Requester {
  readonly userName: string;
  /** Null for a user who is known only to an OpenID provider. */
  readonly userId: string | null;
  /** The one decision on who may do what. @returns undefined when allowed, else the reason, for people */
  refusal(access: Access): string | undefined;
}

/** On whose behalf something is done, whichever peer brought the request. */
export interface CallOrigin {
  readonly requester: Requester;
  readonly correlationId: string;
  /** Set by a caller that may ask again: the same request is then done once. */
  readonly idempotencyKey: string | undefined;
}

/** How a request came to the node that the user talks to. */
export interface Arrival {
  /** When its connection was opened, by the monotonic clock. Requests may share one that was there before. */
  readonly connectedMs: number;
  /** Whether it may never have left the machine: it came over the loopback, or by way of a proxy. */
  readonly isIndirect: boolean;
}

/** On whose behalf a procedure runs. */
export interface CallContext extends CallOrigin {
  /** Left out where another node has passed the call on. */
  readonly arrival?: Arrival | undefined;
  /** All of it ends within this time, however many peers take part. */
  readonly timeoutMs: number;
  /** Set by the dispatcher in what it hands to a procedure: what that one calls takes an idempotency key of its own. */
  readonly isNested?: true;
  /** Aborts when nobody waits for the answer any more; set for what yields alone. */
  readonly signal?: AbortSignal | undefined;
  /** Revisions that may be changed: where there is another one it is FAILED_PRECONDITION. Left out: all. */
  readonly ifMatch?: readonly string[] | undefined;
  /** Tells the edge what the output does not. */
  readonly tell?: (facts: CallFacts) => void;
  /**
   * Proves to one other node who asks; made when it is needed.
   *
   * @throws MeshError PERMISSION_DENIED when the credentials allow none, and always where the call was forwarded:
   *   only the peer that the user talks to can vouch for them
   */
  evidence(node: NodeId): Promise<string>;
  /**
   * Signs what is to be done later, in the user's absence, and only that.
   *
   * @param digest SHA-256, hexadecimal
   * @throws MeshError as `evidence`
   */
  signIntent(digest: string, validForMs: number): Promise<string>;
}

/** Port: checks what another peer brings as proof of who asks. */
export interface UserEvidence {
  /** @throws MeshError UNAUTHENTICATED */
  verify(evidence: string, from: NodeId): Promise<Requester>;
  /**
   * @param options.isLasting for what is to stand for years: it does not matter that the signature was meant for a shorter
   *   time, or that the login has ended since
   * @throws MeshError UNAUTHENTICATED when nobody who still may speak has signed it, or it is of another digest
   */
  verifyIntent(
    signature: string,
    digest: string,
    options?: { readonly isLasting: boolean },
  ): Promise<Requester>;
}

export interface Implementation {
  readonly definition: ProcedureDefinition;
  /** @param input as the definition's schema has made it */
  run(input: unknown, context: CallContext): Promise<unknown>;
  /** Whether what another node answers can be the answer to that at all: else it is not taken. */
  isAnswer?(output: unknown, input: unknown): boolean;
}

/**
 * Ties a definition to the function that does it. The function gets parsed input, after the right was checked. It need not
 * return the null of an output that has nothing.
 *
 * @param isAnswer looks at what another node answers, beyond its form: whether it is of what was asked for
 */
export function implement<Input extends z.ZodObject, Output extends z.ZodType>(
  definition: ProcedureDefinition<Input, Output>,
  run: (input: z.infer<Input>, context: CallContext) => Answer<Output> | Promise<Answer<Output>>,
  isAnswer: (output: z.infer<Output>, input: z.infer<Input>) => boolean = () => true,
): Implementation {
  return {
    definition,
    run: async (input, context) => (await run(input as z.infer<Input>, context)) ?? null,
    isAnswer: (output, input) => isAnswer(output as z.infer<Output>, input as z.infer<Input>),
  };
}

export type Answer<Output extends z.ZodType> = Output extends z.ZodNull ? null | void : z.input<Output>;
