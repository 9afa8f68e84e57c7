import { canonicalJson } from "@pi-controller/document";
import { reportsCollection } from "@pi-controller/feature/node-status";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { withOnStale } from "../migrations/old-copies.ts";
import { REPORTS, rulesCollection } from "../published.ts";
import type { StoredRule } from "./rule-file.ts";

const OUTDATED =
  "Suspended because its node started from an old copy of its card, and the rule was changed or deleted after that copy " +
  "was made. Enable it to run this version";

/** A thermostat that starts or stops ends the commands for its output. That must not include those of rules that start with it. */
export function thermostatsFirst(one: StoredRule, other: StoredRule): number {
  return Number(one.spec.thermostat === undefined) - Number(other.spec.thermostat === undefined);
}

/** Whether at most the display name has changed. */
export function behavesAlike(before: StoredRule["spec"], after: StoredRule["spec"]): boolean {
  const behaviourOf = ({ displayName: _displayName, placement, ...spec }: StoredRule["spec"]) =>
    canonicalJson({ ...spec, shares: placement?.shares ?? [] });
  return behaviourOf(before) === behaviourOf(after);
}

/** Suspends the enabled rules of an old card that the newer copy lacks, or has in another version. */
export function markOutdated(records: readonly StoredRule[], copy: NewerCopy): void {
  const confirmed = new Set(copy.all(rulesCollection).map(({ spec }) => canonicalJson(withOnStale(spec))));
  for (const record of records) {
    if (!record.spec.enabled || confirmed.has(canonicalJson(withOnStale(record.spec)))) continue;
    record.suspension = OUTDATED;
    record.isOutdated = true;
  }
}

/** The digests of the changes that the node had applied when the newer copy was made. */
export function appliedIn(copy: NewerCopy): Set<string | undefined> {
  return new Set(copy.all(reportsCollection(REPORTS)).flatMap(({ applied }) => applied?.digest ?? []));
}
