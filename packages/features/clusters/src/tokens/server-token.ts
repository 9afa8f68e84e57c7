import type { K3sState } from "@pi-controller/hosts";

/** Matches K3s' errors for a token that does not fit its data. */
export const TOKEN_REFUSAL = /encrypted with different token|passwd newer than datastore/;

/** The secret part of `K10<CA hash>::server:<password>`. */
export function passwordOf(token: string): string {
  return token.replace(/^K10[0-9a-f]*::[^:]*:/, "");
}

/** Whether K3s has exited because its token does not match its data (K3s' `pkg/cluster`). */
export function isTokenRefused({ reason, restarts = 0, state }: K3sState): boolean {
  // During a first attempt, the log still ends with the errors of the previous token.
  if (state !== "failed" && !(state === "starting" && restarts > 0)) return false;
  const fatal = reason
    ?.split("\n")
    .findLast((line) => /level=fatal|^FATA|^panic: |Shutdown request received/.test(line));
  return TOKEN_REFUSAL.test(fatal ?? "");
}
