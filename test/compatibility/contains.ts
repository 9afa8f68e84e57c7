import { isDeepStrictEqual } from "node:util";
import { differences } from "./match.ts";
import type { Part, Step } from "./session.ts";

/** Whether a later session makes all requests of an earlier one, in the same order, and expects at least as much of each answer. */
export function containsSession(later: readonly Part[], earlier: readonly Part[]): boolean {
  const remaining = later.flatMap(({ steps }) => steps);
  return earlier
    .flatMap(({ steps }) => steps)
    .every((step) => {
      const index = remaining.findIndex((candidate) => includes(candidate, step));
      remaining.splice(0, index + 1);
      return index >= 0;
    });
}

/** The request must be the same, but the answer may have more fields. */
function includes(later: Step, earlier: Step): boolean {
  if (!("answer" in later && "answer" in earlier)) return isDeepStrictEqual(later, earlier);
  return (
    isDeepStrictEqual({ ...later, answer: null }, { ...earlier, answer: null }) &&
    differences(earlier.answer, later.answer).length === 0
  );
}
