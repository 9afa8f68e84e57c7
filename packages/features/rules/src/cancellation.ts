// What cancelling a pending change goes back to. It is an edit of its own, because a node that seems to be off may have applied the change.
import type { Wanted } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { changeOf, fingerprintOf, specOfChange } from "./change.ts";
import type { RuleEdit } from "./contract/index.ts";
import type { RulesComponents } from "./ports.ts";
import { awaitedCopies, type RuleState } from "./progress.ts";
import type { RuleChanges } from "./rule-changes.ts";
import { signRule } from "./signing.ts";

type Components = RulesComponents & { readonly changes: Pick<RuleChanges, "onNodes"> };

/**
 * Only a text from the store's history counts, because it is signed again, and any member can forge a published copy.
 *
 * @returns undefined if the rule is new, and so is to be deleted
 * @throws MeshError FAILED_PRECONDITION if some nodes have applied the change, and the earlier text is not known
 */
export async function earlierEdit(
  components: Components,
  state: RuleState,
  call: CallContext,
): Promise<RuleEdit | undefined> {
  const { onNodes } = components.changes;
  const { change, name, running, waiting } = state;
  const trail = await onNodes.trailOf(name, call);
  const applied = trail.find((each) => onNodes.waitingFor(each).length === 0);
  const pending = trail.slice(0, applied && trail.indexOf(applied));
  // Somebody who takes back a disabling does not mean the edit that they saved before it.
  const saved =
    change?.action === "disable" ? pending.find(({ spec }) => spec?.action !== "disable") : undefined;
  const first = pending.map(changeOf).at(-1);
  const copies = awaitedCopies(components, state);
  const isStillRun = (wanted: Wanted<RuleEdit>) =>
    first?.replacesOwnVersion !== true &&
    (copies.length === 0 ||
      copies.some(({ spec }) => fingerprintOf(spec) === fingerprintOf(specOfChange(changeOf(wanted)))));
  const earlier = saved ?? (applied && isStillRun(applied) ? applied : undefined);
  const spec = earlier && specOfChange(changeOf(earlier));
  const { followsZone, nodes: [lead] = [] } = earlier?.spec?.rule ?? {};
  if (spec !== undefined && lead !== undefined) {
    const rule = await signRule(components, spec, lead, call);
    return { name, action: "update", rule: { ...rule, ...(followsZone && { followsZone }) } };
  }
  if (first?.action === "create" && Object.keys(first.replaces).length === 0) return undefined;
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
