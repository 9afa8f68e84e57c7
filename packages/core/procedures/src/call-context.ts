import type { Access, MeshError, NodeId, Rule } from "@pi-controller/schema";
import type * as z from "zod";
import type { CallFacts, ProcedureDefinition } from "./procedure.ts";

/** An authenticated caller. */
export interface Requester {
  readonly userName: string;
  /** Null for a user who is known only to an OpenID provider. */
  readonly userId: string | null;
  /** Identifies the session, API token or certificate, if the caller has presented one. It is no secret. */
  readonly credentialId?: string;
  /** Decides whether the caller has a right. @returns undefined if so, otherwise the reason as a sentence */
  refusal(access: Access): string | undefined;
}

/** The caller of a request, whichever peer received it. */
export interface CallOrigin {
  readonly requester: Requester;
  readonly correlationId: string;
  /** Set by a caller that may retry, so that the request runs only once. */
  readonly idempotencyKey: string | undefined;
  /**
   * To be called after a wait, such as in a queue, just before the first effect. Once it has returned it never throws again, so
   * that a change of several steps is finished.
   *
   * @throws MeshError CANCELLED or DEADLINE_EXCEEDED if the caller no longer waits for the result
   */
  readonly beginChange?: (() => void) | undefined;
}

/** How a request reached the node that the user is connected to. */
export interface Arrival {
  /** When its connection was opened, by the monotonic clock. Requests may share one that was there before. */
  readonly connectedMs: number;
  /** It came over loopback or through a proxy, so it may not have crossed the network. */
  readonly isIndirect: boolean;
}

/** Everything that a handler knows about a call, besides its input. */
export interface CallContext extends CallOrigin {
  /** Set by a client that moves between nodes; see `ClientEpochs`. */
  readonly clientEpoch?: string | undefined;
  /** Undefined if another node forwarded the call. */
  readonly arrival?: Arrival | undefined;
  /** Deadline for the whole call, however many peers take part. */
  readonly timeoutMs: number;
  /** Set in the context that a handler receives, so that its own calls get their own idempotency keys. */
  readonly isNested?: true;
  /** Aborts when the caller stops waiting. Only set for procedures that yield, and for downloads. */
  readonly signal?: AbortSignal | undefined;
  /** Whether the client has cancelled the call or disconnected. Edges set it, and handlers use `beginChange`. */
  readonly isAbandoned?: (() => boolean) | undefined;
  /** Revisions that the call may change; any other gives FAILED_PRECONDITION. Undefined allows all. */
  readonly ifMatch?: readonly string[] | undefined;
  /** Runs before the handler, but not again for a repeated idempotency key. @throws MeshError to refuse the call */
  readonly precondition?: (() => Promise<void>) | undefined;
  /** For an input that the edge has derived from the current state: the request that an idempotency key stands for. */
  readonly asSent?: object | undefined;
  /** The call only checks, and always ends with an error: `DryRunPassed` if nothing objects. See `withDryRun`. */
  readonly isDryRun?: true | undefined;
  /** The call saves again what was stored before, as a restore does. Checks that only new settings have to pass do not apply. */
  readonly isCarriedOver?: true | undefined;
  /** The refusal that the call was spared because it turns something off. A batch gives it to its other parts. */
  readonly overLimit?: MeshError | undefined;
  /** Reports facts that are not part of the output to the edge. */
  readonly tell?: (facts: CallFacts) => void;
  /**
   * Signs a proof of the caller's identity for one other node.
   *
   * @throws MeshError PERMISSION_DENIED if the credentials cannot sign one, or if the call was forwarded: only the peer that
   *   the user is connected to can vouch for them
   */
  evidence(node: NodeId): Promise<string>;
  /**
   * Signs one specific action that will run later, in the user's absence.
   *
   * @param digest SHA-256, hexadecimal
   * @throws MeshError as `evidence`
   */
  signIntent(digest: string, validForMs: number): Promise<string>;
}

