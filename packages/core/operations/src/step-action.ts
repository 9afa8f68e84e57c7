import type { Clock, Logger } from "@pi-controller/runtime";
import { type Access, MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";

/** Passed to an action while it runs on the step's node. */
export interface StepContext {
  readonly operation: string;
  readonly step: string;
  /** Aborts when the operation was cancelled, or a coordinator with a higher term took over and wants it undone. */
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Publishes the step's progress to all peers. @param progress 0 to 1 */
  readonly report: (message: string, progress?: number) => void;
  /**
   * Asks another node for something that must not be stored in a document, such as a join token. It only answers nodes
   * that are running a step of this operation: see `Operations.handle`.
   */
  readonly ask: (node: NodeId, question: string, payload: unknown) => Promise<unknown>;
}

/**
 * The implementation of a step. It can be interrupted at any point and run again, so `run` must be idempotent.
 */
export interface StepAction<Input extends z.ZodObject = z.ZodObject> {
  /** Such as `clusters.install`. */
  readonly name: string;
  readonly input: Input;
  /** The step changes nothing that is in use, so an unreachable node can still be skipped after it. */
  readonly isPreparation?: boolean;
  /** A finished step is not rolled back when the operation fails, so nobody waits for its node, which may be off by then. */
  readonly isIrreversible?: boolean;
  /**
   * Whether a plan with this `access` may contain the step. The node that makes a plan chooses its access, so a stolen one could
   * otherwise have any user who logs in there sign any step. Omit it only if the step can do no harm without that node's help.
   */
  isCoveredBy?(access: Access, input: z.infer<Input>): boolean;
  /** Whether the step's result already exists, in which case `run` is skipped. */
  isDone?(input: z.infer<Input>, context: StepContext): Promise<boolean>;
  /** @throws StepFailure with a message for users; any other error is logged, and shown as a generic failure */
  run(input: z.infer<Input>, context: StepContext): Promise<void>;
  /** Rolls back `run`, even a partial one. A step without it is never shown as rolled back. */
  undo?(input: z.infer<Input>, context: StepContext): Promise<void> | Promise<UndoResult>;
}

/** A note for the user after a rollback. If the step's work was not taken back, `stays` says what is left, and how to go back. */
export type UndoResult = string | { readonly stays: string } | undefined;

/** Creates an `isCoveredBy` for steps that belong to plans with one of these rights, for whichever object. */
export function oneOf(...rights: readonly Access[]): (access: Access) => boolean {
  return ({ resource, verb }) => rights.some((right) => right.resource === resource && right.verb === verb);
}

/** Infers the input type from the schema, and erases it for the list of actions. */
export function stepAction<Input extends z.ZodObject>(action: StepAction<Input>): StepAction {
  return action;
}

/** A step's failure, with a reason and advice for the user. Must contain no secrets. */
export class StepFailure extends Error {
  override readonly name = "StepFailure";
  readonly advice: string | null;
  /** Whether the failure is transient, such as a busy network. */
  readonly retryable: boolean;

  constructor(
    message: string,
    { advice, retryable }: { readonly advice?: string | undefined; readonly retryable?: boolean } = {},
    options?: ErrorOptions,
  ) {
    super(message, options);
    this.advice = advice ?? null;
    this.retryable = retryable ?? false;
  }
}

/** Converts a MeshError, whose message is meant for users, to a StepFailure. Other errors are returned unchanged. */
export function asStepFailure(error: unknown, advice?: string): unknown {
  return error instanceof MeshError ? new StepFailure(error.message, { advice }, { cause: error }) : error;
}
