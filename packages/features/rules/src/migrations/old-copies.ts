// Copies of a rule that differ from its signed text, because an old release has stored or published them.
import type { RuleSpec } from "../contract/index.ts";

/** For comparing copies: release 0.3.0 filled in `onStale` wherever it read a rule. Stored fingerprints include it too. */
export function withOnStale<Spec extends RuleSpec>(spec: Spec): Spec {
  return { ...spec, onStale: spec.onStale ?? "off" };
}

/** For a rule that was last saved by 0.3.0 or earlier, which filled in `onStale: off`. That would switch off a freezer. */
export function withoutOldDefault<Spec extends RuleSpec>(spec: Spec): Spec {
  const { onStale, ...others } = spec;
  return onStale === "off" ? (others as Spec) : spec;
}

/**
 * A signed text as its node runs it. The migration cannot change a text, but only the copies beside it.
 *
 * @param hasChange whether the rule has a signed change, as each one has that 0.4.0 or a later release has saved
 */
export function asMigrated<Spec extends RuleSpec>(
  signed: Spec,
  published: RuleSpec,
  hasChange: boolean,
): Spec {
  return hasChange || published.onStale !== undefined ? signed : withoutOldDefault(signed);
}

/** Backups list the rules that follow the mesh's time zone since 0.4.0. */
export function fromOldBackup<Saved extends { rules: RuleSpec[]; following?: string[] | undefined }>(
  saved: Saved,
): Saved {
  return saved.following === undefined ? { ...saved, rules: saved.rules.map(withoutOldDefault) } : saved;
}

/** The migration changes a rule without changing its revision: it restores an alarm's reminders, and drops an old `onStale`. */
export function isUnmigrated(published: RuleSpec, stored: RuleSpec): boolean {
  return published.remindEverySeconds !== stored.remindEverySeconds || published.onStale !== stored.onStale;
}
