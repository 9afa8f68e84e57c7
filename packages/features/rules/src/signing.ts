import { signRecord } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import { signedOf } from "./change.ts";
import type { ChangedRule, RuleSpec } from "./contract/index.ts";
import type { RulesComponents } from "./ports.ts";
import { type PlacedSpec, rulesCollection } from "./published.ts";
import { requirePublishable, requireRoom } from "./room.ts";
import { leadOf } from "./shares.ts";
import { digestOf } from "./signature.ts";

type Components = Pick<RulesComponents, "documents" | "jobs">;

/** Signs a rule and its job grants as the caller. @param holder one of its nodes */
export async function signRule(
  components: Components,
  spec: PlacedSpec,
  holder: NodeId,
  call: CallContext,
): Promise<ChangedRule> {
  for (const node of nodesOf(spec, holder))
    requireRoom(components.documents.node(node).collection(rulesCollection).all(), spec);
  const jobGrants = await grantJobs(components, spec, leadOf(spec, holder), call);
  const rule = { ...(await signText(spec, holder, call)), jobGrants };
  const published = { name: spec.name, ...signedOf(rule) };
  requirePublishable(published);
  return rule;
}

/** Like `signRule`, but it grants no jobs and checks nothing. That is enough for a rule which is being disabled. */
export async function signText(spec: PlacedSpec, holder: NodeId, call: CallContext): Promise<ChangedRule> {
  const text = JSON.stringify(spec);
  const signature = await signRecord(call, digestOf(leadOf(spec, holder), text));
  return {
    body: JSON.parse(text) as ChangedRule["body"],
    signature,
    jobGrants: {},
    nodes: nodesOf(spec, holder),
  };
}

function nodesOf({ placement }: PlacedSpec, holder: NodeId): NodeId[] {
  return placement?.shares.map(({ node }) => node) ?? [holder];
}

async function grantJobs(
  { jobs }: Components,
  { actions = [] }: RuleSpec,
  node: NodeId,
  call: CallContext,
): Promise<Record<string, string>> {
  const grants: Record<string, string> = {};
  for (const [index, action] of actions.entries()) {
    if (action.type !== "job") continue;
    grants[action.job] = await inJobAction(index, jobs.grant(action.job, node, call));
  }
  return grants;
}

/** For a rule of a template, whose own signature is the grant. @throws MeshError INVALID_ARGUMENT that names the action */
export async function checkJobs({ jobs }: Components, { actions = [] }: RuleSpec): Promise<void> {
  for (const [index, action] of actions.entries())
    if (action.type === "job") await inJobAction(index, jobs.check?.(action.job));
}

async function inJobAction<Result>(index: number, work: Promise<Result> | Result): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    const isAboutJob =
      error instanceof MeshError && ["NOT_FOUND", "FAILED_PRECONDITION"].includes(error.code);
    throw isAboutJob ? fieldError("Invalid rule", `actions[${index}].job`, error.message) : error;
  }
}