/** Port: verifies another peer's proof of a caller's identity. */
export interface UserEvidence {
  /** @throws MeshError UNAUTHENTICATED */
  verify(evidence: string, from: NodeId): Promise<Requester>;
  /**
   * @param options.isLasting for settings that last for years: accepts a signature that has expired, or whose login has ended
   * @throws MeshError UNAUTHENTICATED if the signer is no longer trusted, or the signature is for another digest
   */
  verifyIntent(
    signature: string,
    digest: string,
    options?: { readonly isLasting: boolean },
  ): Promise<Requester>;
  /** Looks up a signature that this node has verified before, even if its password, login or API token has ended since. */
  recallIntent(signature: string): RecalledIntent;
}

export interface RecalledIntent {
  /**
   * With the rights that the user had when their access was withdrawn, or else with their current ones. An API token's scope does not
   * limit them. Undefined if the user was disabled or deleted without the signature being kept, and for good after a theft.
   */
  readonly signer: Requester | undefined;
  /** Whether the user has been disabled or deleted as stolen since it was signed. */
  readonly isUserStolen?: boolean;
  /** Whether `signer` has every right of a role. */
  readonly holdsRole: (role: string) => boolean;
  /** Known even if the user has been disabled or deleted. */
  readonly userId: string;
  /** The node on which it was signed. */
  readonly node?: NodeId;
  /** Whether the node on which it was signed is a member, or has left in good order. */
  readonly isNodeTrusted: boolean;
  /** Only a valid one, which may have expired or been kept, lends a job its role. `gone`: it was deleted, or ended with a password or node. */
  readonly credential: "valid" | "revoked" | "gone";
}

/** A run of a job that has a role. The signatures behind it have not been verified yet. */
export interface JobRun {
  readonly id: string;
  readonly jobName: string;
  readonly role: string;
  /** The run has only the rights that its role and each of these signers have. Never empty. */
  readonly intents: readonly { readonly signature: string; readonly digest: string }[];
  /** False once this node knows that the run has ended, or that its job has changed. */
  isCurrent(): boolean;
}

/** Port: identifies callers that are jobs. The two lookups return undefined for a credential of another kind. */
export interface JobRuns {
  /** Finds the run on this node that was given a bearer token. Rejects with MeshError UNAUTHENTICATED. */
  ofToken(token: string): Promise<JobRun> | undefined;
  /** Finds the run on whose behalf another node calls. Rejects with MeshError UNAUTHENTICATED or UNAVAILABLE. */
  ofEvidence(evidence: string, from: NodeId): Promise<JobRun> | undefined;
  /** The evidence with which this node forwards a call of one of its runs. */
  evidenceFor(run: string, audience: NodeId): string;
}

export interface PairedTablet {
  readonly userName: string;
  readonly rules: readonly Rule[];
}

/** Port: finds a wall tablet by the hash of its key. The result gives its current rights, or undefined while it may not log in. */
export type FindTablet = (keyHash: string) => Promise<() => PairedTablet | undefined>;

export interface Implementation {
  readonly definition: ProcedureDefinition;
  /** @param input already parsed by the definition's schema */
  run(input: unknown, context: CallContext): Promise<unknown>;
  /** Checks that another node's output matches the input. Output that does not is rejected. */
  isAnswer?(output: unknown, input: unknown): boolean;
  readonly hasDryRun?: true;
  turnsOff?(input: unknown): boolean;
}

/** Ends a dry run whose checks have passed. It is thrown, so that nothing that follows a change can run. */
export class DryRunPassed extends Error {}

/** Lets a handler run in a dry run. It must call `endDryRun` on every path, before its first effect. Other handlers are skipped. */
export function withDryRun(implementation: Implementation): Implementation {
  return { ...implementation, hasDryRun: true };
}

/** Marks the end of a handler's checks. @throws DryRunPassed in a dry run */
export function endDryRun({ isDryRun }: Pick<CallContext, "isDryRun">): void {
  if (isDryRun === true) throw new DryRunPassed();
}

/**
 * Binds a definition to its handler. The handler receives parsed input, after the right was checked. If there is no output, it
 * need not return null.
 *
 * @param isAnswer checks that another node's output matches the input, beyond its schema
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
