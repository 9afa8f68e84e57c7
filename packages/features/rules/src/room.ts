import { MAX_RECORD_LENGTH } from "@pi-controller/document";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { Change, PlacedSpec, PublishedRule, SignedRule } from "./published.ts";

/** A node's document holds 8 MiB, and has each rule twice. A rule that did not fit would run without being listed. */
export const MAX_RULES_BYTES = 3 * 1024 ** 2;

/** Enough for a node at its limits, with about 2 kB of signatures for each rule. The mesh document holds 8 MiB for all features. */
export const MAX_MESH_RULES_BYTES = 5 * 1024 ** 2;

/** In characters of JSON. Both copies of a rule share one record with its signatures. */
export const MAX_RULE_LENGTH = 28_000;
/** For the record's author, time and revision. */
const OTHER_FIELDS_LENGTH = 500;

/** @throws MeshError INVALID_ARGUMENT if the rule is too long for a record of the document */
export function requirePublishable(signed: SignedRule): void {
  const refusal = (reason: string) => fieldError("Invalid rule", "actions", `must be shorter: ${reason}`);
  if (signed.text.length > MAX_RULE_LENGTH)
    throw refusal(`a rule can have ${MAX_RULE_LENGTH} characters as JSON`);
  if (signed.text.length + JSON.stringify(signed).length + OTHER_FIELDS_LENGTH > MAX_RECORD_LENGTH)
    throw refusal("it runs too many different jobs, or its texts have too many quotes");
}

/** @param published the rules of one node @throws MeshError RESOURCE_EXHAUSTED, unless the rule fits or does not grow */
export function requireRoom(
  published: readonly Pick<PublishedRule, "signed" | "spec">[],
  spec: PlacedSpec,
): void {
  const lengths = new Map(
    published.map((rule) => [
      rule.spec.name,
      Buffer.byteLength(rule.signed?.text ?? JSON.stringify(rule.spec)),
    ]),
  );
  const growth = Buffer.byteLength(JSON.stringify(spec)) - (lengths.get(spec.name) ?? 0);
  const total = [...lengths.values()].reduce((sum, length) => sum + length, growth);
  if (growth <= 0 || total <= MAX_RULES_BYTES) return;
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `A node's rules can take at most ${MAX_RULES_BYTES / 1024 ** 2} MiB together, as JSON. Shorten or delete some`,
  );
}

/**
 * Limits the records in the mesh document, which has one for every name that was ever used. Stopping a rule is never refused.
 *
 * @throws MeshError as `requireRoom`
 */
export function requireMeshRoom(changes: readonly Change[], change: Change): void {
  if (change.action !== "create" && change.action !== "update") return;
  const growth = bytesOf(change) - bytesOf(changes.find(({ name }) => name === change.name));
  if (growth <= 0 || changes.reduce((sum, each) => sum + bytesOf(each), growth) <= MAX_MESH_RULES_BYTES)
    return;
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `The mesh's rules can take at most ${MAX_MESH_RULES_BYTES / 1024 ** 2} MiB together, with their signatures and a record for each deleted name. Shorten or delete some, or reuse a name`,
  );
}

/** Changes are immutable, and each save adds up all of them. */
const sizes = new WeakMap<Change, number>();

function bytesOf(change: Change | undefined): number {
  if (change === undefined) return 0;
  const bytes = sizes.get(change) ?? Buffer.byteLength(JSON.stringify(change));
  sizes.set(change, bytes);
  return bytes;
}
