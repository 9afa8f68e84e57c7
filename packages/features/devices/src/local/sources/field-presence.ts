import type { Coverage } from "../../mqtt/dialects/dialect.ts";

/** A field has vanished when this many messages in a row should have had it. */
const MISSES = 3;

/** Notices that a device goes on reporting without one channel's field, as Tasmota and weather stations do for a lost probe. */
export class FieldPresence {
  /** The names in the last message that had the field. */
  #companions: ReadonlySet<string> = new Set();
  /** How many messages in a row had the field. One that is sent only now and then cannot be said to vanish. */
  #sightings = 0;
  #misses = 0;
  #isInFullReports = false;
  /** Set once the field has come back after a short gap, as from a device that sends only changes. */
  #isOccasional = false;

  /** Takes a message that has the field. @param names of all its fields */
  notePresent(names: readonly string[], coverage: Coverage | undefined): void {
    this.#isOccasional ||= this.#misses > 0 && this.#misses < MISSES;
    this.#isInFullReports ||= coverage === "full";
    this.#companions = new Set(names);
    this.#sightings = this.#misses > 0 ? 1 : this.#sightings + 1;
    this.#misses = 0;
  }

  /** Takes a message that lacks the field. @returns whether the field has vanished */
  noteAbsent(names: readonly string[], coverage: Coverage | undefined): boolean {
    if (!this.#isExpectedIn(names, coverage)) return false;
    this.#misses++;
    return this.#misses >= MISSES && (coverage === "full" || (this.#sightings > 1 && !this.#isOccasional));
  }

  #isExpectedIn(names: readonly string[], coverage: Coverage | undefined): boolean {
    if (coverage !== undefined) return coverage === "full" && this.#isInFullReports;
    // A message with other fields is about something else: many devices use one topic for everything.
    return names.length > 0 && names.every((name) => this.#companions.has(name));
  }
}
