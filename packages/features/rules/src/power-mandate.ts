// Lets a node verify for itself that a rule may take it down, whatever the node that asks has claimed.
import type { Requester } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type Change, specOfChange, targetsOf } from "./change.ts";
import { type PowerAction, powerActionsOf, type RuleSpec, rightsToRun } from "./contract/index.ts";
import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";
import { type PlacedRule, publishedRules } from "./published.ts";
import { leadOf } from "./shares.ts";
import { claimOf, editIn, signedTextOf } from "./signature.ts";
import { verifiedSpec } from "./verified-spec.ts";

export interface PowerRequest {
  readonly from: NodeId;
  readonly rule: string;
  readonly action: PowerAction["type"];
}

export interface Mandate {
  readonly author: Requester;
  /** False if the rule means all nodes. */
  readonly isNamed: boolean;
}

/**
 * @param change the latest signed change of the rule, which keeps its node from bringing back a version that was withdrawn
 * @throws MeshError PERMISSION_DENIED
 */
export async function verifyMandate(
  components: RuleSignaturesContext & Pick<RulesPorts, "rights">,
  { action, from, rule }: PowerRequest,
  change: Change | undefined,
): Promise<Mandate> {
  const { evidence, nodes, rights } = components;
  const refusal = (why: string) => new MeshError("PERMISSION_DENIED", `The rule ${rule} ${why}`);
  const actionsIn = (spec: RuleSpec | undefined): PowerAction[] =>
    (spec?.enabled === true ? powerActionsOf(spec) : []).filter(
      ({ all, nodes: named, type }) => type === action && (named?.includes(nodes.self) ?? all === true),
    );
  const copy = publishedRules(components).find(({ node, spec }) => node === from && spec.name === rule);
  const spec = copy && (await verifiedSpec(components, copy));
  if (copy?.signed === undefined || spec === undefined || leadOf(spec, from) !== from)
    throw refusal(`is not signed for ${nodes.nameOf(from)}`);
  const actions = actionsIn(spec);
  if (actions.length === 0) throw refusal("does not have this action for this node");
  const isWithdrawn =
    change !== undefined &&
    change.action !== "keep" &&
    (targetsOf(change)[0] !== from || actionsIn(specOfChange(change)).length === 0);
  if (isWithdrawn) throw refusal("has been changed, disabled or deleted");
  const signature = await signatureBehind(components, copy, change);
  if (signature === undefined) throw refusal("has no valid signature");
  const { signer: author } = evidence.recallIntent(signature);
  if (author === undefined || rightsToRun(spec, rights).some((right) => author.refusal(right) !== undefined))
    throw refusal("has an author who may no longer do this");
  return { author, isNamed: actions.some(({ nodes: named }) => named !== undefined) };
}

/**
 * The rule's node chooses which signature it publishes. So that one counts only while it is valid, and only if no accepted edit has the rule's
 * text. Up to release 0.4.0, a rule could be signed again without a change.
 */
async function signatureBehind(
  { rights, signatures }: RuleSignaturesContext & Pick<RulesPorts, "rights">,
  copy: PlacedRule,
  change: Change | undefined,
): Promise<string | undefined> {
  const accepted = change?.rule && change.signed;
  if (accepted !== undefined && editIn(accepted) !== undefined) return accepted.signature;
  const published = signedTextOf(copy);
  const isValid = published && (await signatures.problemOf(claimOf(published, rights))) === undefined;
  return (isValid ? published : accepted)?.signature;
}
