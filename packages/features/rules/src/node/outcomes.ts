import { MAX_OUTCOMES, type Outcome, type OutcomeType } from "../contract/index.ts";

/** An outcome with its time in ms since 1970, which is cheaper to record than a timestamp. */
export type StoredOutcome = Omit<Outcome, "at"> & { atMs: number };

/**
 * Appends an outcome, or counts a repetition of the last one. A full list loses the oldest entry of its most frequent type, so
 * that a hundred firings do not push out the one failure.
 *
 * @param outcomes oldest first; changed in place
 */
export function addOutcome(
  outcomes: StoredOutcome[],
  atMs: number,
  type: OutcomeType,
  text: string | undefined,
): void {
  const reason = text?.slice(0, 300) ?? null;
  const last = outcomes.at(-1);
  if (last?.type === type && last.reason === reason) {
    last.atMs = atMs;
    last.count++;
    return;
  }
  outcomes.push({ atMs, type, reason, count: 1 });
  if (outcomes.length <= MAX_OUTCOMES) return;
  const groups = [...Map.groupBy(outcomes, (outcome) => outcome.type).values()];
  const [oldest] = groups.reduce((largest, group) => (group.length > largest.length ? group : largest));
  outcomes.splice(
    outcomes.findIndex((outcome) => outcome === oldest),
    1,
  );
}

/** Newest first. */
export function viewOfOutcomes(outcomes: readonly StoredOutcome[]): Outcome[] {
  return outcomes
    .map(({ atMs, ...outcome }) => ({ at: new Date(atMs).toISOString(), ...outcome }))
    .toReversed();
}
