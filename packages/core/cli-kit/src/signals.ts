import { constants } from "node:os";

/** The signals that ask a program to end: Ctrl-C, `kill`, and a closed terminal. */
const TERMINATION_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export type TerminationSignal = (typeof TERMINATION_SIGNALS)[number];

/** While `work` runs, a signal that would end pictl goes to `onSignal` instead, which can pass it on. */
export async function trappingSignals<T>(
  onSignal: (signal: TerminationSignal) => void,
  work: () => Promise<T>,
): Promise<T> {
  for (const signal of TERMINATION_SIGNALS) process.on(signal, onSignal);
  try {
    return await work();
  } finally {
    for (const signal of TERMINATION_SIGNALS) process.off(signal, onSignal);
  }
}

/** The exit code that a shell reports for a program that was killed: 128 plus the signal's number. @param signal such as `SIGKILL` */
export function exitCodeOfSignal(signal: string): number {
  const numbers: Readonly<Record<string, number | undefined>> = { ...constants.signals };
  return 128 + (numbers[signal] ?? 0);
}
