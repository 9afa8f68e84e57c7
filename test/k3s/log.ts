type Level = "debug" | "info" | "warning" | "error" | "fatal";

/** Logs a line to standard error in K3s' format. Never pass it secrets. */
function write(level: Level, message: string): void {
  const time = new Date().toISOString().replace(/\.\d+Z$/, "Z");
  process.stderr.write(`time="${time}" level=${level} msg=${JSON.stringify(message)}\n`);
}

export const log = {
  info: (message: string): void => write("info", message),
  warn: (message: string): void => write("warning", message),
  error: (message: string): void => write("error", message),
  fatal: (message: string): void => write("fatal", message),
};

/** An error that K3s logs before it exits with 1. */
export class FatalError extends Error {}

export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // A failed connection to several addresses has no message of its own.
  if (error instanceof AggregateError && error.message === "") return error.errors.map(messageOf).join("; ");
  return error.message;
}
