// Copies of a rule that differ from its signed text, because an old release has stored or published them.
import type { RuleSpec } from "../contract/index.ts";

/** For comparing copies: release 0.3.0 filled in `onStale` wherever it read a rule. Stored fingerprints include it too. */
export function withOnStale<Spec extends RuleSpec>(spec: Spec): Spec {
  return { ...spec, onStale: spec.onStale ?? "off" };
}

/** Release 0.2.0 published a later release's alarm under the same revision, but without its reminders. */
export function hasLostReminders(published: RuleSpec, stored: RuleSpec): boolean {
  return published.remindEverySeconds !== stored.remindEverySeconds;
}
