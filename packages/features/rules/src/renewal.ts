import { MeshError } from "@pi-controller/schema";
import { fingerprintOf } from "./change.ts";
import type { RuleSpec } from "./contract/index.ts";
import { type RuleState, verifiedTextOf } from "./progress.ts";
import { currentSpec, type PlacedSpec, withoutPlacement } from "./published.ts";

interface Renewal {
  /** The signed text that the user was shown. */
  readonly reviewed: PlacedSpec;
  /** The text that would be saved, as its nodes have it: a published copy can hide that it is disabled. */
  readonly spec: RuleSpec;
  readonly timeZone: string | undefined;
}

/**
 * A renewal is an edit, so it would replace a pending change or a namesake on another node.
 *
 * @throws MeshError FAILED_PRECONDITION unless it would sign exactly the reviewed rule, and change nothing
 */
export function requireReviewed(state: RuleState, { reviewed, spec, timeZone }: Renewal): void {
  const { intended, name, waiting } = state;
  const shown = withoutPlacement(currentSpec({ ...intended[0], spec: reviewed }, timeZone));
  const isSame =
    fingerprintOf(spec) === fingerprintOf(shown) &&
    intended.every((copy) => fingerprintOf(copy.spec) === fingerprintOf(reviewed));
  if (isSame && (waiting.length === 0 || verifiedTextOf(state) !== undefined)) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The rule ${name} has a pending change, or another version on one of its nodes. Check it, and save it again`,
  );
}
