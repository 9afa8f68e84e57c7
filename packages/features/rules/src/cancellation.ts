// What cancelling a pending change goes back to. It is an edit of its own, because a node that seems to be off may have applied the change.
import type { Wanted } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { type EarlierText, fingerprintOf, specOfChange } from "./change.ts";
import type { RuleEdit } from "./contract/index.ts";
import { textBeforeFormer } from "./migrations/changes.ts";
import type { RulesComponents } from "./ports.ts";
import { awaitedCopies, type RuleState } from "./progress.ts";
import type { RuleChanges } from "./rule-changes.ts";
import { withGrants } from "./signing.ts";

type Components = RulesComponents & { readonly changes: Pick<RuleChanges, "onNodes"> };

/**
 * The earlier text is signed again, so only signed edits choose it: any member can forge a report or a published copy.
 *
 * @returns undefined if the rule is new, and so is to be deleted
 * @throws MeshError FAILED_PRECONDITION if some nodes have applied the change, and the earlier text is not known
 */
export async function earlierEdit(
  components: Components,
  state: RuleState,
  call: CallContext,
): Promise<RuleEdit | undefined> {
  const { change, name, running, waiting } = state;
  const trail = await components.changes.onNodes.trailOf(name, call);
  const first = trail.find(({ edit }) => edit.parentState !== "pending" && edit.repeats === undefined);
  const pending = trail.slice(0, first && trail.indexOf(first) + 1);
  // Somebody who takes back a disabling does not mean the edit that they saved before it.
  const saved =
    change?.action === "disable" ? pending.find(({ spec }) => spec?.action !== "disable") : undefined;
  const applied = first?.edit.parentState === "applied" ? textOf(trail[pending.length]) : undefined;
  const copies = awaitedCopies(components, state);
  // The nodes may have been stopped without an edit since, and a cancellation must not start them again.
  const isStillRun =
    copies.length === 0 || copies.some(({ spec }) => fingerprintOf(spec) === fingerprintOf(applied?.spec));
  const former = first && textBeforeFormer(first.edit, copies);
  const earlier = textOf(saved) ?? (isStillRun ? applied : undefined) ?? former;
  if (earlier) {
    const { followsZone, node, spec } = earlier;
    const rule = await withGrants(components, spec, node, call);
    return { name, action: "update", rule: { ...rule, ...(followsZone && { followsZone }) } };
  }
  const isCreation = first?.spec?.action === "create" && Object.keys(first.edit.holders ?? {}).length === 0;
  if (isCreation || former === null) return undefined;
  const concerned = [
    ...running.map(({ node }) => node),
    ...pending.flatMap(({ edit }) => Object.keys(edit.holders ?? {})),
  ];
  if (concerned.every((node) => waiting.some((each) => each.node === node))) return { name, action: "keep" };
  throw new MeshError(
    "FAILED_PRECONDITION",
    "Some of the rule's nodes have applied the change, and its earlier version is not known. Save the rule as it should be",
  );
}

function textOf(wanted: Wanted<RuleEdit> | undefined): EarlierText | undefined {
  const spec = wanted?.spec && specOfChange(wanted.spec);
  const { followsZone, nodes: [node] = [] } = wanted?.spec?.rule ?? {};
  return spec === undefined || node === undefined ? undefined : { followsZone, node, spec };
}
