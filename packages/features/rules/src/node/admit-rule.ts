// What a node checks before it stores a rule.
import { isDeepStrictEqual } from "node:util";
import { MeshError } from "@pi-controller/schema";
import { checkRule, movedOutput } from "../check-rule.ts";
import { MAX_RULES_PER_NODE, neededInputsOf, type RuleSpec } from "../contract/index.ts";
import type { Submission } from "../messages.ts";
import type { RulesComponents } from "../ports.ts";
import { publishedRules } from "../published.ts";
import { demandEffects } from "../rights.ts";
import { shareOf } from "../shares.ts";
import { behavesAlike } from "./comparisons.ts";
import { type LocalRule, sequenceCode } from "./local-rule.ts";
import { meaningsOf } from "./meanings.ts";
import type { StoredRule } from "./rule-file.ts";
import { type Submitter, verifySubmission } from "./verify-submission.ts";

/**
 * @param own this node's rules, with those that are about to be stored
 * @returns the record to store
 * @throws MeshError PERMISSION_DENIED, UNAUTHENTICATED, RESOURCE_EXHAUSTED, FAILED_PRECONDITION; as `checkRule`
 */
export async function admitRule(
  components: RulesComponents,
  submission: Submission,
  { own, ...submitter }: Submitter & { readonly own: readonly StoredRule[] },
): Promise<StoredRule> {
  const { devices, nodes } = components;
  const { requester } = submitter;
  const signed = await verifySubmission(components, submission, submitter);
  const { spec } = signed;
  if (spec.kind === "sequence") await sequenceCode.load();
  const earlier = own.find((record) => record.spec.name === spec.name);
  demandEffects(components, requester, { before: earlier?.spec, signature: earlier?.signature, after: spec });
  const share = shareOf(spec, nodes.self);
  checkRule(components, spec, specsInMesh(components, own));
  const moved = movedOutput(components, share, nodes.self);
  if (moved !== undefined) throw new MeshError("FAILED_PRECONDITION", `Save the rule again: ${moved}`);
  if (earlier === undefined && own.length >= MAX_RULES_PER_NODE)
    throw new MeshError("RESOURCE_EXHAUSTED", `A node can run at most ${MAX_RULES_PER_NODE} rules`);
  return {
    ...signed,
    ...(submission.followsZone && { followsZone: true }),
    meanings: meaningsOf(devices, share),
    lastFiredAtMs: earlier?.lastFiredAtMs,
    ...(earlier?.isBlocking === true &&
      earlier.spec.enabled &&
      isDeepStrictEqual(neededInputsOf(earlier.spec), neededInputsOf(spec)) && { isBlocking: true }),
    ...newStamp(components),
  };
}

/**
 * What a save changes in a rule that can carry on. A restart would fire it again, and end the commands that override it.
 *
 * @returns undefined if the save has to restart it, as one does that resumes it or dismisses its notice. A renewal does neither
 */
export function amendedFields(
  rule: LocalRule,
  saved: StoredRule,
  isRenewal = false,
): Partial<StoredRule> | undefined {
  const { author, followsZone, isOutdated, jobGrants, signature, spec, template, text } = saved;
  const { record } = rule;
  const isRenamed = spec.displayName !== record.spec.displayName;
  const isStopped = spec.enabled ? !rule.isRunning : record.suspension !== undefined;
  const dismissesNotice = record.leftOff !== undefined && !(isRenamed && rule.isRunning);
  const resumes = !isRenewal && (isStopped || dismissesNotice);
  if (isOutdated === true || resumes || !behavesAlike(rule.currentSpec, spec)) return undefined;
  const { updatedAt } = isRenamed || author !== record.author ? saved : record;
  return { author, followsZone, jobGrants, signature, spec, template, text, updatedAt };
}

/** This node's rules, and those that the other nodes have published. */
export function specsInMesh(components: RulesComponents, own: readonly StoredRule[]): RuleSpec[] {
  const elsewhere = publishedRules(components).filter(({ node }) => node !== components.nodes.self);
  return [...own, ...elsewhere].map(({ spec }) => spec);
}

export function newStamp({ newId, now }: RulesComponents): Pick<StoredRule, "revision" | "updatedAt"> {
  return { revision: newId(), updatedAt: new Date(now()).toISOString() };
}
