/** A failed request, as Kubernetes describes it in a `Status` object. */
export class StatusError extends Error {
  /** The HTTP status. */
  readonly code: number;
  /** For example `NotFound`. */
  readonly reason: string;

  constructor(code: number, reason: string, message: string) {
    super(message);
    this.code = code;
    this.reason = reason;
  }
}
