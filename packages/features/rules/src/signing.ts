import { signRecord } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type { ChangedRule, RuleSpec } from "./contract/index.ts";
import type { RulesComponents } from "./ports.ts";
import { type PlacedSpec, rulesCollection } from "./published.ts";
import { requirePublishable, requireRoom } from "./room.ts";
import { leadOf } from "./shares.ts";

type Components = Pick<RulesComponents, "documents" | "evidence" | "jobs">;

/**
 * Prepares a rule for an edit, with job grants that the caller signs.
 *
 * @param holder one of its nodes
 * @throws MeshError PERMISSION_DENIED if the caller cannot be its author; INVALID_ARGUMENT or RESOURCE_EXHAUSTED if it does not fit
 */
export async function withGrants(
  components: Components,
  spec: PlacedSpec,
  holder: NodeId,
  call: CallContext,
): Promise<ChangedRule> {
  const nodes = spec.placement?.shares.map(({ node }) => node) ?? [holder];
  for (const node of nodes)
    requireRoom(components.documents.node(node).collection(rulesCollection).all(), spec);
  // The edit is signed last, and a dry run never is.
  requireAccount(components, await signRecord(call, "0".repeat(64)));
  const jobGrants = await grantJobs(components, spec, leadOf(spec, holder), call);
  const rule = { body: JSON.parse(JSON.stringify(spec)) as ChangedRule["body"], jobGrants, nodes };
  requirePublishable(rule);
  return rule;
}

/** The rights of a user who exists only at an OpenID provider cannot be looked up in their absence. */
export function requireAccount({ evidence }: Pick<Components, "evidence">, signature: string): void {
  if (evidence.recallIntent(signature).signer !== undefined) return;
  throw new MeshError(
    "PERMISSION_DENIED",
    "A rule's author needs a user account in the mesh, not only an OpenID login",
  );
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
