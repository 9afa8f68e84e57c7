export interface CallOptions {
  /** The call fails with DEADLINE_EXCEEDED after this time. Defaults to the client's `timeoutMs`. */
  readonly timeoutMs?: number;
  /** The call fails with CANCELLED when this aborts. */
  readonly signal?: AbortSignal;
}

export interface ChangeOptions extends CallOptions {
  /**
   * A key that you choose: 8 to 64 letters, digits, dots, dashes and underscores. The same request with the same key runs only
   * once, so it is safe to retry after DEADLINE_EXCEEDED or UNAVAILABLE.
   */
  readonly idempotencyKey?: string;
}

export interface DryRunOption {
  /** Only checks a change, and returns a preview or null. It never runs: one that cannot be tried fails with INVALID_ARGUMENT. */
  readonly dryRun: boolean;
}

export interface ProcedureOptions extends ChangeOptions {
  /** The revision that a change is based on, or one for each resource that it changes. It fails with FAILED_PRECONDITION if one has changed. */
  readonly ifMatch?: string | readonly string[];
}
