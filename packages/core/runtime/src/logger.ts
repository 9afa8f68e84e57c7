import type { Clock } from "./clock.ts";

/**
 * A structured logger with pino's calling convention: fields first, then a one-sentence message. Neither may contain
 * secrets.
 */
export interface Logger {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

/** A logger that discards everything, for tests. */
export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
};

/** Lets one message of a kind through per period, so that another peer's garbage cannot fill our log. */
export class LogLimiter {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #periodMs: number;
  readonly #kinds = new Map<string, { untilMs: number; suppressed: number }>();

  constructor(clock: Pick<Clock, "monotonic">, periodMs: number) {
    this.#clock = clock;
    this.#periodMs = periodMs;
  }

  /**
   * Calls `log` when a message of this kind is due.
   *
   * @param kind from a small fixed set; never derived from received data
   * @param log receives the number of messages suppressed since the last one
   */
  limit(kind: string, log: (suppressed: number) => void): void {
    const nowMs = this.#clock.monotonic();
    const known = this.#kinds.get(kind);
    if (known !== undefined && nowMs < known.untilMs) {
      known.suppressed++;
      return;
    }
    this.#kinds.set(kind, { untilMs: nowMs + this.#periodMs, suppressed: 0 });
    log(known?.suppressed ?? 0);
  }
}

/** A logger that lets each message through once per period, and counts the dropped ones in `suppressed`. */
export function limitedLogger(
  { clock, logger }: { readonly clock: Pick<Clock, "monotonic">; readonly logger: Logger },
  periodMs: number,
): Logger {
  const limiter = new LogLimiter(clock, periodMs);
  const limited = (level: keyof Logger) => (fields: object, message: string) =>
    limiter.limit(message, (suppressed) => logger[level]({ ...fields, suppressed }, message));
  return { debug: limited("debug"), info: limited("info"), warn: limited("warn"), error: limited("error") };
}
