import type { Condition } from "./conditions.ts";
import { alertId } from "./new-alert.ts";

export interface Occurrence extends Condition {
  /** Stays the same until `isBad` changes. */
  readonly id: string;
  /** See `Alert.thread`. */
  readonly thread: string;
}

/** Gives a condition's alert the same id in all channels, which may report it at different times. */
export class OccurrenceTracker {
  readonly #newId: () => string;
  #byKey = new Map<string, Occurrence>();

  constructor(newId: () => string) {
    this.#newId = newId;
  }

  identify(conditions: readonly Condition[]): readonly Occurrence[] {
    const occurrences = conditions.map((condition) => {
      const known = this.#byKey.get(condition.key);
      const isSame = known !== undefined && known.isBad === condition.isBad;
      return { ...condition, thread: alertId(condition.key), id: isSame ? known.id : alertId(this.#newId()) };
    });
    this.#byKey = new Map(occurrences.map((each) => [each.key, each]));
    return occurrences;
  }
}
