import type { Clock, Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";

/** What an action can use while it runs, at the node that its step names. */
export interface StepContext {
  readonly operation: string;
  readonly step: string;
  /** Aborts when the operation was cancelled, or a coordinator with a higher term took over and wants it undone. */
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Tells everybody what goes on. @param progress 0 to 1 */
  readonly report: (message: string, progress?: number) => void;
  /**
   * Asks another node for something that must not stand in a document, as a join token. It answers only to the node
   * of a running step of this operation: see `Operations.handle`.
   */
  readonly ask: (node: NodeId, question: string, payload: unknown) => Promise<unknown>;
}

/**
 * Something that can be done at a node as a step of an operation. It may be asked for again after it was interrupted
 * at any point: then `run` finishes what is half done.
 */
export interface StepAction<Input extends z.ZodObject = z.ZodObject> {
  /** As `clusters.install`. */
  readonly name: string;
  readonly input: Input;
  /** Nothing that is in use depends on what `run` makes: a node that stays away with it can be left out as if it had not begun. */
  readonly isPreparation?: boolean;
  /** A finished step is not rolled back when the operation fails, so nobody waits for its node, which may be off by then. */
  readonly isIrreversible?: boolean;
  /** Whether all that `run` makes is there already: then the step is done. Left out where only `run` can tell. */
  isDone?(input: z.infer<Input>, context: StepContext): Promise<boolean>;
  /** @throws StepFailure for people; any other error is logged, and shown in general words */
  run(input: z.infer<Input>, context: StepContext): Promise<void>;
  /** Leaves the machine as it was before `run`, however far that came. Steps without it need no undoing. */
  undo?(input: z.infer<Input>, context: StepContext): Promise<void>;
}

/** Typed where it is defined; the engine knows actions by name. */
export function stepAction<Input extends z.ZodObject>(action: StepAction<Input>): StepAction {
  return action;
}

/** A step could not be done: why, and what the person can do. Never holds a secret. */
export class StepFailure extends Error {
  override readonly name = "StepFailure";
  readonly advice: string | null;
  /** Whether the same may succeed in a moment, as when the network is busy. */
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

/** What a machine or another node refuses is for people, and no defect. @returns any other error as it is */
export function asStepFailure(error: unknown, advice?: string): unknown {
  return error instanceof MeshError ? new StepFailure(error.message, { advice }, { cause: error }) : error;
}
